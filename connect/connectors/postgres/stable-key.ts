/** A key's bytes contain its schema, or the id of that schema. So the schema must not follow a migration that leaves the values alone. */
import type { Column, Description, InKey } from './catalog.ts'
import { fullName } from './names.ts'
import type { Settings } from './settings.ts'
import type { TableStates } from './table-states.ts'
import { keyColumnsOf } from './table.ts'

interface KeyColumn extends Pick<Column, 'name' | 'default' | 'isRequired'> {
  readonly type: string
  readonly labels: readonly string[] | null
  /** The narrower types that its values keep while they fit. Releases up to 0.6 have kept none. */
  readonly narrower?: readonly string[]
}

const INTEGERS = ['int2', 'int4', 'int8']

/** In keys, a column keeps the name, the default, the NOT NULL and the list of enum values with which the task first saw it. */
export function withStableKey(table: Description, states: TableStates, settings: Settings): Description {
  const state = states.get(fullName(table))
  if (!state) return table
  const known = JSON.parse(state.keyColumns ?? '[]') as KeyColumn[]
  const key = keyColumnsOf(table, settings)
  const columns = table.columns.map((column): Column => {
    const { type, formerNames = [] } = column
    if (!key.includes(column.name)) return column
    // A sink would take the key's value for another column that has the former name now.
    const names = [
      column.name,
      ...formerNames.filter((one) => !table.columns.some(({ name }) => name === one)),
    ]
    const { name } = known.findLast((one) => names.includes(one.name)) ?? column
    const asType = (wanted: string): KeyColumn | undefined =>
      known.find((one) => one.name === name && one.type === wanted)
    const inKey = (first: KeyColumn): InKey => ({
      default: first.default,
      isRequired: first.isRequired,
      type: { ...type, name: first.type, labels: first.labels },
    })
    if (!asType(type.name))
      known.push(
        keyColumnOf(
          { ...column, name },
          known.findLast((one) => one.name === name),
        ),
      )
    const first = asType(type.name)!
    return {
      ...column,
      keyName: name,
      inKey: inKey(first),
      narrower: first.narrower?.map((one) => inKey(asType(one)!)) ?? [],
    }
  })
  const keyColumns = JSON.stringify(known)
  if (keyColumns !== state.keyColumns) states.update(fullName(table), { keyColumns })
  return { ...table, columns }
}

function keyColumnOf({ name, type, default: usual, isRequired }: Column, former?: KeyColumn): KeyColumn {
  const isWider = former && INTEGERS.slice(0, Math.max(0, INTEGERS.indexOf(type.name))).includes(former.type)
  return {
    name,
    type: type.name,
    labels: type.labels ?? null,
    default: usual,
    isRequired,
    ...(isWider && { narrower: [...(former.narrower ?? []), former.type] }),
  }
}
