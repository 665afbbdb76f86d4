/** The passwords of accounts on clusters without logins. Only their hashes are stored. */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'

/** One of OWASP's equal choices for scrypt. It takes 16 MiB. */
const COST = { N: 2 ** 14, r: 8, p: 5 }
const HASH = /^scrypt:([\w-]{22}):([\w-]{43})$/

/** Returns `scrypt:SALT:HASH`. Each call has another salt. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(16)
  return `scrypt:${salt.toString('base64url')}:${(await derive(password, salt)).toString('base64url')}`
}

/** It takes as long without a hash, so that the time does not show which accounts exist. */
export async function isPassword(password: string, hash: string | undefined): Promise<boolean> {
  const [, salt = '', right] = HASH.exec(hash ?? '') ?? []
  const given = await derive(password, Buffer.from(salt, 'base64url'))
  return right !== undefined && timingSafeEqual(given, Buffer.from(right, 'base64url'))
}

function derive(password: string, salt: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    // Keyboards differ in whether "ä" is one character or two.
    scrypt(password.normalize('NFC'), salt, 32, COST, (error, key) => (error ? reject(error) : resolve(key)))
  })
}
