/** InsertField adds a fixed text, or facts about the record. */
import { setField, TIME_SCHEMAS } from '../convert/values.ts'
import type { ConnectRecord, Schema, Value } from '../plugin/data.ts'
import { setting, type ValuesOf } from '../plugin/settings.ts'
import { forKeyAndValue } from './parts.ts'
import { problemIf, USES_DEFAULTS } from './shared-settings.ts'
import { type Column, reshaping } from './structs.ts'

const fieldFor = (what: string) =>
  setting.text({ optional: true, doc: `The field for ${what}; a ! after the name makes it required.` })

const SETTINGS = {
  'topic.field': fieldFor('the topic'),
  'partition.field': fieldFor('the partition'),
  'offset.field': fieldFor('the offset, in a sink'),
  'timestamp.field': fieldFor("the record's timestamp"),
  'static.field': fieldFor('static.value'),
  'static.value': setting.text({ default: '', doc: 'The text of static.field.' }),
  ...USES_DEFAULTS,
}

export const insertField = forKeyAndValue('InsertField', {
  settings: SETTINGS,
  check: (options, properties) => [
    ...problemIf(
      insertedBy(options).length === 0,
      'static.field',
      'InsertField needs topic.field, partition.field, offset.field, timestamp.field or static.field.',
    ),
    ...problemIf(
      options['static.field'] !== undefined && !('static.value' in properties),
      'static.value',
      'InsertField with static.field needs static.value.',
    ),
  ],
  create(options) {
    const inserted = insertedBy(options)
    return reshaping({
      usesDefaults: options['replace.null.with.default'],
      columns: (kept) => [...kept, ...inserted],
      plain(fields, record) {
        const copy = { ...fields }
        for (const { name, read } of inserted) {
          const value = read(fields, record)
          if (value !== null) setField(copy, name, value instanceof Date ? value.getTime() : value)
        }
        return copy
      },
    })
  },
})

function insertedBy(options: ValuesOf<typeof SETTINGS>): Column[] {
  return [
    column(options['topic.field'], { type: 'string' }, ({ topic }) => topic),
    column(
      options['partition.field'],
      { type: 'int32' },
      (record) => record.kafkaPartition ?? record.origin?.partition ?? null,
    ),
    column(options['offset.field'], { type: 'int64' }, offsetOf),
    column(options['timestamp.field'], TIME_SCHEMAS.Timestamp, ({ timestamp }) =>
      timestamp === undefined ? null : new Date(timestamp),
    ),
    column(options['static.field'], { type: 'string' }, () => options['static.value']),
  ].flat()
}

function column(spec: string | undefined, schema: Schema, read: (record: ConnectRecord) => Value): Column[] {
  if (spec === undefined) return []
  return [
    {
      name: spec.replace(/[!?]$/, ''),
      schema: { ...schema, optional: !spec.endsWith('!') },
      read: (_, record) => read(record),
    },
  ]
}

function offsetOf({ origin }: ConnectRecord): number {
  if (origin === undefined) throw new Error('The record of a source has no offset yet. Remove offset.field.')
  return origin.offset
}
