import { OLDER_VALUES } from '../../../common/change-headers.ts'
import type { NewestColumns } from '../../../streams/change-events.ts'
import { withAllColumns } from '../../../streams/operators/later-columns.ts'

type Column = Partial<NewestColumns['columns'][number]> & { name: string }

/** What a stream gets for an older event of a table that has these columns now. `pasts` is the event's own header. */
function replayed({ pasts, ...row }: Record<string, unknown>, ...columns: Column[]): unknown {
  const known = columns.map((one) => ({
    formerNames: [],
    isReused: false,
    older: undefined,
    standIn: null,
    ...one,
  }))
  const newest = new Map([['in', { columns: known, dropped: [], last: [] }]])
  const context = { place: () => ({ topic: 'in', partition: 0, offset: 0 }), warn() {} }
  const record = { value: row, headers: pasts ? [{ key: OLDER_VALUES, value: JSON.stringify(pasts) }] : [] }
  withAllColumns(newest, () => () => {}, true)(context as never)(record as never)
  return record.value
}

test('a column that has taken the name of a renamed one gets its own value', () => {
  const now = [
    { name: 'old', formerNames: ['cents'] },
    { name: 'cents', formerNames: ['next'] },
  ]
  for (const row of [
    { cents: 1, next: 100 },
    { old: 1, next: 100 },
    { old: 1, cents: 100 },
  ])
    expect(replayed(row, ...now)).toMatchObject({ old: 1, cents: 100 })
})

test('two columns that have swapped their names keep their values', () => {
  const now = [
    { name: 'b', formerNames: ['a'] },
    { name: 'a', formerNames: ['b'] },
  ]
  for (const row of [
    { a: 1, b: 2 },
    { b: 1, a: 2 },
  ])
    expect(replayed(row, ...now)).toEqual({ b: 1, a: 2 })
})

test('a column that has taken the name of a dropped one does not get its value', () => {
  const again = { name: 'cents', isReused: true }
  expect(replayed({ cents: 1, n: 2 }, { name: 'n' }, { ...again, older: 100 })).toEqual({ n: 2, cents: 100 })
  expect(replayed({ cents: 1, n: 2 }, { name: 'n' }, again)).toEqual({ n: 2 })
})

test.each([
  ['before the drop', undefined, 100],
  ['after the drop', { cents: { isReused: true } }, 7],
  ['after a rename that has freed the name', { old: { names: ['cents'] } }, 7],
])('a last column that was dropped and added again, in an event from %s', (_, pasts, cents) => {
  const again = { name: 'cents', isReused: true, older: 100 }
  expect(replayed({ n: 2, cents: 7, pasts }, { name: 'n' }, again)).toEqual({ n: 2, cents })
})
