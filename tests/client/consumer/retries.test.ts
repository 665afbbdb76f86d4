import { setTimeout as sleep } from 'node:timers/promises'

import {
  alterConfigs,
  type ConsumedRecord,
  type ConsumerOptions,
  type HandlerRetryOptions,
  type Header,
  Producer,
  type RecordHeader,
} from '../../../client/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { valuesOf } from '../producer/read-back.ts'
import { numbers } from '../producer/scene.ts'
import { Scene, take } from './scene.ts'

const scene = new Scene()
const FAILURE = new TypeError('no such customer', { cause: new Error('status 404') })
const HOUR_MS = 3_600_000

/** The handler fails for the value `bad`, which is at offset 1 of partition 0. Partition 1 is empty. */
async function start(options?: ConsumerOptions) {
  const [topic, deadLetter] = [await scene.topic(['first', 'bad', 'last'], []), await scene.topic([])]
  const consumer = scene.consumer({ groupId: topic, ...options })
  consumer.subscribe(topic)
  const seen: string[] = []
  return {
    topic,
    deadLetter,
    consumer,
    seen,
    handler: (record: { value: Buffer | null }): void => {
      seen.push(String(record.value))
      record.value?.fill(0)
      record.value = null
      if (seen.at(-1) === 'bad') throw FAILURE
    },
    sees: (value: string) => waitUntil(() => seen.includes(value), `the handler gets ${value}`),
    committed: async () =>
      (await scene.consumer({ groupId: topic }).committed([{ topic, partition: 0 }]))[0]?.offset,
  }
}

/** The value and the headers of the first letter. */
async function letterIn(topic: string): Promise<string[]> {
  const reader = scene.consumer()
  reader.assign([{ topic, partition: 0 }])
  const { value, headers } = (await take(reader, 1))[0]!
  return [String(value), ...headers.map((one: RecordHeader) => `${one.key}=${String(one.value)}`)]
}

test('a record is retried in its order, and then becomes a dead letter', async () => {
  const { topic, deadLetter, consumer, seen, handler, sees, committed } = await start()
  const retry: HandlerRetryOptions = { retries: 3, backoffMs: 2, maxBackoffMs: 5 }
  const running = consumer.run(handler, { retry, deadLetter })
  await sees('last')
  await Promise.all([consumer.close(), running])
  expect([seen.join(), await committed()]).toEqual(['first,bad,bad,bad,bad,last', 3])
  expect(scene.warnings.join().match(/\d+ ms/g)).toEqual(['2 ms', '4 ms', '5 ms'])
  expect(scene.warnings[0]).toContain('(no such customer: status 404)')
  expect(await letterIn(deadLetter)).toEqual([
    'bad',
    '__streams.errors.exception=TypeError',
    '__streams.errors.message=no such customer',
    `__streams.errors.topic=${topic}`,
    '__streams.errors.partition=0',
    '__streams.errors.offset=1',
    expect.stringMatching(/^__streams.errors.timestamp=\d+$/),
    `__streams.errors.group=${topic}`,
    '__streams.errors.cause=status 404',
    `__streams.errors.stacktrace=${FAILURE.stack}`,
  ])
})

test.each(['classic', 'consumer'] as const)(
  'only the failing partition waits, and a shutdown leaves its record (%s)',
  async (groupProtocol) => {
    const { topic, consumer, seen, handler, sees, committed } = await start({ groupProtocol })
    const running = consumer.run(handler, { retry: { backoffMs: HOUR_MS } })
    await sees('bad')
    consumer.resume()
    await scene.wire.write(topic, 1, ['other'])
    await sees('other')
    expect(consumer.paused()).toEqual([])
    await Promise.all([consumer.close(), running])
    expect([seen.join(), await committed()]).toEqual(['first,bad,other', 1])
  },
)

test('the member stays in its group through a back-off that is longer than maxPollIntervalMs', async () => {
  const { consumer, handler, committed } = await start({ maxPollIntervalMs: 2000 })
  await expect(consumer.run(handler, { retry: { retries: 1, backoffMs: 3000 } })).rejects.toBe(FAILURE)
  expect(await committed()).toBe(1)
  expect(scene.warnings.join()).not.toContain('Leaving group')
})

