/** One HTTP request to a store, over connections that stay open. It follows no redirect, because it has a login. */
import dns from 'node:dns/promises'
import type { LookupAddress } from 'node:dns'
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { LookupFunction } from 'node:net'
import { http, https } from '../../common/runtime/http.ts'
import type { LargeContent } from './object-store.ts'

const IDLE_MS = 15_000
/** Fewer bytes do not end a silence. So a store that only drips cannot hold a call for ever. */
const PROGRESS_BYTES = 64 * 1024
const WRITE_BYTES = 512 * 1024

export interface Sending {
  readonly method: string
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly content: Buffer | LargeContent | undefined
  /** PEM certificates to trust instead of the public authorities. */
  readonly trust: string | undefined
  readonly maxBytesOf: (status: number) => number
  readonly silenceMs: number
  readonly signal: AbortSignal | undefined
}

export interface Reply {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** Undefined if it is longer than allowed. */
  readonly body: Buffer | undefined
}

/** The message is Node's code, such as ECONNREFUSED. Node's own message has an address, which changes. */
export class NoReplyError extends Error {
  override readonly name = 'NoReplyError'
}

const moduleFor = ({ protocol }: URL) => (protocol === 'https:' ? https : http)

/** Its idle connections do not keep the process alive. */
export function agentFor(url: URL): Agent {
  return new (moduleFor(url).Agent)({ keepAlive: true, timeout: IDLE_MS, lookup: oneLookupAtATime() })
}

/** A lookup cannot be cancelled, and holds a thread of the pool that also syncs files. So connections share one. */
function oneLookupAtATime(): LookupFunction {
  let running: Promise<LookupAddress[]> | undefined
  return (host, options, answer) => {
    running ??= dns.lookup(host, { ...options, all: true }).finally(() => (running = undefined))
    running.then(
      (found) => (options.all ? answer(null, found) : answer(null, found[0]!.address, found[0]!.family)),
      (error: Error) => answer(error, []),
    )
  }
}

/** Rejects with NoReplyError, with the reason of the signal, or with an error of the content. */
export async function exchange(agent: Agent, sending: Sending): Promise<Reply> {
  const { method, url, headers, content, trust, signal } = sending
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Reply>()
  const fail = ({ code }: { code?: string | undefined }): void =>
    reject(new NoReplyError(code ?? 'ECONNRESET'))
  const abort = (): void => reject(signal!.reason)
  const request = moduleFor(url).request(url, { method, headers, agent, ca: trust })
  const silence = setTimeout(fail, sending.silenceMs, { code: 'ETIMEDOUT' })
  const onProgress = (): void => void silence.refresh()
  signal?.addEventListener('abort', abort)
  request.on('error', (error) => fail(error as NodeJS.ErrnoException))
  request.on('response', (response) => {
    const status = response.statusCode!
    receive(response, sending.maxBytesOf(status), onProgress).then(
      (body) => resolve({ status, headers: response.headers, body }),
      fail,
    )
  })
  send(request, content, onProgress).catch(reject)
  try {
    return await promise
  } finally {
    clearTimeout(silence)
    signal?.removeEventListener('abort', abort)
    // After a complete exchange, the agent has taken the connection back already.
    request.destroy()
  }
}

async function send(
  request: ClientRequest,
  content: Sending['content'],
  onProgress: () => void,
): Promise<void> {
  let goOn = (): void => {}
  request.once('close', () => goOn())
  for await (const part of Buffer.isBuffer(content) ? [content] : (content?.parts() ?? [])) {
    for (let at = 0; at < part.length && !request.destroyed; at += WRITE_BYTES) {
      // The next part may use the same memory, so this one must have left it.
      await new Promise<void>((resolve) => {
        goOn = resolve
        request.write(part.subarray(at, at + WRITE_BYTES), () => resolve())
      })
      onProgress()
    }
    if (request.destroyed) return
  }
  request.end()
}

/** Copies each part as it comes. One copy at the end would hold the event loop, and need the memory twice. */
function receive(
  response: IncomingMessage,
  maxBytes: number,
  onProgress: () => void,
): Promise<Reply['body']> {
  return new Promise((resolve, reject) => {
    response.on('error', reject)
    const announced = Number(response.headers['content-length'] ?? 0)
    if (announced > maxBytes) return resolve(undefined)
    let body = Buffer.allocUnsafeSlow(announced)
    let filled = 0
    response.on('data', (part: Buffer) => {
      const end = filled + part.length
      if (end > maxBytes) return resolve(undefined)
      if (end > body.length) body = Buffer.concat([body], Math.min(2 * end, maxBytes))
      if ((filled % PROGRESS_BYTES) + part.length >= PROGRESS_BYTES) onProgress()
      filled += part.copy(body, filled)
    })
    response.on('end', () => resolve(body.subarray(0, filled)))
  })
}
