/** The setting `sasl.oauthbearer.issuers`: several identity providers on one listener. */
import { ConfigError } from '../../../common/properties/config-error.ts'
import type { Naming } from '../../../common/security/token-names.ts'

export const ISSUERS_SETTING = 'sasl.oauthbearer.issuers'
/** Not a key of the entries, because release 0.6 refuses an entry with a key that it does not know. */
export const LOGIN_CLIENTS_SETTING = 'sasl.oauthbearer.login.clients'
export const SHARED_USERS_SETTING = 'sasl.oauthbearer.shared.users'

export interface Issuer extends Naming {
  readonly issuer: string
  /** The empty text stands for tokens without the claim `aud`. */
  readonly audiences: readonly string[]
  /** By default, the issuer's OpenID configuration names it. */
  readonly jwksUrl?: string | undefined
}

const KEYS = ['issuer', 'audiences', 'prefix', 'jwksUrl', 'userClaim', 'teamsClaim']
const EXAMPLE = '[{"issuer":"https://login.example.com","audiences":["kafka"],"prefix":"sso:"}]'

/** `key` is the setting's name, with its prefix. Throws a ConfigError. */
export function parseIssuers(key: string, text: string): Issuer[] {
  let list: unknown
  try {
    list = JSON.parse(text)
  } catch {
    // The next check names the right form.
  }
  if (!Array.isArray(list) || list.length === 0 || !list.every(hasShape))
    throw new ConfigError(`${key} must be a JSON list of objects with ${KEYS.join(', ')}, such as ${EXAMPLE}`)
  for (const index of list.keys()) {
    const [field, problem] = issuerProblem(list, index) ?? []
    if (problem !== undefined) throw new ConfigError(`${key}: ${field} of entry ${index + 1} ${problem}`)
  }
  return list
}

function hasShape(value: unknown): value is Issuer {
  const { audiences, ...texts } = Object(value) as Record<string, unknown>
  return (
    Array.isArray(audiences) &&
    audiences.length > 0 &&
    'issuer' in texts &&
    'prefix' in texts &&
    Object.keys(texts).every((name) => KEYS.includes(name)) &&
    [...audiences, ...Object.values(texts)].every((one) => typeof one === 'string')
  )
}

/** Returns a field of one entry, and the rest of a sentence that says why it is wrong. */
export function issuerProblem(all: readonly Issuer[], index: number): [keyof Issuer, string] | undefined {
  const { issuer, prefix, jwksUrl } = all[index]!
  const earlier = all.slice(0, index)
  if (earlier.some((other) => other.issuer === issuer))
    return ['issuer', `names ${issuer} a second time. One entry serves both people and workloads`]
  if (!/^([A-Za-z0-9][\w.-]*:)?$/.test(prefix))
    return ['prefix', `must be a word that ends in a colon, such as 'sso:', and is '${prefix}'`]
  if (earlier.some((other) => other.prefix === prefix))
    return ['prefix', `is '${prefix}' a second time, so one issuer could name the users of another`]
  if (isSafeUrl(jwksUrl ?? issuer) || jwksUrl?.startsWith('file:///')) return undefined
  return jwksUrl === undefined
    ? ['issuer', 'must be an https:// URL, unless jwksUrl names the keys']
    : ['jwksUrl', 'must be an https:// or file:/// URL without a password, because brokers trust those keys']
}

/** Whether this value of the setting lets a token name the user, although the user logs in another way. */
export function isShared(user: string, sharedUsers: readonly string[]): boolean {
  return sharedUsers.includes(user) || sharedUsers.includes('*')
}

/** Plain HTTP is safe only if it does not leave the broker's machine. */
export function isSafeUrl(text: string): boolean {
  const url = URL.parse(text)
  if (url === null || url.password !== '') return false
  const isLoopback = ['127.0.0.1', '[::1]', 'localhost'].includes(url.hostname)
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback)
}
