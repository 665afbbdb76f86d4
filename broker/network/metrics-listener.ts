/** Serves the metrics over HTTP at `metrics.listener`: GET /metrics, in Prometheus' text format, and nothing else. */
import { rmSync } from 'node:fs'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { MetricsAddress } from '../config/metrics-address.ts'
import { http } from '../../common/runtime/http.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { METRICS_CONTENT_TYPE, type Metrics } from '../../common/runtime/metrics.ts'
import { ListenError, whyNotListening } from './listen-error.ts'

const PATH = '/metrics'
const REQUEST_TIMEOUT_MS = 5_000
/** Prometheus needs one connection, people with curl a few more. */
const MAX_CONNECTIONS = 20

/** A port, or the path of a unix socket. */
type Address = MetricsAddress | string

export class MetricsListener {
  readonly #address: Address
  readonly #metrics: Metrics
  readonly #logger: Logger
  readonly #server: Server

  constructor(address: Address, metrics: Metrics, logger: Logger) {
    this.#address = address
    this.#metrics = metrics
    this.#logger = logger
    const limits = { requestTimeout: REQUEST_TIMEOUT_MS, headersTimeout: REQUEST_TIMEOUT_MS }
    this.#server = http.createServer(limits, (request, response) => this.#answer(request, response))
    this.#server.maxConnections = MAX_CONNECTIONS
  }

  /** "http://host:port/metrics", with the port that the listener is bound to. */
  get url(): string {
    if (typeof this.#address === 'string') return `unix:${this.#address}`
    const { port } = this.#server.address() as AddressInfo
    const { host } = this.#address
    return `http://${host.includes(':') ? `[${host}]` : host}:${port}${PATH}`
  }

  /** Binds exactly the configured address. Rejects with ListenError. */
  async open(): Promise<void> {
    const address = this.#address
    const isSocket = typeof address === 'string'
    const name = isSocket ? address : `${address.host}:${address.port}`
    // A broker that was killed leaves its socket.
    if (isSocket) rmSync(address, { force: true })
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', (error: NodeJS.ErrnoException) => {
        reject(
          new ListenError(`metrics.listener: cannot listen on ${name}: ${whyNotListening(error)}`, {
            cause: error,
          }),
        )
      })
      this.#server.listen(
        isSocket ? { path: address, readableAll: true, writableAll: true } : address,
        resolve,
      )
    })
    this.#server.removeAllListeners('error')
    this.#server.on('error', (error) => this.#logger.error({ err: error }, 'serving the metrics failed'))
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const path = request.url?.split('?')[0]
    if (path !== PATH) return refuse(response, 404, `there is only ${PATH} here`)
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD')
      return refuse(response, 405, `${request.method} is not served; GET is`)
    }
    try {
      const text = this.#metrics.text()
      response.writeHead(200, {
        'content-type': METRICS_CONTENT_TYPE,
        'content-length': Buffer.byteLength(text),
      })
      response.end(request.method === 'GET' ? text : undefined)
    } catch (error) {
      this.#logger.error({ err: error }, 'the metrics cannot be read')
      refuse(response, 500, 'the metrics cannot be read; the log of the broker says why')
    }
  }

  /** Closes at once, without finishing requests. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => {
      this.#server.close(resolve)
    })
    this.#server.closeAllConnections()
    await closed
  }
}

function refuse(response: ServerResponse, status: number, reason: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' })
  response.end(`${reason}\n`)
}
