/** Keeps, sorts and filters the rows of tables. */
import type { Columns, TableChange } from '../../api/cluster.ts'

export type SortValue = string | number | null

/** "orders-2" comes before "orders-10". */
const { compare } = new Intl.Collator('en', { numeric: true })

/** The rows after a change, sorted by their keys. */
export function changedRows<Row>(
  rows: readonly Row[],
  change: TableChange<Row>,
  keyOf: (row: Row) => string,
): readonly Row[] {
  const byKey = new Map(rows.map((row) => [keyOf(row), row]))
  for (const key of change.removed) byKey.delete(key)
  const kept = byKey.size
  for (const row of rowsOf(change.changed)) byKey.set(keyOf(row), row)
  const next = [...byKey.values()]
  return byKey.size === kept ? next : sorted(next, keyOf, false)
}

function rowsOf<Row>(columns: Columns<Row>): Row[] {
  const names = Object.keys(columns) as (keyof Row)[]
  if (names[0] === undefined) return []
  return columns[names[0]].map((_, index) => {
    const row = {} as Row
    for (const name of names) row[name] = columns[name][index]!
    return row
  })
}

/** Rows without a value come last in both directions. */
export function sorted<Row>(rows: readonly Row[], valueOf: (row: Row) => SortValue, isDown: boolean): Row[] {
  const sign = isDown ? -1 : 1
  return rows.toSorted((first, second) => {
    const [a, b] = [valueOf(first), valueOf(second)]
    if (a === null || b === null) return Number(a === null) - Number(b === null)
    return sign * (typeof a === 'number' && typeof b === 'number' ? a - b : compare(String(a), String(b)))
  })
}

/** The rows whose text has each word of the filter, in any case. */
export function filtered<Row>(
  rows: readonly Row[],
  textOf: (row: Row) => string,
  filter: string,
): readonly Row[] {
  const words = filter.toLowerCase().match(/\S+/g)
  if (words === null) return rows
  return rows.filter((row) => {
    const text = textOf(row).toLowerCase()
    return words.every((word) => text.includes(word))
  })
}
