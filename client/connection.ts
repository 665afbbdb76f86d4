/**
 * One connection to one broker: it connects, asks for the broker's API versions, logs in, and then sends requests.
 *
 * Requests leave in the order of the calls, also if they had to wait for a login. Several may be in flight. A connection
 * that has failed stays closed, and all its requests fail with the same error. `cluster.ts` then makes a new one.
 */
import type { X509Certificate } from 'node:crypto'
import { connect, isIP, type Socket } from 'node:net'
import type { ConnectionOptions as TlsOptions } from 'node:tls'

import { ApiVersions } from '../common/protocol/apis/api-versions.ts'
import { errorCode, KafkaError } from '../common/protocol/errors.ts'
import { finishFrame, startFrame } from '../common/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../common/protocol/headers.ts'
import { ByteReader } from '../common/protocol/reader.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../common/protocol/schema.ts'
import type { ClientLogin } from '../common/security/log-in.ts'
import { type Address, addressText } from './address.ts'
import { checkLogin } from './cluster-options.ts'
import { checked, ClosedError, TlsError } from './errors.ts'
import { ResponseReader } from './response-reader.ts'
import { HINTS, loginFailure, tlsFailure, withCertificate } from './security-advice.ts'

export interface ConnectionSettings {
  readonly clientId: string
  /** Options of `tls.connect`, such as `ca`, `cert` and `key`. Without them, the connection is plain text. */
  readonly tls?: TlsOptions | undefined
  /**
   * A function is called for each login, so it can return a fresh token. If it throws or takes too long, the client tries again.
   * To end the call instead, throw a KafkaError with SASL_AUTHENTICATION_FAILED.
   */
  readonly login?: ClientLogin | (() => Promise<ClientLogin>) | undefined
  /** The time for connecting, including the handshake and the login. */
  readonly connectTimeoutMs: number
  /** The time for the response to one request. */
  readonly requestTimeoutMs: number
}

/** A request, or a function that builds it for the version that both sides know. */
export type Body<A extends AnyApi> = RequestToSend<A> | ((version: number) => RequestToSend<A>)

export interface RequestOptions {
  /** The request fails with UNSUPPORTED_VERSION if the broker knows only older versions. */
  readonly minVersion?: number
  readonly maxVersion?: number
  /** Replaces `requestTimeoutMs`. */
  readonly timeoutMs?: number
  /** The broker may hold the request for this long. The timeout begins afterwards. */
  readonly heldMs?: number
}

export type BrokerVersions = DecodedResponse<typeof ApiVersions>

interface InFlight {
  readonly correlationId: number
  readonly api: AnyApi
  readonly version: number
  readonly dueMs: number
  readonly timer: NodeJS.Timeout
  readonly resolve: (response: never) => void
  readonly reject: (error: Error) => void
}

/** The share of a session's lifetime after which the next request logs in again (KIP-368). */
const LOG_IN_AGAIN_AFTER = 0.75
/** The share of `connectTimeoutMs` for the application's login function, so that a slow function gets the blame. */
const LOGIN_FUNCTION_SHARE = 0.9
export const SOFTWARE = { clientSoftwareName: 'brokerkit', clientSoftwareVersion: '1' }
/** Kafka knows this version from 2.4 on. Older brokers refuse it, and get version 0. */
const API_VERSIONS_VERSION = 3
const UNSUPPORTED_VERSION = errorCode('UNSUPPORTED_VERSION')
const MAX_TIMER_MS = 2 ** 31 - 1

/** The first use of `performance` would load nine modules of Node, which each call of a tool would pay for. */
const nowMs = (): number => process.uptime() * 1000

export class Connection {
  readonly address: Address
  readonly #settings: ConnectionSettings
  readonly #frames = new ResponseReader()
  readonly #inFlight: InFlight[] = []
  #socket: Socket | undefined
  /** Settles when requests may be sent. Callers continue in the order in which they began to wait. */
  #ready: Promise<BrokerVersions>
  readonly #failed = Promise.withResolvers<never>()
  #failure: KafkaError | undefined
  #correlationId = 0
  /** When the last bytes came, or the connection was begun. */
  #heardMs = nowMs()
  #logInAgainMs = Infinity
  /** A broker that throttles a client does not read its requests until this time (KIP-219). */
  #throttledUntilMs = 0
  /** What a closed socket most likely means at this step of the connection. */
  #hint = ''

