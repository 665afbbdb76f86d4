/** `run` and `runBatch` with several calls of the handler at a time. */
import { setTimeout as sleep } from 'node:timers/promises'

import { type ConsumedRecord, type ConsumerOptions, Producer } from '../../../client/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { numbers } from '../producer/scene.ts'
import { Scene } from './scene.ts'

const scene = new Scene()
const FAILURE = new Error('from the handler')

/** Two partitions have five records each. The handler stays at offset 2 of partition 0 until the gate opens. */
async function start(options?: ConsumerOptions) {
  const topic = await scene.topic(numbers(5), numbers(5))
  const consumer = scene.consumer({ groupId: topic, autoCommitIntervalMs: 10, ...options })
  const events: string[] = []
  consumer.subscribe(topic, { onRevoked: () => events.push('revoked') })
  const gate = Promise.withResolvers<void>()
  return {
    topic,
    consumer,
    gate,
    events,
    handler: async ({ partition, offset }: ConsumedRecord): Promise<void> => {
      if (partition === 0 && offset === 2) {
        events.push('waits')
        await gate.promise
      }
      events.push(`${partition}:${offset}`)
    },
    sees: (...all: string[]) => waitUntil(() => all.every((one) => events.includes(one)), all.join()),
    commits: (...offsets: number[]) =>
      waitUntil(
        async () => String(await scene.offsets(topic)) === String(offsets),
        `the offsets are ${offsets.join()}`,
      ),
  }
}

test.each([
  [undefined, 1],
  [3, 3],
  [Infinity, 5],
])(
  'with concurrency %s, %i of 5 partitions are handled at a time, each in its order',
  async (concurrency, most) => {
    const topic = await scene.topic(...Array.from({ length: 5 }, () => numbers(4)))
    const consumer = scene.consumer({ groupId: topic })
    consumer.subscribe(topic)
    const seen: string[][] = [[], [], [], [], []]
    let [calls, peak] = [0, 0]
    await consumer.run(
      async ({ partition, value }) => {
        peak = Math.max(peak, (calls += 1))
        await waitUntil(() => peak >= most, 'the other calls have begun')
        seen[partition]!.push(String(value))
        calls -= 1
        if (seen.flat().length === 20) await consumer.close()
      },
      { concurrency },
    )
    expect([peak, seen]).toEqual([most, seen.map(() => numbers(4))])
    expect(await scene.offsets(topic)).toEqual([4, 4, 4, 4, 4])
  },
)

test('a fast partition does not commit the record of a slow one, and close waits for it', async () => {
  const { topic, consumer, gate, handler, commits } = await start()
  const running = consumer.run(handler, { concurrency: 2 })
  await commits(2, 5)
  const closing = consumer.close({ commit: true })
  await scene.wire.write(topic, 1, ['too late'])
  expect(await scene.offsets(topic)).toEqual([2, 5])
  gate.resolve()
  await Promise.all([closing, running])
  expect(await scene.offsets(topic)).toEqual([3, 5])
})

test('commit() covers the record of the call that asks, and no other unfinished one', async () => {
  const { topic, consumer, gate, handler, sees } = await start({ autoCommit: false })
  const inside = Promise.withResolvers<void>()
  const running = consumer.run(
    async (record) => {
      if (record.partition === 0 || record.offset < 3) return handler(record)
      await sees('waits')
      await consumer.commit().then(inside.resolve)
      await gate.promise
    },
    { concurrency: 2 },
  )
  await inside.promise
  expect(await scene.offsets(topic)).toEqual([2, 4])
  await consumer.commit()
  expect(await scene.offsets(topic)).toEqual([2, 4])
  gate.resolve()
  await Promise.all([consumer.close(), running])
})

test('a failure waits for the other calls, and commits their records', async () => {
  const { topic, consumer, gate, handler, sees, commits } = await start()
  const running = consumer.run(
    async (record) => {
      if (record.partition === 0 || record.offset < 1) return handler(record)
      await sees('waits')
      throw FAILURE
    },
    { concurrency: 2 },
  )
  await waitUntil(() => scene.warnings.join().includes(`offset 1 of ${topic}-1`), 'the warning')
  await commits(2, 1)
  gate.resolve()
  await expect(running).rejects.toBe(FAILURE)
  expect(await scene.offsets(topic)).toEqual([3, 1])
})

test('a shutdown that gives up one call has committed the others', async () => {
  const { topic, consumer, handler, sees } = await start({ autoCommitIntervalMs: 600_000 })
  const stop = new AbortController()
  const running = consumer.run(
    async (record) => {
      if (record.partition === 0) return handler(record)
      await sees('waits')
      stop.abort()
      await waitUntil(async () => (await scene.offsets(topic))[0] === 2, 'the first commit')
    },
    { concurrency: 2, signal: stop.signal, stopTimeoutMs: 2000 },
  )
  await expect(running).rejects.toThrow(`the handler of offset 2 of ${topic}-0 has not ended within 2000 ms`)
  expect(await scene.offsets(topic)).toEqual([2, 1])
})

test('a rebalance waits for every running call', async () => {
  const { topic, consumer, gate, events, handler, sees } = await start()
  const running = consumer.run(handler, { concurrency: 2 })
  await sees('waits', '1:4')
  consumer.enforceRebalance()
  await scene.wire.write(topic, 1, ['during the rebalance'])
  await waitUntil(() => consumer.lag({ topic, partition: 1 }) === 1, 'the record is fetched')
  gate.resolve()
  await sees('0:4', '1:5')
  expect(events.slice(8, 10)).toEqual(['0:2', 'revoked'])
  expect(new Set(events).size).toBe(events.length)
  await Promise.all([consumer.close(), running])
})

