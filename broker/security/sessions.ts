/**
 * Knows who is behind each connection, and which requests the connection may send.
 *
 * The sessions on secure listeners are reviewed four times a second. So a session also ends while its client is
 * silent or waits for a fetch: when the login takes too long, when its password or token is no longer valid, and when
 * it lacks TLS or a login that the listener now requires.
 */
import type { X509Certificate } from 'node:crypto'
import { usesTls } from '../config/listeners.ts'
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { SaslAuthenticate } from '../../common/protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../../common/protocol/apis/sasl-handshake.ts'
import type { ClientConnection, ConnectionInfo } from '../../common/protocol/connection-info.ts'
import type { AnyApi } from '../../common/protocol/schema.ts'
import type { Steps } from '../../common/protocol/steps.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { type Access, ANONYMOUS, type Identity } from './access.ts'
import type { AuditLog } from './audit.ts'
import { Login, type LoginRules } from './sasl/login.ts'
import type { Lack, UnsecuredClients } from './unsecured-clients.ts'

const LOGIN_TIMEOUT_MS = 10_000
/** No quota applies before the login. Clients need ApiVersions once, or twice if their first version is too new. */
const MAX_API_VERSIONS = 5
/** Unsecured connections are closed over this many reviews, so that their clients do not all reconnect at once. */
const CLOSING_REVIEWS = 20

/** What a listener other than PLAINTEXT asks of its clients. */
export interface ListenerRules {
  readonly protocol: string
  /** Set on SASL listeners. */
  readonly login?: LoginRules
  /** Set on SSL listeners. Returns undefined if no rule gives the certificate a name. */
  readonly userOf?: (certificate: X509Certificate) => string | undefined
  readonly needsCertificate: () => boolean
  readonly isOptional: () => boolean
}

export interface SessionsOptions {
  readonly rulesOf: (listener: string) => ListenerRules | undefined
  readonly accessOf: (identity: Identity, clientHost: string) => Access
  readonly onUnsecured: UnsecuredClients['add']
  readonly audit: AuditLog
  readonly clock: Clock
}

export class Sessions {
  readonly #options: SessionsOptions
  readonly #all = new WeakMap<ConnectionInfo, Session>()
  readonly #reviewed = new Set<Session>()
  #closedInReview = 0

  constructor(options: SessionsOptions) {
    this.#options = options
  }

