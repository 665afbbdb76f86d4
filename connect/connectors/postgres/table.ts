/** One version of a captured table: its topic, its schemas, and how its rows become keys and values. */
import { isDeepStrictEqual } from 'node:util'

import { withConfidential } from '../../plugin/confidential.ts'
import type { Fields, Schema, Value } from '../../plugin/data.ts'
import type { Column, Description, InKey } from './catalog.ts'
import { type ColumnField, fieldOf, escapesMask, withRules } from './column-field.ts'
import { pastHeaderOf } from './column-past.ts'
import { columnRulesOf } from './column-rules.ts'
import { KeySchemas } from './key-schemas.ts'
import { adjusted, fullName, sqlName, topicOf } from './names.ts'
import type { Row } from './pgoutput.ts'
import { envelopeSchema, optional } from './schemas.ts'
import { type Context, isIncluded, type Settings } from './settings.ts'

export class Table {
  readonly schema: string
  readonly name: string
  readonly topic: string
  readonly keySchemas: KeySchemas
  readonly envelopeSchema: Schema
  /** Whether the old row of a change has the whole key. */
  readonly hasOldKeys: boolean
  /** The names of the columns, with gaps for those that no event has. */
  readonly usedColumns: readonly (string | undefined)[]
  /** The value of the header OLDER_VALUES. */
  readonly olderValues: string | undefined
  /** The value of the header CASELESS_KEY. */
  readonly caselessKey: string | undefined
  readonly #description: Description
  readonly #context: Context
  readonly #keys: readonly ColumnField[]
  readonly #values: readonly ColumnField[]
  readonly #required: readonly ColumnField[]
  readonly #hasUniqueKey: boolean
  #looser: Table | undefined

