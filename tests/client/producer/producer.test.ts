/** The producer without transactions, against a real broker. A proxy in between loses and refuses requests. */
import { CODECS } from '../../../common/protocol/compression.ts'
import { createPartitions, deleteTopics } from '../../../client/admin/topic-changes.ts'
import { listTopics } from '../../../client/admin/topics.ts'
import { partitionOfKey, roundRobin } from '../../../client/producer/partitioner.ts'
import type { DeliveryCallback, ProducerRecord } from '../../../client/producer/record.ts'
import type { Producer } from '../../../client/producer/producer.ts'
import { freePorts } from '../../support/free-ports.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Fate } from './meddler.ts'
import { readBack, valuesOf } from './read-back.ts'
import { numbers, useScene } from './scene.ts'

const scene = useScene()
/** Each record is a batch of its own. */
const SINGLY = { batchBytes: 0 }

/** Resolves with the offset or the name of the error of each record. */
function outcomesOf(
  producer: Producer,
  topic: string,
  values: readonly string[],
): Promise<(number | string)[]> {
  return Promise.all(
    values.map((value) =>
      producer.send({ topic, value }).then(
        ({ offset }) => offset,
        ({ error }: { error: string }) => error,
      ),
    ),
  )
}

describe('a record', () => {
  test('creates no topic without allowAutoCreateTopics', async () => {
    const producer = scene.producer({ allowAutoCreateTopics: false, maxBlockMs: 100 })
    await expect(producer.send({ topic: 'never-made', value: 'x' })).rejects.toThrow(
      'not present in metadata',
    )
    expect((await listTopics(scene.admin)).map(({ name }) => name)).not.toContain('never-made')
  })

  test('arrives with its key, value, headers and timestamp', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    const twice = [
      { key: 'h', value: 'ü' },
      { key: 'h', value: null },
    ]
    const records: ProducerRecord[] = [
      { topic, key: 'kü😀', value: Buffer.from([0, 255]), headers: twice, timestamp: 1_700_000_000_000 },
      { topic, key: new Uint8Array([1]), value: null, headers: { '': '' }, timestamp: 5 },
      { topic, key: '', value: 'lone \ud800', timestamp: 6 },
    ]
    expect(await Promise.all(records.map((record) => producer.send(record)))).toEqual(
      records.map(({ timestamp }, offset) => ({ topic, partition: 0, offset, timestamp })),
    )
    const bytes = (text: string): Buffer => Buffer.from(text)
    expect(await readBack(scene.admin, topic)).toMatchObject([
      {
        key: bytes('kü😀'),
        value: Buffer.from([0, 255]),
        headers: [{ value: bytes('ü') }, { key: 'h', value: null }],
      },
      { key: Buffer.from([1]), value: null, headers: [{ key: '', value: bytes('') }], timestamp: 5 },
      { key: bytes(''), value: bytes('lone \ufffd'), headers: [], timestamp: 6 },
    ])
    expect(scene.meddler.batches).toHaveLength(1)
  })

  test("has the broker's time in a topic with LogAppendTime", async () => {
    const topic = await scene.topic({ configs: { 'message.timestamp.type': 'LogAppendTime' } })
    const { timestamp } = await scene.producer().send({ topic, value: 'v', timestamp: 1 })
    expect((await readBack(scene.admin, topic))[0]!.timestamp).toBe(timestamp)
    expect(timestamp).toBeGreaterThan(1)
  })

  test.each(CODECS)('arrives in small and in large batches with %s', async (compression) => {
    const [topic, producer] = [await scene.topic(), scene.producer({ compression, batchBytes: 50_000 })]
    const values = numbers(1000).map((text) => text.padEnd(120))
    await producer.send({ topic, value: 'first' })
    await producer.sendAll(values.map((value) => ({ topic, value })))
    expect(await valuesOf(scene.admin, topic)).toEqual(['first', ...values])
    expect(new Set(scene.meddler.batches.map(({ codec }) => codec))).toEqual(new Set([compression]))
  })

  test.each([0, 1] as const)('arrives with acks=%i, without a producer id', async (acks) => {
    const topic = await scene.topic()
    expect(await outcomesOf(scene.producer({ acks }), topic, ['a', 'b'])).toEqual(
      acks === 0 ? [-1, -1] : [0, 1],
    )
    await waitUntil(async () => (await valuesOf(scene.admin, topic)).join() === 'a,b', 'the records arrive')
    expect(scene.meddler.batches.map(({ producerId, baseSequence }) => [producerId, baseSequence])).toEqual([
      [-1, -1],
    ])
  })

  test('calls its callback once, also if records share one and their batch is split', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    const told: unknown[] = []
    const callback: DeliveryCallback = (_error, delivery) =>
      told.push([delivery?.offset, delivery?.timestamp])
    scene.meddler.plan('Produce', { error: 'MESSAGE_TOO_LARGE' })
    for (const [index, timestamp] of [7, 7, 7, 7, 7, 7, 8].entries())
      producer.write({ topic, value: '', timestamp }, index === 4 ? undefined : callback)
    await producer.flush()
    expect(told).toEqual([0, 1, 2, 3, 5, 6].map((offset) => [offset, offset === 6 ? 8 : 7]))
  })

  test('that is malformed is refused with the reason', async () => {
    const send = (fields: object): Promise<unknown> =>
      scene.producer().send({ topic: 't', value: '', ...fields })
    await expect(send({ value: 7 })).rejects.toThrow(
      'The value of a record must be a Buffer, a string or null, not number.',
    )
    await expect(send({ value: undefined })).rejects.toThrow('not undefined')
    await expect(send({ partition: -1 })).rejects.toThrow('whole number of at least 0, not -1')
    await expect(send({ topic: 'a b' })).rejects.toThrow('Invalid topics: [a b]')
    await expect(send({ value: Buffer.alloc(1024 * 1024) })).rejects.toThrow('The message is 1048664 bytes')
  })

  test('with a name for a topic that no request can hold fails alone', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    const both = [outcomesOf(producer, 'x'.repeat(40_000), ['v']), outcomesOf(producer, topic, ['v'])]
    expect(await Promise.all(both)).toEqual([['INVALID_TOPIC_EXCEPTION'], [0]])
  })
})

