/** Input and state that would give wrong results in silence, and the settings for time. */
import { setTimeout as sleep } from 'node:timers/promises'

import {
  deleteGroup,
  deleteRecords,
  describeConfigs,
  EARLIEST,
  listOffsets,
  partitionOfKey,
} from '../../../client/api.ts'
import { double, json, long, type Serde, windowStore } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene } from './scene.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const scene = new Scene()
const DAY_MS = 86_400_000
const BY_VALUE = { timestamp: Number }

async function finalCounts(partitions = 1) {
  const [input, out] = [await scene.topic('in', partitions), await scene.topic('out')]
  const topology = built((b) =>
    b
      .stream(input, BY_VALUE)
      .groupBy(() => 'all')
      .window({ size: 1000, grace: 0 })
      .count('counts')
      .final({ name: 'closed' })
      .toStream()
      .mapValues(String)
      .to(out),
  )
  const write = (times: number[], partition = 0) =>
    scene.write(
      input,
      times.map((time) => ({ partition, value: String(time) })),
    )
  return { out, topology, write }
}

test.each([50 * 60_000, 5 * 365 * 86_400_000])(
  'a time that is %i ms ahead goes to onError, and closes no window',
  async (aheadMs) => {
    const [{ out, topology, write }, deadLetter] = [await finalCounts(), await scene.topic('dead')]
    const wild = Date.now() + aheadMs
    await write([1, wild, 2, 3, 1000])
    await scene.start({ onError: { deadLetter } }, topology)
    expect([await scene.values(out, 1), await scene.values(deadLetter, 1)]).toEqual([['3'], [String(wild)]])
  },
)

test('window.quiet.ms closes the last window, and a later record for it goes to late.records.topic', async () => {
  const [{ out, topology, write }, late] = [await finalCounts(3), await scene.topic('late')]
  await write([900, 901])
  await scene.start({ 'window.quiet.ms': 100, 'late.records.topic': late }, topology)
  expect(await scene.values(out, 1)).toEqual(['2'])
  await write([902], 1)
  expect(await scene.values(late, 1)).toEqual(['902'])
})

test('records that wait for another partition go to disk, and count once after a restart', async () => {
  const { out, topology, write } = await finalCounts(2)
  const config = { 'max.task.idle.ms': 600_000, 'statestore.cache.max.bytes': 100_000 }
  await write(numbers(20_000))
  const first = await scene.start(config, topology)
  await waitUntil(
    () => first.status().tasks.some(({ lag, waitsFor }) => waitsFor && lag === 20_000),
    'the records wait',
  )
  await write([500, 9500], 1)
  await scene.values(out, 9)
  await first.close()
  await write([30_000], 1)
  await scene.start(config, topology)
  expect(await scene.values(out, 19)).toEqual(
    numbers(19).map((index) => (index === 0 || index === 9 ? '1001' : '1000')),
  )
})

test('with disorder and equal times, the same records are late for one process and for three', async () => {
  const [input, random] = [await scene.topic('in', 3), randomFrom(1)]
  const records = numbers(3000).map((id) => ({
    value: String(id),
    partition: id % 3,
    timestamp: Math.floor(id / 10 + 8 * random()),
  }))
  await scene.write(input, [...records, { value: 'end', partition: 0, timestamp: 1000 }])
  async function windowsWith(length: number): Promise<string[]> {
    const out = await scene.topic(`out${length}`)
    const topology = built((b) =>
      b
        .stream(input)
        .groupBy(() => 'all')
        .window({ size: 10, grace: 0 })
        .reduce((a, id) => `${a} ${id}`)
        .final()
        .toStream()
        .to(out),
    )
    await Promise.all(
      Array.from({ length }, () => scene.start({ 'application.id': `${scene.name}.by${length}` }, topology)),
    )
    return scene.values(out, 31)
  }
  const alone = await windowsWith(1)
  expect(alone.join(' ').split(' ').length).toBeLessThan(records.length)
  expect(await windowsWith(3)).toEqual(alone)
})

test('an old open window comes back from its changelog, which has no retention by the wall clock', async () => {
  const { out, topology, write } = await finalCounts()
  await write([1, 1000, 1001])
  const first = await scene.start({}, topology)
  await scene.values(out, 1)
  await first.close()
  expect(
    JSON.stringify(
      await describeConfigs(scene.cluster, [{ type: 'topic', name: `${scene.name}-counts-changelog` }]),
    ),
  ).toContain('"name":"retention.ms","value":"-1"')
  await write([1002, 2000])
  await scene.start({ 'state.dir': scene.newPath('state') }, topology)
  expect(await scene.values(out, 2)).toEqual(['1', '3'])
})

