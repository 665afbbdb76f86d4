/** The keys of Debezium that the connector follows. */
import type { SourceContext } from '../../plugin/plugins.ts'
import { setting, type ValuesOf } from '../../plugin/settings.ts'
import { PLACEHOLDER } from '../unavailable-value.ts'
import { type NameList, nameListOf } from './name-list.ts'

export const OVERRIDES = 'snapshot.select.statement.overrides'
export const ON_DRIFT = 'drift.handling.mode'
export const ON_FAILURE = 'event.converting.failure.handling.mode'
export const AS_TEXT = 'column.text.list'
export const REPEATS_ROW = 'repeat.row.for.new.column'
const ADJUSTMENTS = ['none', 'avro', 'avro_unicode'] as const

const names = (what: string) =>
  setting.custom(nameListOf, { optional: true, doc: `Regular expressions for ${what}.` })

const matching = (form: RegExp, advice: string) => (text: string) => {
  if (form.test(text)) return text
  throw new Error(advice)
}

function keyColumnsOf(text: string): { tables: NameList; columns: NameList[] }[] {
  return text
    .split(';')
    .filter((entry) => entry.trim() !== '')
    .map((entry) => {
      const [, table, columns] = /^(.+):([^:]+)$/s.exec(entry) ?? []
      if (!table || !columns)
        throw new Error('It must look like public.orders:shop,number;public.users:email.')
      return { tables: nameListOf(table), columns: columns.split(',').map(nameListOf) }
    })
}

