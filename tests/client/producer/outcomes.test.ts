/** Each call reports the outcome of its own records. */
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { Cluster } from '../../../client/cluster.ts'
import { freePorts } from '../../support/free-ports.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Fate, WATCHED_CLIENT } from './meddler.ts'
import { readBack, valuesOf } from './read-back.ts'
import { numbers, useScene } from './scene.ts'

const scene = useScene()
const compacted = (): Promise<string> => scene.topic({ configs: { 'cleanup.policy': 'compact' } })
const succeeded = async (calls: Promise<unknown>[]): Promise<boolean[]> =>
  (await Promise.allSettled(calls)).map(({ status }) => status === 'fulfilled')

test('without a broker, every one of overlapping calls rejects', async () => {
  const producer = scene.producer({ maxBlockMs: 50 }, { bootstrap: [`127.0.0.1:${await freePorts(1)}`] })
  const calls = numbers(10).flatMap((value) => {
    producer.write({ topic: 'x', value })
    return [producer.flush(), producer.room(), producer.sendAll([{ topic: 'x', value }])]
  })
  expect(await succeeded([...calls, producer.close()])).not.toContain(true)
})

test.each([{}, { compression: 'gzip' }, { idempotent: false, maxInFlight: 1 }, { batchBytes: 100 }] as const)(
  'a refused record fails alone with %j',
  async (options) => {
    const [topic, producer] = [await compacted(), scene.producer(options)]
    const records = numbers(30).map((value, index) => ({ topic, key: index % 7 === 5 ? null : value, value }))
    const calls = records.map((record, index) =>
      index % 2 === 0 ? producer.send(record) : producer.sendAll([record]),
    )
    expect(await succeeded(calls)).toEqual(records.map(({ key }) => key !== null))
    await producer.send({ topic, key: 'last', value: 'last' })
    expect(await valuesOf(scene.admin, topic)).toEqual([...records.flatMap(({ key }) => key ?? []), 'last'])
  },
)

test('a flush does not take away the failure of a later record in the same batch', async () => {
  const [topic, producer] = [await compacted(), scene.producer()]
  producer.write({ topic, key: 'a', value: 'a' })
  const early = producer.flush()
  producer.write({ topic, value: 'no key' })
  await Promise.allSettled([early])
  await expect(producer.flush()).rejects.toThrow('INVALID_RECORD')
  await producer.flush()
})

test('sendAll does not wait for the records of other calls', async () => {
  const [stuck, topic, producer] = [
    await scene.topic(),
    await scene.topic(),
    scene.producer({ maxBlockMs: 600_000 }),
  ]
  producer.write({ topic: stuck, partition: 9, value: 'waits' })
  await producer.sendAll(numbers(3).map((value) => ({ topic, value })))
  expect(await valuesOf(scene.admin, topic)).toEqual(numbers(3))
})

test('with onFailure, sendAll puts a failed record aside, writes the others, and rejects', async () => {
  const aside: string[] = []
  const [topic, producer] = [
    await compacted(),
    scene.producer({ onFailure: (_, { value }) => aside.push(String(value)) }),
  ]
  await expect(
    producer.sendAll([null, 'b'].map((key) => ({ topic, key, value: key ?? 'a' }))),
  ).rejects.toThrow('INVALID_RECORD')
  expect([aside, await valuesOf(scene.admin, topic)]).toEqual([['a'], ['b']])
})

test('a sendAll of an aborted transaction writes nothing into the next one', async () => {
  const [topic, producer] = [await scene.topic(), scene.producer({ transactionalId: 'stale' })]
  const gate = Promise.withResolvers<void>()
  await producer.begin()
  const stale = producer.sendAll(
    (async function* () {
      yield gate.promise.then(() => ({ topic, value: 'stale' }))
    })(),
  )
  await producer.abort()
  await producer.begin()
  gate.resolve()
  await expect(stale).rejects.toThrow('The transaction has ended')
})

test('headers may be a Map', async () => {
  const topic = await scene.topic()
  await scene.producer().send({ topic, value: '', headers: new Map([['a', 'b']]) })
  expect((await readBack(scene.admin, topic))[0]!.headers).toEqual([{ key: 'a', value: Buffer.from('b') }])
})

test('a broker that is merely slow keeps its request, also under a second name', async () => {
  const cluster = new Cluster({
    bootstrap: scene.admin.settings.bootstrap[0]!.replace('127.0.0.1', 'localhost'),
    clientId: WATCHED_CLIENT,
  })
  const gate = Promise.withResolvers<Fate>()
  await cluster.metadata([])
  scene.meddler.plan('Metadata', gate.promise)
  const slow = cluster.requestAny(Metadata, { topics: [] }).finally(() => cluster.close())
  await Promise.race([
    slow,
    waitUntil(() => scene.meddler.of('Metadata').length >= 8, 'the client has asked again and again'),
  ])
  gate.resolve('pass')
  expect((await slow).brokers).toHaveLength(1)
})
