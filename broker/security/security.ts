/**
 * Builds the security of one broker: sessions, logins, rights, delegation tokens and the audit log. A broker with only
 * PLAINTEXT listeners loads no mechanism and reviews no session.
 */
import type { Config } from '../config/config.ts'
import { type ListenerConfig, usesSasl, usesTls } from '../config/listeners.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { inPortions } from '../../common/protocol/steps.ts'
import type { BrokerClock } from '../../common/runtime/broker-clock.ts'
import { type Logger, silentLogger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { type Files, nodeFiles } from '../storage/files.ts'
import { AuditLog } from './audit.ts'
import { Authorizer, hasAuthorizer, type Refusal } from './authorizer.ts'
import { shareDecoySecret } from './decoy-secret.ts'
import type { SaslSettings } from './sasl/settings.ts'
import { type ListenerRules, Sessions } from './sessions.ts'
import { Tokens } from './tokens.ts'
import { UnsecuredClients } from './unsecured-clients.ts'
import type { OnRefused } from '../../common/runtime/symptoms.ts'

const REVIEW_EVERY_MS = 250

export interface SecurityOptions {
  readonly config: Config
  readonly metadata: ClusterMetadata
  readonly clock: BrokerClock
  readonly logger: Logger
  readonly onRefused?: OnRefused
  /** Default: the file system of this machine. */
  readonly files?: Files | undefined
}

export class Security {
  readonly #options: SecurityOptions
  readonly #authorizer: Authorizer
  /** Undefined for a PLAINTEXT listener. */
  readonly #rules = new Map<string, ListenerRules | undefined>()
  readonly #closed = new AbortController()
  #sasl: SaslSettings | undefined
  #unsecured: UnsecuredClients | undefined
  readonly audit: AuditLog
  readonly tokens: Tokens
  readonly sessions: Sessions

  constructor(options: SecurityOptions) {
    const { config, clock, logger } = options
    const isSecure = config.hasSecureListener || hasAuthorizer(config)
    this.#options = options
    // Without security no change has an author, and every client could fill the log with changes.
    this.audit = new AuditLog(
      isSecure ? logger.child({ part: 'audit' }, { level: 'info' }) : silentLogger,
      clock,
      options.onRefused,
    )
    this.#authorizer = new Authorizer({ ...options, onRefusal: (refusal) => this.#recordRefusal(refusal) })
    this.tokens = new Tokens(options)
    this.sessions = new Sessions({
      rulesOf: (listener) => {
        if (!this.#rules.has(listener))
          throw new Error(`the security of listener ${listener} has not started`)
        return this.#rules.get(listener)
      },
      accessOf: (identity, clientHost) => this.#authorizer.accessOf(identity, clientHost),
      onUnsecured: (client) => this.#unsecuredClients().add(client),
      audit: this.audit,
      clock,
    })
  }

  /** Must have ended before a listener opens. Rejects with a ConfigError. */
  async start(): Promise<void> {
    const { config, clock } = this.#options
    const { signal } = this.#closed
    for (const listener of config.listeners) this.#rules.set(listener.name, await this.#rulesOf(listener))
    if (!config.hasSecureListener || signal.aborted) return
    const review = (): Promise<void> => {
      // An empty list shows the kit that no such client has come.
      if (this.#rules.values().some((rules) => rules?.isOptional())) this.#unsecuredClients()
      return inPortions(this.sessions.review())
    }
    signal.addEventListener(
      'abort',
      repeat(clock, () => REVIEW_EVERY_MS, review),
    )
  }

  /** How this broker logs in at an endpoint of another broker. Undefined if the endpoint does not use SASL. */
  loginAt({ securityProtocol }: { readonly securityProtocol: string }): SaslSettings['logInAsBroker'] {
    return usesSasl(securityProtocol) ? this.#sasl?.logInAsBroker : undefined
  }

  async close(): Promise<void> {
    this.#closed.abort()
    this.tokens.close()
    this.#authorizer.close()
    this.audit.close()
    await this.#unsecured?.close()
  }

  async #rulesOf(listener: ListenerConfig): Promise<ListenerRules | undefined> {
    const { name, securityProtocol: protocol } = listener
    if (protocol === 'PLAINTEXT') return undefined
    const { config } = this.#options
    const isOptional = (): boolean => config.isSecurityOptional(name)
    const needsCertificate = (): boolean => usesTls(protocol) && config.clientAuthOf(listener) === 'required'
    if (usesSasl(protocol)) {
      const { SaslSettings } = await import('./sasl/settings.ts')
      const { audit, tokens } = this
      this.#sasl ??= new SaslSettings({
        ...this.#options,
        audit,
        tokens,
        isKnown: (identity) => this.#authorizer.knows(identity),
        isReserved: (user) => this.#authorizer.isReserved(user),
        decoySecret: await shareDecoySecret(this.#options),
        signal: this.#closed.signal,
      })
      return { protocol, isOptional, needsCertificate, login: await this.#sasl.rulesOf(name) }
    }
    const { loadPrincipalRules } = await import('./principal-rules.ts')
    const userOf = await loadPrincipalRules(config.ofListener(name).get('ssl.principal.mapping.rules'))
    return { protocol, isOptional, needsCertificate, userOf }
  }

  #unsecuredClients(): UnsecuredClients {
    const { config, clock, logger, files = nodeFiles } = this.#options
    this.#unsecured ??= new UnsecuredClients({ directory: config.logDirs[0]!, files, clock, logger })
    return this.#unsecured
  }

  #recordRefusal({ user, clientHost, operation, type, name }: Refusal): void {
    const author = { client: clientHost, principal: `User:${user}` }
    // Clients choose the name, and people paste the command into a shell.
    const isHarmless = [user, name].every((word) => /^\w[\w.@-]*$/.test(word))
    const explain = isHarmless
      ? `npm run provision -- access ${user} ${operation} ${type}:${name}`
      : undefined
    this.audit.record('access refused', {
      ...author,
      operation,
      resourceType: type,
      resourceName: name,
      explain,
    })
  }
}
