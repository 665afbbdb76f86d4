/**
 * One connection to a broker, for loads that speak the protocol. It has one request in flight. A frame that is sent
 * repeatedly is encoded only once. So hundreds of connections fit into one process, and the client does not distort
 * the measurement.
 */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { FrameReader } from '../common/protocol/frame-reader.ts'
import { finishFrame, startFrame } from '../common/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../common/protocol/headers.ts'
import { ByteReader } from '../common/protocol/reader.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../common/protocol/schema.ts'

const MAX_FRAME_BYTES = 100_000_000
/** If a server does not answer for this long, it has failed, and the run fails too. */
const SILENCE_MS = 60_000
/** There is only one request at a time, so all can have the same id. */
const CORRELATION_ID = 1

/** An encoded request. */
export interface Frame<A extends AnyApi> {
  readonly api: A
  readonly version: number
  readonly bytes: Buffer
}

export function frame<A extends AnyApi>(api: A, version: number, request: RequestToSend<A>): Frame<A> {
  const writer = startFrame()
  const header = { apiVersion: version, correlationId: CORRELATION_ID, clientId: 'bench' }
  encodeRequestHeader(api, header, writer)
  api.request.encode(version, request, writer)
  return { api, version, bytes: Buffer.concat(finishFrame(writer)) }
}

export class LoadConnection {
  readonly #socket: Socket
  #waiting: PromiseWithResolvers<Buffer> | undefined
  #ended: Error | undefined

  private constructor(socket: Socket) {
    this.#socket = socket
    const frames = new FrameReader(MAX_FRAME_BYTES)
    socket.on('data', (chunk: Buffer) => {
      for (const answer of frames.push(chunk)) this.#answered(answer)
    })
    socket.setTimeout(SILENCE_MS, () => {
      if (this.#waiting !== undefined) socket.destroy(new Error(`no answer in ${SILENCE_MS} ms`))
    })
    socket.on('error', (error) => {
      this.#ended = error
    })
    socket.on('close', () => {
      this.#ended ??= new Error('the connection was closed')
      this.#waiting?.reject(this.#ended)
    })
  }

  /** `address`: "host:port" */
  static async open(address: string): Promise<LoadConnection> {
    const [host, port] = address.split(':')
    const socket = connect({ host: host!, port: Number(port), noDelay: true })
    await once(socket, 'connect')
    return new LoadConnection(socket)
  }

  static openMany(address: string, count: number): Promise<LoadConnection[]> {
    return Promise.all(Array.from({ length: count }, () => LoadConnection.open(address)))
  }

  async ask<A extends AnyApi>(
    api: A,
    version: number,
    request: RequestToSend<A>,
  ): Promise<DecodedResponse<A>> {
    const asked = frame(api, version, request)
    return decode(asked, await this.exchange(asked))
  }

  /** Sends a frame. Resolves with the bytes of the response, for `decode`. */
  exchange({ bytes }: Frame<AnyApi>): Promise<Buffer> {
    if (this.#waiting !== undefined) throw new Error('a request is in flight already')
    if (this.#ended !== undefined) return Promise.reject(this.#ended)
    this.#waiting = Promise.withResolvers<Buffer>()
    this.#socket.write(bytes)
    return this.#waiting.promise
  }

  close(): void {
    this.#socket.destroy()
  }

  #answered(answer: Buffer): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.resolve(answer)
  }
}

export function decode<A extends AnyApi>({ api, version }: Frame<A>, answer: Buffer): DecodedResponse<A> {
  const reader = new ByteReader(answer)
  decodeResponseHeader(api, version, reader)
  return api.response.decode(version, reader) as DecodedResponse<A>
}
