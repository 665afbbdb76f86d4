/** The keys of the source. */
import { type Pattern, patternOf } from '../../../plugin/pattern.ts'
import { setting, type ValuesOf } from '../../../plugin/settings.ts'
import { KEEP_ORDER } from '../../keep-order.ts'
import { CONNECTION } from '../connection-settings.ts'

const LONGEST_TIMER_MS = 2 ** 31 - 1

function patternsOf(text: string): Pattern[] {
  return setting
    .list()
    .parse(text)
    .map((entry) => patternOf(entry))
}

function mappingsOf(text: string): { tables: Pattern; columns: string[] }[] {
  return setting
    .list()
    .parse(text)
    .map((entry) => {
      const [, tables, columns] = /^(.+):\s*\[?([^:[\]]+)\]?$/.exec(entry) ?? []
      if (!tables || !columns)
        throw new Error('Each entry must be PATTERN:COLUMN or PATTERN:[COLUMN|COLUMN].')
      return { tables: patternOf(tables), columns: columns.split('|').map((name) => name.trim()) }
    })
}

export const SETTINGS = {
  ...CONNECTION,
  mode: setting.choice(['bulk', 'incrementing', 'timestamp', 'timestamp+incrementing'], {
    doc: 'How a poll finds new rows; `bulk` reads all rows each time.',
  }),
  'topic.prefix': setting.text({
    default: '',
    doc: 'Goes before the name of a table to name its topic, and is the whole topic of a query.',
  }),
  'table.whitelist': setting.list({
    default: '',
    doc: 'Reads only these tables, named with or without their schema.',
  }),
  'table.blacklist': setting.list({ default: '', doc: 'Leaves out these tables.' }),
  'table.include.list': setting.custom(patternsOf, {
    default: '',
    doc: 'Reads only the tables whose `schema.table` matches one of these patterns.',
  }),
  'table.exclude.list': setting.custom(patternsOf, {
    default: '',
    doc: 'Leaves out the tables whose `schema.table` matches one of these patterns.',
  }),
  'table.types': setting.list({
    default: 'TABLE',
    doc: 'Any of TABLE, PARTITIONED TABLE, FOREIGN TABLE, VIEW and MATERIALIZED VIEW.',
  }),
  'schema.pattern': setting.text({
    optional: true,
    doc: 'Limits the schemas of Postgres, as a pattern for LIKE.',
  }),
  'catalog.pattern': setting.text({
    optional: true,
    doc: 'Chooses MySQL databases other than the one in the URL, as a pattern for LIKE.',
  }),
  query: setting.text({ optional: true, doc: 'A SELECT to read in place of tables.' }),
  'query.masked': setting.secret({ optional: true, doc: 'Like `query`, but treated as a password.' }),
  'query.suffix': setting.text({ default: '', doc: 'SQL for the end of each poll, such as `LIMIT 10000`.' }),
  'incrementing.column.name': setting.text({
    optional: true,
    doc: 'The column whose whole number grows with each row; by default, the one that the database numbers.',
  }),
  'incrementing.column.mapping': setting.custom(mappingsOf, {
    default: '',
    doc: 'The incrementing column by table, as entries `PATTERN:COLUMN`.',
  }),
  'timestamp.column.name': setting.list({
    default: '',
    doc: 'The columns with the time of the last change; the first that is not null is used.',
  }),
  'timestamp.columns.mapping': setting.custom(mappingsOf, {
    default: '',
    doc: 'The timestamp columns by table, as entries `PATTERN:[COLUMN|COLUMN]`.',
  }),
  'timestamp.initial': setting.integer({
    optional: true,
    min: -1,
    max: Date.UTC(9999, 0),
    doc: 'Without an offset, starts after this time in milliseconds; -1 is now.',
  }),
  'timestamp.delay.interval.ms': setting.integer({
    default: 0,
    doc: 'Reads a row only when its timestamp is this old.',
  }),
  'timestamp.granularity': setting.choice(
    [
      'connect_logical',
      'micros_logical',
      'micros_long',
      'micros_string',
      'micros_iso_datetime_string',
      'nanos_long',
      'nanos_string',
      'nanos_iso_datetime_string',
    ],
    {
      default: 'connect_logical',
      doc: 'The form of timestamps in records; the default holds milliseconds, and `micros_logical` (only in brokerkit) has the types of Debezium, also for times.',
    },
  ),
  'allow.rounding': setting.boolean({
    default: false,
    doc: 'Cuts a time that its field cannot hold to milliseconds, and replaces an infinite or zero date, without a failure (only in brokerkit).',
  }),
  'wait.for.transactions': setting.boolean({
    default: true,
    doc: 'Holds rows back while an open transaction may still add earlier ones, and refuses a replica or a cached sequence, where that is unknown (only in brokerkit).',
  }),
  ...KEEP_ORDER,
  'validate.non.null': setting.boolean({
    default: true,
    doc: 'Refuses a table whose incrementing column or timestamp can be null, and stops at rows that no poll finds.',
  }),
  'numeric.mapping': setting.choice(['none', 'precision_only', 'best_fit', 'best_fit_eager_double'], {
    optional: true,
    doc: 'Which NUMERIC columns of Postgres become integers or doubles in place of Decimals.',
  }),
  'numeric.precision.mapping': setting.boolean({
    default: false,
    doc: 'The older form of `numeric.mapping=precision_only`.',
  }),
  'poll.interval.ms': setting.integer({
    default: 5000,
    max: LONGEST_TIMER_MS,
    doc: 'The pause between two polls.',
  }),
  'table.poll.interval.ms': setting.integer({
    default: 60_000,
    doc: 'How often a poll looks for new and dropped tables, and for late rows.',
  }),
  'batch.max.rows': setting.integer({
    default: 1000,
    min: 1,
    max: 1_000_000,
    doc: 'How many rows a task takes from the database at a time.',
  }),
}

export type SourceSettings = ValuesOf<typeof SETTINGS>

export function queryOf(settings: SourceSettings): string | undefined {
  return (settings.query ?? settings['query.masked'])?.replace(/;$/, '')
}
