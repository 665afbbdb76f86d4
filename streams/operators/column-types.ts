/** A migration can turn a column's numbers into strings. JavaScript then concatenates what it has added, and a foreign key finds no row. */
import type { Layout } from '../stores/layouts.ts'
import type { NodeContext } from '../topology/plan.ts'

/** So many stored rows show the types from before a restart. */
const SAMPLE_ROWS = 100

export type RowCheck = (context: NodeContext, store: Layout | undefined) => (row: unknown) => void

/** Warns once for each column of a captured table whose values get another JavaScript type. */
export function columnTypeCheck(topic: string): RowCheck {
  const warned = new Set<string>()
  return (context, store) => {
    const types = new Map<string, string>()
    function check(row: unknown): void {
      for (const [column, value] of Object.entries(row ?? {})) {
        if (value === null) continue
        const [former, type] = [types.get(column), typeof value === 'bigint' ? 'number' : typeof value]
        if (former === undefined) types.set(column, type)
        else if (former !== type && !warned.has(column)) {
          warned.add(column)
          context.warn(
            `reads column ${column} of topic ${topic} as type ${type}, and earlier rows had type ${former}. Sums and foreign keys with it are wrong unless your functions convert it, as with Number(). If they do not, fix them, and reset the application.`,
          )
        }
      }
    }
    let sampled = 0
    for (const { value } of store ? context.rows(store.name).range('') : []) {
      check(store!.values.unpack(value))
      if (++sampled === SAMPLE_ROWS) break
    }
    return check
  }
}
