import { postgresConnector } from '../../../../connect/connectors/postgres/connector.ts'
import { readSettings } from '../../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'

const LEAST = {
  'database.hostname': 'db',
  'database.user': 'app',
  'database.dbname': 'shop',
  'database.server.name': 'old',
}
const read = (more: Properties) => readSettings(postgresConnector, { ...LEAST, ...more })

test('a file for Debezium 1 works without a warning', () => {
  const { values, errors, warnings } = read({
    'table.whitelist': String.raw`public.orders, public.log_\d{1,2}`,
    'database.history.kafka.topic': 'history',
    'slot.drop_on_stop': 'false',
    'max.batch.size': '10',
  })
  expect([...errors, ...warnings]).toEqual([])
  expect(values['topic.prefix']).toBe('old')
  const tables = ['public.Orders', 'public.log_12', 'public.orders_old', 'public.log_123']
  expect(tables.filter(values['table.include.list']!)).toEqual(['public.Orders', 'public.log_12'])
})

test.each<[Properties, string]>([
  [{ 'plugin.name': 'wal2json' }, 'Set it to pgoutput'],
  [{ 'slot.name': "a'b" }, 'lower-case letters, digits and underscores'],
  [{ 'table.include.list': 'a', 'table.exclude.list': 'b' }, 'Set only one of'],
  [{ 'table.include.list': '(' }, 'regular expression'],
  [{ 'message.key.columns': 'orders' }, 'public.orders:shop,number'],
  [{ 'column.mask.with.many.chars': 'a' }, 'column.mask.with.12.chars'],
  [{ 'column.mask.hash.NONE.with.salt.secret': 'a' }, 'NONE.with.salt.… is wrong'],
  [{ 'snapshot.select.statement.overrides': 'a.b' }, 'overrides.a.b'],
  [{ 'signal.enabled.channels': 'kafka' }, 'only from signal.data.collection'],
])('%j is an error', (more, message) => {
  expect(read(more).errors.map((error) => error.message)).toEqual([expect.stringContaining(message)])
})