test('a changelog whose retention may have deleted open windows is refused', async () => {
  const { out, topology, write } = await finalCounts()
  const config = { 'topic.retention.ms': 365 * DAY_MS }
  await write([1, 1000])
  const first = await scene.start(config, topology)
  await scene.values(out, 1)
  await first.close()
  await deleteRecords(scene.cluster, [{ topic: `${scene.name}-counts-changelog`, partition: 0, offset: 2 }])
  const moved = { ...config, 'state.dir': scene.newPath('state') }
  expect(await scene.failureOf(moved, topology)).toContain('that open windows of store counts may need')
  // The file has the incomplete rows now.
  const failure = await scene.failureOf(moved, topology)
  expect(failure).toContain('that open windows of store counts may need')
  await scene.follow(failure, 'kafka-configs')
  await write([2000])
  const second = await scene.start(moved, topology)
  await waitUntil(() => second.status().processed > 0, 'it continues')
  await second.close()
  await scene.follow(failure)
  const before = (await scene.values(out, 1)).length
  await scene.start(moved, topology)
  expect((await scene.values(out, before + 2)).slice(before)).toEqual(['1', '1'])
})

test.each([0, 3])(
  'a changelog loses only expired windows, if they start %i days after their records',
  async (days) => {
    const [input, store] = [await scene.topic('in'), windowStore('days', { size: '1d', retention: '5d' })]
    const topology = built((b) =>
      b
        .stream(input, BY_VALUE)
        .process(
          (context) => (value, key) => context.store(store).put(key!, value, Number(value) + days * DAY_MS),
          { stores: [store] },
        ),
    )
    await scene.write(
      input,
      [1, 30, 34].map((day) => ({ key: `day ${day}`, value: String(day * DAY_MS) })),
    )
    const first = await scene.start({ 'repartition.purge.interval.ms': 0 }, topology)
    await waitUntil(() => first.status().processed === 3, 'the windows are stored')
    const query = { topic: `${scene.name}-days-changelog`, partition: 0, timestamp: EARLIEST }
    await waitUntil(
      async () => (await listOffsets(scene.cluster, [query])).some((one) => !one.error && one.offset > 0),
      'the changelog is purged',
    )
    await first.close()
    const second = await scene.start({ 'state.dir': scene.newPath('state') }, topology)
    expect(Array.from(second.store('days').all(), ({ key }) => key)).toEqual(['day 30', 'day 34'])
  },
)

test('a producer that cannot have transactions stops, and runs with the advised guarantee', async () => {
  const tally = await scene.tally(1)
  const config = { 'producer.acks': 1 }
  const failure = await scene.failureOf(config)
  expect(failure).toMatch(/needs transactions.* not acks=1\. Remove that setting\./)
  await scene.start({
    ...config,
    'processing.guarantee': /guarantee=(\w+)/.exec(failure)![1] as 'at_least_once',
  })
  await tally.write('a a')
  await tally.counted()
  expect(scene.warnings.join()).toContain('may count records twice')
})

test.each(['window', 'sliding', 'session'] as const)(
  '%s: a longer grace opens no closed window again',
  async (kind) => {
    const input = await scene.topic('in')
    async function lateAfter(grace: number, times: number[]): Promise<number> {
      await scene.write(
        input,
        times.map((time) => ({ key: 'k', value: String(time) })),
      )
      const topology = built((b) => {
        const groups = b.stream(input, BY_VALUE).groupByKey()
        return (
          kind === 'session' ? groups.session({ gap: 1000, grace }) : groups[kind]({ size: 1000, grace })
        ).count('counts')
      })
      const streams = await scene.start({}, topology)
      await waitUntil(() => streams.status().processed === times.length, 'the records are processed')
      const { late } = streams.status().badRecords
      await streams.close()
      return late
    }
    expect(await lateAfter(0, [1100, 1200, 5000])).toBe(0)
    // The first record's window has closed. The last record's window is open because of the new grace.
    expect(await lateAfter(60_000, [1300, 20_000, 10_000])).toBe(1)
  },
)

test('a stream that joins the result of a join by foreign key is refused, until that is accepted', async () => {
  const [input, customers, cities] = [
    await scene.topic('in'),
    await scene.topic('customers'),
    await scene.topic('cities'),
  ]
  const topology = built((b) =>
    b.stream(input).join(b.table(customers).join(b.table(cities), String, { by: String, store: 'located' })),
  )
  const failure = await scene.failureOf({}, topology)
  expect(failure).toContain('joins a stream with the result of a join by foreign key')
  const streams = await scene.start(
    { 'accept.warnings': /add (\w+) to accept.warnings/.exec(failure)![1]! },
    topology,
  )
  expect(streams.status().state).toBe('running')
})

