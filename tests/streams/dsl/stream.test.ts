/** What Java's answers cannot show: defaults, partitions, and the steps that only we have. */
import { partitionOfKey } from '../../../client/api.ts'
import { bytes, json, long } from '../../../streams/serdes.ts'
import { StreamsBuilder } from '../../../streams/dsl/builder.ts'
import { timerStore } from '../../../streams/dsl/store-definitions.ts'
import { TestDriver } from '../../../streams/test-driver.ts'
import type { NodeContext } from '../../../streams/topology/plan.ts'
import { drive, valuesOf } from './drive.ts'

test('equal objects are one key, and an output topic gets plain JSON', () => {
  const driver = drive((builder) =>
    builder
      .stream('in', { value: json() })
      .groupBy((value) => value)
      .count('counts')
      .toStream()
      .to('out'),
  )
  for (const value of [{ a: 1, b: 2 }, { b: 2, a: 1 }, 1, '1']) driver.input('in').pipe(value)
  expect(
    driver
      .output('out', { key: bytes })
      .readAll()
      .map(({ key, value }) => [String(key), value]),
  ).toEqual([
    ['{"a":1,"b":2}', 1],
    ['{"a":1,"b":2}', 2],
    ['1', 1],
    ['1', 1],
  ])
  expect(driver.store('counts').get({ b: 2, a: 1 })).toBe(2)
})

test("a stream with a new key goes to the partitions of the table's keys", () => {
  const builder = new StreamsBuilder()
  builder
    .stream('in')
    .selectKey(Number)
    .join(builder.table('names', { key: long }), undefined, { name: 'by-id' })
    .to('out')
  const topology = builder.build()
  expect(topology.subtopologies[0]!.nodes.at(-1)).toMatchObject({ kind: 'sink', key: long })
  expect(topology.subtopologies[1]!.copartitioned).toMatchObject([
    [{ name: 'by-id-repartition' }, { name: 'names' }],
  ])
})

test('all windows of a key go to the partition of that key', () => {
  const builder = new StreamsBuilder()
  builder.stream('in').groupByKey().window({ size: 5, grace: 0 }).count().toStream().to('out')
  const sink = builder.build().subtopologies[0]!.nodes.find((node) => node.kind === 'sink')!
  expect(
    sink.partition!({ key: { key: 'k', start: 5, end: 10 }, value: 1, timestamp: 5, headers: [] }, 1000),
  ).toBe(partitionOfKey('k', 1000))
})

test('a join keeps the rows of a predecessor that leaves no marks, such as Java', () => {
  const builder = new StreamsBuilder()
  builder
    .stream('a')
    .join(builder.stream('b'), (a, b) => a + b, { within: 5, grace: 0 })
    .to('out')
  const topology = builder.build()
  const plan = topology.subtopologies[0]!
  const nodes = plan.nodes.map((node) =>
    node.kind === 'processor'
      ? { ...node, start: (context: NodeContext) => node.start({ ...context, mark: () => ({ value: -1 }) }) }
      : node,
  )
  const driver = new TestDriver({ ...topology, subtopologies: [{ ...plan, nodes }] })
  driver.input('a').pipe('x', { key: 'k' })
  driver.crash()
  driver.input('a').pipe('y', { key: 'k' })
  driver.input('b').pipe('!', { key: 'k' })
  expect(valuesOf(driver)).toEqual(['x!', 'y!'])
  driver.close()
})

test('a join of a table with itself deletes its result', () => {
  const driver = drive((builder) => {
    const table = builder.table('in')
    table
      .join(
        table.mapValues((value) => value.length),
        undefined,
        'both',
      )
      .toStream()
      .to('out')
  })
  for (const value of ['ab', null]) driver.input('in').pipe(value, { key: 'k' })
  expect(valuesOf(driver)).toEqual([['ab', 2], null])
})

test('a group of final results counts each window once', () => {
  const driver = drive((builder) =>
    builder
      .stream('in')
      .groupByKey()
      .window({ size: 5, grace: 0 })
      .count()
      .final()
      .groupBy((_, { key }) => key)
      .count()
      .toStream()
      .to('out'),
  )
  for (const at of [0, 1, 5, 6, 2, 10]) driver.input('in').pipe('v', { key: 'k', at })
  driver.input('in').pipe('v')
  expect(valuesOf(driver)).toEqual([1, 2])
  expect(driver.badRecords).toMatchObject({ late: 1, null: 1 })
})

test('a join finds a final result only after its window has closed', () => {
  const driver = drive((builder) => {
    const counts = builder
      .stream('in')
      .groupByKey()
      .window({ size: 5, retention: 50, grace: 0 })
      .count()
      .final()
    builder
      .stream('asks')
      .selectKey((key) => ({ key, start: 0, end: 5 }))
      .leftJoin(counts)
      .to('out')
  })
  for (const at of [0, 5]) {
    driver.input('in').pipe('v', { key: 'k', at })
    driver.input('asks').pipe('k')
  }
  expect(valuesOf(driver)).toEqual([
    ['k', null],
    ['k', 1],
  ])
})

test('a skipped record leaves its session as it was', () => {
  const driver = drive(
    (builder) =>
      builder
        .stream('in')
        .mapValues(Number)
        .groupByKey()
        .session({ gap: 5, grace: 0 })
        .reduce(Math.max, 'most'),
    { onError: 'skip' },
  )
  for (const [at, value] of ['7', '3', 'no number'].entries())
    driver.input('in').pipe(value, { key: 'k', at })
  expect(driver.store('most').windows('k')).toMatchObject([{ start: 0, end: 1, value: 7 }])
})

test('mapAsync needs a result only if a step follows', async () => {
  const driver = drive((builder) => {
    const stream = builder.stream('in')
    stream.mapAsync(async () => {})
    stream
      .mapAsync(async (value, key, { aborted }) => (value === 'bad' ? undefined : [value, key, aborted]))
      .to('out')
  })
  driver.input('in').pipe('v', { key: 'k' })
  await driver.settled()
  expect(valuesOf(driver)).toEqual([['v', 'k', false]])
  driver.input('in').pipe('bad')
  await expect(driver.settled()).rejects.toThrow('mapAsync() returned undefined')
})

test('a timer fires after a crash without another record, with its key and its time', () => {
  const reminders = timerStore('reminders', { clock: 'wall' })
  let closed = 0
  const driver = drive((builder) =>
    builder
      .stream<string>('in')
      .processValues(
        ({ timers, forward, now }) => {
          const due = timers(reminders, () => forward('due'))
          return {
            process: (_, key) => due.set(key, due.get(key) ?? now('wall') + 1000),
            close: () => closed++,
          }
        },
        { stores: [reminders] },
      )
      .to('out'),
  )
  driver.input('in').pipe('v', { key: 'k' })
  driver.crash()
  driver.advance('1m')
  expect(driver.output('out').readAll()).toMatchObject([{ key: 'k', value: 'due', timestamp: 1000 }])
  expect(closed).toBe(1)
})
