/** Changes the settings under one key of the tree. A change is written only if the key is still as it was read. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { alterValues, type ChangingMetadata } from './alter-values.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import { decodeConfigs, encodeConfigs } from './json-values.ts'
import { cannotChange, checkSettings, type Settings } from './readable-values.ts'
import type { Change, Condition } from './store.ts'

/** Apache Kafka's limit for the changes of one request. Every broker reads the settings under a key in one turn. */
const MAX_SETTINGS = 10_000

/** Throws POLICY_VIOLATION if one topic, group, broker or client cannot have so many settings. */
export function checkSettingsCount(count: number): void {
  if (count <= MAX_SETTINGS) return
  throw new KafkaError('POLICY_VIOLATION', `${count} settings for one resource: at most ${MAX_SETTINGS}`)
}

/**
 * Replaces the settings under `key` by the result of `change`, which gets the present settings. If another broker
 * writes the key first, `change` is called again with the new settings. `guards` returns further conditions for the
 * transaction, and is called for each attempt.
 *
 * Rejects with the errors of `change`, `settingsAt` and `checkSettingsCount`, with INVALID_CONFIG if a setting under `key` is wrong, with
 * REQUEST_TIMED_OUT after too many conflicts, and with StoreUnavailableError.
 */
export function alterSettings(
  metadata: ChangingMetadata,
  key: string,
  change: (current: Settings) => Settings,
  guards: () => readonly Condition[] = () => [],
): Promise<void> {
  const decide = (): Change[] => {
    const current = settingsAt(metadata, key)
    const next = change(current)
    if (isSame(current, next)) return []
    if (next.size > current.size) checkSettingsCount(next.size)
    checkSettings(key, next)
    return [{ key, value: next.size > 0 ? encodeConfigs(next) : null }]
  }
  return alterValues(metadata, decide, guards)
}

/** Returns the settings under `key` from the tree. Throws POLICY_VIOLATION if they cannot be read. */
export function settingsAt(metadata: Pick<ClusterMetadata, 'entry'>, key: string): Settings {
  const entry = metadata.entry(key)
  try {
    return entry === undefined ? new Map<string, string>() : decodeConfigs(entry.value)
  } catch {
    throw cannotChange(key)
  }
}

function isSame(one: Settings, other: Settings): boolean {
  return one.size === other.size && [...one].every(([key, value]) => other.get(key) === value)
}