describe('partitions', () => {
  test('follow the key, unless the record or a partitioner names one', async () => {
    const topic = await scene.topic({ partitions: 3 })
    const partitionsOf = async (producer: Producer, fields = {}): Promise<number[]> => {
      const sent = numbers(6).map((key) => producer.send({ topic, key, value: '', ...fields }))
      return (await Promise.all(sent)).map(({ partition }) => partition)
    }
    expect(await partitionsOf(scene.producer())).toEqual(numbers(6).map((key) => partitionOfKey(key, 3)))
    expect(await partitionsOf(scene.producer(), { partition: 2 })).toEqual([2, 2, 2, 2, 2, 2])
    expect(await partitionsOf(scene.producer({ partitioner: roundRobin() }))).toEqual([0, 1, 2, 0, 1, 2])
    await expect(partitionsOf(scene.producer({ partitioner: () => 3 }))).rejects.toThrow(
      'It chose partition 3',
    )
  })

  test('get records without keys in turns of one batch', async () => {
    const [topic, producer] = [await scene.topic({ partitions: 3 }), scene.producer({ batchBytes: 1100 })]
    const sent = await Promise.all(numbers(600).map(() => producer.send({ topic, value: 'x'.repeat(100) })))
    expect(
      sent.filter(({ partition }, index) => partition !== sent[index - (index % 10)]!.partition),
    ).toEqual([])
    expect(new Set(sent.map(({ partition }) => partition)).size).toBe(3)
  })

  test('that are added later are found', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    await producer.send({ topic, value: 'a' })
    const waiting = producer.send({ topic, partition: 1, value: 'b' })
    await createPartitions(scene.admin, [{ name: topic, count: 2 }])
    expect(await waiting).toMatchObject({ partition: 1, offset: 0 })
  })

  test('that do not exist fail after maxBlockMs', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer({ maxBlockMs: 0 })]
    await expect(producer.send({ topic, partition: 4, value: '' })).rejects.toThrow(
      `Partition 4 of topic ${topic} with partition count 1 is not present in metadata after 0 ms.`,
    )
  })

  test('of a topic that is created again get the next records', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    await outcomesOf(producer, topic, ['old', 'old'])
    await deleteTopics(scene.admin, [topic])
    await waitUntil(
      async () => (await listTopics(scene.admin)).every(({ name }) => name !== topic),
      'the topic is gone',
    )
    await scene.topic({ name: topic })
    expect(await outcomesOf(producer, topic, ['a', 'b'])).toEqual([0, 1])
    await deleteTopics(scene.admin, [topic])
    await waitUntil(
      async () => (await listTopics(scene.admin)).every(({ name }) => name !== topic),
      'the topic is gone',
    )
    expect(await outcomesOf(producer, topic, ['the broker creates the topic'])).toEqual([0])
  })
})

