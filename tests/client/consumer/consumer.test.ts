import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { CODECS } from '../../../common/protocol/compression.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { createPartitions } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import { ClosedError } from '../../../client/errors.ts'
import { batchOfTexts } from '../../support/records.ts'
import { TransactionalProducer } from '../../support/transactional-producer.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene, take, takeValues } from './scene.ts'

const scene = new Scene()

function reading(topic: string, options: Parameters<Scene['consumer']>[0] = {}, partitions = 1): Consumer {
  const consumer = scene.consumer(options)
  consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic, partition })))
  return consumer
}

describe('records', () => {
  test.each(CODECS)('come with all their fields from a batch with the codec %s', async (codec) => {
    const topic = await scene.topic([])
    const timestamp = Date.now()
    const full = {
      timestamp,
      key: Buffer.from('k'),
      value: Buffer.from('v'),
      headers: [{ key: 'ä', value: null }],
    }
    const empty = { timestamp: timestamp - 7, key: null, value: null, headers: [] }
    await scene.writeBatch(topic, encodeBatch([full, empty], { codec }))
    const common = { topic, partition: 0, timestampType: 'CreateTime', leaderEpoch: 0 }
    expect(await take(reading(topic), 2)).toEqual([
      { ...common, ...full, offset: 0 },
      { ...common, ...empty, offset: 1 },
    ])
  })

  test("have the broker's time if the topic says so", async () => {
    const topic = scene.name()
    await scene.wire.createTopic(topic, {
      replicationFactor: 1,
      configs: { 'message.timestamp.type': 'LogAppendTime' },
    })
    await scene.wire.waitUntilServed(topic)
    const beforeMs = Date.now()
    await scene.writeBatch(
      topic,
      encodeBatch([1, 9].map((timestamp) => ({ timestamp, key: null, value: null }))),
    )
    const [first, second] = await take(reading(topic), 2)
    expect(first!.timestamp).toBeGreaterThanOrEqual(beforeMs)
    expect(second).toMatchObject({ timestamp: first!.timestamp, timestampType: 'LogAppendTime' })
  })

  test('of aborted and open transactions are left out by default, and markers always', async () => {
    const topic = await scene.topic([])
    const [one, other] = [scene.name(), scene.name()].map((id) => new TransactionalProducer(scene.wire, id))
    await Promise.all([one!.init(), other!.init()])
    await one!.produce(topic, 0, ['aborted'])
    await other!.produce(topic, 0, ['kept'])
    await one!.end(false)
    await other!.end(true)
    await one!.produce(topic, 0, ['kept too'])
    await one!.end(true)
    await other!.produce(topic, 0, ['open'])
    expect(await takeValues(reading(topic, { readCommitted: false }), 4)).toEqual([
      'aborted',
      'kept',
      'kept too',
      'open',
    ])

    const consumer = reading(topic)
    expect(await takeValues(consumer, 2)).toEqual(['kept', 'kept too'])
    await other!.end(false)
    while ((await consumer.position({ topic, partition: 0 })) < 8) expect(await consumer.poll()).toEqual([])
    expect(consumer.lag({ topic, partition: 0 })).toBe(0)
  })

  test('of a damaged batch are an error that says how to go on', async () => {
    const topic = await scene.topic(['before'])
    await scene.wire.write(topic, 0, ['DAMAGED'])
    await scene.wire.write(topic, 0, ['after'])
    const file = path.join(scene.brokers.broker(1).logDir, `${topic}-0`, `${'0'.repeat(20)}.log`)
    writeFileSync(file, readFileSync(file, 'latin1').replace('DAMAGED', 'dAMAGED'), {
      encoding: 'latin1',
      flag: 'r+',
    })
    await scene.brokers.shutdown(1)
    await scene.brokers.start(1)
    const consumer = reading(topic)
    expect((await consumer.poll()).map(({ offset }) => offset)).toEqual([0])
    const message = `The batch at offset 1 of ${topic}-0 cannot be read: the broker reports it as damaged. To skip it, seek past`
    await expect(take(consumer, 1)).rejects.toThrow(message)
    await expect(take(consumer, 1)).rejects.toThrow(message)
    consumer.seek({ topic, partition: 0 }, 2)
    expect(await takeValues(consumer, 1)).toEqual(['after'])
  })

  test('of a batch that decompresses to more than maxDecompressedBytes are an error that says how to go on', async () => {
    const topic = await scene.topic([])
    const record = { timestamp: Date.now(), key: null, value: Buffer.alloc(5000) }
    await scene.writeBatch(topic, encodeBatch([record], { codec: 'gzip' }))
    await expect(take(reading(topic, { maxDecompressedBytes: 4000 }), 1)).rejects.toThrow(
      'hold more than 4000 bytes. To skip it, seek to offset 1.',
    )
    expect(await take(reading(topic, { maxDecompressedBytes: 6000 }), 1)).toHaveLength(1)
  })

  test('are fetched ahead only within the bound, and every partition has its turn', async () => {
    const topic = await scene.topic([], [], [])
    for (let batch = 0; batch < 30; batch += 1) await scene.wire.write(topic, batch % 3, ['x'.repeat(10_000)])
    const consumer = reading(topic, { maxBufferedBytes: 33_000 }, 3)
    expect(new Set((await take(consumer, 6)).map(({ partition }) => partition)).size).toBe(3)
    await scene.wire.write(topic, 0, ['y'.repeat(100_000)])
    const sizes: number[] = []
    while (sizes.reduce((sum, size) => sum + size, 0) < 25) sizes.push((await consumer.poll()).length)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(2)
  })
})

