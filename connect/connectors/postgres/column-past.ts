/** What is known of a table's columns in the events from before a migration. A reader that replays those needs it, and cannot ask Postgres. */
import type { ColumnPast } from '../../../common/change-headers.ts'
import { scaleOf } from '../../convert/decimal.ts'
import { jsonText } from '../../convert/json-text.ts'
import { LOGICAL, type Schema } from '../../plugin/data.ts'
import type { Description } from './catalog.ts'
import type { ColumnField } from './column-field.ts'
import { adjusted } from './names.ts'
import type { Settings } from './settings.ts'
import type { Shape } from './shapes.ts'

type Numbered = Pick<Shape['columns'][number], 'name' | 'number'>

/** Adds what the looks at the catalog have shown. `today` may be newer than the shape, and both may be newer than the description. */
export function withPast(table: Description, shape: Shape, today: readonly Numbered[]): Description {
  const known = [...(shape.formerNames ?? []), ...shape.columns.filter(({ number }) => number > 0)]
  const columns = table.columns.map((column) => {
    const number = [...known, ...today].findLast(({ name }) => name === column.name)?.number
    const names = known.filter((one) => one.number === number && one.name !== column.name)
    const seen = shape.columns.find((one) => one.number === number)
    return {
      ...column,
      older: seen ? seen.older : false,
      staysOptional: seen?.staysOptional,
      formerNames: names.map(({ name }) => name),
    }
  })
  const dropped = known.filter(({ number }) => !today.some((one) => one.number === number))
  return { ...table, columns, dropped: dropped.map(({ name }) => name) }
}

/** The value of the header OLDER_VALUES. Undefined if the schema says it all. */
export function pastHeaderOf(
  { columns, dropped = [] }: Description,
  fields: readonly ColumnField[],
  settings: Settings,
): string | undefined {
  const fieldNameOf = (name: string): string => adjusted(name, settings['field.name.adjustment.mode'])
  const entries = new Map<string, ColumnPast | null>()
  for (const name of dropped)
    if (!columns.some((one) => one.name === name)) entries.set(fieldNameOf(name), null)
  for (const { name, schema, column, older } of fields) {
    const names = column.formerNames?.length ? column.formerNames.map(fieldNameOf) : undefined
    const isPlain = older === null && schema.optional && schema.default === undefined
    const isReused = dropped.includes(column.name) || undefined
    if (!names && !isReused && (isPlain || column.older === undefined)) continue
    const json = older === undefined ? undefined : older === null ? 'null' : jsonText(older, schema)
    entries.set(name, { names, isReused, json, scale: decimalScaleOf(schema) })
  }
  return entries.size > 0 ? JSON.stringify(Object.fromEntries(entries)) : undefined
}

function decimalScaleOf(schema: Schema): number | undefined {
  if (schema.type === 'array') return decimalScaleOf(schema.items)
  return schema.name === LOGICAL.decimal ? scaleOf(schema) : undefined
}
