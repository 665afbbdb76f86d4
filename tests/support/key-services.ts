/** Stand-ins for Vault's Transit engine and AWS KMS, in one HTTP server on loopback. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'

export const VAULT_TOKEN = 'hvs.planted-token-of-vault'
export const kmsArn = (region: string, key = ''): string => `arn:aws:kms:${region}:111122223333:key/${key}`

type Asked = Readonly<Record<string, string>>
type Answer = readonly [status: number, body: object]

export class KeyServices {
  /** The latest version of each key in Vault. */
  readonly vaultKeys = new Map<string, number>()
  /** The key that each alias of KMS stands for. */
  readonly aliases = new Map<string, string>()
  /** What KMS answers in these regions, whatever the call is. */
  readonly regionErrors = new Map<string, string>()
  readonly calls: { readonly url: string; readonly headers: IncomingHttpHeaders }[] = []
  /** Answers all calls instead of the services. With 'silence', calls get no answer. */
  outage: Answer | 'silence' | undefined
  /** Each ciphertext with its plaintext, and with what it is bound to. */
  readonly #secrets = new Map<string, { readonly plaintext: string; readonly boundTo: string }>()
  readonly #server = createServer((request, response) => {
    void this.#answer(request).then((answer) => {
      if (answer !== 'silence') response.writeHead(answer[0]).end(JSON.stringify(answer[1]))
    })
  })

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  async #answer(request: IncomingMessage): Promise<Answer | 'silence'> {
    const { url = '', headers } = request
    const asked = (await json(request)) as Asked
    this.calls.push({ url, headers })
    return this.outage ?? (url === '/' ? this.#kms(headers, asked) : this.#vault(url, headers, asked))
  }

  #vault(url: string, headers: IncomingHttpHeaders, asked: Asked): Answer {
    if (headers['x-vault-token'] !== VAULT_TOKEN) return [403, { errors: ['permission denied'] }]
    const [, action, name = ''] = /^\/v1\/transit\/(\w+)\/(.+)$/.exec(url) ?? []
    const version = this.vaultKeys.get(name)
    if (version === undefined) return [400, { errors: ['encryption key not found'] }]
    if (action === 'encrypt')
      return [200, { data: { ciphertext: this.#hide(`vault:v${version}:`, asked['plaintext']!, name) } }]
    const found = this.#secrets.get(asked['ciphertext']!)
    if (found?.boundTo === name) return [200, { data: { plaintext: found.plaintext } }]
    return [400, { errors: ['cipher: message authentication failed'] }]
  }

  #kms(headers: IncomingHttpHeaders, asked: Asked): Answer {
    // Like KMS, it knows only the ARNs of the region for which the call is signed.
    const region = /\/([\w-]+)\/kms\//.exec(headers.authorization!)![1]!
    if (this.regionErrors.has(region)) return [400, { __type: this.regionErrors.get(region) }]
    const key = asked['KeyId']!.startsWith(kmsArn(region))
      ? asked['KeyId']!.slice(kmsArn(region).length)
      : this.aliases.get(asked['KeyId']!)
    if (key === undefined) return [400, { __type: 'NotFoundException' }]
    const boundTo = `${key} ${JSON.stringify(asked['EncryptionContext'])}`
    if (headers['x-amz-target'] === 'TrentService.Encrypt')
      return [
        200,
        { KeyId: kmsArn(region, key), CiphertextBlob: this.#hide('', asked['Plaintext']!, boundTo) },
      ]
    const found = this.#secrets.get(asked['CiphertextBlob']!)
    if (found?.boundTo === boundTo) return [200, { Plaintext: found.plaintext }]
    return [400, { __type: 'InvalidCiphertextException' }]
  }

  #hide(prefix: string, plaintext: string, boundTo: string): string {
    const ciphertext = `${prefix}${randomBytes(48).toString('base64')}`
    this.#secrets.set(ciphertext, { plaintext, boundTo })
    return ciphertext
  }
}
