/** The field that a column becomes: its schema with the default, and its values, also where Postgres sends none. */
import type { Field, Value } from '../../plugin/data.ts'
import { CaptureError } from './advice.ts'
import type { Column, Description } from './catalog.ts'
import type { ColumnRule } from './column-rules.ts'
import { adjusted, fullName, type TableName } from './names.ts'
import type { Row } from './pgoutput.ts'
import { AS_TEXT, type Context, ON_DRIFT, ON_FAILURE, readsUnsent } from './settings.ts'
import type { Form } from './types/form.ts'
import { formOf, textForm, unknownForm } from './types/forms.ts'
import { sourceTypeOf, widthOf } from './types/source-type.ts'

export interface ColumnField extends Field {
  readonly column: Column
  /** The column's index in a row. */
  readonly at: number
  /** What the rows got when the column was added. Undefined if that is unknown. */
  readonly older: Value | undefined
  /** Whether an event can say that it lacks the value. */
  readonly hasPlaceholder: boolean
  readonly read: (text: Row[number]) => Value
}

/** Undefined for a column of an unknown type that the settings leave out. */
export function fieldOf(
  table: Description,
  at: number,
  use: 'key' | 'value of key' | 'value',
  { settings, properties, log, reportLoss }: Context,
): ColumnField | undefined {
  const column = table.columns[at]!
  const path = `${fullName(table)}.${column.name}`
  const form = settings[AS_TEXT]?.(path)
    ? textForm(settings)
    : (formOf(column.type, settings, use === 'key') ?? unknownForm(settings, use !== 'value'))
  if (!form) {
    log.warn(
      `Events leave out ${path}, because its type ${column.type.name} is unknown. To get its text, remove include.unknown.datatypes.`,
    )
    return undefined
  }
  const placeholder = readsUnsent(settings) ? undefined : form.unavailable
  const usual = defaultOf(column, form)
  const isRequired = column.isRequired && !(use === 'value' && column.staysOptional)
  const absent = isRequired ? (usual ?? form.zero) : null

  const read = (text: Row[number]): Value => {
    if (text === null) return absent
    if (text === undefined) return placeholder ?? absent
    try {
      return form.read(text)
    } catch (cause) {
      const problem = `A value of ${path} does not fit its schema. ${(cause as Error).message}`
      if (settings[ON_FAILURE] === 'fail')
        throw new CaptureError(
          `${problem} To write this column as text, which changes the type of its field, set ${AS_TEXT}=${path}. To continue without the exact value, set ${ON_FAILURE}=warn.`,
          { cause },
        )
      if (settings[ON_FAILURE] === 'warn')
        reportLoss(path, `${problem} Events have ${absent === null ? 'null' : 'a default'} instead.`)
      return absent
    }
  }
  const name = adjusted(
    (use === 'key' && column.keyName) || column.name,
    settings['field.name.adjustment.mode'],
  )
  // With Kafka's defaults, converters and transforms replace a null with the default of its schema.
  const keepsNull = settings[ON_DRIFT] === 'repair' && !isRequired
  const older = olderValueOf(column, form)
  // A registry refuses a new required field without a default. Migrations often drop the default once it has filled the rows.
  // The schema of a key must not change, and a transform may make a key of any field.
  const isFilled =
    isRequired && use === 'value' && !properties['transforms'] && (column.hiding?.rule ?? -1) < 0
  return {
    name,
    schema: {
      ...form.schema,
      optional: !isRequired,
      default: keepsNull ? undefined : (usual ?? (isFilled ? (older ?? undefined) : undefined)),
    },
    column,
    at,
    read,
    older,
    hasPlaceholder: placeholder !== undefined,
  }
}

function olderValueOf({ older }: Column, form: Form): Value | undefined {
  if (typeof older !== 'string') return older === null ? null : undefined
  try {
    return form.read(older)
  } catch {
    // The column has another type now, or a row that has such a value fails the task.
    return undefined
  }
}

/** As in Debezium, a default that a function computes counts as the zero of its type. */
function defaultOf({ default: sql }: Column, form: Form): Value | undefined {
  if (sql === null || sql.startsWith('NULL') || ['array', 'map', 'struct'].includes(form.schema.type))
    return undefined
  const [, quoted, bare] = /^\(?(?:'((?:[^']|'')*)'|([\d.]+|true|false))\)?(?:::[^']+)?$/.exec(sql) ?? []
  const text = quoted?.replaceAll("''", "'") ?? bare
  if (text === undefined) return form.computed ?? form.zero
  try {
    const value = form.read(text)
    const isFraction = typeof value === 'number' && !Number.isInteger(value)
    return isFraction && form.schema.type.startsWith('int') ? undefined : value
  } catch {
    // Postgres casts such a default when it uses it.
    return undefined
  }
}

/** A masked column has a type that no mask can hide. Events then leave it out. */
export function escapesMask(
  { column, schema }: ColumnField,
  table: TableName,
  rules: readonly ColumnRule[],
  { flag }: Context,
): boolean {
  if (!column.hiding || !rules[column.hiding.rule]?.parameters['masked']) return false
  const [path, escapes] = [`${fullName(table)}.${column.name}`, schema.type !== 'string']
  flag(
    `mask of ${path}`,
    escapes
      ? `${path} is not text, so it cannot be masked, and events leave it out. Add it to column.exclude.list. To publish it, take it out of its column.mask key, and ask for a snapshot.`
      : undefined,
  )
  return escapes
}

/** Applies the keys that concern only values: masks, truncations and the names of types. */
export function withRules(
  field: ColumnField,
  table: TableName,
  rules: readonly ColumnRule[],
  { settings, log }: Context,
): ColumnField {
  const { column, schema } = field
  const path = `${fullName(table)}.${column.name}`
  const wanted = column.hiding ? rules[column.hiding.rule] : rules.find(({ columns }) => columns(path))
  const rule = schema.type === 'string' ? wanted : undefined
  if (wanted && !rule)
    log.warn(`${path} is not text, so it is not truncated. To hide it, add it to column.exclude.list.`)
  const namesType =
    settings['column.propagate.source.type']?.(path) ||
    settings['datatype.propagate.source.type']?.(`${fullName(table)}.${column.type.name}`)
  if (!rule && !namesType) return field
  const parameters = { ...schema.parameters, ...rule?.parameters, ...(namesType && sourceTypeOf(column)) }
  const width = widthOf(column.type)
  // A consumer must still recognize the placeholder of an unchanged value.
  const read = (text: Row[number]): Value =>
    rule && text !== undefined ? rule.change(field.read(text) as string | null, width) : field.read(text)
  return { ...field, schema: { ...schema, parameters }, read, older: rule ? undefined : field.older }
}
