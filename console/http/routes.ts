/** The addresses of the console: the page, `api/NAME`, `metrics` and `health`. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'

import { getRequestListener, type HttpBindings } from '@hono/node-server'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import { Hono } from 'hono'
import { parse as parseCookies } from 'hono/utils/cookie'

import { toolOptions, toolTargetOf } from '../../diagnosis/tool-options.ts'
import { RIGHTS } from '../api/rights.ts'
import type { Context, Failure } from '../parts.ts'
import type { AuditLog } from '../visitors/audit-log.ts'
import type { Sessions } from '../visitors/sessions.ts'
import { cookieName } from '../visitors/ticket.ts'
import { sendFailure, sendJson, sendText, takesGzip } from './answers.ts'
import { type Asking, type Calls, failureOf, sightOf } from './calls.ts'
import { checkHost, checkOrigin, HEADERS, parseJson, readJson } from './guards.ts'
import { type Handler, Refusal } from './handler.ts'
import { PAGE_FILES, pageFile } from './page-files.ts'
import { sessionCalls } from './session-calls.ts'
import { signOnRoutes } from './sign-on-routes.ts'

/** A change may bring a record, or a plan for all partitions. */
const MOST_BYTES = { session: 16 * 2 ** 10, view: 2 * 2 ** 20, change: 16 * 2 ** 20 }
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

export interface Offer {
  readonly sessions: Sessions
  readonly calls: Calls
  readonly audit: AuditLog
  readonly handlers: readonly Handler[]
  /** The parts that could not start. */
  readonly failed: readonly string[]
  failures?(): readonly Failure[]
  metrics(): string
}

type App = Hono<{ Bindings: HttpBindings }>

