/** A key's bytes contain its schema, or the id of that schema. So the schema must not follow a migration that leaves the values alone. */
import type { Column, Description } from './catalog.ts'
import { fullName } from './names.ts'
import type { Settings } from './settings.ts'
import type { TableStates } from './table-states.ts'
import { keyColumnsOf } from './table.ts'

interface KeyColumn extends Pick<Column, 'name' | 'default' | 'isRequired'> {
  readonly type: string
  readonly labels: readonly string[] | null
}

/** In keys, a column keeps the default, the NOT NULL and the list of enum values with which the task first saw it. */
export function withStableKey(table: Description, states: TableStates, settings: Settings): Description {
  const state = states.get(fullName(table))
  if (!state) return table
  const known = JSON.parse(state.keyColumns ?? '[]') as KeyColumn[]
  const key = keyColumnsOf(table, settings)
  const columns = table.columns.map((column): Column => {
    const { name, type, isRequired } = column
    if (!key.includes(name)) return column
    const first = known.find((one) => one.name === name && one.type === type.name)
    if (first)
      return {
        ...column,
        inKey: {
          default: first.default,
          isRequired: first.isRequired,
          type: { ...type, labels: first.labels },
        },
      }
    known.push({ name, type: type.name, labels: type.labels ?? null, default: column.default, isRequired })
    return column
  })
  const keyColumns = JSON.stringify(known)
  if (keyColumns !== state.keyColumns) states.update(fullName(table), { keyColumns })
  return { ...table, columns }
}