export const SETTINGS = {
  'topic.prefix': setting.topic({
    doc: 'The first part of all topics, and the name under which the offset is stored.',
  }),
  'database.hostname': setting.text({ doc: "The server's host." }),
  'database.port': setting.integer({ default: 5432, min: 1, max: 65_535, doc: "The server's port." }),
  'database.user': setting.text({ doc: 'A role with REPLICATION that may read the tables.' }),
  'database.password': setting.secret({ optional: true, doc: "The role's password." }),
  'database.dbname': setting.text({ doc: 'The database whose changes are captured.' }),
  'database.sslmode': setting.choice(['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'], {
    optional: true,
    doc: "Whether TLS is used, and how the server's certificate is checked; verify-full unless the server is on this machine.",
  }),
  'database.sslrootcert': setting.path({ optional: true, doc: 'A PEM file with the trusted CAs.' }),
  'database.sslcert': setting.path({ optional: true, doc: "A PEM file with the client's certificate." }),
  'database.sslkey': setting.path({
    optional: true,
    doc: "A file with the client's key, as PEM or as PKCS #8 in DER.",
  }),
  'database.sslpassword': setting.secret({ optional: true, doc: "The password of the client's key." }),
  'database.initial.statements': setting.text({
    optional: true,
    doc: 'SQL that runs first in each session, except in that of the slot.',
  }),
  'database.query.timeout.ms': setting.integer({
    default: 600_000,
    doc: 'How long the server may be silent in a query; 0 means a day.',
  }),

  'slot.name': setting.custom(
    matching(/^[a-z\d_]{1,63}$/, 'It must have up to 63 lower-case letters, digits and underscores.'),
    { default: 'debezium', doc: 'The replication slot, of which each connector needs its own.' },
  ),
  'slot.failover': setting.boolean({
    default: false,
    doc: 'Whether Postgres 17 or newer copies a new slot to its standbys.',
  }),
  'lsn.flush.mode': setting.choice(['connector', 'connector_and_driver', 'manual'], {
    default: 'connector',
    doc: 'With manual, the connector never moves the slot.',
  }),
  'offset.mismatch.strategy': setting.choice(
    ['trust_offset', 'trust_slot', 'trust_greater_lsn', 'no_validation'],
    {
      default: 'trust_offset',
      doc: 'A slot that is ahead of the offset is an error with trust_offset, and else a warning.',
    },
  ),
  'publication.name': setting.custom(
    matching(/^[^\\]{1,63}$/, 'It must have 1 to 63 characters, and no backslash.'),
    { default: 'dbz_publication', doc: 'The publication that says which changes Postgres sends.' },
  ),
  'publication.autocreate.mode': setting.choice(['all_tables', 'filtered', 'no_tables', 'disabled'], {
    optional: true,
    doc: "Which tables a missing publication gets; unset means the captured ones, and filtered also changes somebody else's publication.",
  }),
  'publish.via.partition.root': setting.boolean({
    default: false,
    doc: 'Whether a new publication reports the changes of partitions under their parent table.',
  }),

  'schema.include.list': names('the schemas to capture'),
  'schema.exclude.list': names('the schemas to leave out'),
  'table.include.list': names('the tables to capture, as schema.table'),
  'table.exclude.list': names('the tables to leave out'),
  'column.include.list': names('the columns in values, as schema.table.column'),
  'column.exclude.list': names('the columns to leave out of values'),
  [AS_TEXT]: names("the columns that events have as Postgres' own text (only in brokerkit)"),
  'message.prefix.include.list': names('the prefixes of logical messages to capture'),
  'message.prefix.exclude.list': names('the prefixes of logical messages to leave out'),
  'skipped.operations': setting.custom(
    matching(/^(none|[cudtr](\s*,\s*[cudtr])*|)$/, 'It must be none, or a list of c, u, d and t.'),
    { default: 't', doc: 'The operations without events: c, u, d, t for truncate, or none.' },
  ),
  'skip.messages.without.change': setting.boolean({
    default: false,
    doc: 'Whether to skip updates that change no captured column, which needs REPLICA IDENTITY FULL.',
  }),

  'snapshot.mode': setting.choice(
    ['initial', 'always', 'when_needed', 'initial_only', 'no_data', 'never', 'exported'],
    { default: 'initial', doc: 'When the connector reads the rows that the tables already have.' },
  ),
  'snapshot.include.collection.list': names('those captured tables that a snapshot reads'),
  [OVERRIDES]: setting.list({
    default: '',
    doc: `The tables that a snapshot reads by the SELECT in ${OVERRIDES}.SCHEMA.TABLE.`,
  }),

  'signal.data.collection': setting.text({
    optional: true,
    doc: 'The table whose new rows are signals, as schema.table.',
  }),
  'incremental.snapshot.chunk.size': setting.integer({
    default: 1024,
    doc: 'The maximum number of rows that an incremental snapshot reads at a time.',
  }),
  'table.poll.interval.ms': setting.integer({
    default: 10_000,
    doc: 'How often the task looks for new, replaced and altered tables (only in brokerkit).',
  }),
  [ON_DRIFT]: setting.choice(['reread', 'repair', 'warn', 'ignore'], {
    default: 'reread',
    doc: 'What happens when events lack values or rows; reread reads them or else warns, and repair reads them or else fails (only in brokerkit).',
  }),
  [REPEATS_ROW]: setting.boolean({
    default: false,
    doc: 'Whether the task writes one row again if no event has a new column yet (only in brokerkit).',
  }),

  'message.key.columns': setting.custom(keyColumnsOf, {
    default: '',
    doc: 'Keys to use instead of the primary keys, as in public.orders:shop,number;public.users:email.',
  }),
  'tombstones.on.delete': setting.boolean({ default: true, doc: 'Whether a tombstone follows each delete.' }),
  'decimal.handling.mode': setting.choice(['precise', 'double', 'string'], {
    default: 'precise',
    doc: 'The form of numeric and money.',
  }),
  'time.precision.mode': setting.choice(
    ['adaptive', 'adaptive_time_microseconds', 'connect', 'isostring', 'microseconds'],
    { default: 'adaptive', doc: 'The form of date, time and timestamp.' },
  ),
  'interval.handling.mode': setting.choice(['numeric', 'string'], {
    default: 'numeric',
    doc: 'Whether an interval is microseconds or ISO 8601 text.',
  }),
  'binary.handling.mode': setting.choice(['bytes', 'base64', 'base64-url-safe', 'hex'], {
    default: 'bytes',
    doc: 'The form of bytea.',
  }),
  'hstore.handling.mode': setting.choice(['json', 'map'], { default: 'json', doc: 'The form of hstore.' }),
  'include.unknown.datatypes': setting.boolean({
    optional: true,
    doc: 'A column of an unknown type is text; true writes the bytes of that text, and false leaves it out.',
  }),
  [ON_FAILURE]: setting.choice(['fail', 'warn', 'skip'], {
    default: 'fail',
    doc: 'Whether a value that does not fit its schema fails the task, or becomes null or a near value.',
  }),
  ...PLACEHOLDER,
  'column.propagate.source.type': names("the columns whose schemas name Postgres' type"),
  'datatype.propagate.source.type': names('the types that schemas name, as schema.table.type'),
  'schema.name.adjustment.mode': setting.choice(ADJUSTMENTS, {
    default: 'none',
    doc: 'How the names of schemas are adjusted for Avro.',
  }),
  'field.name.adjustment.mode': setting.choice(ADJUSTMENTS, {
    default: 'none',
    doc: 'How the names of fields are adjusted for Avro.',
  }),
  'extended.headers.enabled': setting.boolean({
    default: true,
    doc: 'Whether events have the __debezium.context headers.',
  }),
  'topic.delimiter': setting.text({ default: '.', doc: 'Separates the parts of a topic name.' }),

  'provide.transaction.metadata': setting.boolean({
    default: false,
    doc: 'Whether events name their transaction, and a topic gets each BEGIN and END.',
  }),
  'topic.transaction': setting.topic({
    default: 'transaction',
    doc: 'The last part of the topic for BEGIN and END.',
  }),
  'heartbeat.interval.ms': setting.integer({
    default: 0,
    doc: 'How often a heartbeat record is written; the slot moves on without them too.',
  }),
  'heartbeat.action.query': setting.text({
    optional: true,
    doc: 'SQL that runs with each heartbeat record.',
  }),
  'topic.heartbeat.prefix': setting.topic({
    default: '__debezium-heartbeat',
    doc: "The first part of the heartbeats' topic.",
  }),
  'topic.heartbeat.name': setting.topic({ optional: true, doc: "The whole name of the heartbeats' topic." }),
}

export type Settings = ValuesOf<typeof SETTINGS>
export type Context = SourceContext<typeof SETTINGS>

/** Whether the task reads from the tables what the slot does not send. Otherwise it writes placeholders, as Debezium does. */
export function readsUnsent(settings: Settings): boolean {
  return settings[ON_DRIFT] === 'reread' || settings[ON_DRIFT] === 'repair'
}

export function takesSnapshots(settings: Settings): boolean {
  return !['never', 'no_data'].includes(settings['snapshot.mode'])
}

export function isInSnapshots(settings: Settings, table: string): boolean {
  return takesSnapshots(settings) && (settings['snapshot.include.collection.list']?.(table) ?? true)
}

export function isIncluded(
  settings: Settings,
  list: 'schema' | 'table' | 'column' | 'message.prefix',
  name: string,
): boolean {
  return settings[`${list}.include.list`]?.(name) ?? !settings[`${list}.exclude.list`]?.(name)
}
