/** The client's side of a login, for connections between brokers, for tools and for tests. It does no I/O itself. */
import { randomBytes } from 'node:crypto'
import { SaslAuthenticate } from '../protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../protocol/apis/sasl-handshake.ts'
import type { Send } from '../protocol/connection-info.ts'
import { errorName, KafkaError } from '../protocol/errors.ts'
import {
  clientProof,
  credentialFrom,
  escapeName,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  saltPassword,
  type ScramMechanism,
  serverSignature,
} from './scram.ts'

export interface PasswordLogin {
  readonly mechanism: 'PLAIN' | ScramMechanism
  readonly user: string
  readonly password: string
  /** For SCRAM: `user` is the id of a delegation token, and `password` is its HMAC in base64. */
  readonly isToken?: boolean
}

export interface BearerLogin {
  readonly mechanism: 'OAUTHBEARER'
  readonly token: string
  /** Further values for the broker, such as the id of a cluster at a cloud provider (KIP-342). */
  readonly extensions?: Readonly<Record<string, string>>
}

export type ClientLogin = PasswordLogin | BearerLogin

/** Sends one message of a mechanism, and resolves with the server's reply. */
export type Exchange = (message: string) => Promise<string>

/** Resolves with the lifetime of the session, or 0 if it has no end. Rejects with a KafkaError if the login fails. */
export async function logIn(send: Send, login: ClientLogin): Promise<number> {
  const { errorCode, mechanisms } = await send(SaslHandshake, 1, { mechanism: login.mechanism })
  if (errorCode !== 0)
    throw new KafkaError(errorName(errorCode), `the broker offers ${mechanisms.join(', ') || 'no mechanism'}`)
  let lifetimeMs = 0
  await runMechanism(login, async (message) => {
    const response = await send(SaslAuthenticate, 2, { authBytes: Buffer.from(message) })
    if (response.errorCode !== 0)
      throw new KafkaError(errorName(response.errorCode), response.errorMessage ?? undefined)
    lifetimeMs = response.sessionLifetimeMs
    return response.authBytes.toString()
  })
  return lifetimeMs
}

export async function runMechanism(login: ClientLogin, exchange: Exchange): Promise<void> {
  if (login.mechanism === 'OAUTHBEARER') await bearer(login, exchange)
  else if (login.mechanism === 'PLAIN') await exchange(`\0${login.user}\0${login.password}`)
  else await scram(login.mechanism, login, exchange)
}

async function bearer({ token, extensions }: BearerLogin, exchange: Exchange): Promise<void> {
  const pairs = [['auth', `Bearer ${token}`], ...Object.entries(extensions ?? {})]
  const refusal = await exchange(`n,,\x01${pairs.map((pair) => `${pair.join('=')}\x01`).join('')}\x01`)
  if (refusal === '') return
  // Apache Kafka sends its reason first, and fails the login once the client has confirmed that (RFC 7628, section 3.2.3).
  await exchange('\x01')
  throw new KafkaError('SASL_AUTHENTICATION_FAILED', refusal)
}

async function scram(mechanism: ScramMechanism, login: PasswordLogin, exchange: Exchange): Promise<void> {
  const ownNonce = randomBytes(16).toString('hex')
  const first = `n=${escapeName(login.user)},r=${ownNonce}${login.isToken === true ? ',tokenauth=true' : ''}`
  const serverFirst = await exchange(`n,,${first}`)
  const [, nonce = '', saltText = '', count] = /^r=([^,]+),s=([^,]*),i=(\d+)/.exec(serverFirst) ?? []
  const iterations = Number(count)
  if (!nonce.startsWith(ownNonce) || iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS)
    throw new KafkaError(
      'SASL_AUTHENTICATION_FAILED',
      `the broker's first message of ${mechanism} is invalid`,
    )
  const salt = Buffer.from(saltText, 'base64')
  const salted = await saltOnce(mechanism, login, salt, iterations)
  const final = `c=${btoa('n,,')},r=${nonce}`
  const signed = `${first},${serverFirst},${final}`
  const serverFinal = await exchange(
    `${final},p=${clientProof(mechanism, salted, signed).toString('base64')}`,
  )
  const signature = serverSignature(mechanism, credentialFrom(mechanism, salted, salt, iterations), signed)
  if (serverFinal !== `v=${signature.toString('base64')}`)
    throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'the broker does not know the password')
}

const lastSalted = new WeakMap<PasswordLogin, { readonly key: string; readonly salted: Promise<Buffer> }>()

/** Connections with the same login share the slow hash, as long as the broker names the same salt (RFC 5802, section 5.1). */
function saltOnce(
  mechanism: ScramMechanism,
  login: PasswordLogin,
  salt: Buffer,
  iterations: number,
): Promise<Buffer> {
  const key = `${iterations} ${salt.toString('base64')}`
  const last = lastSalted.get(login)
  if (last?.key === key) return last.salted
  const salted = saltPassword(mechanism, login.password, salt, iterations)
  lastSalted.set(login, { key, salted })
  return salted
}
