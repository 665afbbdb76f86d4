/** Turns the `sasl.*` settings into the mechanisms of each listener, and into the login of this broker at others. */
import { hash } from 'node:crypto'
import { ConfigError } from '../../../common/properties/config-error.ts'
import type { Config } from '../../config/config.ts'
import type { SettingsOfListener } from '../../config/listener-keys.ts'
import { usesSasl } from '../../config/listeners.ts'
import type { Send } from '../../../common/protocol/connection-info.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import { type Files, nodeFiles } from '../../storage/files.ts'
import type { Identity } from '../access.ts'
import type { AuditLog } from '../audit.ts'
import { hasAuthorizer } from '../authorizer.ts'
import { isScramMechanism, SCRAM_MECHANISMS } from '../../../common/security/scram.ts'
import { LoginLimits } from '../login-limits.ts'
import { logIn, type PasswordLogin } from '../../../common/security/log-in.ts'
import { ISSUERS_SETTING, LOGIN_CLIENTS_SETTING, parseIssuers } from './issuers.ts'
import { jaasOptions } from './jaas.ts'
import type { LoginRules, Mechanism } from './login.ts'
import type { Step } from './mechanism.ts'
import type { ProviderKeysOptions } from './oauth-bearer.ts'
import { Passwords, type PasswordsOptions } from './passwords.ts'
import { type OtherLogins, takenNames, type WhyTaken } from './taken-names.ts'

const SUPPORTED = [...Object.keys(SCRAM_MECHANISMS), 'PLAIN', 'OAUTHBEARER']
const JAAS_USER = 'user_'

export interface SaslOptions extends Omit<PasswordsOptions, 'limits'> {
  readonly config: Config
  readonly audit: AuditLog
  readonly clock: Clock
  readonly logger: Logger
  /** Aborted when the broker stops. */
  readonly signal: AbortSignal
  readonly files?: Files | undefined
  /** Whether an ACL names the user or one of the teams. */
  readonly isKnown?: (identity: Identity) => boolean
  readonly isReserved?: OtherLogins['isReserved']
}

/** The constructor and `rulesOf` throw a ConfigError if no login could work with the settings. */
export class SaslSettings {
  readonly #options: SaslOptions
  readonly #limits: LoginLimits
  readonly #passwords: Passwords
  readonly #brokers: PasswordLogin | undefined

  constructor(options: SaslOptions) {
    this.#options = options
    this.#limits = new LoginLimits(options.clock)
    this.#passwords = new Passwords({ ...options, limits: this.#limits })
    this.#brokers = loginOfBrokers(options.config)
  }

  /** Undefined unless the inter-broker listener uses SASL. */
  get logInAsBroker(): ((send: Send) => Promise<number>) | undefined {
    const login = this.#brokers
    return login && ((send) => logIn(send, login))
  }

  async rulesOf(listener: string): Promise<LoginRules> {
    const { config, audit, clock, logger } = this.#options
    const settings = config.ofListener(listener)
    const mechanisms = new Map<string, Mechanism>()
    for (const name of settings.get('sasl.enabled.mechanisms')) {
      if (!SUPPORTED.includes(name)) {
        logger.warn(
          { listener, mechanism: name, supported: SUPPORTED },
          'this SASL mechanism is not supported',
        )
        continue
      }
      const reauthMs = config.ofListener(listener, name).get('connections.max.reauth.ms')
      mechanisms.set(name, {
        start: await this.#start(listener, name),
        maxLifetimeMs: reauthMs > 0 ? reauthMs : Infinity,
      })
    }
    if (mechanisms.size === 0) {
      const key = settings.nameOf('sasl.enabled.mechanisms')
      throw new ConfigError(`listener ${listener} uses SASL; set ${key} to some of ${SUPPORTED.join(',')}`)
    }
    const maxMessageBytes = settings.get('sasl.server.max.receive.size')
    const failureDelayMs = config.get('connection.failed.authentication.delay.ms')
    return { mechanisms, maxMessageBytes, failureDelayMs, limits: this.#limits, audit, clock }
  }

  #start(listener: string, name: string): Step | Promise<Step> {
    if (!isScramMechanism(name)) return name === 'PLAIN' ? this.#plain(listener) : this.#oauthBearer(listener)
    const isOfBrokers =
      listener === this.#options.config.interBrokerListener && name === this.#brokers?.mechanism
    return this.#passwords.scram(name, isOfBrokers ? this.#brokers : undefined)
  }

