/** A stream finds its partners in a table whose times differ from its own. */
import { setTimeout as sleep } from 'node:timers/promises'

import { LATEST, listOffsets, Producer } from '../../../client/api.ts'
import * as today from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene } from './scene.ts'

const scene = new Scene({ 'log.retention.ms': '-1' })
/** With this, only a later record ends a wait. */
const PATIENT = { 'max.task.idle.ms': 600_000 }
const BRIEF = { 'max.task.idle.ms': 200 }
const SHAPES = ['plain', 'repartitioned stream', 'repartitioned table'] as const

/** Orders join customers. A customer's row is the list of its updates, so a repeated update shows. */
async function shop(shape: (typeof SHAPES)[number] = 'plain') {
  const [customers, orders, out] = [
    await scene.topic('customers'),
    await scene.topic('orders'),
    await scene.topic('out'),
  ]
  const write = (topic: string, at: number, keys: readonly string[], text = '') =>
    scene.write(
      topic,
      keys.map((key) => ({ key, value: JSON.stringify({ at, text }) })),
    )
  function topology(): today.Topology {
    const builder = new today.StreamsBuilder()
    const read = (topic: string, side: string) => {
      const stream = builder.stream(topic, {
        value: today.json<{ at: number; text: string }>(),
        timestamp: ({ at }) => at,
      })
      return shape.endsWith(side) ? stream.repartition({ name: side }) : stream
    }
    const table = read(customers, 'table')
      .groupByKey()
      .aggregate(
        () => '',
        (all, { text }) => all + text,
        'customers',
      )
    read(orders, 'stream')
      .join(table, (_, row, key) => `${key} ${row}`)
      .to(out)
    return builder.build()
  }
  return {
    topology,
    customer: (at: number, text: string, ...keys: string[]) => write(customers, at, keys, text),
    order: (at: number, ...keys: string[]) => write(orders, at, keys),
    results: (count: number) => scene.values(out, count),
  }
}

/** Repeats `write` until `work` is done. */
async function whileBusy<T>(write: (count: number) => Promise<void>, work: () => Promise<T>): Promise<T> {
  const done = new AbortController()
  await write(0)
  const writing = (async () => {
    for (let count = 1; !done.signal.aborted; count++) await Promise.all([write(count), sleep(20)])
  })()
  try {
    return await work()
  } finally {
    done.abort()
    await writing
  }
}

const waitedMs = (streams: today.KafkaStreams): number =>
  Math.max(-1, ...streams.status().tasks.map(({ waitsFor }) => waitsFor?.forMs ?? -1))

