/** Makes the users with which a new cluster begins (storage/directories/formatting.ts). */
import { randomBytes } from 'node:crypto'

import { encodeCredential } from '../metadata/security-keys.ts'
import {
  credentialFrom,
  MIN_ITERATIONS,
  saltPassword,
  type ScramMechanism,
} from '../../common/security/scram.ts'

export interface FirstPassword {
  readonly name: string
  readonly mechanism: ScramMechanism
  /** A Buffer is a password that is salted already. */
  readonly password: string | Buffer
  readonly salt?: Buffer | undefined
  readonly iterations?: number | undefined
}

export async function firstUsers(
  passwords: readonly FirstPassword[],
): Promise<{ name: string; credentials: Record<string, string> }[]> {
  const users = new Map<string, Record<string, string>>()
  for (const {
    name,
    mechanism,
    password,
    salt = randomBytes(24),
    iterations = MIN_ITERATIONS,
  } of passwords) {
    const salted =
      typeof password === 'string' ? await saltPassword(mechanism, password, salt, iterations) : password
    const credential = encodeCredential(credentialFrom(mechanism, salted, salt, iterations))
    users.set(name, { ...users.get(name), [mechanism]: credential })
  }
  return Array.from(users, ([name, credentials]) => ({ name, credentials }))
}
