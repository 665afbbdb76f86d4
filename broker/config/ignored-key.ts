/** Explains why a key in server.properties is ignored. */
import { BROKER_KEYS } from './broker-keys.ts'
import { nearestKey } from '../../common/properties/nearest-key.ts'
import { whyWithoutEffect } from './other-keys.ts'

/** Returns a clause that follows the key in a message: why the key has no effect, or which key is probably meant. */
export function whyIgnored(key: string): string {
  const reason = whyWithoutEffect(key)
  if (reason !== undefined) return `has no effect: ${reason}`
  const near = nearestKey(key, Object.keys(BROKER_KEYS))
  return near === undefined ? 'is not a key that this broker knows' : `is unknown; did you mean ${near}?`
}
