import { alterConfigs, type ConsumerOptions } from '../../../client/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene, take } from './scene.ts'

const scene = new Scene()
const FAILURE = new TypeError('no such customer')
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
      record.value = null
      if (seen.at(-1) === 'bad') throw FAILURE
    },
    sees: (value: string) => waitUntil(() => seen.includes(value), `the handler gets ${value}`),
    committed: async () =>
      (await scene.consumer({ groupId: topic }).committed([{ topic, partition: 0 }]))[0]?.offset,
  }
}

test('a record is retried in its order, and then becomes a dead letter', async () => {
  const { topic, deadLetter, consumer, seen, handler, sees, committed } = await start()
  const running = consumer.run(handler, { retry: { retries: 3, backoffMs: 2, maxBackoffMs: 5 }, deadLetter })
  await sees('last')
  await Promise.all([consumer.close(), running])
  expect([seen.join(), await committed()]).toEqual(['first,bad,bad,bad,bad,last', 3])
  expect(scene.warnings.join().match(/\d+ ms/g)).toEqual(['2 ms', '4 ms', '5 ms'])

  const reader = scene.consumer()
  reader.assign([{ topic: deadLetter, partition: 0 }])
  const { value, headers } = (await take(reader, 1))[0]!
  expect([String(value), ...headers.map((one) => `${one.key}=${String(one.value)}`)]).toEqual([
    'bad',
    '__streams.errors.exception=TypeError',
    '__streams.errors.message=no such customer',
    `__streams.errors.topic=${topic}`,
    '__streams.errors.partition=0',
    '__streams.errors.offset=1',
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
