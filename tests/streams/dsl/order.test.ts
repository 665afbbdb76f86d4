import { type KStream, StreamsBuilder } from '../../../streams/api.ts'
import { drive, valuesOf } from './drive.ts'

const counted = (stream: KStream<unknown, unknown>) =>
  stream.groupBy(String).window({ size: 10, grace: 0 }).count().final().toStream()
const processed = (builder: StreamsBuilder) =>
  builder.stream('in').processValues(
    ({ forward }) =>
      (value) =>
        forward(value),
  )

const located = (b: StreamsBuilder) =>
  b
    .table('customers')
    .join(b.table('cities'), String, { by: String })
    .join(b.table('countries'), String, { by: String })

test.each<[RegExp, (builder: StreamsBuilder) => unknown]>([
  [
    /writes topic between and reads it again/,
    (b) => [b.stream('in').to('between'), counted(b.stream('between'))],
  ],
  [/^$/, (b) => located(b).groupBy(String).reduce(String, String)],
  [
    /^Step late joins a stream with the result(?!.*(Step|The records))/,
    (b) => counted(b.stream('in').join(located(b), String, { name: 'late' })),
  ],
  [/^Step \S+ depends on the order(?!.*(Step|The records))/, (b) => counted(located(b).toStream())],
  [/^$/, (b) => b.stream('in').join(b.table('customers'), String).selectKey(String).join(b.table('cities'))],
  [/holds results for a later window/, (b) => counted(counted(processed(b)))],
  [
    /feeds both a join and a window/,
    (b) => {
      const table = b.table('rows', { timestamp: Number })
      return [b.stream('in').join(table, String), counted(table.toStream())]
    },
  ],
  [/^$/, (b) => counted(b.stream('in').join(b.table('rows', { timestamp: Number }), String))],
  [/^$/, (b) => [counted(processed(b)).to('between'), b.stream('between').to('out')]],
])('the warnings about order match %s', (warning, add) => {
  const builder = new StreamsBuilder()
  add(builder)
  expect(
    builder
      .build()
      .subtopologies.flatMap(({ order }) => [...order.refusals, ...order.warnings])
      .join(),
  ).toMatch(warning)
})

test('a crash repeats no call of a schedule by stream time', () => {
  const driver = drive((b) =>
    b
      .stream('in')
      .process(({ schedule, forward }) => {
        schedule(10, 'stream', (value) => forward({ key: null, value: String(value) }))
        return () => {}
      })
      .to('out'),
  )
  for (const at of [10, 12, 20]) {
    driver.input('in').pipe('x', { at })
    driver.crash()
  }
  expect(valuesOf(driver)).toEqual([10, 20])
})
