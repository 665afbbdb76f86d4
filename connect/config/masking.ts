/** The REST API shows no password. A client that sends the mask back keeps the stored value. */
import type { Problem, Properties } from '../plugin/settings.ts'
import type { Catalog } from './catalog.ts'
import { hasLiteralSecret, MANAGED_KEY, mayHaveSecretHeader } from './literal-secrets.ts'
import { validate } from './validation.ts'

export const MASK = '[hidden]'

export function masked(catalog: Catalog, properties: Properties): Properties {
  const { declared } = validate(catalog, properties)
  // `plan` compares the answer with cluster.yaml, which has its secrets elsewhere.
  const isManaged = MANAGED_KEY in properties
  const isHidden = (key: string, value: string): boolean =>
    hasLiteralSecret(key, value, declared.get(key)) || (!isManaged && mayHaveSecretHeader(key, value))
  return Object.fromEntries(
    Object.entries(properties).map(([key, value]) => [key, isHidden(key, value) ? MASK : value]),
  )
}

export function unmasked(given: Properties, stored: Properties = {}): Properties {
  return Object.fromEntries(
    Object.entries(given).map(([key, value]) => [key, value === MASK ? (stored[key] ?? MASK) : value]),
  )
}

/** For a mask that was copied from another connector. */
export function maskProblems(catalog: Catalog, properties: Properties): Problem[] {
  const { declared } = validate(catalog, properties)
  // Any key may have had a password in its value. But a transform may well insert this word.
  const keys = Object.keys(properties).filter(
    (key) =>
      properties[key] === MASK &&
      (!key.startsWith('transforms.') || hasLiteralSecret(key, MASK, declared.get(key))),
  )
  return keys.map((key) => ({
    key,
    message: `${key} is ${MASK}, which the REST API shows in place of a secret. Give its real value, or a reference such as \${env:NAME}.`,
  }))
}
