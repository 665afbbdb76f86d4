/** A master key in the Transit engine of Vault or OpenBao. The token needs `update` on encrypt/NAME and decrypt/NAME. */
import { pemBlocks } from '../../common/runtime/text-file.ts'
import { object, string } from '../metadata/json-values.ts'
import { post, type ServiceOptions, textOf, urlOf } from './key-service.ts'
import { type MasterKey, MasterKeyLostError, type Wrapping } from './master-key.ts'

/** Vault answers this for a key that does not exist, for a version that it no longer accepts, and for a wrong key. */
const BAD_REQUEST = 400
/** To encrypt with a key that does not exist would create it, so Vault answers that with a lack of rights. */
const FORBIDDEN = 403

export class VaultTransit implements MasterKey {
  readonly #name: string
  readonly #options: ServiceOptions

  constructor(name: string, options: ServiceOptions) {
    this.#name = name
    this.#options = options
  }

  async wrap(secret: Buffer): Promise<Wrapping> {
    const data = await this.#call('encrypt', { plaintext: secret.toString('base64') })
    const ciphertext = string(data['ciphertext'], "ciphertext in Vault's reply")
    // It begins like vault:v3:
    return { masterVersion: ciphertext.split(':')[1] ?? '', ciphertext }
  }

  async unwrap({ ciphertext }: Wrapping): Promise<Buffer> {
    const data = await this.#call('decrypt', { ciphertext })
    return Buffer.from(string(data['plaintext'], "plaintext in Vault's reply"), 'base64')
  }

  async #call(action: 'encrypt' | 'decrypt', asked: object): Promise<Readonly<Record<string, unknown>>> {
    const { config, environment } = this.#options
    const address = config.get('encryption.vault.url') ?? environment['VAULT_ADDR']
    if (!address) throw new Error('set encryption.vault.url in server.properties of every broker')
    const url = urlOf(address, `/v1/${config.get('encryption.vault.mount')}/${action}/${this.#name}`)
    const token = this.#token()
    const headers = { 'content-type': 'application/json', 'x-vault-token': token }
    const trust = textOf('encryption.vault.truststore.location', this.#options, pemBlocks)
    const { status, body } = await post({ url, headers, body: JSON.stringify(asked), trust }, this.#options)
    if (status === 200) return object(body['data'], "data in Vault's reply")
    const errors = JSON.stringify(body['errors'] ?? [])
      .replaceAll(token, '(hidden)')
      .slice(0, 200)
    const advice =
      status === FORBIDDEN
        ? `. Check that the key ${this.#name} exists, and that the token is valid and may update this path`
        : ''
    const message = `Vault answers ${url.pathname} with status ${status} ${errors}${advice}`
    throw status === BAD_REQUEST ? new MasterKeyLostError(message) : new Error(message)
  }

  #token(): string {
    const { config, environment } = this.#options
    const token =
      textOf('encryption.vault.token.file', this.#options)?.trim() ??
      config.get('encryption.vault.auth.token') ??
      environment['VAULT_TOKEN']
    if (token) return token
    throw new Error('there is no token for Vault. Set encryption.vault.token.file to a file that has one')
  }
}
