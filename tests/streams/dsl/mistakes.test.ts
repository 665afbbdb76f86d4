/** What a hurried user of JavaScript may write. `as never` gets it past the compiler. */
import { int, json, long, text } from '../../../streams/serdes.ts'
import { keyValueStore, timerStore, windowStore } from '../../../streams/dsl/store-definitions.ts'
import type { KStream } from '../../../streams/dsl/stream.ts'
import { StreamsBuilder } from '../../../streams/dsl/builder.ts'
import { drive } from './drive.ts'

type Case = [message: string, define: (stream: KStream<string, string>, builder: StreamsBuilder) => unknown]

const ROWS = keyValueStore('rows')
const TIMERS = timerStore('timers', { clock: 'stream' })
const idle = () => () => {}
const start = (define: Case[1], onError: 'stop' | 'skip' = 'stop') =>
  drive((builder) => define(builder.stream<string>('in'), builder), { onError })
const pipe = (define: Case[1], onError?: 'skip') => start(define, onError).input('in').pipe('v', { key: 'k' })

test.each([
  'filter',
  'map',
  'mapValues',
  'flatMap',
  'flatMapValues',
  'selectKey',
  'peek',
  'forEach',
  'groupBy',
  'to',
  'process',
  'processValues',
] as const)('%s refuses to wait, whatever onError says', (method) => {
  const call =
    (given: unknown): Case[1] =>
    (stream) =>
      stream[method as 'peek'](given as never)
  expect(() => start(call(async () => {}))).toThrow(`${method}() got an async function`)
  expect(() =>
    pipe(
      call(() => Promise.reject(new Error('unseen'))),
      'skip',
    ),
  ).toThrow(`${method}() returned a promise`)
})

test.each<Case>([
  ['no option grase. Did you mean grace?', (s) => s.groupByKey().window({ size: 1, grase: 1 } as never)],
  ['no option valueSerde. It has name, key, value', (s) => s.to('out', { valueSerde: text } as never)],
  ['must be an object with some of', (s) => s.to('out', text as never)],
  ['must be a serde', (s) => s.to('out', { value: json as never })],
  ["store of count() is 'my counts'", (s) => s.groupByKey().count('my counts')],
  ['Two stores have the name n', (s) => [s.groupBy(String).count('n'), s.groupBy(String).count('n')]],
  ['Two stores have the name a_b', (s) => [s.toTable('a.b'), s.toTable('a_b')]],
  ['Two steps have the name n', (s) => s.peek(String, { name: 'n' }).to('out', { name: 'n' })],
  [
    'Two steps have the name n-repartition',
    (s) => [s.repartition({ name: 'n' }), s.repartition({ name: 'n', partitions: 2 })],
  ],
  ['reads the topic in twice', (_, b) => b.table('in')],
  ['topic of stream() is /a/', (_, b) => b.stream(/a/ as never)],
  ['at least one topic', (_, b) => b.stream([])],
  ['already built', (s, b) => [b.build(), s.to('out')]],
  ['different builders', (s) => s.join(new StreamsBuilder().table('other'))],
  ['window() needs the option grace', (s) => s.groupByKey().window({ size: 1 } as never)],
  ['sliding() needs the option grace', (s) => s.groupByKey().sliding({ size: 1 } as never)],
  ['session() needs the option grace', (s) => s.groupByKey().session({ gap: 1 } as never)],
  [
    'leftJoin() needs the option grace',
    (s, b) => s.leftJoin(b.stream('other'), String, { within: 1 } as never),
  ],
  ['advance is larger', (s) => s.groupByKey().window({ size: 1, advance: 2, grace: 0 })],
  ['retention is 5', (s) => s.groupByKey().session({ gap: 5, grace: 1, retention: 5 })],
  [
    'third function',
    (s) =>
      s
        .groupByKey()
        .session({ gap: 1, grace: 0 })
        .aggregate(String, String, 'name' as never),
  ],
  ['aggregate() needs a function, but got 0', (s) => s.groupByKey().aggregate(0 as never, String)],
  ['needs a table of windows', (s) => (s as KStream<never, never>).toTable().final()],
  ['within of join() is undefined', (s) => s.join(s as never)],
  ['use leftJoin()', (s) => s.outerJoin(s.toTable() as never, String, { within: 1, grace: 0 })],
  ['branch rest', (s) => s.split({ rest: Boolean })],
  ['concurrency of mapAsync() is 0', (s) => s.mapAsync(String, { concurrency: 0 })],
  ['would count rows twice', (s) => [s.toTable()].map((table) => table.join(table).groupBy(String))],
  ['must return the handler', (s) => s.process((() => {}) as never)],
  ['got an async function', (s) => s.process(() => (async () => {}) as never)],
  ['must be a list such as', (s) => s.process(idle, { stores: ['rows' as never] })],
  ['rows is not among', (s) => s.process(({ store }) => store(ROWS) as never)],
  ['would never fire', (s) => s.process(idle, { stores: [TIMERS] })],
  ['Two processors use', (s) => s.process(idle, { stores: [TIMERS] }).process(idle, { stores: [TIMERS] })],
  ["clock is 'WALL'", (s) => s.process(({ schedule }) => schedule(1, 'WALL' as never, idle))],
  ['size is undefined', () => windowStore('windows', undefined as never)],
])('the start fails: %s', (message, define) => {
  expect(() => start(define)).toThrow(message)
})