  open(connection: ClientConnection): Session {
    const rules = this.#options.rulesOf(connection.listener)
    const session = new Session(connection, rules, this.#options)
    this.#all.set(connection, session)
    if (rules !== undefined) {
      this.#reviewed.add(session)
      connection.signal.addEventListener('abort', () => this.#reviewed.delete(session))
    }
    return session
  }

  of(connection: ConnectionInfo): Session {
    const session = this.#all.get(connection)
    if (session === undefined) throw new Error('the connection has no session')
    return session
  }

  /** The number of connections that work only because their listener is optional. */
  get unsecured(): number {
    return this.#reviewed.values().reduce((sum, session) => sum + Number(session.isUnsecured), 0)
  }

  *review(): Steps<void> {
    const unwelcome: Session[] = []
    for (const session of this.#reviewed) {
      session.review()
      if (session.isUnwelcome) unwelcome.push(session)
      yield
    }
    const share = Math.ceil(unwelcome.length / CLOSING_REVIEWS)
    this.#closedInReview = share === 0 ? 0 : Math.max(this.#closedInReview, share)
    for (const session of unwelcome.slice(0, this.#closedInReview)) {
      session.dismiss()
      yield
    }
  }
}

export class Session {
  readonly #connection: ClientConnection
  readonly #rules: ListenerRules | undefined
  readonly #options: SessionsOptions
  readonly openedMs: number
  /** A session is admitted with its first request that is not part of a login. Its user never changes after that. */
  #state: 'new' | 'admitted' | 'ended'
  #login: Login | undefined
  /** The identity without SASL. */
  #identity = ANONYMOUS
  #access: Access | undefined
  #clientId = ''
  #apiVersionsCount = 0
  /** Set if the session was admitted without TLS or without a login. */
  #noteAsSeen: (() => void) | undefined
  /** The name and version of the client's library, if it has sent them. */
  library = ''

  constructor(connection: ClientConnection, rules: ListenerRules | undefined, options: SessionsOptions) {
    this.#connection = connection
    this.#rules = rules
    this.#options = options
    this.openedMs = options.clock.monotonicMs()
    this.#state = rules === undefined ? 'admitted' : 'new'
    if (rules?.login !== undefined) {
      this.#login = new Login(rules.login, connection)
      if (!rules.isOptional()) connection.restrict(rules.login.maxMessageBytes)
    } else if (connection.tls?.certificate !== undefined) {
      this.#identify(connection.tls.certificate, connection.tls.isBroker)
    }
  }

  /** Undefined if the connection cannot log in with SASL. */
  get login(): Login | undefined {
    return this.#login
  }

  get identity(): Identity {
    return this.#login?.proof?.identity ?? this.#identity
  }

  get access(): Access {
    return this.#access ?? this.#findAccess()
  }

  get isLoggingIn(): boolean {
    return this.#login !== undefined && this.#login.proof === undefined
  }

  get isUnsecured(): boolean {
    return this.#noteAsSeen !== undefined
  }

  /** The session is unsecured, and its listener is no longer optional. */
  get isUnwelcome(): boolean {
    return this.#state === 'admitted' && this.isUnsecured && !this.#rules!.isOptional()
  }

  /** Whether the connection may send this request now. If it may not, the connection is being closed. */
  admits(api: AnyApi, clientId: string): boolean {
    if (this.#state === 'admitted' && this.#login?.hasExpired !== true) return true
    if (this.#state === 'ended') return false
    this.#clientId = clientId
    if (api === SaslHandshake || api === SaslAuthenticate) return true
    if (this.#login?.hasExpired === true)
      return this.#end('session ended', 'the session has expired, and the client has not logged in again')
    const { protocol, isOptional } = this.#rules!
    if (this.isLoggingIn && this.#login!.hasBegun)
      return this.#end('login failed', `sent ${api.name} in the middle of its login`)
    if (api === ApiVersions) return this.#admitsApiVersions()
    const lacks = this.#lacks()
    if (lacks.length > 0 && !isOptional()) {
      const mistake = lacks.includes('login') ? 'before logging in' : 'without TLS'
      return this.#end('login failed', `sent ${api.name} ${mistake}; set security.protocol=${protocol}`)
    }
    this.#admit(lacks)
    return true
  }

  review(): void {
    const revoked = this.#login?.proof?.whyRevoked()
    if (revoked !== undefined) {
      this.#end('session ended', revoked)
      this.#connection.destroy()
    } else if (this.#state === 'admitted') {
      this.#noteAsSeen?.()
    } else if (this.#isLate()) {
      this.#end('login failed', `did not log in within ${LOGIN_TIMEOUT_MS} ms`)
      this.#connection.destroy()
    }
  }

  dismiss(): void {
    this.#end('session ended', `the listener now requires ${this.#lacks().join(' and ')}`)
  }

  #admitsApiVersions(): boolean {
    if (!this.isLoggingIn || this.#rules!.isOptional()) return true
    this.#apiVersionsCount += 1
    if (this.#apiVersionsCount <= MAX_API_VERSIONS) return true
    return this.#end('login failed', `sent ApiVersions more than ${MAX_API_VERSIONS} times before logging in`)
  }

  #identify(certificate: X509Certificate, isBroker: boolean): void {
    const user = this.#rules?.userOf?.(certificate) ?? (isBroker ? certificate.subject : '')
    if (user === '') {
      this.#end('login failed', `no rule of ssl.principal.mapping.rules matches ${certificate.subject}`)
      return
    }
    this.#identity = { user, provenBy: 'certificate', isBroker }
    const { clientHost: client, listener } = this.#connection
    const line = { client, listener, principal: `User:${user}`, provenBy: 'certificate' }
    if (!isBroker) this.#options.audit.record('login succeeded', line)
  }

  #findAccess(): Access {
    const access = this.#options.accessOf(this.identity, this.#connection.clientHost)
    if (this.#state === 'admitted') this.#access = access
    return access
  }

  #lacks(): Lack[] {
    const { protocol, login, needsCertificate } = this.#rules!
    const { tls } = this.#connection
    const lacks: Lack[] = usesTls(protocol) && tls === undefined ? ['TLS'] : []
    const lacksSasl = login !== undefined && this.#login?.proof === undefined
    if (lacksSasl || (needsCertificate() && tls?.certificate === undefined)) lacks.push('login')
    return lacks
  }

  #admit(lacks: readonly Lack[]): void {
    this.#state = 'admitted'
    if (lacks.length === 0) return
    if (this.isLoggingIn) this.#login = undefined
    const { clientHost: address, restrict } = this.#connection
    restrict(undefined)
    const client = { address, clientId: this.#clientId, library: this.library, lacks }
    this.#noteAsSeen = this.#options.onUnsecured(client)
  }

  #isLate(): boolean {
    if (this.#state !== 'new' || this.#options.clock.monotonicMs() - this.openedMs < LOGIN_TIMEOUT_MS)
      return false
    return this.#rules!.isOptional() ? this.isLoggingIn && this.#login!.hasBegun : this.#lacks().length > 0
  }

  #end(event: 'login failed' | 'session ended', reason: string): false {
    if (this.#state === 'ended') return false
    this.#state = 'ended'
    const { clientHost: client, listener, close } = this.#connection
    const principal = event === 'session ended' ? `User:${this.identity.user}` : undefined
    this.#options.audit.record(event, { client, listener, clientId: this.#clientId, principal, reason })
    close()
    return false
  }
}
