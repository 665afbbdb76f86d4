import { TimeZone, UTC } from '../../../../connect/connectors/jdbc/database/time-zone.ts'
import { parseUrl } from '../../../../connect/connectors/jdbc/database/url.ts'
import { jdbcSink } from '../../../../connect/connectors/jdbc/jdbc-sink.ts'
import { jdbcSource } from '../../../../connect/connectors/jdbc/jdbc-source.ts'
import { Horizon } from '../../../../connect/connectors/jdbc/source/horizon.ts'
import { readSettings } from '../../../../connect/plugin/read-settings.ts'
import type { Configurable, Properties } from '../../../../connect/plugin/settings.ts'

function errorsOf(plugin: Configurable, properties: Properties): string {
  return readSettings(plugin, { 'connection.url': 'jdbc:mysql://db/shop?user=u', ...properties })
    .errors.map(({ message }) => message)
    .join()
}

test.each([
  ['postgresql://db/shop', { port: 5432, database: 'shop', tls: 'verify-full' }],
  ['postgresql://localhost/shop', { tls: 'prefer' }],
  ['postgresql://db/shop?sslmode=prefer', { tls: 'prefer' }],
  ['mysql://db/shop', { tls: 'verify-full' }],
  ['mysql://db/shop?useSSL=true', { tls: 'verify-full' }],
  ['mysql://db/shop?useSSL=true&verifyServerCertificate=false', { tls: 'require' }],
  ['mysql://[::1]/shop?useSSL=true', { tls: 'require' }],
  ['mariadb://db/shop', { tls: 'verify-full' }],
  ['mariadb://127.0.0.1/shop', { tls: 'prefer' }],
  [
    'postgresql://[::1]:6/a%20b?ssl&password=a%26@',
    { host: '::1', port: 6, database: 'a b', tls: 'verify-full', password: 'a&@' },
  ],
  ['postgresql://db/?ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory', { tls: 'require' }],
  ['mysql://u:p@db/shop?useSSL=false&serverTimezone=UTC', { user: 'u', password: 'p', tls: 'disable' }],
  ['mysql://db?useSSL=true&verifyServerCertificate=true', { port: 3306, tls: 'verify-ca' }],
  ['mariadb://db/shop?useSsl=true&password=a+%41', { tls: 'verify-full', password: 'a+%41' }],
])('jdbc:%s', (url, parts) => {
  expect(parseUrl(`jdbc:${url}`)).toMatchObject(parts)
})

test.each([
  'oracle:thin:u/hush@db',
  'mysql://a,b/shop?password=hush',
  'mysql://db/shop;password=hush',
  'mysql://db/shop?sslMode=x;password=hush',
  'mysql://u:hush%@db',
  'postgresql://db/?channelBinding=require&password=hush',
])('the error for jdbc:%s hides the password', (url) => {
  const errors = errorsOf(jdbcSink, { 'connection.url': `jdbc:${url}` })
  expect(errors).toContain('connection.url')
  expect(errors).not.toContain('hush')
})

test('keys that do not fit together are errors', () => {
  expect(errorsOf(jdbcSink, { 'insert.mode': 'UPSERT' })).toContain('needs a key')
  expect(errorsOf(jdbcSink, { 'delete.enabled': 'true' })).toContain('pk.mode=record_key')
  expect(errorsOf(jdbcSink, { 'db.timezone': 'Mars' })).toContain('Europe/Berlin')
  expect(errorsOf(jdbcSource, { mode: 'timestamp' })).toContain('needs timestamp.column.name')
  expect(errorsOf(jdbcSource, { mode: 'bulk', query: 'SELECT 1' })).toContain('Set topic.prefix')
})

test.each([
  ['GMT+8', '1970-01-01 07:59:59.999999', '1969-12-31 23:59:59.999999'],
  ['Europe/Berlin', '2024-10-27 02:30:00', '2024-10-27 00:30:00.000000'],
  ['Europe/Berlin', '2024-10-27 03:00:00', '2024-10-27 02:00:00.000000'],
  ['Europe/Berlin', '2024-03-31 02:30:00', '2024-03-31 00:30:00.000000'],
])('in %s, %s is %s in UTC', (zone, wall, utc) => {
  expect(UTC.textOf(new TimeZone(zone).instantOf(wall)!)).toBe(utc)
})

test('the horizon moves although some transaction is always open', () => {
  const horizon = new Horizon()
  const looks = [['a'], ['a', 'b'], ['b', 'c'], ['c', 'd'], []]
  expect(
    looks.map((ids, mark) =>
      horizon.advance(
        BigInt(mark),
        ids.map((id) => ({ id, session: id, isWriting: true })),
      ),
    ),
  ).toEqual([undefined, undefined, 0n, 1n, 4n])
})
