/** Sends single requests that the client library does not support, each over its own connection. */
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'

import { FRAME_PREFIX_BYTES, finishFrame, startFrame } from '../broker/protocol/frame.ts'
import { decodeResponseHeader, encodeRequestHeader } from '../broker/protocol/headers.ts'
import { ByteReader } from '../broker/protocol/reader.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../broker/protocol/schema.ts'
import { splitAddress, type ClientTls, type Route } from './broker-route.ts'

const CLIENT_ID = 'brokerkit-admin'
const MAX_ANSWER_BYTES = 64 * 1024 * 1024

/**
 * Asks one broker after another ("host:port") until one answers. Each broker has `timeoutMs` to answer. If none does,
 * throws the error of the last one.
 */
export async function requestOfAny<A extends AnyApi>(
  { bootstrap, tls }: Route,
  api: A,
  version: number,
  request: RequestToSend<A>,
  timeoutMs: number,
): Promise<DecodedResponse<A>> {
  let failure: unknown = new Error('no broker was named')
  for (const address of bootstrap) {
    try {
      return await requestOf(address, tls, api, version, request, timeoutMs)
    } catch (error) {
      failure = error
    }
  }
  throw failure
}

async function requestOf<A extends AnyApi>(
  address: string,
  tls: ClientTls | undefined,
  api: A,
  version: number,
  request: RequestToSend<A>,
  timeoutMs: number,
): Promise<DecodedResponse<A>> {
  const writer = startFrame()
  encodeRequestHeader(api, { apiVersion: version, correlationId: 1, clientId: CLIENT_ID }, writer)
  api.request.encode(version, request, writer)
  const reader = new ByteReader(await exchange(address, tls, Buffer.concat(finishFrame(writer)), timeoutMs))
  decodeResponseHeader(api, version, reader)
  return api.response.decode(version, reader) as DecodedResponse<A>
}

/** Sends one frame, and resolves with the frame of the response, without its length field. */
function exchange(
  address: string,
  tls: ClientTls | undefined,
  frame: Buffer,
  timeoutMs: number,
): Promise<Buffer> {
  const place = splitAddress(address)
  return new Promise((resolve, reject) => {
    const socket = tls === undefined ? connect(place) : connectTls({ ...place, ...tls })
    const fail = (reason: string): void => {
      clearTimeout(timer)
      socket.destroy()
      reject(new Error(`${address}: ${reason}`))
    }
    const timer = setTimeout(() => fail(`no answer in ${timeoutMs} ms`), timeoutMs)
    let received: Buffer = Buffer.alloc(0)
    socket.on(tls === undefined ? 'connect' : 'secureConnect', () => socket.write(frame))
    socket.on('error', (error: Error) => fail(error.message))
    socket.on('close', () => fail('the connection was closed without an answer'))
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk])
      if (received.length < FRAME_PREFIX_BYTES) return
      const size = received.readInt32BE(0)
      if (size < 0 || size > MAX_ANSWER_BYTES) return fail(`its answer of ${size} bytes cannot be read`)
      if (received.length < FRAME_PREFIX_BYTES + size) return
      clearTimeout(timer)
      socket.removeAllListeners('close')
      socket.destroy()
      resolve(received.subarray(FRAME_PREFIX_BYTES, FRAME_PREFIX_BYTES + size))
    })
  })
}
