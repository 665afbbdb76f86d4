/** The twins of the topologies in Topologies.java. They read the topics a, b and c. */
import { double, int } from '../../../streams/serdes.ts'
import { keyValueStore, sessionStore, windowStore } from '../../../streams/dsl/store-definitions.ts'
import type {
  Processor,
  ProcessorContext,
  ValueProcessorContext,
} from '../../../streams/operators/processor.ts'
import type { StreamsBuilder } from '../../../streams/dsl/builder.ts'
import type { Clock } from '../../../streams/topology/plan.ts'

type Text = string | null

const stream = (builder: StreamsBuilder, topic: string) => builder.stream<Text, Text>(topic)
const isLong = (value: Text) => value !== null && value.length > 2
const initial = (value: Text) => value?.[0] ?? null
const letters = (value: Text) => value?.split('') ?? []
const pair = (left: Text, right: Text) => `${left}+${right}`
const add = (sum: Text, value: Text) => `${sum}+${value}`.slice(-12)
const subtract = (sum: Text, value: Text) => `${sum}-${value}`.slice(-12)

const ROWS = keyValueStore('rows')
const WINDOWS = windowStore('windows', { size: 5, retention: 20 })
const SESSIONS = sessionStore('sessions', { retention: 20 })

/** Forwards and deletes its rows at each call, and cancels the calls after the sixth. */
function batches(clock: Clock) {
  return ({ store, schedule, forward }: ProcessorContext<Text, Text>): Processor<Text, Text> => {
    const rows = store(ROWS)
    let calls = 0
    const cancel = schedule(10, clock, (now) => {
      for (const { key, value } of rows.all()) {
        forward({ key, value: `${value} at ${now}` })
        rows.delete(key)
      }
      if (++calls === 6) cancel()
    })
    return (value, key) => rows.put(String(key), value)
  }
}

function formerValues({ store, forward }: ValueProcessorContext<Text>): Processor<Text, Text> {
  const rows = store(ROWS)
  return (value, key) => {
    forward(rows.get(String(key)) ?? null)
    rows.put(String(key), value)
  }
}

function neighbours({ store, forward }: ProcessorContext<Text, Text>): Processor<Text, Text> {
  const [windows, sessions] = [store(WINDOWS), store(SESSIONS)]
  return (value, key, { timestamp }) => {
    if (key === null) return
    windows.put(key, value, timestamp)
    sessions.put({ key, start: timestamp, end: timestamp + 3 }, value)
    for (const found of [windows, sessions].flatMap((one) => [
      ...one.fetch(key, timestamp - 4, timestamp + 4),
    ]))
      forward({ key, value: `${found.value} at ${found.start}` })
  }
}

