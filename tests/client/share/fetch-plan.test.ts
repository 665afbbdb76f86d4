import { planFetches, type Source } from '../../../client/share/fetch-plan.ts'

const NOW_MS = 10_000

/** Returns `RECORDS in WAIT` for each broker that gets a fetch. */
function plan(wanted: number, ...brokers: Partial<Source>[]): (string | undefined)[] {
  const locks = { isEmpty: true, hasUnsent: false }
  const sources = brokers.map((own) => ({
    emptyFetches: 0,
    fetchedAtMs: 0,
    pausedUntilMs: 0,
    locks,
    request: undefined,
    ...own,
  }))
  const { fetches } = planFetches(sources, () => true, { wanted, maxWaitMs: 600, nowMs: NOW_MS })
  return sources
    .map((source) => fetches.get(source))
    .map((fetch) => fetch && `${fetch.maxRecords} in ${fetch.maxWaitMs}`)
}

const [empty, idle] = [{ emptyFetches: 1 }, { emptyFetches: 50 }]

test('the brokers that have records divide the free places, and an empty one holds none of them up', () => {
  expect(plan(10, {}, idle, {})).toEqual(['5 in 0', '1 in 0', '4 in 0'])
})

test('a fetch waits only briefly where acknowledgements may come', () => {
  expect(plan(10, { ...idle, locks: { isEmpty: false, hasUnsent: false } }, idle)).toEqual([
    '1 in 100',
    '1 in 600',
  ])
})

test('with one place, the brokers are asked in turn, and more slowly when the queue stays empty', () => {
  expect(plan(1, { ...empty, fetchedAtMs: 1 }, empty)).toEqual([undefined, '1 in 50'])
  expect(plan(1, idle, idle)).toEqual(['1 in 300', undefined])
})

test('a fetch keeps its places until it is overdue', () => {
  expect(plan(2, { request: { maxRecords: 2, dueMs: NOW_MS - 10 } }, {})).toEqual([undefined, undefined])
  expect(plan(2, { request: { maxRecords: 2, dueMs: NOW_MS - 2000 } }, {})).toEqual([undefined, '2 in 0'])
})
