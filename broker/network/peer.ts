/**
 * Sends requests to another broker over one connection. The connection opens when it is first needed, and again after
 * it was lost. Several requests may be in flight; the responses arrive in order.
 */
import type { Duplex } from 'node:stream'
import type { Send } from '../../common/protocol/connection-info.ts'
import { finishFrame, startFrame } from '../../common/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../../common/protocol/headers.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { FrameReader } from '../../common/protocol/frame-reader.ts'
import { countGarbage } from '../../common/runtime/minor-gc.ts'
import { type Network, tcp } from './network.ts'

/** The other broker did not answer. `refused`: nothing listens at its address, so it is not running. */
export class PeerUnavailableError extends Error {
  override readonly name = 'PeerUnavailableError'
  readonly refused: boolean

  constructor(message: string, refused: boolean) {
    super(message)
    this.refused = refused
  }
}

export interface PeerOptions {
  readonly host: string
  readonly port: number
  readonly clientId: string
  /** Size of the largest response accepted. */
  readonly maxFrameBytes: number
  readonly clock: Clock
  /** Default: TCP. */
  readonly network?: Network
  /** Logs in on a connection, and resolves with the lifetime of the session, or 0 if it has no end. */
  readonly logIn?: ((send: Send) => Promise<number>) | undefined
}

const MAX_IN_FLIGHT = 100
const FIRST_BACKOFF_MS = 20
const MAX_BACKOFF_MS = 1000
/** The share of a session's lifetime after which the next request logs in again. */
const LOG_IN_AGAIN_AFTER = 0.75

interface InFlight {
  readonly correlationId: number
  readonly decode: (reader: ByteReader) => unknown
  readonly resolve: (response: unknown) => void
  readonly reject: (error: Error) => void
}

export class Peer {
  readonly #options: PeerOptions
  #connecting: Promise<Duplex> | undefined
  #socket: Duplex | undefined
  /** Requests that were sent over the current socket and are not answered yet, in order. */
  #inFlight: InFlight[] = []
  #correlationId = 0
  #failures = 0
  #logInAgainMs = Infinity
  readonly #closed = new AbortController()

  constructor(options: PeerOptions) {
    this.#options = options
  }

  get address(): string {
    return `${this.#options.host}:${this.#options.port}`
  }