describe('the position', () => {
  test('starts where autoOffsetReset says', async () => {
    const topic = await scene.topic([])
    await scene.writeBatch(topic, batchOfTexts(['old'], { timestamp: Date.now() - 3_600_000 }))
    await scene.wire.write(topic, 0, ['new'])
    const partition = { topic, partition: 0 }
    expect(await reading(topic).position(partition)).toBe(0)
    expect(await reading(topic, { autoOffsetReset: { agoMs: 600_000 } }).position(partition)).toBe(1)
    expect(await reading(topic, { autoOffsetReset: 'latest' }).position(partition)).toBe(2)
    await expect(reading(topic, { autoOffsetReset: 'none' }).poll()).rejects.toMatchObject({
      ...partition,
      why: 'no committed offset',
    })
  })

  test('moves to an offset inside a batch, to both ends, and to a time', async () => {
    const topic = await scene.topic([])
    const nowMs = Date.now()
    await scene.writeBatch(topic, batchOfTexts(['a', 'b', 'c'], { timestamp: nowMs - 1000 }))
    await scene.writeBatch(topic, batchOfTexts(['d'], { timestamp: nowMs }))
    const [consumer, partition] = [reading(topic), { topic, partition: 0 }]
    for (const [place, value] of [
      [2, 'c'],
      ['earliest', 'a'],
      [{ timestamp: nowMs - 500 }, 'd'],
      [1, 'b'],
    ] as const) {
      consumer.seek(partition, place)
      expect(await takeValues(consumer, 1)).toEqual([value])
    }
    expect(consumer.lag(partition)).toBe(2)
    for (const place of ['latest', { timestamp: nowMs + 1 }] as const) {
      consumer.seek(partition, place)
      expect(await consumer.position(partition)).toBe(4)
    }
  })

  test('is reset with a warning if the log lacks it, or the poll throws', async () => {
    const topic = await scene.topic(['a'])
    const [lenient, strict] = [scene.consumer(), scene.consumer({ autoOffsetReset: 'none' })]
    for (const consumer of [lenient, strict]) consumer.assign([{ topic, partition: 0, offset: 9 }])
    expect(await takeValues(lenient, 1)).toEqual(['a'])
    expect(scene.warnings).toEqual([
      `Partition ${topic}-0 has no offset 9. Retention may have deleted unread records. Going on with autoOffsetReset "earliest". To stop instead, set it to "none".`,
    ])
    await expect(strict.poll()).rejects.toMatchObject({ why: 'out of range' })
  })

  test('follows each record of a loop, so that break, seek and pause are exact', async () => {
    const topic = await scene.topic(['a', 'b', 'c', 'd'])
    const [consumer, partition] = [reading(topic), { topic, partition: 0 }]
    const seen: string[] = []
    for await (const { value } of consumer) {
      if (seen.push(String(value)) === 2) consumer.seek(partition, 0)
      if (seen.length === 4) break
    }
    expect(seen).toEqual(['a', 'b', 'a', 'b'])
    expect(consumer.positions()).toEqual([{ ...partition, offset: 2, leaderEpoch: 0 }])
    consumer.pause()
    expect(consumer.paused()).toEqual([partition])
    expect(await consumer.poll({ timeoutMs: 0 })).toEqual([])
    consumer.resume()
    expect(await takeValues(consumer, 2)).toEqual(['c', 'd'])
  })

  test('of a paused partition stays, also if its records are dropped for the others', async () => {
    const topic = await scene.topic(['a', 'b'.repeat(5000)], [])
    const consumer = reading(topic, { maxBufferedBytes: 3000 }, 2)
    expect(await takeValues(consumer, 1)).toEqual(['a'])
    consumer.pause([{ topic, partition: 0 }])
    for (const value of ['x', 'y', 'z']) {
      await scene.wire.write(topic, 1, [value])
      expect(await takeValues(consumer, 1)).toEqual([value])
    }
    consumer.resume()
    expect(await take(consumer, 1)).toMatchObject([{ partition: 0, offset: 1 }])
  })
})

