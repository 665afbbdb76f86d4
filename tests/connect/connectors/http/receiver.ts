/** An HTTP server on the loopback, whose answers a test chooses. */
import { once } from 'node:events'
import http, { type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import https, { type ServerOptions } from 'node:https'
import type { AddressInfo } from 'node:net'

export interface Received {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

export interface Receiver {
  readonly url: string
  readonly requests: Received[]
  /** Returns a status, or answers by itself, or never. */
  answer: (request: Received, response: ServerResponse) => unknown
  stop(): void
}

export async function startReceiver(tls?: ServerOptions): Promise<Receiver> {
  const server: http.Server = tls ? https.createServer(tls) : http.createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const receiver: Receiver = {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: [],
    answer: () => 200,
    stop: () => server.close().closeAllConnections(),
  }
  server.on('request', (request, response) => {
    const received = { method: request.method!, path: request.url!, headers: request.headers, body: '' }
    request.setEncoding('utf8').on('data', (text: string) => (received.body += text))
    request.on('end', () => {
      receiver.requests.push(received)
      const status = receiver.answer(received, response)
      if (typeof status === 'number') response.writeHead(status).end()
    })
  })
  return receiver
}