  /**
   * Sends one request and resolves with its response. Rejects with PeerUnavailableError if the connection fails or is
   * lost, or if the response takes longer than `timeoutMs`, including the time to connect.
   */
  async request<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
    timeoutMs: number,
  ): Promise<DecodedResponse<A>> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const cancel = this.#options.clock.after(timeoutMs, () => {
      reject(new PeerUnavailableError(`${api.name} to ${this.address}: no answer in ${timeoutMs} ms`, false))
      this.#dropConnection()
    })
    this.#connection().then(
      (socket) => this.#send(socket, api, version, request, { resolve, reject }),
      reject,
    )
    try {
      return (await promise) as DecodedResponse<A>
    } finally {
      cancel()
    }
  }

  /** Closes the connection. Requests in flight and all later requests are rejected. */
  async close(): Promise<void> {
    this.#closed.abort(this.#unavailable('this side has closed the connection'))
    const connecting = this.#connecting
    this.#dropConnection()
    await connecting?.catch(() => {})
  }

  #unavailable(reason: string, refused = false): PeerUnavailableError {
    return new PeerUnavailableError(`broker at ${this.address}: ${reason}`, refused)
  }

  #connection(): Promise<Duplex> {
    if (this.#connecting === undefined || this.#options.clock.monotonicMs() >= this.#logInAgainMs) {
      this.#logInAgainMs = Infinity
      this.#connecting = (this.#connecting ?? this.#connect()).then((socket) => this.#logIn(socket))
    }
    return this.#connecting
  }

  async #logIn(socket: Duplex): Promise<Duplex> {
    const { logIn, clock } = this.#options
    const send: Send = (api, version, request) => {
      const { promise, ...settle } = Promise.withResolvers<unknown>()
      this.#send(socket, api, version, request, settle)
      return promise as Promise<DecodedResponse<typeof api>>
    }
    try {
      const lifetimeMs = (await logIn?.(send)) ?? 0
      if (lifetimeMs > 0) this.#logInAgainMs = clock.monotonicMs() + lifetimeMs * LOG_IN_AGAIN_AFTER
    } catch (error) {
      socket.destroy()
      if (error instanceof PeerUnavailableError) throw error
      throw this.#unavailable(`cannot log in: ${(error as Error).message}`)
    }
    this.#failures = 0
    return socket
  }

  async #connect(): Promise<Duplex> {
    const { clock, host, port, maxFrameBytes, network = tcp } = this.#options
    const { signal } = this.#closed
    if (this.#failures > 0) {
      const backoffMs = Math.min(FIRST_BACKOFF_MS * 2 ** (this.#failures - 1), MAX_BACKOFF_MS)
      await clock.sleep(backoffMs, signal).catch(() => {})
    }
    if (signal.aborted) throw signal.reason as Error
    const socket = network.connect({ host, port })
    this.#socket = socket
    return new Promise((resolve, reject) => {
      let reason = 'the connection was closed'
      let refused = false
      const frames = new FrameReader(maxFrameBytes, countGarbage)
      socket.on('connect', () => resolve(socket))
      socket.on('data', (chunk: Buffer) => this.#receive(socket, frames, chunk))
      socket.on('error', (error: NodeJS.ErrnoException) => {
        reason = error.message
        refused = error.code === 'ECONNREFUSED'
      })
      socket.on('close', () => {
        const error = this.#unavailable(reason, refused)
        this.#lost(socket, error)
        reject(error)
      })
    })
  }

  #send<A extends AnyApi>(
    socket: Duplex,
    api: A,
    version: number,
    request: RequestToSend<A>,
    settle: Pick<InFlight, 'resolve' | 'reject'>,
  ): void {
    if (socket !== this.#socket || socket.destroyed)
      return settle.reject(this.#unavailable('the connection was lost'))
    if (this.#inFlight.length >= MAX_IN_FLIGHT) {
      return settle.reject(this.#unavailable(`${MAX_IN_FLIGHT} requests are in flight already`))
    }
    this.#correlationId = (this.#correlationId + 1) % 0x7fff_ffff
    const correlationId = this.#correlationId
    const writer = startFrame()
    encodeRequestHeader(api, { apiVersion: version, correlationId, clientId: this.#options.clientId }, writer)
    api.request.encode(version, request, writer)
    const decode = (reader: ByteReader): unknown => {
      const answered = decodeResponseHeader(api, version, reader)
      if (answered !== correlationId)
        throw new Error(`received response ${answered}, but expected ${correlationId}`)
      return api.response.decode(version, reader)
    }
    this.#inFlight.push({ correlationId, decode, ...settle })
    socket.cork()
    for (const part of finishFrame(writer)) socket.write(part)
    socket.uncork()
  }

  #receive(socket: Duplex, frames: FrameReader, chunk: Buffer): void {
    try {
      for (const frame of frames.push(chunk)) {
        const due = this.#inFlight.shift()
        if (due === undefined) throw new Error('a response without a request')
        try {
          due.resolve(due.decode(new ByteReader(frame)))
        } catch (error) {
          due.reject(this.#unavailable(`its answer cannot be read: ${(error as Error).message}`))
          throw error
        }
      }
    } catch (error) {
      socket.destroy(error as Error)
    }
  }

  #lost(socket: Duplex, error: PeerUnavailableError): void {
    if (this.#socket !== socket) return
    this.#socket = undefined
    this.#connecting = undefined
    this.#failures += 1
    for (const { reject } of this.#inFlight.splice(0)) reject(error)
  }

  #dropConnection(): void {
    this.#socket?.destroy()
  }
}
