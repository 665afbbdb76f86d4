import { jest } from '@jest/globals'
import {
  Consumer,
  createPartitions,
  describeConfigs,
  describeGroup,
  EARLIEST,
  listOffsets,
  removeGroupMembers,
} from '../../../client/api.ts'
import { type KafkaStreams, StreamsBuilder } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, Scene, tasksOf } from './scene.ts'

const scene = new Scene()
const numbers = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index))

test.each(['exactly_once_v2', 'at_least_once'] as const)(
  '%s: counts go on after a restart, with the files and without them',
  async (guarantee) => {
    const tally = await scene.tally()
    const restored = []
    for (const stateDir of [scene.stateDir, scene.stateDir, scene.newPath('empty')]) {
      const streams = await scene.start({ 'processing.guarantee': guarantee, 'state.dir': stateDir })
      restored.push(scene.takeRestored())
      await tally.writeRandom(200)
      await tally.counted()
      expect(streams.store('counts').get('w1')).toBe(tally.written.get('w1'))
      expect([...streams.store('counts').all()]).toHaveLength(50)
      await streams.close()
      expect(streams.status()).toMatchObject({ state: 'closed', processed: 800, cacheBytes: 0 })
    }
    expect(tally.latest).toEqual(tally.written)
    // Each of the two changelogs may end with the marker of a transaction.
    expect(restored[1]).toBeLessThanOrEqual(2)
    expect(restored[2]).toBeGreaterThanOrEqual(100)
    expect(scene.warnings).toEqual(
      guarantee === 'at_least_once' ? Array(3).fill(expect.stringContaining('may count records twice')) : [],
    )
  },
)

test('more keys than the memory holds are all counted, and the cache stays within its limit', async () => {
  const tally = await scene.tally()
  await tally.writeRandom(2000, 3000)
  const streams = await scene.start({ 'statestore.cache.max.bytes': 100_000 })
  await tally.counted()
  expect(tally.latest).toEqual(tally.written)
  expect(streams.status().cacheBytes).toBeLessThan(100_000)
})

test('the lag counts the records that are on their way from the consumer to their task', async () => {
  const input = await scene.topic('in')
  await scene.write(
    input,
    numbers(3000).map((value) => ({ value })),
  )
  let processed = 0
  const streams = scene.application(
    {},
    built((builder) => builder.stream(input).forEach(() => void (processed += 1))),
  )
  // Any promise of the application may continue just as a poll has ended.
  const totals = new Set<number>()
  const poll = Reflect.get(Consumer.prototype, 'poll')
  const spy = jest.spyOn(Consumer.prototype, 'poll').mockImplementation(async function (
    this: Consumer,
    options,
  ) {
    const records = await poll.call(this, options)
    for (const { state, lag } of streams.status().tasks)
      if (state === 'running' && lag !== undefined) totals.add(processed + lag)
    return records
  })
  try {
    await streams.start()
    await waitUntil(() => processed === 3000 && totals.size > 0, 'the backlog is processed')
    await waitUntil(() => streams.status().tasks[0]!.lag === 0, 'it has no lag')
  } finally {
    spy.mockRestore()
  }
  expect([...totals]).toEqual([3000])
})

test('the lag is unknown while a task has lost its partitions, and the application continues', async () => {
  const tally = await scene.tally(1)
  const lags: unknown[] = []
  const streams: KafkaStreams = await scene.start({
    onWarning(message) {
      if (message.includes('has continued without this process'))
        lags.push(...streams.status().tasks.map(({ lag }) => lag))
    },
  })
  await waitUntil(
    () => streams.status().tasks.filter(({ state, lag }) => state === 'running' && lag === 0).length === 2,
    'both tasks run',
  )
  const { members } = await describeGroup(scene.cluster, scene.name)
  await removeGroupMembers(scene.cluster, scene.name, [{ memberId: members[0]!.memberId }])
  await waitUntil(() => lags.length > 0, 'it has warned', 10_000)
  expect(lags).toEqual([undefined, undefined])
  await tally.writeRandom(10)
  await tally.counted()
})

