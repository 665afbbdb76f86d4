/**
 * One connection to a broker, in the broker's own protocol. Tests send whole requests or any bytes at all.
 * The client retries nothing, and reports whether the broker has closed the connection.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { FrameReader } from '../../common/protocol/frame-reader.ts'
import { finishFrame, startFrame } from '../../common/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../../common/protocol/headers.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import { type ClientLogin, logIn } from '../../common/security/log-in.ts'
import type { ClientSecurity } from './logins.ts'

const TIMEOUT_MS = 120_000

export class TestClient {
  readonly #socket: Socket
  readonly #frames: Buffer[] = []
  /** Callers of `nextFrame` that wait for a frame, or for the end of the connection. */
  readonly #waiting: (() => void)[] = []
  #correlationId = 0
  /** Resolves when the broker, or `close`, has ended the connection. */
  readonly closed: Promise<void>
  isClosed = false

  readonly #timeoutMs: number

  private constructor(socket: Socket, timeoutMs: number) {
    this.#socket = socket
    this.#timeoutMs = timeoutMs
    const reader = new FrameReader(100 * 1024 * 1024)
    socket.on('data', (chunk: Buffer) => {
      this.#frames.push(...reader.push(chunk))
      this.#wake()
    })
    // A reset is one of the ways in which a broker ends a connection.
    socket.on('error', () => {})
    this.closed = new Promise((resolve) => {
      socket.once('close', () => {
        this.isClosed = true
        this.#wake()
        resolve()
      })
    })
  }

  static async connect(address: string, timeoutMs = TIMEOUT_MS): Promise<TestClient> {
    const [host, port] = address.split(':')
    const socket = connect({ host: host!, port: Number(port), noDelay: true })
    await once(socket, 'connect')
    return new TestClient(socket, timeoutMs)
  }

  /** Rejects with a KafkaError if the login fails. */
  static async secure(address: string, { tls, login }: ClientSecurity): Promise<TestClient> {
    const [host, port] = address.split(':')
    const target = { host: host!, port: Number(port) }
    const socket = (tls ? connectTls({ ...target, ...tls }) : connect(target)).setNoDelay()
    await once(socket, tls ? 'secureConnect' : 'connect')
    const client = new TestClient(socket, TIMEOUT_MS)
    try {
      if (login !== undefined) await client.logIn(login)
      return client
    } catch (error) {
      client.close()
      throw error
    }
  }

  /** Resolves with the lifetime of the session. */
  logIn(login: ClientLogin): Promise<number> {
    return logIn((api, version, request) => this.request(api, version, request), login)
  }

  /** Sends bytes as they are. */
  sendBytes(bytes: Buffer): void {
    this.#socket.write(bytes)
  }

  /**
   * The frame of the next response, without its size. Rejects when the connection ends first, or after its
   * timeout.
   */
  async nextFrame(): Promise<Buffer> {
    const untilMs = performance.now() + this.#timeoutMs
    for (;;) {
      const frame = this.#frames.shift()
      if (frame !== undefined) return frame
      if (this.isClosed) throw new Error('the broker has closed the connection')
      const leftMs = untilMs - performance.now()
      if (leftMs <= 0)
        throw new DOMException(`the broker has not answered within ${this.#timeoutMs} ms`, 'TimeoutError')
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = setTimeout(resolve, leftMs).unref()
      this.#waiting.push(resolve)
      await promise
      clearTimeout(timer)
    }
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  /** Sends one request, and decodes its response. */
  async request<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
  ): Promise<DecodedResponse<A>> {
    this.send(api, version, request)
    return this.receive(api, version)
  }

  /** Sends one request without waiting; returns its correlation id. */
  send<A extends AnyApi>(api: A, version: number, request: RequestToSend<A>): number {
    this.#correlationId += 1
    const header = { apiVersion: version, correlationId: this.#correlationId, clientId: 'test-client' }
    const writer = startFrame()
    encodeRequestHeader(api, header, writer)
    api.request.encode(version, request, writer)
    this.sendBytes(Buffer.concat(finishFrame(writer)))
    return this.#correlationId
  }

  /** The next response. It must belong to the last request sent, or to `correlationId`. */
  async receive<A extends AnyApi>(
    api: A,
    version: number,
    correlationId = this.#correlationId,
  ): Promise<DecodedResponse<A>> {
    const reader = new ByteReader(await this.nextFrame())
    const answered = decodeResponseHeader(api, version, reader)
    if (answered !== correlationId) throw new Error(`answer ${answered} where ${correlationId} was due`)
    const response = api.response.decode(version, reader) as DecodedResponse<A>
    if (reader.remaining !== 0) throw new Error(`${reader.remaining} bytes follow the answer`)
    return response
  }

  /** Stops reading, so that what the broker sends stays in the network. */
  stopReading(): void {
    this.#socket.pause()
  }

  close(): void {
    this.#socket.destroy()
  }
}