  constructor(description: Description, context: Context) {
    const { settings, properties, log } = context
    this.#description = description
    this.#context = context
    this.schema = description.schema
    this.name = description.name
    this.topic = topicOf(settings, this.schema, this.name)

    const key = keyColumnsOf(description, settings)
    this.#hasUniqueKey = description.key.length > 0 && description.key.every((name) => key.includes(name))
    const isInValue = ({ name, hiding }: Column): boolean =>
      !hiding?.isExcluded && isIncluded(settings, 'column', `${fullName(this)}.${name}`)
    this.usedColumns = description.columns.map((column) =>
      key.includes(column.name) || isInValue(column) ? column.name : undefined,
    )
    const fields = this.usedColumns.flatMap(
      (name, at) =>
        (name && fieldOf(description, at, key.includes(name) ? 'value of key' : 'value', context)) || [],
    )
    const rules = columnRulesOf(properties)
    const keyFieldOf = ({ at, column }: ColumnField, form: InKey | undefined): ColumnField =>
      fieldOf(
        { ...description, columns: description.columns.with(at, { ...column, ...form }) },
        at,
        'key',
        context,
      )!
    this.#keys = key
      .flatMap((name) => fields.filter(({ column }) => column.name === name))
      .map((field) => keyFieldOf(field, field.column.inKey))
    this.#values = fields
      .filter((field) => isInValue(field.column) && !escapesMask(field, this, rules, context))
      .map((field) => withRules(field, this, rules, context))
    this.olderValues = pastHeaderOf(description, this.#values, settings)
    const caseless = this.#keys.filter(({ column }) => column.type.name === 'citext').map(({ name }) => name)
    this.caselessKey = caseless.length > 0 ? JSON.stringify(caseless) : undefined
    this.#required = [...fields, ...this.#keys].filter(({ column }) => column.isRequired)

    const prefix = this.topic
      .split('.')
      .map((part) => adjusted(part, settings['schema.name.adjustment.mode']))
      .join('.')
    this.keySchemas = new KeySchemas(
      `${prefix}.Key`,
      this.#keys.map((field) => [
        ...(field.column.narrower ?? []).map((form) => keyFieldOf(field, form)),
        field,
      ]),
    )
    this.envelopeSchema = envelopeSchema(
      `${prefix}.Envelope`,
      optional(structOf(`${prefix}.Value`, this.#values)),
    )
    this.hasOldKeys = this.#keys.every(({ column }) => column.isIdentity)
    if (!this.hasOldKeys)
      log.warn(
        `Postgres does not send the key of rows that are deleted from ${fullName(this)}. Run: ALTER TABLE ${sqlName(this)} REPLICA IDENTITY FULL`,
      )
  }

  /** A change may be older than a column's NOT NULL. Its null then needs a version of the table in which that column is optional. */
  fitting(row: Row | undefined, old?: Row): Table {
    const lacking = this.#required.find(
      ({ at, column }) => row?.[at] === null || (column.isIdentity && old?.[at] === null),
    )
    if (!lacking) return this
    const columns = this.#description.columns.with(lacking.at, {
      ...this.columns[lacking.at]!,
      inKey: undefined,
      narrower: [],
      isRequired: false,
      default: null,
    })
    this.#looser ??= new Table({ ...this.#description, columns }, this.#context)
    return this.#looser.fitting(row, old)
  }

  get columns(): readonly Column[] {
    return this.#description.columns
  }

  /** Where its rows have a column of another version of the table, or -1 if the name, the type or the mask differs. */
  indexOf({ name, type, hiding }: Column): number {
    return this.columns.findIndex(
      (own) =>
        own.name === name &&
        own.type.name === type.name &&
        own.type.modifier === type.modifier &&
        isDeepStrictEqual(own.hiding, hiding),
    )
  }

  /** The fields for which Postgres has sent no value. */
  unsent(row: Row): ColumnField[] {
    return this.#values.filter(({ at }) => row[at] === undefined)
  }

  /** A key from `message.key.columns` may not be unique, and a unique index allows many rows with a null. */
  mayShareKey(row: Row): boolean {
    return this.#keys.length > 0 && (!this.#hasUniqueKey || this.#keys.some(({ at }) => row[at] === null))
  }

  fieldNamesAt(indexes: readonly number[]): string[] {
    return indexes.flatMap((index) => this.#values.find(({ at }) => at === index)?.name ?? [])
  }

  get keyNames(): string[] {
    return this.#keys.map(({ name }) => name)
  }

  /** Like the old row of a delete, it has only the key. `unknown` names the other fields. */
  rowOfKey(key: Fields): { row: Fields; unknown: string[] } {
    const inKey = new Map(
      this.#keys.flatMap(({ name, at }) => (Object.hasOwn(key, name) ? [[at, key[name]!] as const] : [])),
    )
    const known = this.#values.filter(({ at, column }) => inKey.has(at) && (column.hiding?.rule ?? -1) < 0)
    return {
      row: {
        ...this.valueOf(this.columns.map(() => null)),
        ...Object.fromEntries(known.map(({ name, at }) => [name, inKey.get(at)!])),
      },
      unknown: this.#values.filter((field) => !known.includes(field)).map(({ name }) => name),
    }
  }

  keyOf(row: Row): Fields | null {
    return this.#keys.length > 0 ? valuesOf(this.#keys, row) : null
  }

  get hasKey(): boolean {
    return this.#keys.length > 0
  }

  /** The indexes of the key's columns, or without a key of all that events have. */
  get identityColumns(): number[] {
    return (this.hasKey ? this.#keys : this.#values).map(({ at }) => at)
  }

  valueOf(row: Row): Fields {
    try {
      return valuesOf(this.#values, row)
    } catch (error) {
      const key = this.#keys.map(({ name, at }) => `${name}=${row[at]?.slice(0, 100)}`).join(', ')
      throw key ? withConfidential(error as Error, `The row has ${key}.`) : error
    }
  }
}

export function keyColumnsOf(table: Description, settings: Settings): readonly string[] {
  const chosen = settings['message.key.columns']
    .flatMap(({ tables, columns }) => (tables(fullName(table)) ? columns : []))
    .flatMap((matches) => table.columns.map(({ name }) => name).filter(matches))
  return chosen.length > 0 ? [...new Set(chosen)] : table.key
}

function structOf(name: string, fields: readonly ColumnField[]): Schema {
  return { type: 'struct', name, fields: fields.map(({ name, schema }) => ({ name, schema })) }
}

function valuesOf(fields: readonly ColumnField[], row: Row): Fields {
  let values: Record<string, Value> = {}
  for (const { name, at, read } of fields) {
    if (name === '__proto__') values = { ...values, [name]: read(row[at]) }
    else values[name] = read(row[at])
  }
  return values
}
