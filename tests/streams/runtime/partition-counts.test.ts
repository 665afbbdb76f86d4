import { StreamsBuilder } from '../../../streams/api.ts'
import { partitionCounts } from '../../../streams/runtime/partition-counts.ts'

function countsOf(
  existing: Record<string, number>,
  build: (builder: StreamsBuilder) => unknown,
): Record<string, number> {
  const builder = new StreamsBuilder()
  build(builder)
  return Object.fromEntries(partitionCounts(builder.build(), 'app', new Map(Object.entries(existing))))
}

test('internal topics follow the largest input, through several repartitions', () => {
  const counts = countsOf({ a: 2, b: 5 }, (builder) =>
    builder.stream(['a', 'b']).repartition({ name: 'first' }).groupBy(String).count('counts'),
  )
  expect(counts).toMatchObject({
    'app-first-repartition': 5,
    'app-counts-repartition': 5,
    'app-counts-changelog': 5,
  })
})

test('a repartition topic follows the table that it is joined with', () => {
  const counts = countsOf({ a: 8, b: 3 }, (builder) =>
    builder.stream('a').repartition({ name: 'a' }).join(builder.table('b')),
  )
  expect(counts['app-a-repartition']).toBe(3)
})

test('two joined repartition topics get the larger number', () => {
  const counts = countsOf({ a: 2, b: 6 }, (builder) =>
    builder.stream('a').groupBy(String).count('a').join(builder.stream('b').groupBy(String).count('b')),
  )
  expect(counts).toMatchObject({ 'app-a-repartition': 6, 'app-b-repartition': 6, 'app-a-changelog': 6 })
})

test('an input may grow in front of a repartition topic, which keeps its number', () => {
  const existing = { a: 6, 'app-counts-repartition': 2, 'app-counts-changelog': 2 }
  expect(countsOf(existing, (builder) => builder.stream('a').groupBy(String).count('counts'))).toEqual(
    existing,
  )
})

test('a chosen number must be the number of the existing topic', () => {
  expect(() =>
    countsOf({ a: 1, 'app-a-repartition': 2 }, (builder) =>
      builder.stream('a').repartition({ name: 'a', partitions: 4 }),
    ),
  ).toThrow('Topic app-a-repartition has 2 partitions, and needs 4')
})