export const TOPOLOGIES: Record<string, (builder: StreamsBuilder) => void> = {
  copy: (b) => stream(b, 'a').to('out'),
  'several topics': (b) => b.stream(['c', 'a', 'b']).to('out'),
  filter: (b) => stream(b, 'a').filter(isLong).to('out'),
  mapValues: (b) => stream(b, 'a').mapValues(pair).to('out'),
  map: (b) =>
    stream(b, 'a')
      .map((value, key) => ({ key: value, value: key }))
      .to('out'),
  flatMap: (b) =>
    stream(b, 'a')
      .flatMap((value, key) => letters(value).map((letter) => ({ key: letter, value: key })))
      .to('out'),
  flatMapValues: (b) => stream(b, 'a').flatMapValues(letters).to('out'),
  selectKey: (b) => stream(b, 'a').selectKey(initial).to('out'),
  merge: (b) => stream(b, 'a').merge(stream(b, 'b').filter(isLong)).to('out'),
  'peek and forEach': (b) => {
    const seen = stream(b, 'a').peek(() => {})
    seen.forEach(() => {})
    seen.to('out')
    seen.filter(isLong).to('long')
  },
  split: (b) => {
    const { large, keyless, rest } = stream(b, 'a').split(
      { large: isLong, keyless: (_, key) => key === null },
      { name: 'by-' },
    )
    large.merge(rest).to('out')
    keyless.to('keyless')
  },
  'split without a rest': (b) => stream(b, 'a').split({ 1: isLong }, { rest: false })[1]!.to('out'),
  'topic by function': (b) => stream(b, 'a').to((value) => (isLong(value) ? 'long' : 'short')),
  'timestamp function': (b) => b.stream('a', { timestamp: (value) => value.length }).to('out'),
  'int and double': (b) =>
    stream(b, 'a')
      .map((value) => ({ key: -letters(value).length, value: letters(value).length / 3 }))
      .to('out', { key: int, value: double }),
  'named steps': (b) =>
    b
      .stream('a', { name: 'read' })
      .filter(isLong, { name: 'keep' })
      .mapValues(pair)
      .to('out', { name: 'write' }),
  repartition: (b) => stream(b, 'a').selectKey(initial).repartition().to('out'),
  'named repartition': (b) =>
    stream(b, 'a')
      .selectKey(initial)
      .repartition({ name: 'spread', partitions: 3 })
      .groupByKey()
      .count()
      .toStream()
      .to('out'),
  'word count': (b) =>
    stream(b, 'a')
      .flatMapValues(letters)
      .groupBy((word) => word)
      .count('counts')
      .toStream()
      .to('out'),
  count: (b) => stream(b, 'a').groupBy(initial).count().toStream().to('out'),
  'several updates in one commit': (b) =>
    stream(b, 'a').flatMapValues(letters).groupByKey().count().toStream().to('out'),
  reduce: (b) => stream(b, 'a').groupByKey().reduce(add).toStream().to('out'),
  'aggregate that deletes': (b) =>
    stream(b, 'a')
      .groupByKey()
      .aggregate<string | null>(
        () => '',
        (sum, value) => (isLong(value) ? null : sum + value),
        { name: 'sum' },
      )
      .toStream()
      .to('out'),
  'a named group used twice': (b) => {
    const group = stream(b, 'a').groupBy(initial, { name: 'group' })
    group.count().toStream().to('out')
    group.reduce(add).toStream().to('sums')
  },
  'a group used twice': (b) => {
    const group = stream(b, 'a').groupBy(initial)
    group.count().toStream().to('out')
    group.reduce(add).toStream().to('sums')
  },
  table: (b) => b.table('a').toStream().to('out'),
  'stored table': (b) => b.table('a', { store: 'rows', name: 'read' }).toStream().to('out'),
  'table filter': (b) => b.table('a').filter(isLong).toStream().to('out'),
  'filter of a stored table': (b) =>
    b.table('a', { store: 'rows', name: 'read' }).filter(isLong).toStream().to('out'),
  'stored filter': (b) => b.table('a').filter(isLong, 'long').toStream().to('out'),
  'stored filter of a stored table': (b) =>
    b.table('a', { store: 'rows' }).filter(isLong, 'long').toStream().to('out'),
  'table mapValues': (b) => b.table('a').mapValues(initial).toStream().to('out'),
  'stored mapValues': (b) => b.table('a').mapValues(initial, 'initials').toStream().to('out'),
  toTable: (b) => stream(b, 'a').selectKey(initial).toTable().toStream().to('out'),
  'stored toTable': (b) => stream(b, 'a').toTable('rows').toStream().to('out'),
  'table count': (b) => b.table('a').groupBy(initial).count().toStream().to('out'),
  'table reduce': (b) =>
    b
      .table('a')
      .filter(isLong)
      .groupBy(initial, { name: 'group' })
      .reduce(add, subtract)
      .toStream()
      .to('out'),
  'table aggregate': (b) =>
    b
      .table('a')
      .groupBy(initial, { select: (_, key) => key.padEnd(key === 'kk' ? 70 : 0, '\0') })
      .aggregate(() => '0', add, subtract, { name: 'sum', store: 'sums' })
      .toStream()
      .to('out'),
  'count of counts': (b) =>
    stream(b, 'a')
      .groupByKey()
      .count()
      .groupBy((count) => String(count % 2))
      .count()
      .toStream()
      .to('out'),
  'tumbling count': (b) =>
    stream(b, 'a').groupByKey().window({ size: 10, grace: 0 }).count().toStream().to('out'),
  'tumbling reduce with grace': (b) =>
    stream(b, 'a').groupByKey().window({ size: 10, grace: 5 }).reduce(add).toStream().to('out'),
  'hopping aggregate': (b) =>
    stream(b, 'a')
      .groupByKey()
      .window({ size: 10, advance: 4, grace: 3 })
      .aggregate(() => '0', add, 'sums')
      .toStream()
      .to('out'),
  'windows of a new key': (b) =>
    stream(b, 'a').groupBy(initial).window({ size: 10, grace: 0 }).count().toStream().to('out'),
  'filter of windows': (b) =>
    stream(b, 'a')
      .groupByKey()
      .window({ size: 10, grace: 5 })
      .count()
      .filter((count) => count === 2)
      .toStream()
      .to('out'),
  'session count': (b) =>
    stream(b, 'a').groupByKey().session({ gap: 5, grace: 0 }).count().toStream().to('out'),
  'session reduce with grace': (b) =>
    stream(b, 'a').groupByKey().session({ gap: 5, grace: 10 }).reduce(add).toStream().to('out'),
  'session aggregate': (b) =>
    stream(b, 'a')
      .groupByKey()
      .session({ gap: 5, grace: 1000 })
      .aggregate(() => '0', add, subtract)
      .toStream()
      .to('out'),
  'final tumbling': (b) =>
    stream(b, 'a').groupByKey().window({ size: 10, grace: 0 }).count().final().toStream().to('out'),
  'final hopping': (b) =>
    stream(b, 'a')
      .groupByKey()
      .window({ size: 10, advance: 4, grace: 3 })
      .reduce(add)
      .final({ name: 'last' })
      .toStream()
      .to('out'),
  'final after a filter': (b) =>
    stream(b, 'a')
      .groupByKey()
      .window({ size: 10, grace: 5 })
      .count()
      .filter((count) => count < 2)
      .final()
      .toStream()
      .to('out'),
  'final sessions': (b) =>
    stream(b, 'a').groupByKey().session({ gap: 5, grace: 10 }).count().final().toStream().to('out'),
  'stream-table join': (b) => stream(b, 'a').join(b.table('b'), pair).to('out'),
  'stream-table join by a new key': (b) =>
    stream(b, 'a').selectKey(initial).join(b.table('b').filter(isLong), pair, { name: 'lookup' }).to('out'),
  'stream-global join': (b) => stream(b, 'a').join(b.globalTable('b'), pair, { by: initial }).to('out'),
  'stream-table leftJoin': (b) => stream(b, 'a').leftJoin(b.table('b'), pair).to('out'),
  'stream-table leftJoin by a new key': (b) =>
    stream(b, 'a').selectKey(initial).leftJoin(b.table('b').filter(isLong), pair).to('out'),
  'stream-global leftJoin': (b) =>
    stream(b, 'a').leftJoin(b.globalTable('b'), pair, { by: initial }).to('out'),
  'global table first': (b) => {
    const rows = b.globalTable('b', { store: 'rows' })
    stream(b, 'a').join(rows, pair).groupByKey().count().toStream().to('out')
  },
  'table-table join': (b) => b.table('a').join(b.table('b'), pair).toStream().to('out'),
  'stream-stream join': (b) => stream(b, 'a').join(stream(b, 'b'), pair, { within: 5, grace: 3 }).to('out'),
  'named stream-stream join by a new key': (b) =>
    stream(b, 'a')
      .selectKey(initial)
      .join(stream(b, 'b').selectKey(initial), pair, {
        within: { before: 2, after: 8 },
        grace: 0,
        name: 'meet',
        store: 'met',
      })
      .to('out'),
  'table-table leftJoin': (b) => b.table('a').leftJoin(b.table('b'), pair).toStream().to('out'),
  'stream-stream leftJoin': (b) =>
    stream(b, 'a').leftJoin(stream(b, 'b'), pair, { within: 5, grace: 3 }).to('out'),
  'named stream-stream leftJoin by a new key': (b) =>
    stream(b, 'a')
      .selectKey(initial)
      .leftJoin(stream(b, 'b').selectKey(initial), pair, {
        within: { before: 2, after: 8 },
        grace: 0,
        name: 'meet',
        store: 'met',
      })
      .to('out'),
  'table-table outerJoin': (b) => b.table('a').outerJoin(b.table('b'), pair).toStream().to('out'),
  'stream-stream outerJoin': (b) =>
    stream(b, 'a').outerJoin(stream(b, 'b'), pair, { within: 5, grace: 3 }).to('out'),
  'named stream-stream outerJoin by a new key': (b) =>
    stream(b, 'a')
      .selectKey(initial)
      .outerJoin(stream(b, 'b').selectKey(initial), pair, {
        within: { before: 2, after: 8 },
        grace: 0,
        name: 'meet',
        store: 'met',
      })
      .to('out'),
  'stream-stream outerJoin with delays': (b) =>
    stream(b, 'a').outerJoin(stream(b, 'b'), pair, { within: 3, grace: 60 }).to('out'),
  'stream joins itself': (b) => {
    const both = stream(b, 'a')
    both.join(both, pair, { within: 3, grace: 0 }).to('out')
  },
  'stored table join': (b) =>
    b.table('a').join(b.table('b'), pair, { name: 'meet', store: 'met' }).toStream().to('out'),
  'three tables': (b) =>
    b.table('a').outerJoin(b.table('b'), pair).leftJoin(b.table('c'), pair).toStream().to('out'),
  'count of a table join': (b) =>
    b.table('a').leftJoin(b.table('b'), pair).groupBy(initial).count().toStream().to('out'),
  'join of windows': (b) =>
    stream(b, 'a')
      .groupByKey()
      .window({ size: 10, grace: 5 })
      .reduce(add)
      .join(stream(b, 'b').groupByKey().window({ size: 10, grace: 5 }).reduce(add), pair)
      .toStream()
      .to('out'),
  'foreign-key join': (b) => b.table('a').join(b.table('b'), pair, { by: initial }).toStream().to('out'),
  'foreign-key leftJoin': (b) =>
    b.table('a').leftJoin(b.table('b'), pair, { by: initial }).toStream().to('out'),
  'named foreign-key leftJoin of long rows': (b) =>
    stream(b, 'a')
      .mapValues((value) => (value === null ? null : value.repeat(8) + 'éééé'))
      .toTable()
      .leftJoin(b.table('b'), pair, { by: initial, name: 'meet', store: 'met' })
      .toStream()
      .to('out'),
  'sliding count': (b) =>
    stream(b, 'a').groupByKey().sliding({ size: 7, grace: 40 }).count().toStream().to('out'),
  'sliding reduce with late records': (b) =>
    stream(b, 'a').groupByKey().sliding({ size: 5, grace: 2 }).reduce(add).toStream().to('out'),
  cogroup: (b) =>
    stream(b, 'a')
      .groupByKey()
      .cogroup<string>(add)
      .cogroup(stream(b, 'b').groupByKey(), subtract)
      .aggregate(() => '')
      .toStream()
      .to('out'),
  'named cogroup by a new key': (b) =>
    stream(b, 'a')
      .groupByKey()
      .cogroup<string>(add)
      .cogroup(stream(b, 'b').groupBy(initial), add)
      .aggregate(() => '', { name: 'meet', store: 'met' })
      .toStream()
      .to('out'),
  'schedule by stream time': (b) =>
    stream(b, 'a')
      .process(batches('stream'), { stores: [ROWS] })
      .to('out'),
  'schedule by the wall clock': (b) =>
    stream(b, 'a')
      .process(batches('wall'), { stores: [ROWS] })
      .to('out'),
  processValues: (b) =>
    stream(b, 'a')
      .processValues(formerValues, { stores: [ROWS], name: 'former' })
      .groupByKey()
      .reduce(add)
      .toStream()
      .to('out'),
  'processors that share a store': (b) => {
    stream(b, 'a')
      .processValues(formerValues, { stores: [ROWS] })
      .to('out')
    stream(b, 'b')
      .processValues(formerValues, { stores: [ROWS] })
      .to('out')
  },
  'window store and session store': (b) =>
    stream(b, 'a')
      .process(neighbours, { stores: [WINDOWS, SESSIONS] })
      .to('out'),
}
