/**
 * The arithmetic of SCRAM (RFC 5802) for servers and clients. Like Apache Kafka, it takes a
 * password as UTF-8 and does not normalise it.
 */
import { createHash, createHmac, pbkdf2, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

/** Each mechanism with its code in the protocol, its hash function, and the size of its keys. */
export const SCRAM_MECHANISMS = {
  'SCRAM-SHA-256': { code: 1, hash: 'sha256', bytes: 32 },
  'SCRAM-SHA-512': { code: 2, hash: 'sha512', bytes: 64 },
} as const

export type ScramMechanism = keyof typeof SCRAM_MECHANISMS

export const MIN_ITERATIONS = 4_096
export const MAX_ITERATIONS = 16_384

/** What a server keeps of a password (RFC 5802). */
export interface ScramCredential {
  readonly salt: Buffer
  readonly storedKey: Buffer
  readonly serverKey: Buffer
  readonly iterations: number
}

export function isScramMechanism(name: string): name is ScramMechanism {
  return Object.hasOwn(SCRAM_MECHANISMS, name)
}

/** Escapes a name for SCRAM and OAUTHBEARER, where commas separate the attributes (RFC 5801). */
export function escapeName(name: string): string {
  return name.replaceAll('=', '=3D').replaceAll(',', '=2C')
}

export function unescapeName(text: string): string {
  return text.replaceAll('=2C', ',').replaceAll('=3D', '=')
}

/** Takes several milliseconds of a thread in Node's pool. */
export function saltPassword(
  mechanism: ScramMechanism,
  password: string | Buffer,
  salt: Buffer,
  iterations: number,
): Promise<Buffer> {
  const { hash, bytes } = SCRAM_MECHANISMS[mechanism]
  return promisify(pbkdf2)(password, salt, iterations, bytes, hash)
}

export function credentialFrom(
  mechanism: ScramMechanism,
  saltedPassword: Buffer,
  salt: Buffer,
  iterations: number,
): ScramCredential {
  return {
    salt,
    storedKey: digest(mechanism, hmac(mechanism, saltedPassword, 'Client Key')),
    serverKey: hmac(mechanism, saltedPassword, 'Server Key'),
    iterations,
  }
}

/** Costs as much as `saltPassword`. */
export async function isPassword(
  mechanism: ScramMechanism,
  { salt, iterations, storedKey }: ScramCredential,
  password: string | Buffer,
): Promise<boolean> {
  const salted = await saltPassword(mechanism, password, salt, iterations)
  return timingSafeEqual(credentialFrom(mechanism, salted, salt, iterations).storedKey, storedKey)
}

/** A client sends this to show that it knows the password. */
export function clientProof(mechanism: ScramMechanism, saltedPassword: Buffer, authMessage: string): Buffer {
  const clientKey = hmac(mechanism, saltedPassword, 'Client Key')
  return xor(clientKey, hmac(mechanism, digest(mechanism, clientKey), authMessage))
}

export function isProof(
  mechanism: ScramMechanism,
  { storedKey }: ScramCredential,
  authMessage: string,
  proof: Buffer,
): boolean {
  if (proof.length !== storedKey.length) return false
  const clientKey = xor(proof, hmac(mechanism, storedKey, authMessage))
  return timingSafeEqual(digest(mechanism, clientKey), storedKey)
}

/** A server sends this to show that it has the credential. */
export function serverSignature(
  mechanism: ScramMechanism,
  { serverKey }: ScramCredential,
  authMessage: string,
): Buffer {
  return hmac(mechanism, serverKey, authMessage)
}

function hmac(mechanism: ScramMechanism, key: Buffer, text: string): Buffer {
  return createHmac(SCRAM_MECHANISMS[mechanism].hash, key).update(text).digest()
}

function digest(mechanism: ScramMechanism, bytes: Buffer): Buffer {
  return createHash(SCRAM_MECHANISMS[mechanism].hash).update(bytes).digest()
}

function xor(one: Buffer, other: Buffer): Buffer {
  return Buffer.from(one.map((byte, at) => byte ^ other[at]!))
}