export function pageRoutes(context: Context, offer: Offer): RequestListener {
  const { settings, secrets } = context
  const { path } = settings.web
  const handlers = new Map(offer.handlers.map((handler) => [handler.call.name, handler]))
  const ofSession = sessionCalls(context, offer.sessions, offer.audit)
  const cookie = cookieName(secrets.key)

  async function askingOf(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<Omit<Asking, 'input'>> {
    const { headers, socket } = request
    const address = socket.remoteAddress?.replace(/^::ffff:/, '') ?? ''
    const ticket = parseCookies(headers.cookie ?? '', cookie)[cookie]
    const visitor = await offer.sessions.identify({
      cookie: ticket,
      // A proxy may pass on a token of its own, which has another number of dots.
      bearer: /^Bearer ([\w-]+\.[\w-]+)$/i.exec(headers.authorization ?? '')?.[1],
      address,
    })
    const claimed = headers['x-forwarded-for']
    return {
      visitor,
      cookie: ticket,
      address,
      from: claimed ? `${address} (for ${String(claimed)})` : address,
      response,
    }
  }

  const app = appOf(context, offer, ['/health', `${path}health`])
  app.use((c, next) => {
    checkHost(settings, c.env.incoming)
    return next()
  })
  for (const name of PAGE_FILES.keys()) app.get(path + name, (c) => sent(sendFile(c.env.outgoing, name)))
  if (path !== '/') for (const near of ['/', path.slice(0, -1)]) app.get(near, (c) => c.redirect(path))

  async function sendMetrics({ incoming, outgoing }: HttpBindings): Promise<void> {
    const { visitor } = await askingOf(incoming, outgoing)
    if (visitor === undefined || !(await sightOf(visitor)).isWhole) throw metricsRefusal(context)
    await sendText(outgoing, METRICS_TYPE, offer.metrics())
  }
  app.get(`${path}metrics`, ({ env }) => sent(sendMetrics(env)))
  // A browser sends its cookie only to addresses below api/.
  app.get(`${path}api/metrics`, ({ env }) => {
    checkOrigin(settings, env.incoming)
    return sent(sendMetrics(env))
  })

  const { signOn } = offer.sessions
  for (const [name, navigate] of signOn ? signOnRoutes(context, offer, signOn) : [])
    app.get(`${path}api/${name}`, ({ env }) => sent(askingOf(env.incoming, env.outgoing).then(navigate)))

  app.on(['GET', 'POST'], `${path}api/:name`, async (c) => {
    const { incoming, outgoing } = c.env
    const name = c.req.param('name')
    checkOrigin(settings, incoming)
    const [handler, session] = [handlers.get(name), ofSession.get(name)]
    if (handler === undefined && session === undefined) throw noSuchCall(name, offer.failed)
    const method = handler?.call.kind === 'download' ? 'GET' : 'POST'
    if (incoming.method !== method)
      throw new Refusal('invalid', `The call ${name} needs the method ${method}.`)
    const most =
      MOST_BYTES[handler === undefined ? 'session' : RIGHTS[handler.call.right].changes ? 'change' : 'view']
    const input = async (): Promise<unknown> =>
      method === 'GET' ? parseJson(c.req.query('input') ?? '') : readJson(incoming, most)
    const asking = { ...(await askingOf(incoming, outgoing)), input }
    return sent(handler === undefined ? session!(asking) : offer.calls.answer(handler, asking))
  })
  return listenerOf(app)
}

/** For `self.metricsListener`, which has no login and no page. */
export function metricsRoutes(context: Context, offer: Offer): RequestListener {
  const app = appOf(context, offer, ['/health'])
  app.get('/metrics', (c) => sent(sendText(c.env.outgoing, METRICS_TYPE, offer.metrics())))
  return listenerOf(app)
}

/** The console is healthy while the cluster is down. A restart would not help, and would delay the alerts. */
function appOf(context: Context, offer: Offer, healthPaths: string[]): App {
  const app: App = new Hono()
  app.on('GET', healthPaths, ({ env: { outgoing } }) => {
    const { check = [], read } = Object.groupBy(offer.failures?.() ?? [], ({ verb }) => verb)
    const failed = [...offer.failed, ...check.map(({ name }) => `the check of ${name}`)]
    const unread = read?.map(({ name }) => name)
    outgoing.statusCode = failed.length === 0 ? 200 : 503
    return sent(sendJson(outgoing, { status: failed.length === 0 ? 'UP' : 'DOWN', failed, unread }))
  })
  const message = `Nothing is at this address. The web UI is at ${context.settings.web.path}`
  app.notFound((c) => sent(sendFailure(c.env.outgoing, { code: 'missing', message })))
  app.onError((error, c) => sent(sendFailure(c.env.outgoing, failureOf(context, error, c.req.path))))
  return app
}

function listenerOf(app: App): RequestListener {
  const listener = getRequestListener(
    // hono answers HEAD with a copy of the answer to GET, which has been sent already.
    async (request, env) => {
      const answer = await app.fetch(request, env)
      return env.outgoing.headersSent ? RESPONSE_ALREADY_SENT : answer
    },
    { overrideGlobalObjects: false },
  )
  return (request, response) => {
    for (const [name, value] of HEADERS) response.setHeader(name, value)
    void listener(request, response)
  }
}

async function sent(sending: Promise<void>): Promise<Response> {
  await sending
  return RESPONSE_ALREADY_SENT
}

async function sendFile(response: ServerResponse, name: string): Promise<void> {
  const { etag, plain, gzipped } = await pageFile(name)
  response.setHeader('Content-Type', `${PAGE_FILES.get(name)!.type}; charset=utf-8`)
  response.setHeader('Cache-Control', 'no-cache').setHeader('ETag', etag)
  if (response.req.headers['if-none-match']?.includes(etag)) response.writeHead(304).end()
  else if (takesGzip(response)) response.setHeader('Content-Encoding', 'gzip').end(gzipped)
  else response.end(plain)
}

function metricsRefusal({ settings, kafka }: Context): Refusal {
  const forPrometheus = {
    hosts: 'Give it a port of its own with monitoring.from in cluster.yaml: docs/monitoring.md',
    local: `Let it scrape a second console, which everybody on this machine can view: npm run ui -- ${toolOptions(toolTargetOf(kafka))} --anonymous viewer`,
    other:
      'To let everybody view the web UI and its metrics, use --anonymous viewer, or web.anonymous in the file of --settings.',
  }[settings.place]
  return new Refusal(
    'forbidden',
    'These metrics name all topics and groups. Log in to the web UI as a user who may see them all, ' +
      `then open api/metrics below its address. Prometheus cannot log in. ${forPrometheus}`,
  )
}

function noSuchCall(name: string, failed: readonly string[]): Refusal {
  const why =
    failed.length > 0
      ? `These of its parts could not start: ${failed.join(', ')}. Its log says why.`
      : 'If it was upgraded, load the page again.'
  return new Refusal('missing', `The console has no call ${name.slice(0, 100)}. ${why}`)
}