test('an error that is not retriable gets one attempt', async () => {
  const { deadLetter, consumer, seen, handler, sees } = await start()
  const running = consumer.run(handler, { retry: { isRetriable: (error) => error !== FAILURE }, deadLetter })
  await sees('last')
  await Promise.all([consumer.close(), running])
  expect(seen.join()).toBe('first,bad,last')
})

test('the offset stays if the dead letter is refused', async () => {
  const { deadLetter, consumer, handler, committed } = await start()
  const changes = [{ name: 'max.message.bytes', operation: 'set', value: '80' }] as const
  await alterConfigs(scene.cluster, [{ type: 'topic', name: deadLetter, changes }])
  await expect(consumer.run(handler, { deadLetter })).rejects.toThrow(`cannot be written to ${deadLetter}`)
  expect(await committed()).toBe(1)
})

test('a record that fits only when it is compressed becomes a dead letter', async () => {
  const { topic, deadLetter, consumer, handler, sees } = await start()
  const changes = [{ name: 'max.message.bytes', operation: 'set', value: '2000' }] as const
  await alterConfigs(scene.cluster, [{ type: 'topic', name: deadLetter, changes }])
  await scene.wire.write(topic, 0, ['x'.repeat(20_000), 'after'])
  const running = consumer.run(
    (record) => (record.offset === 3 ? Promise.reject(FAILURE) : handler(record)),
    { deadLetter },
  )
  await Promise.race([sees('after'), running])
  await Promise.all([consumer.close(), running])
  expect(scene.warnings.filter((text) => text.includes(`now in topic ${deadLetter}`))).toHaveLength(2)
})

test('a record that fails during a shutdown is no dead letter', async () => {
  const { deadLetter, consumer, committed } = await start()
  const stop = new AbortController()
  const handler = ({ offset }: { offset: number }): void => {
    if (offset === 1) stop.abort()
    stop.signal.throwIfAborted()
  }
  await consumer.run(handler, { deadLetter, signal: stop.signal })
  expect(await committed()).toBe(1)
})

test('a consumer does not feed itself with its dead letters', async () => {
  const { topic, consumer, handler } = await start()
  await expect(consumer.run(handler, { deadLetter: 'no topic' })).rejects.toThrow(
    'must be the name of a topic',
  )
  await expect(consumer.run(handler, { deadLetter: topic })).rejects.toThrow('reads its own dead letters')
})

test('a rebalance does not shorten a back-off', async () => {
  const { topic, consumer, seen, handler, sees } = await start()
  const running = consumer.run(handler, { retry: { backoffMs: HOUR_MS } })
  await sees('bad')
  const assigned = Promise.withResolvers()
  consumer.subscribe(topic, { onAssigned: assigned.resolve })
  consumer.enforceRebalance()
  await assigned.promise
  await waitUntil(() => consumer.lag({ topic, partition: 0 }) !== undefined, 'the record is fetched again')
  await scene.wire.write(topic, 1, ['other'])
  await sees('other')
  await Promise.all([consumer.close(), running])
  expect(seen.join()).toBe('first,bad,other')
})

test('a back-off that began before a rebalance ends after it', async () => {
  const { deadLetter, consumer, seen, handler, sees } = await start()
  const onFailure = (): void => consumer.enforceRebalance()
  const running = consumer.run(handler, { retry: { retries: 1, backoffMs: 500 }, deadLetter, onFailure })
  await sees('last')
  await Promise.all([consumer.close(), running])
  expect(seen.join()).toBe('first,bad,bad,last')
})

test('a record whose handler fails after the member has left gets one letter', async () => {
  const { deadLetter, consumer, seen, handler, sees, committed } = await start({ maxPollIntervalMs: 1000 })
  const running = consumer.run(
    async (record) => {
      if (record.offset === 1) await waitUntil(() => scene.warnings.length > 0, 'the member leaves')
      handler(record)
    },
    { deadLetter },
  )
  await sees('last')
  await Promise.all([consumer.close(), running])
  expect([seen.join(), await committed()]).toEqual(['first,bad,last', 3])
  expect(await valuesOf(scene.cluster, deadLetter)).toEqual(['bad'])
  expect(scene.warnings[0]).toContain('Give its calls a timeout')
})

