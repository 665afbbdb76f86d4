/**
 * A master key in AWS KMS. The user needs kms:Encrypt and kms:Decrypt. Credentials come from a file or from the
 * environment, never from the instance's metadata.
 *
 * KMS keeps the versions of one key by itself. So the version here is the key's ARN, which changes when an alias is
 * moved to another key.
 *
 * KMS knows an ARN only in the region that the ARN names. A multi-Region key has a replica with an ARN of its own in
 * other regions, and each replica decrypts what another has encrypted.
 */
import { withoutHashComments } from '../../common/runtime/text-file.ts'
import {
  type AwsLogin,
  hostAtAws,
  loginInEnvironment,
  loginInFile,
  signed,
} from '../../common/security/aws.ts'
import { string } from '../metadata/json-values.ts'
import { post, type Reply, type ServiceOptions, textOf, urlOf } from './key-service.ts'
import { type MasterKey, MasterKeyLostError, type Wrapping } from './master-key.ts'

/** A key that is disabled, or waits for its deletion, can come back. */
const LOST = new Set(['NotFoundException', 'InvalidCiphertextException', 'IncorrectKeyException'])

const ARN = /^(arn:[\w-]+:kms:)([^:]+)(:.*)$/

/** A region, and the name by which KMS knows a key there. */
interface Place {
  readonly region: string
  readonly key: string
}

export class AwsKms implements MasterKey {
  /** A key id, an alias, or the ARN of either. */
  readonly #key: string
  readonly #options: ServiceOptions

  constructor(key: string, options: ServiceOptions) {
    this.#key = key
    this.#options = options
  }

  async wrap(secret: Buffer, topicId: string): Promise<Wrapping> {
    const reply = await this.#call('Encrypt', this.#key, topicId, {
      Plaintext: secret.toString('base64'),
    })
    return {
      masterVersion: string(reply['KeyId'], 'KeyId in the reply of KMS'),
      ciphertext: string(reply['CiphertextBlob'], 'CiphertextBlob in the reply of KMS'),
    }
  }

  async unwrap({ masterVersion, ciphertext }: Wrapping, topicId: string): Promise<Buffer> {
    const reply = await this.#call('Decrypt', masterVersion, topicId, { CiphertextBlob: ciphertext })
    return Buffer.from(string(reply['Plaintext'], 'Plaintext in the reply of KMS'), 'base64')
  }

  /** The key is lost only if every place says so. */
  async #call(action: string, key: string, topicId: string, asked: object): Promise<Reply['body']> {
    const errors: unknown[] = []
    for (const place of this.#placesOf(key)) {
      try {
        return await this.#callAt(place, action, { ...asked, EncryptionContext: { topicId } })
      } catch (error) {
        errors.push(error)
      }
    }
    throw errors.find((error) => !(error instanceof MasterKeyLostError)) ?? errors[0]
  }

  async #callAt({ region, key }: Place, action: string, asked: object): Promise<Reply['body']> {
    const { config, clock } = this.#options
    const address = addressOfKms(region)
    const unsigned = {
      url: urlOf(config.get('encryption.aws.url') ?? address, '/'),
      headers: { 'content-type': 'application/x-amz-json-1.1', 'x-amz-target': `TrentService.${action}` },
      body: JSON.stringify({ KeyId: key, ...asked }),
    }
    const call = signed(unsigned, this.#login(), { region, service: 'kms', nowMs: clock.now() })
    const { status, body } = await post(call, this.#options)
    if (status === 200) return body
    // The message of the reply may quote the request with its session token, so only the type is shown.
    const type = typeof body['__type'] === 'string' ? body['__type'].split('#').at(-1)! : `status ${status}`
    const message = `AWS KMS answers ${action} for ${key} with ${type}`
    throw LOST.has(type) ? new MasterKeyLostError(message) : new Error(message)
  }

  /** In the order in which they are asked. */
  #placesOf(key: string): Place[] {
    const { config, environment } = this.#options
    const own = config.get('encryption.aws.region') ?? environment['AWS_REGION']
    const [, before, region, after = ''] = ARN.exec(key) ?? []
    if (region === undefined) return [{ region: own ?? '', key }]
    const mayHaveReplica = after.includes(':key/mrk-') && own !== undefined && own !== region
    return [...(mayHaveReplica ? [{ region: own, key: `${before}${own}${after}` }] : []), { region, key }]
  }

  #login(): AwsLogin {
    const text = textOf('encryption.aws.login.file', this.#options, withoutHashComments)
    const login = text === undefined ? loginInEnvironment(this.#options.environment) : loginInFile(text)
    if (login !== undefined) return login
    throw new Error(
      'there are no credentials for AWS. Set encryption.aws.login.file to a file whose profile [default] has ' +
        'aws_access_key_id and aws_secret_access_key',
    )
  }
}

/** The public address of KMS. Throws if `region` is not the name of a region, because it becomes part of a host's name. */
export function addressOfKms(region: string): string {
  const host = hostAtAws('kms', region)
  if (host !== undefined) return `https://${host}`
  throw new Error(
    'set encryption.aws.region in server.properties of every broker, to a region such as eu-west-1',
  )
}
