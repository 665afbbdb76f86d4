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
  readonly #polls: Agent

  /** With `certificates`, connections use TLS. The member must have a certificate for its address, and gets ours. */
  constructor(certificates?: CertificateFiles) {
    this.#certificates = certificates
    const pool = (maxSockets: number): Agent =>
      certificates === undefined
        ? new http.Agent({ keepAlive: true, maxSockets })
        : new https.Agent({ keepAlive: true, maxSockets, maxCachedSessions: 0 })
    this.#pool = pool(MAX_SOCKETS_PER_MEMBER)
    this.#polls = pool(Infinity)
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
    return replyTo(this.stream(member, path, AbortSignal.timeout(timeoutMs)), path, body)
  }

  /** Like `ask`, for a frequent call that changes nothing. It keeps its connection, but waits behind no other request. */
  async poll(member: string, path: string, timeoutMs: number): Promise<unknown> {
    const options = { agent: this.#polls, signal: AbortSignal.timeout(timeoutMs) }
    const request = this.#request(member, path, options)
    return replyTo(request, path, {}).catch((error: unknown) => {
      // A member that has started again does not know the connection.
      if (!request.reusedSocket || options.signal.aborted) throw error
      return replyTo(this.stream(member, path, options.signal), path, {})
    })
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
    this.#polls.destroy()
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

async function replyTo(request: ClientRequest, path: string, body: object): Promise<unknown> {
  request.end(JSON.stringify(body))
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const reply = await text(response)
  if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${reply}`)
  return JSON.parse(reply) as unknown
}

/** With TLS, nothing is sent before the member's certificate is verified. */
function isConnected(socket: Socket): boolean {
  return socket instanceof TLSSocket ? socket.authorized : !socket.connecting
}
