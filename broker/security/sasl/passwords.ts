/**
 * The mechanisms that use passwords: SCRAM (RFC 5802) and PLAIN (RFC 4616). Both check against the SCRAM credentials,
 * so there is one set of users.
 *
 * A login as an unknown user runs against a decoy credential. It has the same steps, time and error as a login with a
 * wrong password.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import type { MetadataImage } from '../../metadata/image.ts'
import { QueueFullError } from '../../../common/runtime/queue.ts'
import {
  credentialFrom,
  isPassword,
  isProof,
  MIN_ITERATIONS,
  saltPassword,
  SCRAM_MECHANISMS,
  type ScramCredential,
  type ScramMechanism,
  serverSignature,
  unescapeName,
} from '../../../common/security/scram.ts'
import { credentialOf } from '../credentials.ts'
import type { LoginLimits } from '../login-limits.ts'
import type { Tokens } from '../tokens.ts'
import {
  checkAuthorizationId,
  LoginError,
  LoginUnavailableError,
  type Proof,
  type Step,
} from './mechanism.ts'

const MAX_MESSAGE_BYTES = 4096
/** The client gets one text for all reasons, so that it does not learn which users exist. */
const INVALID = 'Invalid username or password'
/** Kafka has no channel binding, so the header begins with n or y. */
const CLIENT_FIRST = /^([ny],(?:a=([^,]*))?,)(n=([^,]+),r=([^,]+)((?:,[^,]*)*))$/
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]*)(?:,[^,]*)*),p=([^,]*)$/
const STRONGEST_FIRST = ['SCRAM-SHA-512', 'SCRAM-SHA-256'] as const
/** A decoy looks like the credential of one of the first users. */
const MAX_MODELS = 20

export interface PasswordsOptions {
  readonly metadata: { readonly image: Pick<MetadataImage, 'credentials'> }
  readonly decoySecret: () => string
  readonly tokens: Pick<Tokens, 'valid' | 'credentialOf'>
  readonly limits: LoginLimits
}

/** A name that a client has claimed. */
interface Account {
  readonly credential: ScramCredential
  /** The result if the client knows the password. A decoy has none. */
  readonly proof?: Proof
  /** For the audit log, if the login fails. */
  readonly failure: string
}

export class Passwords {
  readonly #options: PasswordsOptions
  readonly #key = randomBytes(32)
  /** A keyed hash of each password that PLAIN has found right. It saves the slow hash at the next login. */
  readonly #remembered = new WeakMap<ScramCredential, Buffer>()

  constructor(options: PasswordsOptions) {
    this.#options = options
  }