test.each<Case>([
  ["must return a list, such as [] or [one], but returned 'v'", (s) => s.flatMapValues(String as never)],
  ['mapValues() returned undefined', (s) => s.mapValues(idle() as never)],
  ['groupBy() returned undefined', (s) => s.groupBy(idle() as never).count()],
  ['must return { key, value }', (s) => s.map((value, key) => [key, value] as never)],
  ['aggregate() returned undefined', (s) => s.groupByKey().aggregate(() => 0, idle() as never)],
  [
    'JSON cannot keep Set',
    (s) =>
      s.groupByKey().aggregate(
        () => 0,
        () => new Set() as never,
      ),
  ],
  ['forward() needs { key, value }', (s) => s.process(({ forward }) => forward as never)],
  [
    'timestamp is NaN',
    (s) =>
      s.processValues(
        ({ forward }) =>
          (value) =>
            forward(value, { timestamp: NaN }),
      ),
  ],
  [
    'headers are',
    (s) =>
      s.processValues(
        ({ forward }) =>
          (value) =>
            forward(value, { headers: { a: 'b' } as never }),
      ),
  ],
  [
    'rows got undefined',
    (s) =>
      s.process(
        ({ store }) =>
          () =>
            store(ROWS).put('k', undefined as never),
        { stores: [ROWS] },
      ),
  ],
  [
    'endlessly',
    (s) =>
      s.process(
        ({ timers }) => {
          const due = timers(TIMERS, (key, atMs) => due.set(key, atMs))
          return () => due.set('k', 0)
        },
        { stores: [TIMERS] },
      ),
  ],
])('the record fails, and onError may skip it: %s', (message, define) => {
  expect(() => pipe(define)).toThrow(message)
  expect(() => pipe(define, 'skip')).not.toThrow()
})

test.each<Case>([
  [
    'A row of the store sums does not decode',
    (s) => s.groupByKey().count({ store: 'sums', value: { ...long, encode: (count) => int.encode(count) } }),
  ],
  [
    "serdes of in and other do not write the same bytes for the key 'k'",
    (s, b) => s.join(b.table('other', { key: json<string>() })),
  ],
  ['do not write the same bytes', (s, b) => s.toTable().join(b.table('other', { key: long }) as never)],
  [
    'do not write the same bytes',
    (s, b) => s.join(b.stream('other', { key: json<string>() }), String, { within: 1, grace: 0 }),
  ],
])('the application stops, whatever onError says: %s', (message, define) => {
  expect(() => pipe(define, 'skip')).toThrow(message)
})

test.each(['table', 'globalTable'] as const)(
  'a key of a %s that a join would miss is a bad record',
  (method) => {
    const driver = start((stream, builder) =>
      stream
        .selectKey(() => ({ a: 1, b: 2 }))
        .join(builder[method]('other', { key: json<{ a: number; b: number }>() })),
    )
    expect(() => driver.input('other', { key: text }).pipe('v', { key: '{"b":2,"a":1}' })).toThrow(
      'a join would miss it',
    )
  },
)
