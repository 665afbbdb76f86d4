/** Debezium's ByLogicalTableRouter sends several tables to one topic. It adds the table to the key, so that keys stay unique. */
import { perSchema } from '../../convert/values.ts'
import type { ConnectRecord, Schema } from '../../plugin/data.ts'
import { patternOf } from '../../plugin/pattern.ts'
import { defineTransform } from '../../plugin/plugins.ts'
import { setting, type ValuesOf } from '../../plugin/settings.ts'
import { changeKey } from '../parts.ts'
import { checkReplacement, perTopic, routed } from '../routers.ts'
import { problemIf } from '../shared-settings.ts'
import { fieldsOf, reshaping } from '../structs.ts'
import { isChangeEvent } from './change-event.ts'

const SETTINGS = {
  'topic.regex': setting.custom(patternOf, {
    doc: 'The regular expression that must match the whole topic.',
  }),
  'topic.replacement': setting.text({ doc: 'The new topic, with $1 for the first group.' }),
  'key.enforce.uniqueness': setting.boolean({
    default: true,
    doc: 'Whether the key gets a field with the old topic.',
  }),
  'key.field.name': setting.text({
    default: '__dbz__physicalTableIdentifier',
    doc: "The name of the key's new field.",
  }),
  'key.field.regex': setting.custom(patternOf, {
    optional: true,
    doc: "The regular expression that parses the old topic for the key's new field.",
  }),
  'key.field.replacement': setting.text({
    default: '',
    doc: "The value of the key's new field, with $1 for the first group.",
  }),
}

export const tableRouter = defineTransform({
  name: 'io.debezium.transforms.ByLogicalTableRouter',
  settings: SETTINGS,
  ignored: ['logical.table.cache.size'],
  refused: {
    'schema.name.adjustment.mode': { advice: 'Only Avro needs it. Remove the key.', unless: 'none' },
  },
  check: ({ 'key.field.regex': regex, 'key.field.replacement': replacement, ...options }) => [
    ...checkReplacement('topic.replacement', options['topic.regex'], options['topic.replacement']),
    ...problemIf(
      regex !== undefined && replacement === '',
      'key.field.replacement',
      'key.field.regex needs key.field.replacement.',
    ),
    ...(regex ? checkReplacement('key.field.replacement', regex, replacement) : []),
  ],
  create(options) {
    const routerOf = perTopic((topic) => router(topic, options))
    return (record) => routerOf(record.topic)(record)
  },
})

function router(old: string, options: ValuesOf<typeof SETTINGS>): (record: ConnectRecord) => ConnectRecord {
  const topic = routed(old, options['topic.regex'], options['topic.replacement'])
  if (!topic) return (record) => record
  const { 'key.field.regex': regex, 'key.field.name': name, 'key.enforce.uniqueness': addsTable } = options
  const table = (regex && routed(old, regex, options['key.field.replacement'])) ?? old
  const rekey = reshaping({
    usesDefaults: false,
    head: ({ optional }) => ({ optional, name: `${topic}.Key` }),
    columns: (kept) =>
      addsTable ? [...kept, { name, schema: { type: 'string' }, read: () => table }] : kept,
    plain: (fields) => (addsTable ? { ...fields, [name]: table } : fields),
  })
  const envelopeOf = perSchema((schema): Schema => ({
    ...schema,
    type: 'struct',
    name: `${topic}.Envelope`,
    fields: fieldsOf(schema).map((field) =>
      ['before', 'after'].includes(field.name)
        ? { ...field, schema: { ...field.schema, name: `${topic}.Value` } }
        : field,
    ),
  }))
  return (record) => ({
    ...changeKey(record, rekey),
    topic,
    valueSchema: isChangeEvent(record) ? envelopeOf(record.valueSchema) : record.valueSchema,
  })
}
