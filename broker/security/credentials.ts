/**
 * Users' passwords, and the arithmetic of SCRAM (RFC 5802) for servers and clients. Like Apache Kafka, it takes a
 * password as UTF-8 and does not normalise it.
 */
import { createHash, createHmac, pbkdf2, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

import type { MetadataImage } from '../metadata/image.ts'
import { SCRAM_MECHANISMS, type ScramCredential, type ScramMechanism } from '../metadata/security-keys.ts'

export {
  isScramMechanism,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramCredential,
  type ScramMechanism,
} from '../metadata/security-keys.ts'

export function credentialOf(
  image: Pick<MetadataImage, 'credentials'>,
  user: string,
  mechanism: ScramMechanism,
): ScramCredential | undefined {
  return image.credentials.get(user)?.get(mechanism)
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
