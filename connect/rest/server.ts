/** Serves the REST API at the worker's listeners. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { TlsOptions } from 'node:tls'

import { readBody, TooLongError } from '../../common/http/body.ts'
import { type HttpServer, serve, type ServerTls } from '../../common/http/server.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { decodeText, EncodingError } from '../../common/runtime/text-file.ts'
import { configOf, jsonOf } from '../config/connector-file.ts'
import type { Listener, WorkerConfig } from '../config/worker-config.ts'
import { jsonText } from '../convert/json-text.ts'
import type { Value } from '../plugin/data.ts'
import { settingsOf } from '../plugin/read-settings.ts'
import { type Properties, setting } from '../plugin/settings.ts'
import { messageOf } from '../tasks/order.ts'
import type { Loggers } from '../worker/loggers.ts'
import { Refusal } from '../worker/worker-parts.ts'
import { checkHost, checkLocalUser, checkLogin, checkOrigin, loginsIn } from './guards.ts'
import { type Answer, dispatch, type Routes } from './routes.ts'

const MAX_BODY_BYTES = 2 ** 20
const MAX_CONNECTIONS = 256
const STARTING = 'The worker is still starting. Its log says what it waits for.'

export class RestServer {
  /** Undefined while the worker starts. */
  routes: Routes | undefined
  readonly #config: WorkerConfig
  readonly #servers: HttpServer[] = []
  readonly #tls: ServerTls

  constructor(config: WorkerConfig, loggers?: Loggers, clock = systemClock) {
    const { properties } = config
    this.#config = config
    this.#tls = {
      files: ['keystore', 'truststore'].flatMap(
        (store) => properties[`${prefixOf(properties)}ssl.${store}.location`]?.trim() ?? [],
      ),
      clock,
      load: () => tlsOf(properties),
      onRenewed: () => loggers?.say('INFO', 'The REST API has loaded its changed certificates.'),
      onUnusable: (error) =>
        loggers?.say('ERROR', `The REST API keeps its previous certificates: ${messageOf(error)}`),
    }
  }

  /** Resolves with the listeners and their real ports. */
  async open(): Promise<Listener[]> {
    const { listeners, settings } = this.#config
    if (settings['rest.users.file'] !== undefined) loginsIn(settings['rest.users.file'])
    const opened = []
    for (const listener of listeners) {
      const { host, port, hasTls } = listener
      const options = { maxConnections: MAX_CONNECTIONS, tls: hasTls ? this.#tls : undefined }
      const routes: RequestListener = (request, response) => void this.#serve(listener, request, response)
      const server = await serve({ host: host || undefined, port }, options, routes).catch(
        (error: NodeJS.ErrnoException) => {
          if (error.syscall === undefined) throw error
          const why =
            error.code === 'EADDRINUSE'
              ? 'another program has this port. Stop it if it is an earlier run of this worker'
              : error.message
          throw new ConfigError(
            `The REST API cannot listen on ${host}:${port}: ${why}. Or set another address, such as listeners=http://127.0.0.1:${port + 1}.`,
          )
        },
      )
      this.#servers.push(server)
      opened.push({ ...listener, port: server.port })
    }
    return opened
  }

  close(): void {
    for (const server of this.#servers) void server.close()
  }

  async #serve(listener: Listener, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const send = ([status, body, headers]: Answer): void => {
      const text = body === undefined || typeof body === 'string' ? body : jsonText(body as Value)
      response
        .writeHead(status, {
          ...(text && { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(text) }),
          ...headers,
        })
        .end(text)
    }
    try {
      send(await this.#answer(listener, request, response))
    } catch (error) {
      const isBadRequest = error instanceof ConfigError || error instanceof EncodingError
      const status = error instanceof Refusal ? error.status : isBadRequest ? 400 : 500
      send([status, { error_code: status, message: messageOf(error) }])
    }
  }

  async #answer(listener: Listener, request: IncomingMessage, response: ServerResponse): Promise<Answer> {
    const { settings } = this.#config
    const { pathname, searchParams: query } = new URL(`http://worker${request.url}`)
    checkHost(settings, listener, request)
    checkOrigin(settings, request, response)
    if (request.method === 'OPTIONS') return [204]
    if (pathname === '/health' && this.routes === undefined)
      return [503, { status: 'starting', message: STARTING }]
    if (settings['rest.users.file'] === undefined) await checkLocalUser(listener, request)
    else if (pathname !== '/health') checkLogin(settings['rest.users.file'], request, response)
    if (this.routes === undefined) throw new Refusal(503, STARTING)
    const body = await bodyOf(request)
    return dispatch(this.routes, request.method!, pathname, {
      query,
      json: () => jsonOf(decodeText(body, 'the request')),
      keys: () => configOf(decodeText(body, 'the request')),
    })
  }
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  try {
    if (Number(request.headers['content-length'] ?? 0) <= MAX_BODY_BYTES)
      return await readBody(request.iterator({ destroyOnReturn: false }), MAX_BODY_BYTES)
  } catch (error) {
    if (!(error instanceof TooLongError)) throw error
  }
  throw new Refusal(413, `The body has more than ${MAX_BODY_BYTES} bytes, which is the limit.`)
}

/** As in Kafka, one key with the prefix makes the server ignore the `ssl.` keys without it. */
function prefixOf(properties: Properties): string {
  return Object.keys(properties).some((key) => key.startsWith('listeners.https.')) ? 'listeners.https.' : ''
}

async function tlsOf(properties: Properties): Promise<TlsOptions> {
  const { readKeystore, readTruststore } = await import('../../common/security/keystores.ts')
  const prefix = prefixOf(properties)
  const stores = {
    get: (key: string) => properties[prefix + key]?.trim() ?? null,
    nameOf: (key: string) => prefix + key,
  }
  const [own, trusted] = await Promise.all([readKeystore(stores), readTruststore(stores)])
  const settings = {
    'ssl.client.auth': setting.choice(['none', 'requested', 'required'], { default: 'none' }),
  }
  const needsCertificate = settingsOf({ settings }, properties, prefix)['ssl.client.auth'] === 'required'
  if (own === undefined)
    throw new ConfigError('An https listener needs listeners.https.ssl.keystore.location.')
  if (needsCertificate && trusted === undefined)
    throw new ConfigError(`${prefix}ssl.client.auth=required needs ${prefix}ssl.truststore.location.`)
  return {
    key: own.key.export({ type: 'pkcs8', format: 'pem' }),
    cert: own.chain.join(''),
    ca: trusted?.map(String),
    requestCert: needsCertificate,
  }
}