  /**
   * `brokers`: the login that brokers use on this listener. It counts while the cluster has no password for that user,
   * so that a new cluster can start.
   */
  async scram(mechanism: ScramMechanism, brokers?: { user: string; password: string }): Promise<Step> {
    const ofBrokers = brokers && (await this.#configured(brokers.user, brokers.password, mechanism))
    return async (message) => {
      const first = CLIENT_FIRST.exec(textOf(message))
      if (first === null) throw new LoginError(`this is not the first message of ${mechanism}`)
      const [, header = '', authorizationId = '', firstBare, name = '', clientNonce, extensions = ''] = first
      const user = unescapeName(name)
      checkAuthorizationId(unescapeName(authorizationId), user)
      const { credential, proof, failure } = /,tokenauth=true(,|$)/i.test(extensions)
        ? await this.#ofToken(user, mechanism)
        : this.#ofUser(user, mechanism, user === brokers?.user ? ofBrokers : undefined)
      const nonce = `${clientNonce}${randomBytes(16).toString('hex')}`
      const serverFirst = `r=${nonce},s=${credential.salt.toString('base64')},i=${credential.iterations}`
      const next: Step = (final) => {
        const [, finalBare, binding, sentNonce, sentProof = ''] = CLIENT_FINAL.exec(textOf(final)) ?? []
        // librdkafka before 2.6.1 puts its own nonce in front again.
        const hasNonce = sentNonce === nonce || sentNonce === `${clientNonce}${nonce}`
        if (!hasNonce || binding !== Buffer.from(header).toString('base64'))
          throw new LoginError(`the final message of ${mechanism} does not belong to this login`, user)
        const signed = `${firstBare},${serverFirst},${finalBare}`
        if (!isProof(mechanism, credential, signed, Buffer.from(sentProof, 'base64')) || proof === undefined)
          throw new LoginError(failure, user, INVALID)
        const signature = serverSignature(mechanism, credential, signed).toString('base64')
        return { reply: Buffer.from(`v=${signature}`), proof }
      }
      return { reply: Buffer.from(serverFirst), next }
    }
  }

  /** `listed`: passwords by user, from the JAAS options. `onlyListed`: the cluster's users cannot log in. */
  plain(listed: ReadonlyMap<string, string>, onlyListed: boolean): Step {
    const namesFromJava = new Map(Array.from(listed.keys(), (name) => [asJavaReads(name), name]))
    return async (message, { clientHost, signal }) => {
      const [authorizationId = '', user, password, ...rest] = textOf(message).split('\0')
      if (!user || !password || rest.length > 0)
        throw new LoginError('a message of PLAIN must contain a user name and a password')
      checkAuthorizationId(authorizationId, user)
      const check = async (): Promise<Proof> => {
        if (signal.aborted)
          throw new LoginUnavailableError('the connection closed before the password was checked')
        const expected = listed.get(user)
        if (expected !== undefined && this.#isSame(expected, password))
          return passwordProof(user, () => undefined)
        const meant = namesFromJava.get(user)
        if (meant !== undefined && this.#isSame(asJavaReads(listed.get(meant)!), password))
          return passwordProof(meant, () => undefined)
        const mechanism = this.#mechanismOf(user)
        const { credential, proof, failure } =
          expected === undefined && !onlyListed
            ? this.#ofUser(user, mechanism)
            : this.#decoy(user, mechanism, expected === undefined ? 'unknown user' : 'wrong password')
        if ((await this.#isPassword(mechanism, credential, password)) && proof !== undefined) return proof
        throw new LoginError(failure, user, INVALID)
      }
      try {
        return { reply: Buffer.alloc(0), proof: await this.#options.limits.hash(clientHost, check) }
      } catch (error) {
        throw error instanceof QueueFullError
          ? new LoginUnavailableError('too many logins are waiting')
          : error
      }
    }
  }

  async #isPassword(
    mechanism: ScramMechanism,
    credential: ScramCredential,
    password: string,
  ): Promise<boolean> {
    const hashed = this.#hashed(password)
    const remembered = this.#remembered.get(credential)
    if (remembered !== undefined && timingSafeEqual(remembered, hashed)) return true
    if (!(await isPassword(mechanism, credential, password))) return false
    this.#remembered.set(credential, hashed)
    return true
  }

  #isSame(expected: string, password: string): boolean {
    return timingSafeEqual(this.#hashed(expected), this.#hashed(password))
  }

  #hashed(password: string): Buffer {
    return createHmac('sha256', this.#key).update(password).digest()
  }

  /** The credential against which PLAIN checks the user. */
  #mechanismOf(user: string): ScramMechanism {
    const { credentials } = this.#options.metadata.image
    const own = credentials.get(user) ?? credentials.values().next().value
    return STRONGEST_FIRST.find((mechanism) => own?.has(mechanism)) ?? STRONGEST_FIRST[0]
  }

  #ofUser(user: string, mechanism: ScramMechanism, configured?: ScramCredential): Account {
    const { metadata } = this.#options
    const present = (): ScramCredential | undefined =>
      credentialOf(metadata.image, user, mechanism) ?? configured
    const credential = present()
    if (credential === undefined) {
      const exists = metadata.image.credentials.has(user)
      return this.#decoy(
        user,
        mechanism,
        exists ? `the user has no password for ${mechanism}` : 'unknown user',
      )
    }
    const proof = passwordProof(user, () => {
      const now = present()
      if (now === undefined) return 'the password was removed'
      return now === credential || now.storedKey.equals(credential.storedKey)
        ? undefined
        : 'the password was changed'
    })
    return { credential, proof, failure: 'wrong password' }
  }

  async #ofToken(id: string, mechanism: ScramMechanism): Promise<Account> {
    const { tokens } = this.#options
    const ended = 'the delegation token has expired or does not exist'
    const credential = await tokens.credentialOf(id, mechanism)
    const token = tokens.valid(id)
    // With the decoy of the bare name, a client could compare it with the salt of a user of that name.
    if (credential === undefined || token === undefined) return this.#decoy(id, mechanism, ended, 'token')
    const proof: Proof = {
      identity: { user: token.owner, provenBy: 'token', isBroker: false },
      expiresAtMs: token.expiresMs,
      whyRevoked: () => (tokens.valid(id) === undefined ? ended : undefined),
    }
    return { credential, proof, failure: 'wrong password for the delegation token' }
  }

  async #configured(user: string, password: string, mechanism: ScramMechanism): Promise<ScramCredential> {
    const { salt, iterations } = this.#decoy(user, mechanism, '').credential
    return credentialFrom(
      mechanism,
      await saltPassword(mechanism, password, salt, iterations),
      salt,
      iterations,
    )
  }

  /** The salt must be the same on all brokers and after restarts, and no client may be able to compute it. */
  #decoy(name: string, mechanism: ScramMechanism, failure: string, kind: 'user' | 'token' = 'user'): Account {
    const { credentials } = this.#options.metadata.image
    const model = credentials
      .values()
      .take(MAX_MODELS)
      .find((own) => own.has(mechanism))
      ?.get(mechanism)
    const bytes = createHash('shake256', { outputLength: model?.salt.length ?? 32 })
      .update(`${this.#options.decoySecret()} ${mechanism} ${kind} ${name}`)
      .digest()
    // Kafka's own tools make salts of digits and small letters.
    const isText = /^[\da-z]+$/.test(model?.salt.toString() ?? '')
    const salt = isText ? Buffer.from(Array.from(bytes, (byte) => (byte % 36).toString(36)).join('')) : bytes
    const key = Buffer.alloc(SCRAM_MECHANISMS[mechanism].bytes)
    const iterations = model?.iterations ?? MIN_ITERATIONS
    return { credential: { salt, iterations, storedKey: key, serverKey: key }, failure }
  }
}

/**
 * Java reads a properties file as Latin-1, also if it is saved as UTF-8. Kafka's broker and its clients then agree on
 * the same wrong text, so such clients must get in here too.
 */
function asJavaReads(text: string): string {
  return Buffer.from(text).toString('latin1')
}

function passwordProof(user: string, whyRevoked: Proof['whyRevoked']): Proof {
  return { identity: { user, provenBy: 'password', isBroker: false }, whyRevoked }
}

function textOf(message: Buffer): string {
  if (message.length > MAX_MESSAGE_BYTES)
    throw new LoginError(`the message has more than ${MAX_MESSAGE_BYTES} bytes`)
  return message.toString()
}