  constructor(address: Address, settings: ConnectionSettings) {
    this.address = address
    this.#settings = settings
    this.#ready = this.#inTime(this.#open())
  }

  get isClosed(): boolean {
    return this.#failure !== undefined
  }

  /** For how long the broker has owed an answer and sent nothing. */
  get silentMs(): number {
    const isConnecting = this.#correlationId === 0
    const dueMs = isConnecting ? 0 : (this.#inFlight[0]?.dueMs ?? Infinity)
    return Math.max(0, nowMs() - Math.max(dueMs, this.#heardMs, this.#throttledUntilMs))
  }

  /** For how much longer a quota pauses this connection. */
  get throttledMs(): number {
    return Math.max(0, this.#throttledUntilMs - nowMs())
  }

  /** The APIs and features of the broker. */
  versions(): Promise<BrokerVersions> {
    return this.#ready
  }

  /** Sends a request in the newest version that both sides know. Error codes in the response are the caller's business. */
  async request<A extends AnyApi>(
    api: A,
    body: Body<A>,
    options: RequestOptions = {},
  ): Promise<DecodedResponse<A>> {
    const version = this.#versionOf(api, await this.#loggedIn(), options)
    return this.#exchange(api, version, typeof body === 'function' ? body(version) : body, options)
  }

  /** Sends a request that gets no response: a produce with acks=0. Resolves when the system has taken its bytes. */
  async tell<A extends AnyApi>(api: A, body: Body<A>, options: RequestOptions = {}): Promise<void> {
    const version = this.#versionOf(api, await this.#loggedIn(), options)
    return new Promise((resolve, reject) => {
      const timeoutMs = options.timeoutMs ?? this.#settings.requestTimeoutMs
      this.#write(api, version, typeof body === 'function' ? body(version) : body, (error) => {
        clearTimeout(timer)
        if (error || this.#failure) reject(this.#failure ?? this.#lost(error!.message))
        else resolve()
      })
      const timer = this.#timer(timeoutMs, `did not accept ${api.name} within ${timeoutMs} ms`)
    })
  }

  /** Requests that are under way fail with `reason`. */
  close(reason: KafkaError = new ClosedError()): void {
    if (this.#failure !== undefined) return
    this.#failure = reason
    this.#socket?.destroy()
    this.#failed.reject(reason)
    for (const { timer, reject } of this.#inFlight.splice(0)) {
      clearTimeout(timer)
      reject(reason)
    }
  }

  #loggedIn(): Promise<BrokerVersions> {
    if (nowMs() >= this.#logInAgainMs) {
      this.#logInAgainMs = Infinity
      this.#ready = this.#orClose(this.#ready.then((versions) => this.#logIn().then(() => versions)))
    }
    return this.#ready
  }

  #inTime(opening: Promise<BrokerVersions>): Promise<BrokerVersions> {
    const { connectTimeoutMs } = this.#settings
    const timer = this.#timer(connectTimeoutMs, `did not answer within ${connectTimeoutMs} ms`)
    const ready = this.#orClose(opening)
    const stop = (): void => clearTimeout(timer)
    ready.then(stop, stop)
    return ready
  }

  /** A step that fails closes the connection, and a closed connection ends the step. */
  #orClose<T>(step: Promise<T>): Promise<T> {
    step.catch((error: unknown) => this.close(this.#asKafkaError(error)))
    return Promise.race([step.catch(() => this.#failed.promise), this.#failed.promise])
  }

  async #open(): Promise<BrokerVersions> {
    const { tls, login } = this.#settings
    await this.#connect()
    this.#hint = tls === undefined ? HINTS.needsTls : HINTS.needsCertificate
    let versions = await this.#exchange(ApiVersions, API_VERSIONS_VERSION, SOFTWARE)
    if (versions.errorCode === UNSUPPORTED_VERSION) versions = await this.#exchange(ApiVersions, 0, {})
    checked(versions)
    this.#hint = login === undefined ? HINTS.needsLogin[tls === undefined ? 'plain' : 'tls'] : ''
    await this.#logIn()
    return versions
  }

  async #connect(): Promise<void> {
    const { tls } = this.#settings
    const { host, port } = this.address
    const secure = tls && (await import('node:tls'))
    if (this.#failure !== undefined) throw this.#failure
    const onread = {
      buffer: () => this.#frames.space(),
      callback: (count: number) => {
        this.#receive(count)
        return true
      },
    }
    const options = { host, port, onread }
    const socket = secure
      ? secure.connect({ ...options, ...(isIP(host) === 0 && { servername: host }), ...tls })
      : connect(options)
    this.#socket = socket.setNoDelay().setKeepAlive(true, 60_000)
    if (secure) socket.on('connect', () => (this.#hint = HINTS.needsPlainText))
    // Keys exist only after the broker has spoken TLS.
    if (secure) socket.once('keylog', () => (this.#hint = HINTS.needsCertificate))
    const own = secure && socket instanceof secure.TLSSocket ? socket.getX509Certificate() : undefined
    socket.on('error', (error: NodeJS.ErrnoException) => this.close(this.#socketError(socket, error, own)))
    socket.on('close', () =>
      this.close(this.#lost(`closed the connection.${withCertificate(this.#hint, own)}`)),
    )
    return new Promise((resolve) => socket.once(secure ? 'secureConnect' : 'connect', resolve))
  }

  async #logIn(): Promise<void> {
    const { login } = this.#settings
    if (login === undefined) return
    const { logIn } = await import('../common/security/log-in.ts')
    const credentials = typeof login === 'function' ? await this.#call(login) : login
    checkLogin(credentials)
    const startedMs = nowMs()
    const lifetimeMs = await logIn((...request) => this.#exchange(...request), credentials).catch(
      (error: unknown) => {
        throw loginFailure(error, addressText(this.address), credentials)
      },
    )
    if (lifetimeMs > 0) this.#logInAgainMs = startedMs + lifetimeMs * LOG_IN_AGAIN_AFTER
  }

  async #call(login: () => Promise<ClientLogin>): Promise<ClientLogin> {
    const limitMs = Math.min(Math.ceil(this.#settings.connectTimeoutMs * LOGIN_FUNCTION_SHARE), MAX_TIMER_MS)
    const late = new KafkaError(
      'REQUEST_TIMED_OUT',
      `The login function did not answer within ${limitMs} ms.`,
    )
    const timer = setTimeout(() => this.close(late), limitMs)
    try {
      return await Promise.race([login(), this.#failed.promise])
    } catch (error) {
      if (error instanceof KafkaError) throw error
      throw new KafkaError('NETWORK_EXCEPTION', `The login function has failed: ${String(error)}`)
    } finally {
      clearTimeout(timer)
    }
  }

  #versionOf(api: AnyApi, { apiKeys, ownApiKeys }: BrokerVersions, options: RequestOptions): number {
    const isIt = ({ apiKey }: { readonly apiKey: number }): boolean => apiKey === api.key
    const offered = apiKeys.find(isIt) ?? ownApiKeys.find(isIt)
    const version = Math.min(api.versions.max, options.maxVersion ?? Infinity, offered?.maxVersion ?? -1)
    if (version >= Math.max(api.versions.min, options.minVersion ?? 0, offered?.minVersion ?? 0))
      return version
    const lacks = offered === undefined ? api.name : `a version of ${api.name} that this call can use`
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `The broker at ${addressText(this.address)} does not serve ${lacks}.`,
    )
  }

  #exchange<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
    { timeoutMs = this.#settings.requestTimeoutMs, heldMs = 0 }: RequestOptions = {},
  ): Promise<DecodedResponse<A>> {
    return new Promise((resolve, reject) => {
      const correlationId = this.#write(api, version, request)
      const timer = this.#timer(
        heldMs + timeoutMs,
        `did not answer ${api.name} within ${heldMs + timeoutMs} ms`,
      )
      this.#inFlight.push({ correlationId, api, version, dueMs: nowMs() + heldMs, timer, resolve, reject })
    })
  }

  /** Returns the correlation id. */
  #write<A extends AnyApi>(
    api: A,
    apiVersion: number,
    request: RequestToSend<A>,
    onWritten?: (error?: Error | null) => void,
  ): number {
    if (this.#failure !== undefined) throw this.#failure
    const correlationId = (this.#correlationId = (this.#correlationId + 1) % 0x7fff_ffff)
    const writer = startFrame()
    encodeRequestHeader(api, { apiVersion, correlationId, clientId: this.#settings.clientId }, writer)
    api.request.encode(apiVersion, request, writer)
    const parts = finishFrame(writer)
    const socket = this.#socket!
    socket.cork()
    parts.forEach((part, index) => socket.write(part, index === parts.length - 1 ? onWritten : undefined))
    socket.uncork()
    return correlationId
  }

  #receive(count: number): void {
    this.#heardMs = nowMs()
    try {
      for (const frame of this.#frames.received(count)) {
        const due = this.#inFlight[0]
        const reader = new ByteReader(frame)
        if (due === undefined || decodeResponseHeader(due.api, due.version, reader) !== due.correlationId)
          throw new Error('it belongs to no request')
        // A broker that refuses the version of ApiVersions answers in version 0.
        const isRefusal = due.api === ApiVersions && frame.readInt16BE(4) === UNSUPPORTED_VERSION
        const response = due.api.response.decode(isRefusal ? 0 : due.version, reader)
        if (response['throttleTimeMs'] > 0) this.#throttledUntilMs = nowMs() + response['throttleTimeMs']
        if (due.api !== ApiVersions) this.#hint = ''
        this.#inFlight.shift()
        clearTimeout(due.timer)
        due.resolve(response as never)
      }
    } catch (error) {
      this.close(this.#lost(`sent a response that cannot be read: ${(error as Error).message}.${this.#hint}`))
    }
  }

  /** Closes the connection after `timeoutMs`. Later responses could only come after the late one. */
  #timer(timeoutMs: number, problem: string): NodeJS.Timeout {
    return setTimeout(
      () =>
        this.close(
          new KafkaError('REQUEST_TIMED_OUT', `The broker at ${addressText(this.address)} ${problem}.`),
        ),
      Math.min(timeoutMs + this.throttledMs, MAX_TIMER_MS),
    )
  }

  #socketError(
    socket: Socket,
    { code = '', message }: NodeJS.ErrnoException,
    own?: X509Certificate,
  ): KafkaError {
    const address = addressText(this.address)
    if (code === 'ECONNREFUSED')
      return new ConnectionRefused('NETWORK_EXCEPTION', `Nothing listens at ${address}.`)
    if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
      return new KafkaError('NETWORK_EXCEPTION', `The host of ${address} has no address in DNS.`)
    if (code.startsWith('ERR_SSL_') || ('authorizationError' in socket && socket.authorizationError))
      return tlsFailure(address, code, message, own)
    if (code === 'ECONNRESET' || code === 'EPIPE')
      return this.#lost(`closed the connection.${withCertificate(this.#hint, own)}`)
    return this.#lost(`cannot be reached: ${message || code}.${this.#hint}`)
  }

  #lost(problem: string): KafkaError {
    return new KafkaError('NETWORK_EXCEPTION', `The broker at ${addressText(this.address)} ${problem}`)
  }

  /** Other errors come from the application's login, or from its options for TLS. */
  #asKafkaError(error: unknown): KafkaError {
    if (error instanceof KafkaError) return error
    const { message } = error as Error
    return this.#socket === undefined
      ? new TlsError(`The settings for TLS cannot be used: ${message}`)
      : new KafkaError('SASL_AUTHENTICATION_FAILED', message)
  }
}

/** The machine runs, but nothing listens on the port. */
export class ConnectionRefused extends KafkaError {}
