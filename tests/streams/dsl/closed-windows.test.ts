/** Steps behind a window give its right result, or say that they cannot. */
import type { StreamsBuilder, TestDriver } from '../../../streams/api.ts'
import { drive, valuesOf } from './drive.ts'

const counts = (builder: StreamsBuilder, topic: string, options = {}) =>
  builder
    .stream(topic)
    .groupByKey()
    .window({ size: 100, grace: 0, ...options })
    .count(topic)
const pair = (a: unknown, b: unknown) => `${String(a)} ${String(b)}`

/** Each record is its topic's letter and its time. */
function results(driver: TestDriver, records: string): { values: unknown[]; late: number } {
  for (const record of records.split(' ')) {
    driver.input(record[0]!).pipe(record, { key: 'k', at: Number(record.slice(1)) })
    driver.crash()
  }
  return { values: valuesOf(driver), late: driver.badRecords.late }
}

test('two tables of final results join, although one closes its windows later', () => {
  const driver = drive((b) => counts(b, 'a').final().join(counts(b, 'b').final(), pair).toStream().to('out'))
  expect(results(driver, 'a1 b2 b3 a101 a900 b901')).toEqual({ values: ['1 2'], late: 0 })
})

test('a join finds the window of a table with a shorter grace', () => {
  const driver = drive((b) =>
    counts(b, 'a')
      .outerJoin(counts(b, 'b', { grace: 100 }), pair)
      .final()
      .toStream()
      .to('out'),
  )
  expect(results(driver, 'a1 b2 a150 b151 b3 a250')).toEqual({ values: ['1 2'], late: 0 })
})

test.each<[string, (builder: StreamsBuilder) => { to(topic: string): void }]>([
  [
    'table',
    (b) =>
      counts(b, 'b')
        .leftJoin(counts(b, 'a', { retention: 100 }), pair)
        .toStream(),
  ],
  [
    'stream',
    (b) =>
      b
        .stream('b')
        .selectKey((_, key) => ({ key: key!, start: 0, end: 100 }))
        .leftJoin(counts(b, 'a', { retention: 100 }), pair),
  ],
])('a %s that needs an expired window is late, and gets no wrong partner', (_, join) => {
  const warnings: string[] = []
  const driver = drive((b) => join(b).to('out'), { onWarning: (message) => warnings.push(message) })
  expect(results(driver, 'a1 a150 b2')).toEqual({ values: [], late: 1 })
  expect(warnings.join()).toContain('A longer retention')
})

test('a record that a filter leaves out still closes the final result', () => {
  const driver = drive((b) =>
    counts(b, 'a')
      .filter((count) => count > 1)
      .final()
      .toStream()
      .mapValues(String)
      .to('out'),
  )
  expect(results(driver, 'a1 a2 a100')).toEqual({ values: [2], late: 0 })
})

test('records without a partner close the final result of a join, once both sides have passed it', () => {
  const driver = drive((b) => counts(b, 'a').join(counts(b, 'b'), pair).final().toStream().to('out'))
  expect(results(driver, 'a1 b2 a150 b3 b250')).toEqual({ values: ['1 2'], late: 0 })
})

test('final() behind a join gives each window once', () => {
  const driver = drive((b) => counts(b, 'a').outerJoin(counts(b, 'b'), pair).final().toStream().to('out'))
  expect(results(driver, 'a1 b2 a150 b3')).toEqual({ values: ['1 1'], late: 1 })
})

describe('a left join of streams', () => {
  const joined = (grace: number) =>
    drive((b) => b.stream('a').leftJoin(b.stream('b'), pair, { within: 10, grace }).to('out'))

  test('waits for a partner that is within the grace', () => {
    expect(results(joined(100), 'b50 a1 b2 b500')).toEqual({ values: ['a1 b2'], late: 0 })
  })

  test('counts a partner that comes after the result without it', () => {
    expect(results(joined(0), 'a1 a15 b5').late).toBe(1)
  })
})