test('changelogs are compacted, and repartition topics lose their processed records', async () => {
  const tally = await scene.tally(1)
  await scene.start({ 'repartition.purge.interval.ms': 20, 'topic.segment.ms': 60_000 })
  await tally.write('a b c')
  const query = { topic: `${scene.name}-counts-repartition`, partition: 0, timestamp: EARLIEST }
  await waitUntil(
    async () => (await listOffsets(scene.cluster, [query])).some((one) => !one.error && one.offset >= 3),
    'the records are deleted',
  )
  const [changelog] = await describeConfigs(scene.cluster, [
    { type: 'topic', name: `${scene.name}-counts-changelog` },
  ])
  expect(Object.fromEntries(changelog!.entries.map(({ name, value }) => [name, value]))).toMatchObject({
    'cleanup.policy': 'compact',
    'segment.ms': '60000',
  })
})

test('a join takes the backlogs of its inputs in the order of their timestamps', async () => {
  const [prices, orders, out] = [
    await scene.topic('prices'),
    await scene.topic('orders'),
    await scene.topic('out'),
  ]
  await scene.write(
    orders,
    numbers(3000).map((value, index) => ({ key: 'k', value, timestamp: 2 * index + 1 })),
  )
  await scene.write(
    prices,
    numbers(3000).map((value, index) => ({ key: 'k', value: value.padEnd(500), timestamp: 2 * index })),
  )
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .leftJoin(builder.table(prices, { store: 'prices' }), (_, price) => String(price).trim())
    .to(out)
  await scene.start({ 'max.partition.fetch.bytes': 1000 }, builder.build())
  expect(await scene.values(out, 3000)).toEqual(numbers(3000))
})

test.each([
  ['exactly_once_v2', 0],
  ['at_least_once', 0],
  ['exactly_once_v2', -1],
] as const)(
  '%s, max.task.idle.ms %d: backlogs of several partitions keep their order through two repartitions, unless tasks never wait',
  async (guarantee, idleMs) => {
    const [orders, payments] = [await scene.topic('orders', 3), await scene.topic('payments', 2)]
    await scene.write(
      orders,
      numbers(4000).map((value, index) => ({ value, partition: index % 3, timestamp: 10 * index })),
    )
    await scene.write(
      payments,
      numbers(4000).map((key, index) => ({ key, value: 'paid', timestamp: 10 * index + 5 })),
    )
    const builder = new StreamsBuilder()
    builder
      .stream(orders)
      .selectKey((id) => id)
      .leftJoin(builder.stream(payments), (_, paid) => paid ?? 'unpaid', {
        within: 20,
        grace: 0,
        store: 'join',
      })
      .groupBy((paid) => paid)
      .window({ size: 1000, retention: '1h', grace: 0 })
      .count('windows')
    const streams = await scene.start(
      { 'processing.guarantee': guarantee, 'max.task.idle.ms': idleMs },
      builder.build(),
    )
    await waitUntil(
      () => streams.status().processed >= 16_000 || streams.status().badRecords.late > 0,
      'the backlog is done',
    )
    expect(streams.status().badRecords.late > 0).toBe(idleMs < 0)
    if (idleMs === 0)
      expect(
        streams
          .store('windows')
          .windows('paid')
          .map(({ value }) => value),
      ).toEqual(Array(40).fill(100))
  },
)

test('with max.task.idle.ms, a record waits for an earlier one that reaches another partition after it', async () => {
  const [input, out] = [await scene.topic('in', 2), await scene.topic('out')]
  const builder = new StreamsBuilder()
  builder
    .stream(input)
    .groupBy(() => 'all')
    .window({ size: 10, grace: 0 })
    .reduce((a, b) => a + b, 'windows')
    .toStream()
    .to(out)
  const streams = await scene.start({ 'max.task.idle.ms': 600_000 }, builder.build())
  await scene.write(input, [{ partition: 0, timestamp: 100, value: 'second' }])
  await waitUntil(
    () =>
      streams.status().tasks.some(({ waitsFor }) => waitsFor?.topic === input && waitsFor.partition === 1),
    'the record waits',
  )
  await scene.write(input, [
    { partition: 1, timestamp: 1, value: 'first' },
    { partition: 1, timestamp: 200, value: 'third' },
  ])
  expect(await scene.values(out, 2)).toEqual(['first', 'second'])
})