  /** A listener with its own list of users takes the cluster's users only if SCRAM would let them in anyway. */
  #plain(listener: string): Step {
    const { config, logger } = this.#options
    const listed = listedUsers(config, listener)
    const users = [...listed].filter(([, password]) => /^\$\{.+\}$/.test(password)).map(([user]) => user)
    if (users.length > 0) {
      logger.warn(
        { listener, users, advice: 'in sasl.jaas.config, write ${env:NAME} and set config.providers' },
        'a password looks like a placeholder, and is used literally',
      )
    }
    const hasScram = config.ofListener(listener).get('sasl.enabled.mechanisms').some(isScramMechanism)
    return this.#passwords.plain(listed, listed.size > 0 && !hasScram)
  }

  async #oauthBearer(listener: string): Promise<Step> {
    const { config, clock, isKnown = () => true } = this.#options
    const settings = config.ofListener(listener, 'OAUTHBEARER')
    const { oauthBearer, oauthBearerOfIssuers, ProviderKeys } = await import('./oauth-bearer.ts')
    const timing = { clock, clockSkewSeconds: settings.get('sasl.oauthbearer.clock.skew.seconds') }
    const whyTaken = this.#takenNames()
    const list = settings.get(ISSUERS_SETTING)
    if (list) {
      const issuers = parseIssuers(settings.nameOf(ISSUERS_SETTING), list).map((entry) => {
        const options = this.#keysAt(new URL(entry.jwksUrl ?? entry.issuer), listener, settings)
        const discovers = entry.jwksUrl === undefined
        return {
          ...entry,
          keyOf: new ProviderKeys({ ...options, discovers, setting: 'issuers' }).keyOf,
        }
      })
      const loginClients = settings.get(LOGIN_CLIENTS_SETTING) ?? []
      return oauthBearerOfIssuers({ issuers, loginClients, isKnown, whyTaken, ...timing })
    }
    const url = URL.parse(settings.get('sasl.oauthbearer.jwks.endpoint.url') ?? '')
    if (url === null || !['https:', 'http:', 'file:'].includes(url.protocol)) {
      throw new ConfigError(
        `listener ${listener} offers OAUTHBEARER; set ${settings.nameOf('sasl.oauthbearer.jwks.endpoint.url')} to the ` +
          "https, http or file URL of the identity provider's keys",
      )
    }
    return oauthBearer({
      keyOf: new ProviderKeys(this.#keysAt(url, listener, settings)).keyOf,
      issuer: settings.get('sasl.oauthbearer.expected.issuer'),
      audiences: settings.get('sasl.oauthbearer.expected.audience') ?? [],
      userClaim: settings.get('sasl.oauthbearer.sub.claim.name'),
      whyTaken,
      ...timing,
    })
  }

  #takenNames(): WhyTaken {
    const { config, metadata, isReserved = () => false } = this.#options
    if (!hasAuthorizer(config)) return () => undefined
    const listed = config.listeners
      .filter(({ securityProtocol }) => usesSasl(securityProtocol))
      .filter(({ name }) => config.ofListener(name).get('sasl.enabled.mechanisms').includes('PLAIN'))
      .flatMap(({ name }) => [...listedUsers(config, name).keys()])
    const configured = new Set([...listed, this.#brokers?.user])
    const hasPassword = (user: string): boolean =>
      configured.has(user) || metadata.image.credentials.has(user)
    return takenNames(config, { hasPassword, isReserved })
  }

  #keysAt(url: URL, listener: string, settings: SettingsOfListener): ProviderKeysOptions {
    const { config, clock, logger, signal, files = nodeFiles } = this.#options
    const proxyUrl = settings.get('sasl.oauthbearer.proxy.url')
    const path = `${config.logDirs[0]!}/oauth-keys-${hash('sha256', `${listener} ${url.href}`).slice(0, 16)}.json`
    return {
      url,
      clock,
      logger,
      signal,
      refreshMs: settings.get('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
      proxy: proxyUrl ? { url: proxyUrl, except: settings.get('sasl.oauthbearer.proxy.except') } : undefined,
      copy: url.protocol === 'file:' ? undefined : { files, path },
    }
  }
}

/** The passwords of PLAIN in the JAAS options, by user. */
function listedUsers(config: Config, listener: string): Map<string, string> {
  const listed = new Map<string, string>()
  for (const [option, password] of jaasOptions(config, listener, 'PLAIN'))
    if (option.startsWith(JAAS_USER)) listed.set(option.slice(JAAS_USER.length), password)
  return listed
}

function loginOfBrokers(config: Config): PasswordLogin | undefined {
  const listener = config.interBrokerListener
  if (!config.listeners.some(({ name, securityProtocol }) => name === listener && usesSasl(securityProtocol)))
    return undefined
  const problem = `brokers must log in to each other, because the inter-broker listener ${listener} uses SASL`
  const mechanism = config.get('sasl.mechanism.inter.broker.protocol')
  const isEnabled = config.ofListener(listener).get('sasl.enabled.mechanisms').includes(mechanism)
  if (!isEnabled || !(mechanism === 'PLAIN' || isScramMechanism(mechanism))) {
    throw new ConfigError(
      `${problem}; set sasl.mechanism.inter.broker.protocol to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, ` +
        'and list it in sasl.enabled.mechanisms',
    )
  }
  const options = jaasOptions(config, listener, mechanism)
  const [user, password] = [options.get('username'), options.get('password')]
  if (user && password) return { mechanism, user, password }
  const key = `listener.name.${listener}.${mechanism}.sasl.jaas.config`.toLowerCase()
  throw new ConfigError(`${problem}; set username and password in ${key}`)
}
