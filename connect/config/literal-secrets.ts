/** Finds passwords that a connector has in its own keys, and not behind a reference. cluster.yaml refuses them, and the REST API masks them. */
import type { Setting } from '../plugin/settings.ts'

const SECRET_KEY =
  /(password|passphrase|secret|token|(secret|secret\.access|api|private|keystore)\.key|jaas\.config|user\.info)$/i
const SECRET_IN_VALUE =
  /:\/\/[^/@:\s]*:[^/@\s]+@|[?&;]\w*password=[^&;]|(authorization|api-key|-token)\s*:(?!\s*(basic|bearer)?\s*([|,]|$))/i
/** Plugins declare these keys as passwords, but most of their values are no secret. */
const JUDGED_BY_VALUE = /(?<!sensitive\.)headers(\.additional)?$|^connection\.url$/
/** A header with a value, other than those that certainly are no secret. */
const ANY_HEADER = /(?<![\w-])(?!content-|accept|user-agent)[\w-]+\s*:(?!\s*(basic|bearer)?\s*([|,]|$))/i

/** A connector with this key came from cluster.yaml. `apply` removes no other. */
export const MANAGED_KEY = 'managed.by'
export const REFERENCE = /\$\{[^}:]*:[^}]*\}/g

/** `declared` is the plugin's description of the key, if it is known. */
export function hasLiteralSecret(key: string, value: string, declared?: Pick<Setting, 'type'>): boolean {
  const rest = value.replaceAll(REFERENCE, '')
  const isSecret = SECRET_KEY.test(key) || (declared?.type === 'PASSWORD' && !JUDGED_BY_VALUE.test(key))
  return (isSecret && value !== '' && rest === value) || SECRET_IN_VALUE.test(rest)
}

/** Any header may be a login. That is no proof, so cluster.yaml accepts it. */
export function mayHaveSecretHeader(key: string, value: string): boolean {
  return /headers(\.additional)?$/.test(key) && ANY_HEADER.test(value.replaceAll(REFERENCE, ''))
}