describe.each(SHAPES)('%s', (shape) => {
  test('a backfill of old customers does not stop the orders, nor does an order without a customer', async () => {
    const { topology, customer, order, results } = await shop(shape)
    const keys = numbers(186).map(String)
    await customer(1000, 'a', ...keys)
    const streams = await scene.start(BRIEF, topology())
    const joined = await whileBusy(
      (count) => customer(1000 + count, '', '0'),
      () => order(Date.now(), 'nobody', ...keys).then(() => results(186)),
    )
    expect(joined).toEqual(keys.map((key) => `${key} a`))
    expect(streams.status().unmatched).toBe(1)
  })

  test('an order finds a new customer that came first with a later time, and other rows keep their turn', async () => {
    const { topology, customer, order, results } = await shop(shape)
    const keys = numbers(40).map(String)
    await customer(1, 'a', 'known')
    await order(2, 'known')
    await customer(3, '', 'known')
    const first = await scene.start(PATIENT, topology())
    await results(1)
    const at = Date.now()
    await customer(at, 'b', 'known', ...keys)
    await waitUntil(
      () => first.status().tasks.some(({ lag, waitsFor }) => waitsFor && lag! >= 42),
      'the rows wait',
    )
    await order(at - 20, ...keys, 'known')
    expect((await results(42)).slice(1)).toEqual([...keys.map((key) => `${key} b`), 'known a'])
    // The rows still wait for their turn, and must not count again.
    await first.close()
    await order(at + 1, '0', '39', 'known')
    await customer(at + 2, '', 'known')
    await scene.start(PATIENT, topology())
    expect((await results(45)).slice(42)).toEqual(['0 b', '39 b', 'known ab'])
  })

  test('a stop warns while Java would repeat rows, and its advice leaves nothing to repeat', async () => {
    const { topology, customer, order, results } = await shop(shape)
    const warnings: string[] = []
    const start = (settings: object) =>
      scene.start({ ...settings, onWarning: (text: string) => warnings.push(text) }, topology())
    const adviceOfStop = () => warnings.splice(0).filter((text) => text.startsWith('Stopping.'))
    await customer(1, 'a', 'known')
    await order(2, 'known')
    await customer(3, '', 'known')
    const first = await start(PATIENT)
    await results(1)
    const at = Date.now()
    await customer(at, 'b', 'known', 'new')
    await waitUntil(
      () => first.status().tasks.some(({ lag, waitsFor }) => waitsFor && lag! >= 3),
      'the rows wait',
    )
    await order(at - 20, 'new')
    await results(2)
    await first.close()
    expect(adviceOfStop()).toEqual([expect.stringContaining('until its lag is 0')])

    const second = await start(BRIEF)
    const lags = () => second.status().tasks.map(({ lag }) => lag)
    await waitUntil(() => lags().length > 0 && lags().every((lag) => lag === 0), 'it has no lag')
    await second.close()
    expect(adviceOfStop()).toEqual([])
  })
})

test('an order finds a new customer that was written first, and arrives second', async () => {
  const { topology, order, results } = await shop()
  const streams = await scene.start(PATIENT, topology())
  const at = Date.now()
  await waitUntil(() => Date.now() > at, 'the clock has moved')
  await order(at - 20, 'k')
  await waitUntil(() => waitedMs(streams) >= 0, 'the order waits')
  await scene.write(`${scene.name}.customers`, [
    { key: 'k', value: JSON.stringify({ at, text: 'a' }), timestamp: at },
  ])
  expect(await results(1)).toEqual(['k a'])
})

test('an order does not find a later customer that came after it, or that belongs to an import', async () => {
  const { topology, customer, order } = await shop()
  const streams = await scene.start(PATIENT, topology())
  await customer(2000, 'a', 'imported')
  await waitUntil(() => waitedMs(streams) > 100, 'the row waits')
  await order(1000, 'imported')
  await order(Date.now(), 'later')
  await waitUntil(() => streams.status().processed === 2, 'the second order waits')
  await customer(Date.now() + 1, 'a', 'later')
  await waitUntil(() => streams.status().processed === 3, 'both orders are processed')
  expect(streams.status().unmatched).toBe(2)
  expect(scene.warnings).toEqual([expect.stringMatching(/orders.*offset 0.*the table has no row/)])
})

test('an order waits for its customer as long as the table is being loaded, and the status counts the whole wait', async () => {
  const { topology, customer, order, results } = await shop()
  const streams = await scene.start({}, topology())
  const joined = await whileBusy(
    (count) => customer(1000, 'a', String(count)),
    async () => {
      await order(Date.now(), 'last')
      await waitUntil(() => waitedMs(streams) > 12_500, 'the order has waited beyond the limit')
      await waitUntil(() => scene.warnings.length > 0, 'the wait is reported')
      expect(scene.warnings).toEqual([
        expect.stringMatching(/orders.*offset 0.* has no row.*customers.*after it wait/),
      ])
      await customer(1000, 'a', 'last')
      return results(1)
    },
  )
  expect(joined).toEqual(['last a'])
})

test('a join that serves as a filter warns ever more rarely', () => {
  const driver = new today.TestDriver(
    built((b) => b.stream('in').join(b.globalTable('rows'), String).to('out')),
    { onWarning: (message) => scene.warnings.push(message) },
  )
  for (const key of numbers(999).map(String)) driver.input('in').pipe('v', { key })
  expect([driver.unmatched, scene.warnings.length]).toEqual([999, 3])
  driver.close()
})

