/** Debezium's ExtractNewRecordState replaces a change event with its row. */
import { valueText } from '../../convert/value-text.ts'
import { fieldOf, perSchema, setField } from '../../convert/values.ts'
import type { ConnectRecord, Field, Fields, Header, Schema, Value } from '../../plugin/data.ts'
import { defineTransform } from '../../plugin/plugins.ts'
import { setting, type ValuesOf } from '../../plugin/settings.ts'
import { withHeaders } from '../parts.ts'
import { tuplesOf, USES_DEFAULTS } from '../shared-settings.ts'
import { columnOf, dataAt, fieldNamed, fieldsOf, findField, objectOf, structLike } from '../structs.ts'
import { type ChangeEvent, isChangeEvent } from './change-event.ts'

const referencesOf = (text: string) => tuplesOf(text, [1, 2], 'field or field:name')

const SETTINGS = {
  'delete.tombstone.handling.mode': setting.choice(
    ['drop', 'tombstone', 'rewrite', 'rewrite-with-tombstone', 'delete-to-tombstone'],
    {
      optional: true,
      doc: 'What becomes of a delete and its tombstone; it is tombstone if the two older keys are unset too.',
    },
  ),
  'delete.handling.mode': setting.choice(['drop', 'rewrite', 'none'], {
    optional: true,
    doc: 'The older key for deletes: drop them, mark the row with __deleted, or write null.',
  }),
  'drop.tombstones': setting.boolean({
    optional: true,
    doc: 'The older key for tombstones: false keeps them.',
  }),
  'route.by.field': setting.text({ optional: true, doc: 'The column that names the topic.' }),
  'add.fields': setting.custom(referencesOf, {
    default: '',
    doc: 'Metadata of the event to add to the row, such as op,source.ts_ms,table:name.',
  }),
  'add.fields.prefix': setting.text({ default: '__', doc: 'What precedes the names of added fields.' }),
  'add.headers': setting.custom(referencesOf, {
    default: '',
    doc: 'Metadata of the event to add as headers.',
  }),
  'add.headers.prefix': setting.text({ default: '__', doc: 'What precedes the names of added headers.' }),
  ...USES_DEFAULTS,
}
type Options = ValuesOf<typeof SETTINGS>

const MODES = {
  drop: { deletes: 'drop', keepsTombstones: false },
  tombstone: { deletes: 'none', keepsTombstones: false },
  'delete-to-tombstone': { deletes: 'none', keepsTombstones: false },
  rewrite: { deletes: 'rewrite', keepsTombstones: false },
  'rewrite-with-tombstone': { deletes: 'rewrite', keepsTombstones: true },
} as const

function modeOf(options: Options) {
  const {
    'delete.tombstone.handling.mode': mode,
    'delete.handling.mode': deletes,
    'drop.tombstones': drops,
  } = options
  if (mode !== undefined || (deletes ?? drops) === undefined) return MODES[mode ?? 'tombstone']
  return { deletes: deletes ?? 'drop', keepsTombstones: drops === false }
}

export const newRecordState = defineTransform({
  name: 'io.debezium.transforms.ExtractNewRecordState',
  aliases: ['io.debezium.transforms.UnwrapFromEnvelope'],
  settings: SETTINGS,
  renamed: { 'add.source.fields': 'add.fields' },
  ignored: ['drop.fields.from.key', 'drop.fields.keep.schema.compatible'],
  refused: {
    'drop.fields.header.name': { advice: 'Drop fields with ReplaceField.' },
    'operation.header': { advice: 'Set add.headers=op:debezium-operation.', unless: 'false' },
  },
  create(options) {
    const unwrapperOf = perSchema((schema) => unwrapper(schema, options))
    const { keepsTombstones } = modeOf(options)
    const tombstoneHeaders = options['add.headers']
      .filter(([path]) => path === 'op')
      .map(([, name = 'op']): Header => ({
        key: options['add.headers.prefix'] + name,
        value: 'd',
        schema: { type: 'string' },
      }))
    return (record) => {
      if (record.value === null) return keepsTombstones ? withHeaders(record, tombstoneHeaders) : null
      return isChangeEvent(record) ? unwrapperOf(record.valueSchema)(record) : record
    }
  },
})

/** Something that the event tells beside its row. */
interface Fact extends Field {
  readonly read: (event: Fields) => Value
}

const DELETED: Fact = {
  name: '__deleted',
  schema: { type: 'string', optional: true },
  read: (event) => String(!event['after']),
}

function unwrapper(envelope: Schema, options: Options): (record: ChangeEvent) => ConnectRecord | null {
  const { deletes } = modeOf(options)
  const { 'route.by.field': route, 'replace.null.with.default': usesDefaults } = options
  const headers = factsOf(envelope, options['add.headers'], options['add.headers.prefix'])
  const added = factsOf(envelope, options['add.fields'], options['add.fields.prefix'])
  if (deletes === 'rewrite') added.unshift(DELETED)
  const rowSchema = fieldNamed(envelope, 'after').schema
  // Debezium fills in defaults only when it rewrites. Otherwise the converter decides.
  const columns = fieldsOf(rowSchema).map((field) => columnOf(field, deletes === 'rewrite' && usesDefaults))
  const valueSchema = structLike(rowSchema, [...columns, ...added])
  return (record) => {
    const { before = null, after = null } = record.value
    // A truncate has neither row.
    if (after === null && (before === null || deletes === 'drop')) return null
    const row = objectOf(after ?? before)
    const named =
      route === undefined
        ? ''
        : valueText(dataAt({ value: row, schema: rowSchema }, route, usesDefaults).value ?? '')
    const topic = named.trim() || record.topic
    const marked = withHeaders(
      record,
      headers.map(({ name, schema, read }) => ({ key: name, schema, value: read(record.value) })),
    )
    if (after === null && deletes === 'none') return { ...marked, topic, value: null, valueSchema: undefined }
    const value = {}
    for (const { name, read } of columns) setField(value, name, read(row, record))
    for (const { name, read } of added) setField(value, name, read(record.value))
    return { ...marked, topic, value, valueSchema }
  }
}

/** A bare name is a field of the event, of its source or of its transaction. As in Debezium, an unknown name adds nothing. */
function factsOf(envelope: Schema, references: Options['add.fields'], prefix: string): Fact[] {
  return references.flatMap(([path, name = path.replace('.', '_')]): Fact[] => {
    for (const parent of [[], ['source'], ['transaction']]) {
      const steps = [...parent, ...path.split('.')]
      const schema = steps.reduce<Schema | undefined>(
        (outer, step) => outer && findField(outer, step)?.schema,
        envelope,
      )
      if (schema === undefined) continue
      const read = (event: Fields): Value =>
        steps.reduce<Value>((outer, step) => outer && fieldOf(objectOf(outer), step), event)
      return [{ name: prefix + name, schema: { ...schema, optional: true, default: undefined }, read }]
    }
    return []
  })
}
