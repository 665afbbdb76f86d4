/** Turns HTTP requests into calls of the routes, and their results and refusals into responses. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'

import { readBody, TooLongError } from '../../common/http/body.ts'
import { askedName, isOwnName } from '../../common/http/host.ts'
import { METRICS_CONTENT_TYPE } from '../../common/runtime/metrics.ts'
import type { Caller } from './access.ts'
import { healthOf, metricsOf } from './health.ts'
import { Refusal, shown } from './refusal.ts'
import { type Body, bodyIn } from './requests.ts'
import { type Call, ROUTES, SchemaText } from './routes.ts'

export interface Parts extends Pick<Call, 'store' | 'judge' | 'logger' | 'clusterId'> {
  callerOf(authorization: string | undefined): Promise<Caller>
}

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json'
/** The largest schema fits, also if JSON escapes each of its characters. */
const MAX_BODY_BYTES = 4 * 1024 * 1024
const MAX_BYTES_OF_ALL_BODIES = 8 * MAX_BODY_BYTES
const PATTERNS = Object.entries(ROUTES).map(([name, route]) => {
  const [method, path] = name.split(' ')
  return { method, parts: partsOf(path!), route }
})

export class RestServer {
  readonly #parts: Parts
  readonly #responses = new Map<number, number>()
  #bodyBytes = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** On loopback, the API must keep out the web pages that the machine's user visits. */
  api(isLoopback: boolean): RequestListener {
    return (request, response) => {
      if (this.#report(request, response)) return
      this.#answer(request, response, isLoopback).then(
        (answer) => this.#send(request, response, 200, answer),
        (error: unknown) => this.#refuse(request, response, error),
      )
    }
  }

  /** Serves only health and metrics. */
  readonly monitoring: RequestListener = (request, response) => {
    if (!this.#report(request, response)) response.writeHead(404).end()
  }

  /** Health and metrics name no subject, and need no login. */
  #report({ url }: IncomingMessage, response: ServerResponse): boolean {
    const { store } = this.#parts
    if (url === '/metrics')
      response.writeHead(200, { 'Content-Type': METRICS_CONTENT_TYPE }).end(metricsOf(store, this.#responses))
    else if (url === '/health')
      response
        .writeHead(store.follower.isLoaded ? 200 : 503, { 'Content-Type': 'application/json' })
        .end(JSON.stringify(healthOf(store)))
    return response.headersSent
  }

  async #answer(request: IncomingMessage, response: ServerResponse, isLoopback: boolean): Promise<unknown> {
    const { headers, method, url = '/' } = request
    if (
      headers.origin !== undefined ||
      (isLoopback && headers.host !== undefined && !isOwnName(askedName(headers)))
    )
      throw new Refusal(
        'forbidden',
        'Web pages may not call this registry. On its own machine, call it as localhost.',
      )
    const caller = await this.#parts.callerOf(headers.authorization)
    const [path = '', ...search] = url.split('?')
    const { route, named } = routeOf(method!, path)
    const isSent = headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined
    const expectedBytes = isSent ? Number(headers['content-length'] ?? MAX_BODY_BYTES / 4) : 0
    if (expectedBytes > MAX_BODY_BYTES) throw tooLarge()
    if (this.#bodyBytes + expectedBytes > MAX_BYTES_OF_ALL_BODIES)
      throw new Refusal('unavailable', 'Too many large requests are under way. Try again.')
    this.#bodyBytes += expectedBytes
    try {
      const bytes = isSent
        ? await readBody(request.iterator({ destroyOnReturn: false }), MAX_BODY_BYTES)
        : Buffer.alloc(0)
      let body: Body | undefined
      const call = {
        ...this.#parts,
        caller,
        query: new URLSearchParams(search.join('?')),
        body: () => (body ??= bodyIn(bytes)),
        warn: (text: string) => void response.setHeader('Warning', `299 - "${text}"`),
      }
      const answer = await route(call, ...named)
      if (method === 'PUT' || method === 'DELETE' || path === '/import' || path === '/rewrite')
        this.#parts.logger.info({ user: caller.name, method, url }, 'changed')
      return answer
    } catch (error) {
      throw error instanceof TooLongError ? tooLarge() : error
    } finally {
      this.#bodyBytes -= expectedBytes
    }
  }

  #refuse(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (response.destroyed) return
    if (!(error instanceof Refusal))
      this.#parts.logger.error({ error, method: request.method, url: request.url }, 'a request has failed')
    const { status, code, message } =
      error instanceof Refusal
        ? error
        : { status: 500, code: 500, message: 'The registry has failed. Its log says why.' }
    if (status === 401) response.setHeader('WWW-Authenticate', 'Basic realm="schemas", charset="UTF-8"')
    // The caller reads the answer only after it has sent its body.
    request.resume()
    this.#send(request, response, status, { error_code: code, message })
  }

  #send({ headers }: IncomingMessage, response: ServerResponse, status: number, answer: unknown): void {
    const text = answer instanceof SchemaText ? answer.text : JSON.stringify(answer)
    const wantsPlainJson = headers.accept?.startsWith('application/json') === true
    this.#responses.set(status, (this.#responses.get(status) ?? 0) + 1)
    response
      .writeHead(status, {
        'Content-Type': wantsPlainJson ? 'application/json' : CONTENT_TYPE,
        'Content-Length': Buffer.byteLength(text),
        'X-Content-Type-Options': 'nosniff',
      })
      .end(text)
  }
}

function tooLarge(): Refusal {
  return new Refusal('bodyTooLarge', `The body has more than ${MAX_BODY_BYTES} bytes, which is the limit.`)
}

function partsOf(path: string): string[] {
  return path.replace(/^\/+/, '').replace(/\/$/, '').split('/')
}

function routeOf(method: string, path: string): { route: (typeof ROUTES)[string]; named: string[] } {
  const given = partsOf(path)
  const fitting = PATTERNS.filter(
    ({ parts }) =>
      parts.length === given.length && parts.every((part, at) => part === '*' || part === given[at]),
  )
  const found = fitting.find((one) => one.method === (method === 'HEAD' ? 'GET' : method))
  if (fitting.length === 0)
    throw new Refusal('noPath', `The registry has no path ${shown(path)}. In a subject, write / as %2F.`)
  if (found === undefined)
    throw new Refusal(
      'wrongMethod',
      `${shown(path)} takes ${fitting.map((one) => one.method).join(', ')}, and not ${method}.`,
    )
  try {
    return {
      route: found.route,
      named: given.filter((_, at) => found.parts[at] === '*').map(decodeURIComponent),
    }
  } catch {
    throw new Refusal('badRequest', `The path ${shown(path)} has an invalid escape. Write % as %25.`)
  }
}