test('a global table is loaded before the first record, and follows its topic', async () => {
  const [names, ids, out] = [
    await scene.topic('names', 3),
    await scene.topic('ids'),
    await scene.topic('out'),
  ]
  await scene.write(
    names,
    numbers(3000).map((key) => ({ key, value: `name ${key}` })),
  )
  await scene.write(ids, [{ value: '2999' }, { value: '7' }])
  const builder = new StreamsBuilder()
  builder
    .stream(ids)
    .leftJoin(builder.globalTable(names, { store: 'names' }), (_, name) => String(name), { by: (id) => id })
    .to(out)
  const streams = await scene.start({}, builder.build())
  expect(await scene.values(out, 2)).toEqual(['name 2999', 'name 7'])
  await scene.write(names, [{ key: '7', value: null }])
  await waitUntil(() => streams.store('names').get('7') === undefined, 'the key is deleted')
})

test('mapAsync keeps the order, and a stop in the middle loses and repeats nothing', async () => {
  const [input, out] = [await scene.topic('in'), await scene.topic('out')]
  await scene.write(
    input,
    numbers(2000).map((value) => ({ value })),
  )
  const builder = new StreamsBuilder()
  builder
    .stream(input)
    .mapAsync((value) => new Promise<string>((resolve) => setTimeout(resolve, Number(value) % 5, value)))
    .to(out)
  const first = await scene.start({}, builder.build())
  await waitUntil(() => first.status().processed > 0, 'it has begun')
  await first.close()
  expect(first.status().processed).toBeLessThan(2000)
  await scene.start({}, builder.build())
  expect(await scene.values(out, 2000)).toEqual(numbers(2000))
})

test('a window that has closed stays closed in the next process', async () => {
  const [input, out] = [await scene.topic('in'), await scene.topic('out')]
  const builder = new StreamsBuilder()
  builder
    .stream(input)
    .groupByKey()
    .window({ size: 10, grace: 0 })
    .count('windows')
    .final({ name: 'final' })
    .toStream()
    .mapValues((count, { start }) => `${start}: ${count}`)
    .to(out)
  const write = (...times: number[]) =>
    scene.write(
      input,
      times.map((timestamp) => ({ key: 'k', value: '', timestamp })),
    )
  const first = await scene.start({}, builder.build())
  await write(1, 2, 11)
  await scene.read(out, 1)
  await first.close()
  const second = await scene.start({ 'state.dir': scene.newPath('empty') }, builder.build())
  await write(3, 12, 13, 21)
  expect(await scene.values(out, 2)).toEqual(['0: 2', '10: 3'])
  expect(second.status().badRecords.late).toBe(1)
  expect(await second.query('windows').windows('k', { from: 20 })).toMatchObject([
    { start: 20, end: 30, value: 1 },
  ])
})

test('a scheduled call commits its records without any input', async () => {
  const builder = new StreamsBuilder()
  const out = await scene.topic('out')
  builder
    .stream(await scene.topic('in'))
    .process(({ schedule, forward }) => {
      schedule(10, 'wall', () => forward({ key: null, value: 'tick' }))
      return () => {}
    })
    .to(out)
  await scene.start({}, builder.build())
  expect((await scene.values(out, 10))[9]).toBe('tick')
})

test('a topology without stores takes up new partitions', async () => {
  const [a, b, out] = [await scene.topic('a'), await scene.topic('b', 2), await scene.topic('out')]
  const builder = new StreamsBuilder()
  builder.stream([a, b]).to(out)
  const streams = await scene.start({ 'metadata.max.age.ms': 50 }, builder.build())
  await createPartitions(scene.cluster, [{ name: a, count: 3 }])
  await scene.write(
    a,
    [1, 2].map((partition) => ({ partition, value: `a${partition}` })),
  )
  await scene.write(b, [{ partition: 1, value: 'b1' }])
  expect((await scene.values(out, 3)).sort()).toEqual(['a1', 'a2', 'b1'])
  expect(tasksOf(streams)).toEqual(['0_0', '0_1', '0_2'])
})

test('a start at the latest offset counts for the next process too', async () => {
  const tally = await scene.tally(1)
  await tally.write('old')
  await (await scene.start({ 'auto.offset.reset': 'latest' })).close()
  await tally.write('new')
  await scene.start({ 'auto.offset.reset': 'latest' })
  expect(await scene.values(`${scene.name}.counts`, 1)).toEqual(['new 1'])
})
