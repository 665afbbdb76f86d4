/** Compares each captured row with earlier rows. A migration can add a column that they lack, or turn its numbers into strings. */
import { type Fields, fillPlaceholders } from '../change-events.ts'
import { tableOfTopic } from '../reset-advice.ts'
import type { Layout } from '../stores/layouts.ts'
import type { NodeContext, StreamRecord } from '../topology/plan.ts'

/** So many stored rows show the columns from before a restart. */
const SAMPLE_ROWS = 100

/** Follows the names of a column and its topic. */
export const IS_NEW =
  ', which is undefined in earlier rows. If no function uses it, nothing is wrong. Otherwise let the functions take undefined for the value that those rows have in the database, as with == null or ??.'

export type RowCheck = (context: NodeContext, store: Layout | undefined) => (record: StreamRecord) => void

/** Replaces placeholders by stored values, and warns once for each column that is new or gets another JavaScript type. */
export function columnTypeCheck(topic: string): RowCheck {
  const warned = new Set<string>()
  const table = tableOfTopic(topic) ?? 'SCHEMA.TABLE'
  return (context, store) => {
    const types = new Map<string, string>()
    /** The columns of all earlier rows. */
    let common: Set<string> | undefined
    function warn(column: string, problem: string): void {
      if (!warned.has(column + problem)) context.warn(`gets column ${column} of topic ${topic}${problem}`)
      warned.add(column + problem)
    }
    function checkTypes(row: Fields): void {
      for (const [column, value] of Object.entries(row)) {
        if (value === null) continue
        const [former, type] = [types.get(column), typeof value === 'bigint' ? 'number' : typeof value]
        if (former === undefined) types.set(column, type)
        else if (former !== type)
          warn(
            column,
            ` as type ${type}, and earlier rows had type ${former}. If your functions convert it, as with Number(), nothing is wrong. Otherwise comparisons and foreign keys may be wrong: fix the functions, and reset the application, which deletes its state.`,
          )
      }
    }
    const isNew = `${IS_NEW}${store ? ` Or call POST /connectors/NAME/snapshot?table=${table} on a Connect worker. That updates the stored rows.` : ''}`
    const rows = store && context.rows(store.name)
    let sampled = 0
    for (const { value } of rows?.range('') ?? []) {
      const row = store!.values.unpack(value) as Fields
      checkTypes(row)
      common = new Set(Object.keys(row).filter((column) => common?.has(column) ?? true))
      if (++sampled === SAMPLE_ROWS) break
    }
    return ({ key, value }) => {
      const stored =
        store && (() => store.values.unpackNullable(rows!.get(store.keys.pack(key))?.value) as Fields | null)
      const row = fillPlaceholders(value as Fields | null, table, stored)
      if (row === null) return
      checkTypes(row)
      common ??= new Set(Object.keys(row))
      for (const column in row)
        if (!common.has(column)) {
          common.add(column)
          warn(column, isNew)
        }
    }
  }
}
