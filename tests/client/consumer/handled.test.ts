/** What a consumer commits by itself, and where it goes on after a failure. */
import { mkdirSync } from 'node:fs'

import {
  Cluster,
  Consumer,
  type ConsumerOptions,
  createPartitions,
  Producer,
  transform,
} from '../../../client/api.ts'
import { startBroker } from '../../support/start-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { valuesOf } from '../producer/read-back.ts'
import { numbers } from '../producer/scene.ts'
import { Scene, take, takeValues } from './scene.ts'

const scene = new Scene()
const FAILURE = new Error('from the handler')

/** Each group has the name of its topic. */
async function committed(topic: string): Promise<number | undefined> {
  return (await scene.consumer({ groupId: topic }).committed([{ topic, partition: 0 }]))[0]?.offset
}

async function subscribed(options?: ConsumerOptions): Promise<[Consumer, string]> {
  const topic = await scene.topic(numbers(10))
  const consumer = scene.consumer({ groupId: topic, ...options })
  consumer.subscribe(topic)
  return [consumer, topic]
}

describe('close', () => {
  test.each(['close', 'unsubscribe'] as const)(
    '%s leaves the last poll uncommitted, and warns',
    async (call) => {
      const [consumer, topic] = await subscribed()
      await take(consumer, 2)
      await take(consumer, 5)
      await consumer[call]()
      expect([await committed(topic), scene.warnings]).toEqual([
        2,
        [expect.stringContaining(`${topic}-0 from offset 2`)],
      ])
    },
  )

  test('leaves the record uncommitted at which a loop has thrown', async () => {
    const [consumer, topic] = await subscribed()
    const loop = async (): Promise<void> => {
      for await (const { offset } of consumer) if (offset === 3) throw FAILURE
    }
    await expect(loop()).rejects.toBe(FAILURE)
    await consumer.close()
    expect(await committed(topic)).toBe(3)
  })

  test('commits no position of a consumer that has neither autoCommit nor a handler', async () => {
    const topic = await scene.topic(numbers(10))
    const consumer = new Consumer(scene.cluster, { groupId: topic })
    consumer.assign([{ topic, partition: 0, offset: 'latest' }])
    expect(await consumer.position({ topic, partition: 0 })).toBe(10)
    await consumer.close()
    expect(await committed(topic)).toBeUndefined()
  })

  test('does not take back what the application has committed', async () => {
    const [consumer, topic] = await subscribed()
    await take(consumer, 5)
    await consumer.commit()
    await consumer.close()
    expect([await committed(topic), scene.warnings]).toEqual([5, []])
  })

  test('rejects if no broker takes its commit, unless there was nothing to commit', async () => {
    const broker = await startBroker()
    const cluster = new Cluster({ bootstrap: broker.address })
    const consumers = ['behind', 'done'].map((groupId) => scene.consumer({ groupId }, cluster))
    try {
      await new Producer(cluster).send({ topic: 't', partition: 0, value: 'a' })
      for (const consumer of consumers) consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
      await Promise.all(consumers.map((consumer) => take(consumer, 1)))
      await consumers[1]!.commit()
      await broker.end('SIGKILL')
      await expect(consumers[0]!.close({ commit: true, timeoutMs: 100 })).rejects.toThrow(
        /last commit has failed.*t-0 from offset 0/,
      )
      await consumers[1]!.close({ timeoutMs: 100 })
    } finally {
      cluster.close()
      await broker.stop()
    }
  })
})

test('disconnectedMs tells a health check that no broker answers', async () => {
  const folder = `${scene.brokers.folder}/restarted`
  mkdirSync(folder)
  let broker = await startBroker({ folder })
  const cluster = new Cluster({ bootstrap: broker.address })
  try {
    await new Producer(cluster).send({ topic: 't', partition: 0, value: 'a' })
    const consumer = scene.consumer({}, cluster)
    consumer.assign([{ topic: 't', partition: 0 }])
    await take(consumer, 1)
    expect(consumer.disconnectedMs()).toBe(0)
    await broker.end('SIGKILL')
    await waitUntil(() => consumer.disconnectedMs() > 200, 'the consumer notices')
    broker = await startBroker({ folder, port: broker.port })
    await waitUntil(() => consumer.disconnectedMs() === 0, 'the consumer has a broker again')
  } finally {
    cluster.close()
    await broker.stop()
  }
})