describe('batches', () => {
  test('linger until a flush, which does not wait for later records', async () => {
    const [topic, producer] = [await scene.topic({ partitions: 2 }), scene.producer({ lingerMs: 3_600_000 })]
    const gate = Promise.withResolvers<Fate>()
    scene.meddler.plan('Produce', gate.promise)
    for (const value of ['a', 'b']) {
      producer.write({ topic, partition: 0, value })
      await producer.room()
    }
    const flushed = producer.flush()
    await waitUntil(() => scene.meddler.batches.length > 0, 'a request waits')
    producer.write({ topic, partition: 1, value: 'later' })
    gate.resolve('pass')
    await flushed
    expect(scene.meddler.batches.map(({ recordCount }) => recordCount)).toEqual([2])
    await producer.close()
    expect(await valuesOf(scene.admin, topic)).toEqual(['a', 'b', 'later'])
    await expect(producer.send({ topic, value: '' })).rejects.toThrow('closed')
  })

  test('leave by themselves after lingerMs', async () => {
    expect(await outcomesOf(scene.producer({ lingerMs: 20 }), await scene.topic(), ['a'])).toEqual([0])
  })

  test('go five at a time, but the first goes alone', async () => {
    const [topic, gate] = [await scene.topic(), Promise.withResolvers<Fate>()]
    scene.meddler.plan('Produce', 'pass', gate.promise)
    const sent = outcomesOf(scene.producer(SINGLY), topic, numbers(20))
    await waitUntil(() => scene.meddler.batches.length >= 6, 'five requests wait')
    gate.resolve('pass')
    await sent
    const inFlight = scene.meddler.of('Produce').map((request) => request.inFlight)
    expect(inFlight.slice(0, 6)).toEqual([1, 1, 2, 3, 4, 5])
    expect(Math.max(...inFlight)).toBe(5)
  })

  test.each(['none', 'lz4'] as const)(
    'that are too large are split, until only a record is too large (%s)',
    async (compression) => {
      const topic = await scene.topic({ configs: { 'max.message.bytes': '2000' } })
      const random = randomFrom(1)
      const noise = (length: number): string =>
        Buffer.from(numbers(length).map(() => random() * 256)).toString('base64')
      const values = numbers(200).map((_, index) => noise(index === 120 ? 3000 : 75))
      const outcomes = await outcomesOf(scene.producer({ compression, batchBytes: 8000 }), topic, values)
      expect(outcomes).toEqual(
        numbers(199).map<number | string>(Number).toSpliced(120, 0, 'MESSAGE_TOO_LARGE'),
      )
      expect(await valuesOf(scene.admin, topic)).toEqual(values.toSpliced(120, 1))
    },
  )
})