test('a tombstone does not hold up a table whose times come from its values', async () => {
  const [rows, input, out] = [await scene.topic('rows'), await scene.topic('in'), await scene.topic('out')]
  await scene.write(rows, [
    { key: 'a', value: '1' },
    { key: 'gone', value: null },
    { key: 'b', value: '2' },
  ])
  await scene.write(input, [{ key: 'b', value: '3' }])
  await scene.start(
    {},
    built((b) =>
      b
        .stream(input, BY_VALUE)
        .leftJoin(b.table(rows, BY_VALUE), (one, row) => `${one} ${row}`)
        .to(out),
    ),
  )
  expect(await scene.values(out, 1)).toEqual(['3 2'])
})

test('the calls of one record may take longer than a transaction', async () => {
  const [input, out] = [await scene.topic('in'), await scene.topic('out')]
  await scene.write(input, [{ value: 'x' }])
  await scene.start(
    { 'transaction.timeout.ms': 2000 },
    built((b) =>
      b
        .stream(input)
        .flatMapValues(() => numbers(30))
        .mapAsync((value) => sleep(150, value), { concurrency: 1 })
        .to(out),
    ),
  )
  expect(await scene.values(out, 30)).toEqual(numbers(30).map(String))
})

test('state is refused with another serde, and without the offsets of its group', async () => {
  const [input, out] = [await scene.topic('in'), await scene.topic('out')]
  const counting = (serdes: { key?: Serde<string>; value: Serde<number> }) =>
    built((b) =>
      b
        .stream(input)
        .groupByKey()
        .count({ store: 'counts', ...serdes })
        .toStream()
        .to(out),
    )
  await scene.write(input, [{ key: 'a', value: 'x' }])
  const first = await scene.start({}, counting({ value: long }))
  await scene.values(out, 1)
  await first.close()
  expect(await scene.failureOf({}, counting({ value: double }))).toContain(
    'values in store counts were written as long',
  )
  expect(await scene.failureOf({}, counting({ key: json(), value: long }))).toContain(
    'keys in store counts were written as text',
  )
  await deleteGroup(scene.cluster, scene.name)
  const failure = await scene.failureOf({}, counting({ value: long }))
  expect(failure).toContain('has no offsets, but its stores have state')
  await scene.follow(
    failure.replace('--to-datetime TIME', `--to-datetime ${new Date().toISOString()}`),
    'kafka-consumer-groups',
  )
  await scene.write(input, [{ key: 'a', value: 'x' }])
  async function countAfter(processed: number): Promise<unknown> {
    const streams = await scene.start({}, counting({ value: long }))
    await waitUntil(() => streams.status().processed === processed, 'the records are counted')
    const count = streams.store('counts').get('a')
    await streams.close()
    return count
  }
  expect(await countAfter(1)).toBe(2)
  await scene.follow(scene.warnings.find((one) => one.includes('are new or were moved'))!)
  expect(await countAfter(2)).toBe(2)
})

test('a table with another partitioner is refused beside a stream with a new key', async () => {
  const [rows, input] = [await scene.topic('rows', 2), await scene.topic('in', 2)]
  await scene.write(rows, [{ key: 'a', value: 'x', partition: 1 - partitionOfKey('a', 2) }])
  expect(
    await scene.failureOf(
      {},
      built((b) => b.stream(input).selectKey(String).join(b.table(rows))),
    ),
  ).toContain('repartition()')
})

test('a small table with another partitioner is refused beside an input topic', async () => {
  const [rows, input] = [await scene.topic('rows', 4), await scene.topic('in', 4)]
  const records = numbers(12).map((id) => ({ key: `k${id}`, value: 'x' }))
  await scene.write(
    rows,
    records.map((record, id) => ({ ...record, partition: id % 4 })),
  )
  await scene.write(input, records)
  expect(
    await scene.failureOf(
      { 'max.task.idle.ms': 0 },
      built((b) => b.stream(input).join(b.table(rows))),
    ),
  ).toContain('repartition()')
})

test('a count over topics with different numbers of partitions is refused', async () => {
  const topics = [await scene.topic('a', 2), await scene.topic('b', 3)]
  expect(
    await scene.failureOf(
      {},
      built((b) => b.stream(topics).groupByKey().count()),
    ),
  ).toContain('repartition(')
})

test('the tables of a join by foreign key may differ in their partitions, and a foreign value may be empty', async () => {
  const [orders, notes, out] = [
    await scene.topic('orders', 2),
    await scene.topic('notes', 3),
    await scene.topic('out'),
  ]
  await scene.write(
    notes,
    numbers(6).map((id) => ({ key: `n${id}`, value: '' })),
  )
  await scene.write(
    orders,
    numbers(6).map((id) => ({ key: `o${id}`, value: `n${id}` })),
  )
  const streams = await scene.start(
    {},
    built((b) =>
      b.table(orders).join(b.table(notes), undefined, { by: String, store: 'joined' }).toStream().to(out),
    ),
  )
  await scene.values(out, 6)
  expect(numbers(6).map((id) => streams.store('joined').get(`o${id}`))).toEqual(
    numbers(6).map((id) => [`n${id}`, '']),
  )
})
