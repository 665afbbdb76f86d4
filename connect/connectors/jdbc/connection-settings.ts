/** The keys that the source and the sink share. */
import { type Problem, setting, type ValuesOf } from '../../plugin/settings.ts'
import { TimeZone } from './database/time-zone.ts'
import { parseUrl } from './database/url.ts'

export const CONNECTION = {
  'connection.url': {
    ...setting.custom(parseUrl, {
      doc: 'The database, such as `jdbc:postgresql://db:5432/shop` or `jdbc:mysql://db:3306/shop`.',
    }),
    type: 'PASSWORD' as const,
  },
  'connection.user': setting.text({ optional: true, doc: 'The user, unless the URL names one.' }),
  'connection.password': setting.secret({ optional: true, doc: 'The password of the user.' }),
  'db.timezone': setting.custom((name) => new TimeZone(name), {
    default: 'UTC',
    doc: 'The time zone of columns that have none.',
  }),
}

export type ConnectionSettings = ValuesOf<typeof CONNECTION>

/** The sink keeps its offsets there, so the source reads it only if it is named. */
export const OFFSETS_TABLE = 'connect_sink_offsets'

export const IGNORED = ['connection.attempts', 'connection.backoff.ms', 'dialect.name']

const IN_URL = { advice: 'Make it a parameter of connection.url.' }
export const REFUSED = {
  'connection.ssl*': IN_URL,
  'connection.*SSL': IN_URL,
  'connection.*Store*': IN_URL,
  'connection.verifyServerCertificate': IN_URL,
  'connection.currentSchema': IN_URL,
  'jdbc.credentials.provider.class': {
    unless: 'io.confluent.connect.jdbc.util.DefaultJdbcCredentialsProvider',
    advice: 'Set connection.password to a reference, such as ${file:PATH:KEY}.',
  },
  'date.calendar.system': {
    unless: 'PROLEPTIC_GREGORIAN',
    advice: 'Remove it. It matters only for dates before 1582.',
  },
}

/** Each rule has a key, whether the key is wrong, and the message. */
export function problemsOf(
  settings: ConnectionSettings,
  rules: readonly (readonly [string, boolean, string])[],
): Problem[] {
  const hasUser = Boolean(settings['connection.user'] ?? settings['connection.url'].user)
  return [
    ['connection.user', !hasUser, 'Set connection.user to the user of the database.'] as const,
    ...rules,
  ]
    .filter(([, isWrong]) => isWrong)
    .map(([key, , message]) => ({ key, message }))
}
