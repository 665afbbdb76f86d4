/** Picks the parts of a record that become columns. */
import { inPlaceOfNull } from '../../../convert/values.ts'
import type { Data, Fields, Schema, SinkRecord, Value } from '../../../plugin/data.ts'
import { named } from '../database/names.ts'
import type { SinkSettings } from './settings.ts'

export interface Entry extends Data {
  readonly name: string
}

export interface Entries {
  readonly keys: readonly Entry[]
  readonly others: readonly Entry[]
}

/** The record can never become a row. Any other error fails the task. */
export class BadRecord extends Error {}

/** The table must change before it can take the record. The records before that one are written first, because they fit the table as it is. */
export class WrongTable extends Error {
  record: SinkRecord | undefined
}

export function entriesOf(record: SinkRecord, settings: SinkSettings): Entries {
  const fields = valueEntries(record, settings)
  const keys = keyEntries(record, fields, settings)
  const empty = keys.find(({ value }) => value === null)
  if (empty) throw new BadRecord(`The field ${empty.name} of the primary key is null.`)
  if (keys.length === 0 && settings['pk.mode'] !== 'none')
    throw new BadRecord('The record has no field for the primary key.')
  const wanted = settings['fields.whitelist']
  const others = fields.filter(
    ({ name }) => !keys.some((key) => key.name === name) && (wanted.length === 0 || wanted.includes(name)),
  )
  if (keys.length + others.length === 0)
    throw new BadRecord('The record has no field to write. Check fields.whitelist.')
  return { keys, others }
}

function valueEntries({ value, valueSchema: schema }: SinkRecord, settings: SinkSettings): Entry[] {
  if (value === null) {
    if (settings['delete.enabled']) return []
    throw new BadRecord(
      'The record is a tombstone. To keep its row, drop tombstones with the transform Filter. To delete the row, set delete.enabled=true and pk.mode=record_key.',
    )
  }
  if (typeof value === 'string') return [{ name: settings['string.output.value.column.name'], value, schema }]
  const fields = fieldsOf(value, schema, settings)
  if (fields) return fields
  throw new BadRecord(
    'The value has no fields. Check value.converter, or wrap the value with the transform HoistField.',
  )
}

function keyEntries(
  { key = null, keySchema, origin }: SinkRecord,
  ofValue: Entry[],
  settings: SinkSettings,
): Entry[] {
  const { 'pk.mode': mode, 'pk.fields': names } = settings
  if (mode === 'none') return []
  if (mode === 'kafka')
    return [
      { name: names[0] ?? '__connect_topic', value: origin.topic, schema: { type: 'string' } },
      { name: names[1] ?? '__connect_partition', value: origin.partition, schema: { type: 'int32' } },
      { name: names[2] ?? '__connect_offset', value: origin.offset, schema: { type: 'int64' } },
    ]
  if (mode === 'record_key' && key === null)
    throw new BadRecord(
      'The record has no key, and pk.mode is record_key. Take its topic out of this sink. Or, for a captured table, give the table a primary key and ask the source for a snapshot of it. To pass the older records, then set errors.tolerance=all until the sink has no lag. That also skips any other bad record.',
    )
  const fields = mode === 'record_value' ? ofValue : fieldsOf(key, keySchema, settings)
  if (fields === undefined) {
    if (names.length === 1) return [{ name: names[0]!, value: key, schema: keySchema }]
    throw new BadRecord('The key has no fields. Set pk.fields to the one column for it.')
  }
  if (names.length === 0) return fields
  return names.map((name) => {
    const field = named(fields, name)
    if (field) return field
    throw new BadRecord(
      `The ${mode === 'record_key' ? 'key' : 'value'} has no field ${name}, which pk.fields names.`,
    )
  })
}

function fieldsOf(value: Value, schema: Schema | undefined, settings: SinkSettings): Entry[] | undefined {
  if (Object.prototype.toString.call(value) !== '[object Object]') return undefined
  const fields = value as Fields
  // With sorted names, objects that list their fields in different orders share a statement.
  if (schema?.type !== 'struct')
    return Object.keys(fields)
      .sort()
      .map((name) => ({
        name,
        value: fields[name] ?? null,
        schema: schema?.type === 'map' ? schema.values : undefined,
      }))
  const usesDefaults = settings['replace.null.with.default']
  return schema.fields.map((field) => ({
    name: field.name,
    schema: field.schema,
    value: fields[field.name] ?? inPlaceOfNull(field.schema, usesDefaults),
  }))
}
