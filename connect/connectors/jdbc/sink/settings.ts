/** The keys of the sink. */
import { setting, type ValuesOf } from '../../../plugin/settings.ts'
import { PLACEHOLDER } from '../../unavailable-value.ts'
import { CONNECTION, OFFSETS_TABLE } from '../connection-settings.ts'

function tablesByTopic(text: string): Map<string, string> {
  return new Map(
    setting
      .list()
      .parse(text)
      .map((entry) => {
        const [, topic, table] = /^([\w.-]+)\s*:\s*(.+)$/.exec(entry) ?? []
        if (!topic || !table) throw new Error('Each entry must be TOPIC:TABLE.')
        return [topic, table]
      }),
  )
}

export const SETTINGS = {
  ...CONNECTION,
  'table.name.format': setting.text({
    default: '${topic}',
    doc: 'The table, where `${topic}` stands for the topic and a dot ends the schema.',
  }),
  'table.name.normalize': setting.boolean({
    default: false,
    doc: "Replaces the dots and dashes of a topic with underscores in the table's name.",
  }),
  'topics.to.tables.mapping': setting.custom(tablesByTopic, {
    default: '',
    doc: 'Exceptions from `table.name.format`, as entries `TOPIC:TABLE`.',
  }),
  'insert.mode': setting.choice(['insert', 'upsert', 'update', 'multi'], {
    default: 'insert',
    doc: 'The statement for a record; `multi` is the same as `insert`.',
  }),
  'pk.mode': setting.choice(['none', 'kafka', 'record_key', 'record_value'], {
    default: 'none',
    doc: 'Where the primary key comes from; `kafka` is the topic, the partition and the offset.',
  }),
  'pk.fields': setting.list({
    default: '',
    doc: 'The fields of the primary key, or the names of its columns for a plain key and for `pk.mode=kafka`.',
  }),
  'delete.enabled': setting.boolean({ default: false, doc: 'Deletes the row of a tombstone.' }),
  'fields.whitelist': setting.list({
    default: '',
    doc: 'Writes only these fields of the value, and the primary key.',
  }),
  'missing.fields': setting.choice(['keep', 'null'], {
    optional: true,
    doc: 'What an upsert or update does with a column that a record without a schema omits; unset, it fails if that column has a value (only in brokerkit).',
  }),
  'string.output.value.column.name': setting.text({
    default: 'record_value',
    doc: 'The column for a value that is a plain string.',
  }),
  'replace.null.with.default': setting.boolean({
    default: false,
    doc: "Writes the default of a field's schema in place of null, also if the field is optional.",
  }),
  ...PLACEHOLDER,
  'auto.create': setting.boolean({
    default: false,
    doc: 'Creates a missing table from the schema of a record.',
  }),
  'auto.evolve': setting.boolean({
    default: false,
    doc: 'Adds and widens columns, and drops their NOT NULL, as the schema of a record needs it.',
  }),
  'allow.rounding': setting.boolean({
    default: false,
    doc: 'Lets a column round a number, cut a time or convert a value, without a failure or a warning (only in brokerkit).',
  }),
  'quote.sql.identifiers': setting.choice(['always', 'never', 'true', 'false'], {
    default: 'always',
    doc: 'With `never` or `false`, Postgres gets the names of tables and columns in lower case.',
  }),
  'date.timezone': setting.choice(['DB_TIMEZONE', 'UTC'], {
    default: 'UTC',
    doc: 'The zone in which a Date, which is midnight in UTC, becomes a day.',
  }),
  'timestamp.fields.list': setting.list({
    default: '',
    doc: 'The fields whose numbers or strings are timestamps.',
  }),
  'timestamp.precision.mode': setting.choice(['microseconds', 'nanoseconds'], {
    default: 'microseconds',
    doc: 'What the numbers of `timestamp.fields.list` count.',
  }),
  'batch.size': setting.integer({ default: 3000, doc: 'The maximum number of rows in one statement.' }),
  'exactly.once': setting.boolean({
    optional: true,
    doc: 'Stores the offsets in the database, in one transaction with the rows; unset, the sink does so for inserts, and with both `auto.create` and `delete.enabled` (only in brokerkit).',
  }),
  'exactly.once.table': setting.text({
    default: OFFSETS_TABLE,
    doc: 'The table for those offsets, which connectors may share.',
  }),
}

export type SinkSettings = ValuesOf<typeof SETTINGS>

/** Whether the sink keeps a copy of tables, and so needs each record of its topics. */
export const isCopy = (settings: SinkSettings): boolean =>
  settings['auto.create'] && settings['delete.enabled']

/** An upsert or update that is repeated changes nothing. But a copy must notice a database that was restored or replaced. */
export const isExactlyOnce = (settings: SinkSettings): boolean =>
  settings['exactly.once'] ?? (['insert', 'multi'].includes(settings['insert.mode']) || isCopy(settings))

export const AT_LEAST_ONCE = 'To accept repeated rows after a crash instead, set exactly.once=false.'
