/** A company's outbound proxy. It knows no DNS: each name leads to loopback, so only calls through it reach such a name. */
import { once } from 'node:events'
import http from 'node:http'
import net, { type AddressInfo } from 'node:net'

export interface OutboundProxy {
  readonly url: string
  /** The `host:port` of each request and tunnel. */
  readonly asked: string[]
  stop(): void
}

export async function outboundProxy(address = '127.0.0.1'): Promise<OutboundProxy> {
  const asked: string[] = []
  const server = http.createServer((request, response) => {
    const { host, port, pathname } = new URL(request.url!)
    asked.push(host)
    const { method, headers } = request
    const forward = http.request({ port, path: pathname, host: '127.0.0.1', method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    )
    request.pipe(forward.on('error', () => response.destroy()))
  })
  server.on('connect', ({ url = '' }, client) => {
    asked.push(url)
    const far = net.connect(Number(url.split(':').at(-1)), '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n')
      client.pipe(far).pipe(client)
    })
    far.on('error', () => client.destroy())
    client.on('error', () => far.destroy())
  })
  await once(server.listen(0, address), 'listening')
  const url = `http://${address}:${(server.address() as AddressInfo).port}`
  return { url, asked, stop: () => server.close().closeAllConnections() }
}