describe('memory', () => {
  test('stays within bufferBytes while the broker is slow, and the records keep their order', async () => {
    const [topic, gate] = [await scene.topic(), Promise.withResolvers<Fate>()]
    const producer = scene.producer({ bufferBytes: 8192, batchBytes: 1024 })
    const values = numbers(1000).map((text) => text.padEnd(100))
    let [taken, mostBytes] = [0, 0]
    scene.meddler.plan('Produce', gate.promise)
    const sent = producer.sendAll(
      values.values().map((value) => {
        taken += 1
        mostBytes = Math.max(mostBytes, producer.metrics.bufferedBytes)
        return { topic, value }
      }),
    )
    await waitUntil(() => scene.meddler.batches.length > 0, 'a request waits')
    expect(taken).toBeLessThan(80)
    gate.resolve('pass')
    await sent
    expect([mostBytes <= 8192 + 1024, producer.metrics.bufferedBytes]).toEqual([true, 0])
    expect(await valuesOf(scene.admin, topic)).toEqual(values)
  })

  test('takes many records that have waited for their topic about as cheaply as later ones', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer()]
    const costOfBurst = async (): Promise<number> => {
      const before = process.cpuUsage()
      for (let count = 0; count < 100_000; count++) producer.write({ topic, value: null, timestamp: 1 })
      await producer.flush()
      return process.cpuUsage(before).user / 1000
    }
    const [waitedMs, laterMs] = [await costOfBurst(), await costOfBurst()]
    expect(waitedMs).toBeLessThan(5 * laterMs + 1000)
  })

  test('that stays full fails a record after maxBlockMs', async () => {
    const [topic, producer] = [
      await scene.topic(),
      scene.producer({ ...SINGLY, bufferBytes: 512, maxBlockMs: 0 }),
    ]
    await producer.send({ topic, value: 'first' })
    producer.write({ topic, value: 'fills the buffer' })
    expect(producer.write({ topic, value: 'waits' })).toBe(false)
    await expect(producer.room()).rejects.toThrow('512 bytes of buffer.memory stayed full for 0 ms')
    await producer.flush()
    expect(await valuesOf(scene.admin, topic)).toEqual(['first', 'fills the buffer'])
  })
})