test('a retry that is due comes before the backlog of other partitions', async () => {
  const topic = await scene.topic(numbers(100), numbers(100), numbers(100))
  const consumer = scene.consumer({ groupId: topic })
  consumer.subscribe(topic)
  const seen: string[] = []
  await consumer.run(
    async ({ partition, offset }) => {
      if (seen.push(`${partition}:${offset}`) === 1) throw FAILURE
      await (seen.at(-1) === seen[0] ? consumer.close() : sleep(10))
    },
    { retry: { backoffMs: 15 } },
  )
  expect(seen.length).toBeLessThan(6)
})

test('a retry does not wait for the fetch that the broker holds', async () => {
  const { consumer, handler } = await start({ fetchMaxWaitMs: 20_000 })
  const startMs = performance.now()
  await expect(consumer.run(handler, { retry: { retries: 2, backoffMs: 10 } })).rejects.toBe(FAILURE)
  expect(performance.now() - startMs).toBeLessThan(15_000)
})

test('a batch is retried whole, and then only its bad record becomes a dead letter', async () => {
  const { deadLetter, consumer, committed } = await start()
  const [batches, failures]: [string[], string[]] = [[], []]
  const textOf = (records: readonly ConsumedRecord[]): string => records.map(({ value }) => value).join('+')
  await consumer.runBatch(
    async (records) => {
      const text = textOf(records.splice(0))
      batches.push(text)
      if (text.includes('bad')) throw FAILURE
      if (text === 'last') await consumer.close()
    },
    {
      retry: { retries: 1, backoffMs: 1 },
      deadLetter,
      onFailure: (error, { records, attempt, next }) =>
        error === FAILURE && failures.push(`${textOf(records)} ${attempt} ${next}`),
    },
  )
  expect(batches).toEqual(['first+bad+last', 'first+bad+last', 'first', 'bad', 'bad', 'last'])
  expect(failures).toEqual([
    'first+bad+last 1 retry',
    'first+bad+last 2 split',
    'bad 1 retry',
    'bad 2 deadLetter',
  ])
  expect([await valuesOf(scene.cluster, deadLetter), await committed()]).toEqual([['bad'], 3])
})

test('a failure of onFailure is only a warning', async () => {
  const { consumer, handler, committed } = await start()
  const onFailure = (): Promise<void> => Promise.reject(new Error('no metrics'))
  await expect(consumer.run(handler, { onFailure })).rejects.toBe(FAILURE)
  expect([await committed(), scene.warnings.join()]).toEqual([1, expect.stringContaining('no metrics')])
})

test('a replayed letter gets the facts of its last failure only', async () => {
  const [topic, deadLetter] = [await scene.topic([]), await scene.topic([])]
  const producer = new Producer(scene.cluster)
  const headers: Header[] = [
    { key: 'own', value: 'kept' },
    { key: '__streams.errors.message', value: 'old' },
  ]
  await producer.send({ topic, value: 'x', headers })
  await producer.close()
  const consumer = scene.consumer({ groupId: topic })
  consumer.subscribe(topic)
  const running = consumer.run(() => Promise.reject(FAILURE), { deadLetter })
  expect((await letterIn(deadLetter)).filter((line) => /own=|message=/.test(line))).toEqual([
    'own=kept',
    '__streams.errors.message=no such customer',
  ])
  await Promise.all([consumer.close(), running])
})

test('a letter that is too large with the stack goes without it', async () => {
  const { deadLetter, consumer, sees, handler } = await start()
  const changes = [{ name: 'max.message.bytes', operation: 'set', value: '300' }] as const
  await alterConfigs(scene.cluster, [{ type: 'topic', name: deadLetter, changes }])
  const running = consumer.run(handler, { deadLetter })
  await Promise.race([sees('last'), running])
  await Promise.all([consumer.close(), running])
  expect((await letterIn(deadLetter)).at(-1)).toBe('__streams.errors.offset=1')
})

test('a missing dead-letter topic gets a warning at the start', async () => {
  const { consumer } = await start()
  const running = consumer.run(() => {}, { deadLetter: 'missing' })
  await waitUntil(() => scene.warnings.length > 0, 'the warning', 10_000)
  await Promise.all([consumer.close(), running])
  expect(scene.warnings).toEqual([expect.stringContaining('dead-letter topic missing does not exist')])
})