test('maxPollIntervalMs follows the oldest call, although other calls end all the time', async () => {
  const { topic, consumer, gate, handler } = await start({ maxPollIntervalMs: 1000 })
  await scene.wire.write(topic, 1, numbers(100))
  const running = consumer.run((record) => (record.partition === 0 ? handler(record) : sleep(610)), {
    concurrency: 2,
  })
  await waitUntil(() => scene.warnings.length > 0, 'the member leaves', 10_000)
  expect(scene.warnings[0]).toMatch(new RegExp(`^Leaving group.*still has offset 2 of ${topic}-0`))
  gate.resolve()
  await Promise.all([consumer.close(), running])
})

test('a slow partition with a backlog does not keep new records from the others', async () => {
  const { topic, consumer, gate, handler, sees } = await start()
  const running = consumer.run(handler, { concurrency: 2 })
  await sees('waits')
  const producer = new Producer(scene.cluster)
  for (let offset = 5; offset < 10; offset++) {
    await producer.sendAll([0, 1].map((partition) => ({ topic, partition, value: 'x' })))
    await sees(`1:${offset}`)
  }
  gate.resolve()
  await sees('0:9')
  await Promise.all([producer.close(), consumer.close(), running])
  expect(await scene.offsets(topic)).toEqual([10, 10])
})

describe('runBatch', () => {
  const offsetsOf = (records: readonly ConsumedRecord[]): string =>
    records.map(({ partition, offset }) => `${partition}:${offset}`).join()

  test('gives batches of one partition, and commits none whose handler has failed', async () => {
    const { topic, consumer } = await start()
    const batches: string[] = []
    const running = consumer.runBatch(
      async (records) => {
        batches.push(offsetsOf(records))
        if (batches.length === 5) throw FAILURE
        // The array belongs to the handler.
        records.length = 0
      },
      { maxRecords: 2 },
    )
    await expect(running).rejects.toBe(FAILURE)
    const [first, second] = batches[0]!.startsWith('0') ? [0, 1] : [1, 0]
    expect(batches.join(' ')).toBe(
      'a:0,a:1 a:2,a:3 a:4 b:0,b:1 b:2,b:3'.replaceAll('a', String(first)).replaceAll('b', String(second)),
    )
    expect(await scene.offsets(topic)).toEqual(first === 0 ? [5, 2] : [2, 5])
    expect(scene.warnings).toEqual([expect.stringContaining(`offsets 2 to 3 of ${topic}-${second}`)])
  })

  test('collects records over several fetches, and commits none that still wait', async () => {
    const { topic, consumer, commits } = await start()
    const batches: string[] = []
    const running = consumer.runBatch((records) => batches.push(offsetsOf(records)), {
      maxRecords: 8,
      maxWaitMs: 600_000,
    })
    for (let end = 6; end <= 9; end++) {
      await scene.wire.write(topic, 0, ['x'])
      await waitUntil(
        () => consumer.assignment().length > 0 && consumer.lag({ topic, partition: 0 }) === end % 8,
        'the record is fetched',
      )
    }
    await commits(8, 0)
    await Promise.all([consumer.close({ commit: true }), running])
    expect([batches, await scene.offsets(topic)]).toEqual([['0:0,0:1,0:2,0:3,0:4,0:5,0:6,0:7'], [8, 0]])
  })

  test.each([
    ['after maxWaitMs', {}, 300],
    ['at once if the records fill their share of maxBufferedBytes', { maxBufferedBytes: 1000 }, 600_000],
  ])('gives a smaller batch %s', async (_, options, maxWaitMs) => {
    const { consumer, commits } = await start(options)
    const startMs = performance.now()
    const times: number[] = []
    const running = consumer.runBatch(() => times.push(performance.now() - startMs), { maxWaitMs })
    await commits(5, 5)
    await Promise.all([consumer.close(), running])
    expect(times).toHaveLength(2)
    if (maxWaitMs === 300) expect(times[0]).toBeGreaterThan(299)
  })

  test('forgets waiting records at a seek', async () => {
    const { topic, consumer, commits } = await start()
    const [batches, partition] = [[] as string[], { topic, partition: 0 }]
    const running = consumer.runBatch((records) => batches.push(offsetsOf(records)), {
      maxRecords: 6,
      maxWaitMs: 600_000,
    })
    await waitUntil(() => consumer.assignment().length > 0 && consumer.lag(partition) === 5, 'the fetch')
    consumer.seek(partition, 3)
    await scene.wire.write(topic, 0, numbers(4))
    await commits(9, 0)
    await Promise.all([consumer.close(), running])
    expect(batches).toEqual(['0:3,0:4,0:5,0:6,0:7,0:8'])
  })
})

test.each([
  ['run', { concurrency: 0 }, 'The option concurrency of run is 0. It must be a whole number of 1 or more.'],
  ['runBatch', { concurrency: 1.5 }, 'concurrency of runBatch is 1.5'],
  ['runBatch', { maxRecords: 0 }, 'maxRecords of runBatch is 0'],
  ['runBatch', { maxWaitMs: -1 }, 'maxWaitMs of runBatch is -1'],
  ['runBatch', { maxWaitMs: Infinity }, 'It must be at most 2147483647.'],
] as const)('%s refuses %j', async (call, options, text) => {
  await expect(scene.consumer()[call](() => {}, options)).rejects.toThrow(text)
})

test("run names the options that replace KafkaJS's", async () => {
  const options = { partitionsConsumedConcurrently: 3, maxRecords: 5 }
  await expect(scene.consumer().run(() => {}, options as object)).rejects.toThrow('has no topics')
  expect(scene.warnings).toEqual([
    expect.stringContaining('Write concurrency.'),
    expect.stringContaining('Write runBatch('),
  ])
})