describe('failures', () => {
  const FATES: readonly Fate[] = [
    'lose the request',
    'lose the response',
    { error: 'NOT_LEADER_OR_FOLLOWER' },
    { error: 'REQUEST_TIMED_OUT', isWritten: true },
    { error: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', isWritten: true },
  ]
  const seeds = numbers(isSoak ? 100 : 3).map(Number)

  /** Writes to three partitions, while a share of the requests meets one of `fates`. */
  async function suffer(
    seed: number,
    fates: readonly Fate[],
  ): Promise<{ told: unknown[]; found: unknown[]; failed: number }> {
    const [topic, random] = [await scene.topic({ partitions: 3 }), randomFrom(seed)]
    const producer = scene.producer({ batchBytes: 90 })
    scene.meddler.judge = ({ api }) => {
      const fate = random() < 0.15 ? fates[Math.floor(random() * fates.length)]! : 'pass'
      return api === 'Produce' || typeof fate === 'string' ? fate : 'pass'
    }
    const outcomes = await Promise.allSettled(
      numbers(600).map(async (value, index) => {
        const { partition, offset } = await producer.send({
          topic,
          partition: Math.floor(index / 200),
          value,
        })
        return [partition, offset, value]
      }),
    )
    const told = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
    const found = (await readBack(scene.admin, topic)).map(({ partition, offset, value }) => [
      partition,
      offset,
      String(value),
    ])
    expect(producer.metrics.retriedRecords).toBeGreaterThan(0)
    return { told, found, failed: producer.metrics.failedRecords }
  }

  test.each(seeds)('that pass lose, repeat and reorder nothing (seed %i)', async (seed) => {
    const { told, found, failed } = await suffer(seed, FATES)
    expect([failed, found.length]).toEqual([0, 600])
    expect(found).toEqual(told)
  })

  test.each(seeds)(
    'of whole batches repeat and reorder nothing, and lose nothing that was delivered (seed %i)',
    async (seed) => {
      const final: Fate[] = [
        { error: 'UNKNOWN_SERVER_ERROR' },
        { error: 'UNKNOWN_SERVER_ERROR', isWritten: true },
      ]
      const { told, found, failed } = await suffer(seed, [...FATES, ...final, ...final])
      const values = found.map((record) => Number((record as string[])[2]))
      expect(values).toEqual([...new Set(values)].sort((a, b) => a - b))
      expect(found).toEqual(expect.arrayContaining(told))
      expect([failed > 0, failed + told.length]).toEqual([true, 600])
    },
  )

  test('of the first batch do not let the second overtake it', async () => {
    const topic = await scene.topic()
    scene.meddler.plan('Produce', { error: 'NOT_LEADER_OR_FOLLOWER' })
    expect(await outcomesOf(scene.producer(SINGLY), topic, numbers(3))).toEqual([0, 1, 2])
  })

  test('end a batch at deliveryTimeoutMs, also in flight, and a new epoch follows', async () => {
    const [topic, gate] = [await scene.topic(), Promise.withResolvers<Fate>()]
    const producer = scene.producer({ deliveryTimeoutMs: 1500 })
    const sendUntilDelivered = (value: string): Promise<void> =>
      waitUntil(async () => typeof (await outcomesOf(producer, topic, [value]))[0] === 'number', 'a delivery')
    await sendUntilDelivered('before')
    scene.meddler.plan('Produce', gate.promise)
    await expect(producer.send({ topic, value: 'late' })).rejects.toThrow(
      `Expiring 1 record(s) for ${topic}-0:1500 ms has passed since batch creation.`,
    )
    gate.resolve('lose the request')
    await sendUntilDelivered('after')
    expect([...new Set(await valuesOf(scene.admin, topic))]).toEqual(['before', 'after'])
    expect(scene.meddler.batches.at(-1)!.producerEpoch).toBeGreaterThan(0)
  })

  test('of a broker that has forgotten the producer lead to a new epoch', async () => {
    const topic = await scene.topic()
    scene.meddler.plan('Produce', 'pass', { error: 'UNKNOWN_PRODUCER_ID' })
    expect(await outcomesOf(scene.producer(SINGLY), topic, numbers(4))).toEqual([0, 1, 2, 3])
    expect(scene.meddler.batches.at(-1)).toMatchObject({ producerEpoch: 1, baseSequence: 2 })
  })

  test('end a batch after its retries, and reach flush once if the record has no callback', async () => {
    const [topic, producer] = [await scene.topic(), scene.producer({ retries: 2 })]
    scene.meddler.judge = ({ api }) => (api === 'Produce' ? { error: 'NOT_ENOUGH_REPLICAS' } : 'pass')
    producer.write({ topic, value: 'v' })
    await expect(producer.flush()).rejects.toThrow('NOT_ENOUGH_REPLICAS')
    await producer.flush()
    expect(scene.meddler.batches).toHaveLength(3)
  })

  test('bring their records to onFailure instead of flush', async () => {
    const failed: unknown[] = []
    const onFailure = ({ error }: { error: string }, { topic, key, value }: ProducerRecord): unknown =>
      failed.push([error, topic, String(key), String(value)])
    const [topic, producer] = [await scene.topic(), scene.producer({ onFailure, compression: 'gzip' })]
    scene.meddler.plan('Produce', { error: 'INVALID_RECORD' })
    producer.write({ topic, key: 'k', value: 'in a batch' })
    producer.write({ topic, value: 'has a callback' }, () => {})
    await producer.flush()
    producer.write({ topic: 'a b', value: 'in none' })
    await producer.flush()
    expect(failed).toEqual([
      ['INVALID_RECORD', topic, 'k', 'in a batch'],
      ['INVALID_TOPIC_EXCEPTION', 'a b', 'null', 'in none'],
    ])
  })

  test('to reach any broker are named', async () => {
    const address = `127.0.0.1:${await freePorts(1)}`
    await expect(
      scene.producer({ maxBlockMs: 0 }, { bootstrap: [address] }).send({ topic: 't', value: '' }),
    ).rejects.toThrow(`Topic t not present in metadata after 0 ms. Nothing listens at ${address}.`)
  })

  test('do not hold up a close with a timeout', async () => {
    const [topic, producer, gate] = [await scene.topic(), scene.producer(), Promise.withResolvers<Fate>()]
    scene.meddler.plan('Produce', gate.promise)
    const sent = producer.send({ topic, value: 'v' }).catch(String)
    await waitUntil(() => scene.meddler.batches.length > 0, 'a request waits')
    await producer.close({ timeoutMs: 10 })
    expect(await sent).toMatch('the client is closed')
    gate.resolve('lose the request')
  })
})
