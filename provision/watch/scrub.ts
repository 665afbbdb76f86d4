/**
 * Removes secrets from text that the operator gives to other people. It looks for three things: known secret values from the
 * settings, wherever they occur; values after a name such as "password"; and texts that have the form of a key.
 */
import { MASK, isSecret, maskText } from '../operator/secrets.ts'

/** Shorter values are too common to be replaced everywhere. They are still masked where they follow their setting's name. */
const SHORTEST = 4
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g
/** The end of a log may begin in the middle of a key. */
const REST_OF_KEY = /^[\w+/=\s\\]*-----END [A-Z ]*PRIVATE KEY-----/
/** Any option of a JAAS line may be a password, such as `user_alice`. */
const JAAS_OPTIONS = /(LoginModule\s+(?:required|requisite|sufficient|optional)\b).+/gi
const JWT = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/g
/** The recovery key of an encrypted volume. */
const RECOVERY_KEY = /[\da-f]{8}(?:-[\da-f]{8}){7}/g
const NAMED =
  /((?:password|passphrase|secret|credential|jaas|hmac|(?:api|stored|server|keystore|recovery)[._-]?key|\bsalt|(?:access|auth|session|bearer)[._-]?token)[\w.-]*(?:\\?["'])?\s*[=:]\s*)(\\?"(?:[^"\\]|\\[^"])*\\?"|'[^']*'|[^\s,;}&"']+)/gi
const URL_LOGIN = /(\b[a-z][\w+.-]*:\/\/)[^/\s:@]+:[^/\s@]+@/gi
const AUTHORIZATION = /\b(basic|bearer|digest)\s+[\w+/=.~-]{8,}/gi

/** Returns the values of secret settings, and the quoted values inside them, because a JAAS setting has several. */
export function secretsIn(settings: Iterable<readonly [string, string]>): string[] {
  return [...settings]
    .filter(([key]) => isSecret(key))
    .flatMap(([, value]) => [
      value,
      ...[...value.matchAll(/"((?:[^"\\]|\\.)+)"/g)].map(([, inner]) => inner!),
    ])
    .filter((value) => value.length >= SHORTEST)
}

export function scrub(text: string, secrets: readonly string[]): string {
  // Longest first, because one secret may be part of another.
  const known = [...new Set(secrets)].toSorted((a, b) => b.length - a.length)
  const key = `(a private key: ${MASK})`
  let clean = text.replaceAll(PRIVATE_KEY, key).replace(REST_OF_KEY, key)
  for (const secret of known) {
    clean = clean.replaceAll(secret, MASK).replaceAll(JSON.stringify(secret).slice(1, -1), MASK)
  }
  return maskText(clean)
    .replaceAll(JAAS_OPTIONS, `$1 ${MASK}`)
    .replaceAll(RECOVERY_KEY, MASK)
    .replaceAll(JWT, MASK)
    .replaceAll(NAMED, `$1${MASK}`)
    .replaceAll(URL_LOGIN, `$1${MASK}@`)
    .replaceAll(AUTHORIZATION, `$1 ${MASK}`)
}