test('a left join counts records without a partner, and does not warn', () => {
  const driver = new today.TestDriver(
    built((b) => b.stream('in').leftJoin(b.table('rows'), String).to('out')),
    { onWarning: (message) => scene.warnings.push(message) },
  )
  driver.input('rows').pipe('row', { key: 'a' })
  for (const key of ['a', 'b', null]) driver.input('in').pipe('v', { key })
  expect([driver.unmatched, scene.warnings]).toEqual([1, []])
  driver.close()
})

test('the answers for one foreign row span commits, and go on after a restart', async () => {
  const [orders, products, out] = [
    await scene.topic('orders'),
    await scene.topic('products'),
    await scene.topic('out'),
  ]
  let streams: today.KafkaStreams
  const topology = built((b) => {
    const table = b.table(products, { store: 'products' })
    table.toStream().forEach(() => void streams.close())
    b.table(orders, { store: 'orders' })
      .leftJoin(table, (_, product) => product?.length ?? 0, { by: String, name: 'join' })
      .toStream()
      .to(out)
  })
  await scene.write(
    orders,
    numbers(300).map((key) => ({ key: String(key), value: 'p' })),
  )
  streams = await scene.start({}, topology)
  await scene.read(out, 300)
  await scene.write(products, [{ key: 'p', value: 'x'.repeat(10_000) }])
  await streams.ended
  const topic = `${scene.name}-join-subscription-response-topic`
  const [end] = await listOffsets(scene.cluster, [{ topic, partition: 0, timestamp: LATEST }])
  expect(end!.error ?? end!.offset).toBeLessThan(600)
  await scene.start({ 'state.dir': scene.newPath('empty') }, topology)
  const results = (await scene.read(out, 600)).slice(300).filter(({ value }) => String(value) === '10000')
  expect(new Set(results.map(({ key }) => String(key))).size).toBe(300)
})

test.each([
  [{ 'cleanup.policy': 'compact' }, ['earlier versions of rows', 'may have missed deletes']],
  [{ 'cleanup.policy': 'compact', 'min.compaction.lag.ms': String(2 ** 50) }, []],
  [{}, []],
])('a gap in the old backlog of a table with %j warns of %j', async (configs, warnings) => {
  const [rows, orders, out] = [
    await scene.topic('rows', 1, configs),
    await scene.topic('orders'),
    await scene.topic('out'),
  ]
  const topology = () =>
    built((builder) =>
      builder
        .stream(orders)
        .leftJoin(builder.table(rows, { store: 'rows' }), (_, row) => String(row))
        .to(out),
    )
  async function run(count: number): Promise<void> {
    for (const topic of [rows, orders]) await scene.write(topic, [{ key: 'a', value: 'b', timestamp: count }])
    const streams = await scene.start(BRIEF, topology())
    await scene.values(out, count)
    if (count > 1) await waitUntil(() => scene.warnings.length >= warnings.length, 'it has warned', 10_000)
    await streams.close()
  }
  await run(1)
  expect(scene.warnings).toEqual([])
  // To a reader, an aborted record looks like one that compaction has removed.
  const producer = new Producer(scene.cluster, { transactionalId: 'gap' })
  await producer.begin()
  await producer.sendAll([{ topic: rows, key: 'a', value: null }])
  await producer.abort()
  await producer.close()
  await run(2)
  expect(scene.warnings).toEqual(warnings.map((text) => expect.stringContaining(text)))
  if (warnings.length === 0) return
  await scene.follow(scene.warnings.splice(0).at(-1)!)
  await scene.start(BRIEF, topology())
  expect(await scene.values(out, 4)).toEqual(Array(4).fill('b'))
  expect(scene.warnings.join()).not.toContain('may have missed deletes')
})
