/** Reads the URLs of Java's drivers for Postgres, MySQL and MariaDB. A URL may have a password, so no error quotes a value. */
import { isLoopback } from '../../../../common/runtime/loopback.ts'

export type TlsMode = 'disable' | 'prefer' | 'require' | 'verify-ca' | 'verify-full'

export interface JdbcUrl {
  readonly system: 'postgres' | 'mysql'
  readonly host: string
  readonly port: number
  readonly database: string
  readonly user: string | undefined
  readonly password: string | undefined
  readonly tls: TlsMode
  readonly connectTimeoutMs: number
  readonly socketTimeoutMs: number
  /** The names are in lower case. */
  readonly parameters: ReadonlyMap<string, string>
}

const FORM =
  /^jdbc:(?<driver>postgresql|mysql|mariadb):\/\/(?:(?<user>[^:/?@]*)(?::(?<password>[^/?]*))?@)?(?<host>[\w.-]+|\[[\da-f:.]+\])(?::(?<port>\d+))?(?:\/(?<database>[^?;&=@]*))?(?:\?(?<query>.*))?$/i

const TLS_MODES = new Map<string, TlsMode>([
  ['disable', 'disable'],
  ['disabled', 'disable'],
  ['allow', 'prefer'],
  ['prefer', 'prefer'],
  ['preferred', 'prefer'],
  ['require', 'require'],
  ['required', 'require'],
  ['trust', 'require'],
  ['verify-ca', 'verify-ca'],
  ['verify-full', 'verify-full'],
  ['verify-identity', 'verify-full'],
])

/** These change how safe the connection is, or what is written. Other unknown parameters only tune Java's drivers. */
const REFUSED = [
  'socketFactory',
  'sslhostnameverifier',
  'sslpasswordcallback',
  'authenticationPluginClassName',
  'credentialType',
  'initSql',
]

export function parseUrl(text: string): JdbcUrl {
  const parts = FORM.exec(text)?.groups
  if (parts === undefined || Number(parts['port']) > 65_535)
    throw new Error(
      'It must be jdbc:postgresql://, jdbc:mysql:// or jdbc:mariadb://, and then HOST:PORT/DATABASE?NAME=VALUE&NAME=VALUE with one host.',
    )
  const driver = parts['driver']!.toLowerCase()
  const isPostgres = driver === 'postgresql'
  // Only MariaDB's driver takes values as they are.
  const query =
    driver === 'mariadb' ? parts['query']?.replaceAll(/[%+]/g, encodeURIComponent) : parts['query']
  const parameters = new Map(
    [...new URLSearchParams(query)].map(([name, value]) => [name.toLowerCase(), value]),
  )
  const refused =
    REFUSED.find((name) => parameters.has(name.toLowerCase())) ??
    ['channelBinding', 'gssEncMode'].find((name) => parameters.get(name.toLowerCase()) === 'require')
  if (refused) throw new Error(`brokerkit does not support its parameter ${refused}. Remove it.`)
  const timeoutMs = (name: string, usualMs: number): number => {
    const given = parameters.get(name.toLowerCase()) ?? '0'
    if (!/^\d+$/.test(given)) throw new Error(`Its parameter ${name} must be a whole number.`)
    return Math.min(Number(given) * (isPostgres ? 1000 : 1), 2 ** 31 - 1) || usualMs
  }
  const decoded = (name: string): string | undefined => parts[name] && decodeURIComponent(parts[name])
  const host = parts['host']!.replaceAll(/[[\]]/g, '')
  return {
    system: isPostgres ? 'postgres' : 'mysql',
    host,
    port: Number(parts['port'] ?? (isPostgres ? 5432 : 3306)),
    database: decoded('database') ?? '',
    user: parameters.get('user') ?? decoded('user'),
    password: parameters.get('password') ?? decoded('password'),
    tls: tlsModeOf(driver, parameters, isLoopback(host.toLowerCase())),
    connectTimeoutMs: timeoutMs('connectTimeout', 10_000),
    socketTimeoutMs: timeoutMs('socketTimeout', 300_000),
    parameters,
  }
}

/** The server of another machine must prove its name, unless a parameter waives that. */
function tlsModeOf(driver: string, parameters: ReadonlyMap<string, string>, isLocal: boolean): TlsMode {
  const isOn = (name: string): boolean =>
    parameters.has(name) && !/^(false|no|0)$/i.test(parameters.get(name)!)
  const named = parameters.get('sslmode')
  if (named !== undefined) {
    const mode = TLS_MODES.get(named.toLowerCase().replace('_', '-'))
    if (mode) return mode
    throw new Error('Its parameter sslmode must be disable, prefer, require, verify-ca or verify-full.')
  }
  const isOff = (name: string): boolean => parameters.has(name) && !isOn(name)
  const trustsAll =
    isOff('verifyservercertificate') ||
    isOn('trustservercertificate') ||
    parameters.get('sslfactory')?.endsWith('.NonValidatingFactory') === true
  if (!['ssl', 'usessl', 'requiressl', 'verifyservercertificate'].some(isOn)) {
    if (isOff('usessl')) return 'disable'
    if (isLocal || trustsAll || isOff('ssl')) return 'prefer'
  } else if (driver === 'mysql' && isOn('verifyservercertificate')) return 'verify-ca'
  else if (trustsAll || (driver === 'mysql' && isLocal)) return 'require'
  return isOn('disablesslhostnameverification') ? 'verify-ca' : 'verify-full'
}
