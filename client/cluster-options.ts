/** The options of a Cluster, and their defaults. */
import type { KafkaError } from '../common/protocol/errors.ts'
import type { ClientLogin } from '../common/security/log-in.ts'
import type { ConnectionSettings } from './connection.ts'
import { checkedOptions, kindOf, type OptionRules, type Warn } from './option-check.ts'

export interface ClusterOptions extends Partial<ConnectionSettings> {
  /** `host:port` of some brokers. */
  readonly bootstrap: readonly string[]
  /** The time for one call with all its retries. Default: 60 s. */
  readonly callTimeoutMs?: number
  /** The first pause between two tries. It doubles up to one second. Default: 50 ms. */
  readonly retryBackoffMs?: number
  /** Gets each error after which a call is tried again. */
  readonly onRetry?: (error: KafkaError) => void
  /** Gets what the client has dealt with by itself, but a person should know. Default: `process.emitWarning`. */
  readonly onWarning?: Warn
}

/** `bootstrap` may also be one string, with commas between the addresses. */
export type GivenClusterOptions = Omit<ClusterOptions, 'bootstrap'> & {
  readonly bootstrap: string | readonly string[]
}

export type ClusterSettings = ClusterOptions & typeof DEFAULTS

const DEFAULTS = {
  clientId: 'brokerkit',
  connectTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  callTimeoutMs: 60_000,
  retryBackoffMs: 50,
}

const RULES: OptionRules<GivenClusterOptions> = {
  owner: 'Cluster',
  kinds: {
    bootstrap: 'own',
    clientId: 'text',
    tls: 'own',
    login: 'own',
    connectTimeoutMs: 'number',
    requestTimeoutMs: 'number',
    callTimeoutMs: 'number',
    retryBackoffMs: 'number',
    onRetry: 'function',
    onWarning: 'function',
  },
  foreign: [
    {
      names: /^(brokers|bootstrap.+|metadatabrokerlist)$/,
      write: "bootstrap: ['host:9092']",
      harms: (_, { bootstrap }) => !bootstrap,
    },
    {
      names: /^(use)?(ssl|tls)/,
      write: 'tls: {}, or tls: { ca, cert, key }',
      harms: (value, { tls }) => !!value && !tls,
    },
    {
      names: /^(sasl|username$|password$)/,
      write: 'login: { mechanism, user, password }',
      harms: (value, { login }) => !!value && !login,
    },
    {
      names: /^securityprotocol$/,
      write: "tls and login, or let clusterOptionsOf read Java's settings",
      harms: (value, { tls, login }) =>
        (/ssl/i.test(String(value)) && !tls) || (/sasl/i.test(String(value)) && !login),
    },
  ],
}

/** For the rules of producers and consumers. One object may serve them and their Cluster, so these options are not refused. */
export const IN_CLUSTER = {
  names: /^(tls|ssl|sasl|login|clientid|brokers|bootstrap.*)$/,
  write: 'it among the options of the Cluster',
}

/** Adds the defaults. Throws a RangeError for an option that cannot work. */
export function settingsOf(given: GivenClusterOptions): ClusterSettings {
  const options = checkedOptions(RULES, given, given?.onWarning)
  const { tls, login } = options
  const bootstrap = typeof options.bootstrap === 'string' ? options.bootstrap.split(',') : options.bootstrap
  if (!Array.isArray(bootstrap) || bootstrap.length === 0 || bootstrap.some((one) => typeof one !== 'string'))
    throw new RangeError("A client needs the address of at least one broker. Write bootstrap: ['host:9092'].")
  if (typeof tls === 'string' && !['', 'true'].includes(tls))
    throw new RangeError('The option tls of Cluster is a string. Write tls: {}, or tls: { ca, cert, key }.')
  if (login !== undefined && typeof login !== 'function') checkLogin(login)
  return { ...DEFAULTS, ...options, bootstrap }
}

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER']

export function checkLogin(login: ClientLogin): void {
  if (typeof login !== 'object' || login === null)
    throw new RangeError(
      `The login is ${kindOf(login)}. It must be { mechanism, user, password } or { mechanism, token }.`,
    )
  if (!MECHANISMS.includes(login.mechanism))
    throw new RangeError(
      `The mechanism of the login is ${login.mechanism}. It must be one of ${MECHANISMS.join(', ')}.`,
    )
  for (const field of login.mechanism === 'OAUTHBEARER' ? ['token'] : ['user', 'password'])
    if ((Reflect.get(login, field) ?? undefined) === undefined)
      throw new RangeError(`A login with ${login.mechanism} needs the field ${field}.`)
}