describe('a topic', () => {
  test('that does not exist yet is waited for, and so is a partition', async () => {
    const topic = scene.name()
    const consumer = reading(topic, {}, 2)
    await waitUntil(() => scene.warnings.length > 0, 'the consumer warns')
    await scene.create(topic, ['a'])
    expect(await takeValues(consumer, 1)).toEqual(['a'])
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    await scene.wire.write(topic, 1, ['b'])
    expect(await takeValues(consumer, 1)).toEqual(['b'])
    expect(scene.warnings).toEqual([`Topic ${topic} does not exist yet. Waiting for it.`])
  })

  test('that is deleted and made again is read from its beginning', async () => {
    const topic = await scene.topic(['a', 'b'])
    const consumer = reading(topic)
    await take(consumer, 2)
    await scene.wire.deleteTopic(topic)
    await scene.create(topic, ['c', 'd', 'e'])
    expect(await takeValues(consumer, 3)).toEqual(['c', 'd', 'e'])
  })

  test('that was made again before the consumer began is read from the given place', async () => {
    const topic = await scene.topic([])
    await scene.cluster.metadata([topic])
    await scene.wire.deleteTopic(topic)
    await scene.create(topic, ['a', 'b'])
    const consumer = scene.consumer()
    consumer.assign([{ topic, partition: 0, offset: 1 }])
    expect(await takeValues(consumer, 1)).toEqual(['b'])
  })

  test('with a name that cannot exist is an error', async () => {
    await expect(reading('no name').poll()).rejects.toThrow('Invalid topics: [no name]')
  })
})

test('many partitions are read through a fetch session, while they come, go and move', async () => {
  const topic = await scene.topic(...Array.from({ length: 20 }, () => []))
  const [consumer, last] = [reading(topic, {}, 20), { topic, partition: 19 }]
  const all = consumer.assignment()
  for (const change of [
    () => {},
    () => consumer.pause([all[0]!]),
    () => consumer.resume(),
    () => consumer.assign(all.slice(1)),
  ]) {
    change()
    await scene.wire.write(topic, 19, ['a'])
    expect(await take(consumer, 1)).toMatchObject([last])
  }
  consumer.seek(last, 3)
  expect(await take(consumer, 1)).toMatchObject([{ offset: 3 }])
  consumer.assign([])
  consumer.assign(all.map((partition) => ({ ...partition, offset: partition.partition === 19 ? 4 : 0 })))
  await waitUntil(() => all.every((partition) => consumer.lag(partition) === 0), 'each partition has its lag')
})

describe('a waiting poll', () => {
  test('ends with its signal, and with the consumer', async () => {
    const consumer = reading(await scene.topic([]))
    expect(await consumer.poll({ signal: AbortSignal.timeout(20) })).toEqual([])
    const next = consumer.records().next()
    await expect(consumer.poll()).rejects.toThrow('Another poll of this consumer is under way')
    await consumer.close()
    expect(await next).toMatchObject({ done: true })
    await expect(consumer.poll()).rejects.toThrow(ClosedError)
  })

  test('throws when the cluster is closed', async () => {
    const cluster = new Cluster({ bootstrap: scene.brokers.bootstrap })
    const consumer = scene.consumer({}, cluster)
    consumer.assign([{ topic: await scene.topic(['a']), partition: 0 }])
    await take(consumer, 1)
    cluster.close()
    await expect(take(consumer, 1)).rejects.toThrow(ClosedError)
  })
})

test('wrong calls say what is right', async () => {
  const [consumer, partition] = [reading('t'), { topic: 't', partition: 0 }]
  expect(() => consumer.subscribe('t')).toThrow('subscribe needs the option groupId')
  await expect(consumer.commit()).rejects.toThrow('commit needs the option groupId')
  expect(() => consumer.seek({ topic: 't', partition: 1 }, 0)).toThrow('Partition t-1 is not assigned')
  expect(() => consumer.seek(partition, -1)).toThrow('-1 is not a valid offset for t-0')
  expect(() => consumer.seek(partition, '5' as never)).toThrow("'5' is not a valid offset for t-0")
  expect(() => consumer.assign([{ topic: 't', partition: 0.5 }])).toThrow('t-0.5 is not a valid partition')
  expect(() => reading('t', { groupId: 'g' }).subscribe('t')).toThrow('Call assign([]) before subscribe')
  expect(() => new Consumer(scene.cluster, { maxPollRecords: 0 })).toThrow('maxPollRecords is 0. It must be')
})