describe('run', () => {
  test('commits up to the record whose handler throws', async () => {
    const [consumer, topic] = await subscribed()
    await expect(consumer.run(({ offset }) => offset === 3 && Promise.reject(FAILURE))).rejects.toBe(FAILURE)
    expect([await committed(topic), scene.warnings]).toEqual([
      3,
      [expect.stringContaining(`offset 3 of ${topic}-0`)],
    ])
  })

  test('finishes the record in hand before a close from outside resolves', async () => {
    const [consumer, topic] = await subscribed()
    const [reached, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const running = consumer.run(async ({ offset }) => {
      if (offset < 3) return
      reached.resolve()
      await gate.promise
    })
    await reached.promise
    await expect(consumer.poll()).rejects.toThrow('a call of run')
    const closing = consumer.close({ commit: true })
    await waitUntil(async () => (await committed(topic)) === 3, 'the finished records are committed')
    gate.resolve()
    await closing
    expect(await committed(topic)).toBe(4)
    await running
  })

  test('ends when its handler awaits close', async () => {
    const [consumer, topic] = await subscribed()
    await consumer.run(async ({ offset }) => {
      await committed(topic)
      if (offset === 3) await consumer.close()
    })
    expect(await committed(topic)).toBe(4)
  })

  test('commits the earlier records and names the record, if its handler is too slow for the group', async () => {
    const [consumer, topic] = await subscribed({ maxPollIntervalMs: 1000, autoCommitIntervalMs: 600_000 })
    await consumer.run(async ({ offset }) => {
      if (offset < 5) return
      await waitUntil(() => scene.warnings.length > 0, 'the member leaves')
      await consumer.close()
    })
    expect([await committed(topic), scene.warnings[0]]).toEqual([
      5,
      expect.stringContaining(`offset 5 of ${topic}-0`),
    ])
  })

  test('gives up a handler that never ends', async () => {
    const [[consumer, topic], stop] = [await subscribed(), new AbortController()]
    const running = consumer.run(() => new Promise(() => stop.abort()), {
      signal: stop.signal,
      stopTimeoutMs: 50,
    })
    await expect(running).rejects.toThrow(`the handler of offset 0 of ${topic}-0 has not ended within 50 ms`)
    expect((await committed(topic)) ?? 0).toBe(0)
  })
})

test('rewind goes back to where the consumer began, or to the commit', async () => {
  const [topic, consumer] = [
    await scene.topic(['old']),
    scene.consumer({ groupId: scene.name(), autoCommit: false, autoOffsetReset: 'latest' }),
  ]
  consumer.assign([{ topic, partition: 0 }])
  await consumer.position({ topic, partition: 0 })
  await scene.wire.write(topic, 0, ['a', 'b'])
  await take(consumer, 2)
  consumer.rewind()
  expect(await takeValues(consumer, 1)).toEqual(['a'])
  await consumer.commit()
  await take(consumer, 1)
  consumer.rewind()
  expect(await takeValues(consumer, 1)).toEqual(['b'])
})

describe('transform', () => {
  test('reads a topic from its beginning that was made again while the handler ran', async () => {
    const [topic, out, stop] = [await scene.topic(['old']), await scene.topic([]), new AbortController()]
    const options = { groupId: topic, topics: topic, consumer: { onWarning: () => {} } }
    await transform(scene.cluster, { ...options, signal: stop.signal }, async () => {
      await scene.wire.deleteTopic(topic)
      await scene.create(topic, numbers(3))
      stop.abort()
    })
    expect(await committed(topic)).toBeUndefined()

    const running = transform(scene.cluster, options, async ({ value }) => {
      if (String(value) === 'end') throw FAILURE
      if (String(value) !== '1') return { topic: out, value }
      await scene.wire.deleteTopic(topic)
      return scene.create(topic, ['a', 'b', 'c', 'end'])
    })
    await expect(running).rejects.toBe(FAILURE)
    await waitUntil(async () => (await valuesOf(scene.cluster, out)).includes('c'), 'the commit shows')
    expect(await valuesOf(scene.cluster, out)).toEqual(['0', 'a', 'b', 'c'])
  })

  test('stops exactly before a record whose result is refused, and names it', async () => {
    const [topic, out] = [await scene.topic(numbers(40)), await scene.topic([])]
    const options = {
      groupId: topic,
      topics: topic,
      consumer: { onWarning: (text: string) => scene.warnings.push(text) },
    }
    const running = transform(scene.cluster, options, ({ offset }) => ({
      topic: out,
      value: Buffer.alloc(offset === 25 ? 2_000_000 : 1),
    }))
    await expect(running).rejects.toThrow('MESSAGE_TOO_LARGE')
    expect([await committed(topic), scene.warnings]).toEqual([
      25,
      [expect.stringContaining(`offset 25 of ${topic}-0`)],
    ])
  })

  test('that starts at latest loses nothing when its first transaction fails', async () => {
    const [topic, out, stop] = [await scene.topic(['old']), await scene.topic([]), new AbortController()]
    const options = {
      groupId: topic,
      topics: topic,
      consumer: { autoOffsetReset: 'latest' },
      signal: stop.signal,
    } as const
    const failing = transform(scene.cluster, options, () => ({
      topic: out,
      value: Buffer.alloc(2_000_000),
    })).catch(String)
    await waitUntil(async () => (await committed(topic)) === 1, 'the start is committed')
    await scene.wire.write(topic, 0, ['a', 'b'])
    expect(await failing).toContain('MESSAGE_TOO_LARGE')
    await transform(scene.cluster, options, ({ value }) => {
      stop.abort()
      return [
        { topic: out, value },
        { topic: out, value: 'too' },
      ]
    })
    await waitUntil(async () => (await valuesOf(scene.cluster, out)).length > 0, 'the commit shows')
    expect([await valuesOf(scene.cluster, out), await committed(topic)]).toEqual([['a', 'too'], 2])
  })
})

describe.each(['classic', 'consumer'] as const)('a %s group that starts at latest', (groupProtocol) => {
  const options = {
    groupProtocol,
    autoOffsetReset: 'latest',
    metadataMaxAgeMs: 20,
    autoCommitIntervalMs: 600_000,
  } as const

  test('commits its start, and reads a new partition and a topic that was made again from their beginning', async () => {
    const [consumer, topic] = await subscribed(options)
    const pollUntil = (isMet: () => boolean | Promise<boolean>, what: string): Promise<void> =>
      waitUntil(async () => (await consumer.poll({ timeoutMs: 10 })).length === 0 && isMet(), what)
    await pollUntil(async () => (await committed(topic)) === 10, 'the start is committed')
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    await scene.wire.write(topic, 1, ['grown'])
    expect(await takeValues(consumer, 1)).toEqual(['grown'])
    await scene.wire.deleteTopic(topic)
    await pollUntil(() => consumer.assignment().length === 0, 'the partitions are revoked')
    await scene.create(topic, numbers(20))
    expect(await takeValues(consumer, 20)).toEqual(numbers(20))
    expect(scene.warnings).toContainEqual(expect.stringContaining('deleted and recreated'))
  })

  test('reads new topics of its pattern once, although it never commits', async () => {
    const prefix = `${scene.name()}-`
    await scene.create(`${prefix}old`, ['old'])
    const member = scene.member(new RegExp(`^${prefix}`), { ...options, groupId: prefix, autoCommit: false })
    await member.has(1)
    for (const value of ['a', 'b', 'c']) {
      await scene.create(prefix + value, [value])
      await member.reads(value)
    }
    expect(member.values).toEqual(['a', 'b', 'c'])
  })
})
