/**
 * Answers queries over HTTP, in JSON. Kafka's ACLs do not protect it, so beyond loopback it needs a token.
 *
 *   GET /status                            200 while the application runs, or else 503
 *   GET /stores/NAME/KEY?from=MS&to=MS     for users; any process answers for any key
 *   GET /rows/NAME?processId&task&key&…    for the other processes
 */
import { Buffer } from 'node:buffer'
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, RequestListener } from 'node:http'
import os from 'node:os'

import { askedName, isOwnName } from '../../common/http/host.ts'
import { serve } from '../../common/http/server.ts'
import { ConfigError } from '../../client/api.ts'
import { reasonOf, StoreUnavailableError } from '../errors.ts'
import { pack, type Packed } from '../packed.ts'
import { queryOf } from '../state/store-view.ts'
import type { StoreQuery } from '../topology/plan.ts'
import type { Queries } from './queries.ts'
import type { StreamsContext } from './context.ts'

export interface QueryServer {
  /** Where the other processes reach it. */
  readonly address: string
  close(): void
}

interface Application {
  queries(): Queries
  status(): { readonly state: string }
}

type Answer = readonly [status: number, body: unknown]

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/i
const MAX_CONNECTIONS = 1000

export async function serveQueries(
  context: StreamsContext,
  application: Application,
): Promise<QueryServer | undefined> {
  const { listener, token, advertised } = context.settings.query
  if (listener === undefined) return undefined
  const [, host, port] = /^([\w.-]+|\[[\da-f:]+\]):(\d+)$/i.exec(listener) ?? []
  if (host === undefined)
    throw new ConfigError(`query.listener is "${listener}". It must be HOST:PORT, such as 127.0.0.1:7070.`)
  if (!token && !LOOPBACK.test(host))
    throw new ConfigError(
      `query.listener is ${listener}, so other machines could read all stores. Set query.token, or listen on 127.0.0.1.`,
    )
  const routes: RequestListener = (request, response) => {
    const send = ([status, body]: Answer): void => {
      const json = JSON.stringify(body)
      response
        .writeHead(status, { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' })
        .end(`${json}\n`)
    }
    answer(request, context, application)
      .then(send)
      .catch((error: unknown) => send([statusOf(error), { message: reasonOf(error) }]))
  }
  const onError = (error: Error): void =>
    context.settings.warn(`query.listener cannot take a connection: ${reasonOf(error)}`)
  const place = { host: host.replaceAll(/[[\]]/g, ''), port: Number(port) }
  const server = await serve(place, { maxConnections: MAX_CONNECTIONS, onError }, routes).catch(
    (error: unknown) => {
      throw new ConfigError(
        `query.listener ${listener} cannot be opened: ${reasonOf(error)} Each process needs its own port. Port 0 takes a free one.`,
      )
    },
  )
  const name = host === '0.0.0.0' || host === '[::]' ? os.hostname() : host
  return {
    address: advertised ?? `${name}:${server.port}`,
    close: () => void server.close(),
  }
}

async function answer(
  { method, url, headers }: IncomingMessage,
  context: StreamsContext,
  application: Application,
): Promise<Answer> {
  const { token } = context.settings.query
  if (token && !timingSafeEqual(digestOf(headers.authorization ?? ''), digestOf(`Bearer ${token}`)))
    return [401, { message: 'Send the query.token in the header Authorization: Bearer TOKEN.' }]
  if (!token && !isOwnName(askedName(headers)))
    return [403, { message: 'Without a query.token, ask for localhost or 127.0.0.1.' }]
  const [path, search] = url!.split('?')
  const parameters = new URLSearchParams(search)
  const [, route, store = '', ...key] = method === 'GET' ? path!.split('/').map(decodeURIComponent) : []
  const question = {
    store,
    fromMs: timeOf(parameters, 'from') ?? 0,
    toMs: timeOf(parameters, 'to') ?? Number.MAX_SAFE_INTEGER,
  }
  if (route === 'status') return [application.status().state === 'running' ? 200 : 503, application.status()]
  if (route === 'rows') {
    if (parameters.get('processId') !== context.processId)
      throw new StoreUnavailableError('Another process listens there now.')
    const bytes = Buffer.from(parameters.get('key') ?? '', 'base64url')
    return [
      200,
      application.queries().localRows({ ...question, key: pack(bytes) }, String(parameters.get('task'))),
    ]
  }
  if (route !== 'stores' || key.length === 0)
    return [404, { message: 'Ask for GET /status or GET /stores/NAME/KEY.' }]
  const query = queryOf(context.topology, store)
  for (const packed of readingsOf(key.join('/'), query)) {
    const entries = (await application.queries().rows({ ...question, key: packed })).map((row) =>
      query.entryOf(row),
    )
    if (entries.length > 0) return [200, query.hasWindows ? entries : entries[0]]
  }
  return query.hasWindows ? [200, []] : [404, { message: `Store ${store} does not have this key.` }]
}

/** A path has no types, so 42 means the text first, and then the number. */
function readingsOf(text: string, { key }: StoreQuery): Packed[] {
  return [() => text, () => JSON.parse(text) as unknown].flatMap((read) => {
    try {
      return pack(key.encode(read()))
    } catch {
      return []
    }
  })
}

function timeOf(parameters: URLSearchParams, name: string): number | undefined {
  const text = parameters.get(name)
  if (text === null) return undefined
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
  throw new RangeError(`${name} is "${text}". It must be milliseconds since the epoch.`)
}

function statusOf(error: unknown): number {
  if (error instanceof StoreUnavailableError) return 503
  return error instanceof RangeError || error instanceof URIError ? 400 : 500
}

function digestOf(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
