import { changedRows, filtered, sorted } from '../../../../console/page/kit/rows.ts'

const row = (name: string, lag: number | null) => ({ name, lag })
const nameOf = ({ name }: { name: string }): string => name

test('a change adds, replaces and removes rows, and keeps them in the order of their names', () => {
  const before = [row('constructor', 1), row('gone', 2), row('t-10', 3)]
  const changed = { name: ['t-2', 't-10'], lag: [null, 4] }
  expect(changedRows(before, { changed, removed: ['gone'] }, nameOf)).toEqual([
    row('constructor', 1),
    row('t-2', null),
    row('t-10', 4),
  ])
})

test('values that are not known come last in both directions', () => {
  const rows = [row('a', null), row('b', 2), row('c', 10)]
  expect(sorted(rows, ({ lag }) => lag, false).map(nameOf)).toEqual(['b', 'c', 'a'])
  expect(sorted(rows, ({ lag }) => lag, true).map(nameOf)).toEqual(['c', 'b', 'a'])
})

test('a filter is words in any order and case, and no pattern', () => {
  const rows = [row('EU.orders', 0), row('us.orders', 0), row('eu-orders', 0)]
  expect(filtered(rows, nameOf, ' ORD eu. ').map(nameOf)).toEqual(['EU.orders'])
})
