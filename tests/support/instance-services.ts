/**
 * Stand-ins for EC2's metadata service (version 2) and AWS KMS, in one HTTP server on loopback. KMS takes only the
 * credentials that the metadata service gives out, and hides nothing. The file imports only parts of Node, so that a test
 * host can run it.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'

const ROLES = '/latest/meta-data/iam/security-credentials/'
const SESSION = 'token-of-the-session'

type Answer = readonly [status: number, body: string]

export class InstanceServices {
  credentials = { AccessKeyId: 'ASIAROLE', SecretAccessKey: 'planted/secret', Token: 'planted+token==' }
  /** The next calls get these answers, by their paths. */
  readonly faults: [path: RegExp, answer: Answer][] = []
  readonly #server = createServer((request, response) => {
    void this.#answer(request).then(([status, body]) => response.writeHead(status).end(body))
  })

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async start(port = 0): Promise<void> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening')
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    const { method, url = '', headers } = request
    if (this.faults[0]?.[0].test(url) === true) return this.faults.shift()![1]
    if (method === 'POST') return this.#kms(request)
    if (method === 'PUT' && url === '/latest/api/token')
      return 'x-aws-ec2-metadata-token-ttl-seconds' in headers ? [200, SESSION] : [400, '']
    if (headers['x-aws-ec2-metadata-token'] !== SESSION) return [401, '']
    if (url === ROLES) return [200, 'nodes']
    return url === `${ROLES}nodes` ? [200, JSON.stringify(this.credentials)] : [404, '']
  }

  async #kms(request: IncomingMessage): Promise<Answer> {
    const { Plaintext, CiphertextBlob } = (await json(request)) as Record<string, string>
    if (request.headers['x-amz-security-token'] !== this.credentials.Token)
      return [400, JSON.stringify({ __type: 'UnrecognizedClientException' })]
    const KeyId = 'arn:aws:kms:eu-central-1:111122223333:key/one'
    return [200, JSON.stringify({ KeyId, CiphertextBlob: Plaintext, Plaintext: CiphertextBlob })]
  }
}
