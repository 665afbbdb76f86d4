/**
 * Connections to the members of the quorum, with or without TLS. Requests share a pool of connections for each member.
 * A stream has its own connection. TLS sessions are not resumed, so each new connection uses the present certificates.
 */
import { once } from 'node:events'
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { type ConnectionOptions, TLSSocket } from 'node:tls'
import type { CertificateFiles } from '../../../common/runtime/certificate-files.ts'
import { http, https } from '../../../common/runtime/http.ts'

const MAX_SOCKETS_PER_MEMBER = 32

export class EtcdTransport {
  readonly #certificates: CertificateFiles | undefined
  readonly #pool: Agent

  /** With `certificates`, connections use TLS. The member must have a certificate for its address, and gets ours. */
  constructor(certificates?: CertificateFiles) {
    this.#certificates = certificates
    const options = { keepAlive: true, maxSockets: MAX_SOCKETS_PER_MEMBER }
    this.#pool =
      certificates === undefined
        ? new http.Agent(options)
        : new https.Agent({ ...options, maxCachedSessions: 0 })
  }

  /** Creates a POST to `member` ("host:port"). The caller writes the body. */
  post(member: string, path: string, options: RequestOptions = {}): ClientRequest {
    return this.#request(member, path, { ...options, agent: this.#pool })
  }

  /** Like `post`, but on its own connection. */
  stream(member: string, path: string, signal: AbortSignal): ClientRequest {
    return this.#request(member, path, { agent: false, signal })
  }

  /** Makes one call of the JSON gateway on its own connection, without repeating it. Rejects unless the status is 200. */
  async ask(member: string, path: string, body: object, timeoutMs: number): Promise<unknown> {
    const request = this.stream(member, path, AbortSignal.timeout(timeoutMs))
    request.end(JSON.stringify(body))
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const reply = await text(response)
    if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${reply}`)
    return JSON.parse(reply) as unknown
  }

  /** Calls `listener` once, as soon as the member may receive what is written to the request. */
  onConnected(request: ClientRequest, listener: () => void): void {
    request.once('socket', (socket) => {
      if (isConnected(socket)) listener()
      else socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', listener)
    })
  }

  close(): void {
    this.#pool.destroy()
  }

  #request(member: string, path: string, options: RequestOptions): ClientRequest {
    const post = { ...options, method: 'POST' }
    if (this.#certificates === undefined) return http.request(`http://${member}${path}`, post)
    const secured: RequestOptions & Pick<ConnectionOptions, 'secureContext'> = {
      ...post,
      secureContext: this.#certificates.context(),
    }
    return https.request(`https://${member}${path}`, secured)
  }
}

/** With TLS, nothing is sent before the member's certificate is verified. */
function isConnected(socket: Socket): boolean {
  return socket instanceof TLSSocket ? socket.authorized : !socket.connecting
}
