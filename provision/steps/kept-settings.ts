/** Keeps the present settings of a broker when it goes back to an earlier release, and finds the settings that the release lacks. */
import { BROKER_KEYS, isBrokerKey } from '../../broker/config/broker-keys.ts'
import { formatValue, problemOf, type KeyRow } from '../../broker/config/key-row.ts'
import { isSecuritySetting, rowOfSetting, splitKey } from '../../broker/config/listener-keys.ts'
import { HOME, USER } from '../commands/host-layout.ts'
import { keysOfRelease } from '../commands/on-host.ts'
import { differingKeys } from '../plan/settings-in-effect.ts'
import { isGuarded, weakenings, type InEffect, type Settings } from '../plan/weakening.ts'
import type { Host, Output } from '../ssh/host.ts'

/** The settings of a release's broker. Undefined if the release does not say, as a later one may not. */
export type KnownKeys = Readonly<Record<string, KeyRow>> | undefined

/** Replicas, keys or clients may depend on these as soon as one broker has them. */
const NEVER_UNDONE = /^(bucket\.|encryption\.|listener|advertised\.|log\.dirs$|broker\.processes$)/

export async function keysKnownTo(host: Host, release: string): Promise<KnownKeys> {
  return keysIn(await host.attempt(keysOfRelease(HOME, USER, release)))
}

export function keysIn({ exitCode, stdout }: Pick<Output, 'exitCode' | 'stdout'>): KnownKeys {
  return exitCode === 0 && stdout !== '' ? (JSON.parse(stdout) as KnownKeys) : undefined
}

/** A broker starts with such a line, and logs a warning. So the line stays, and counts again after the next upgrade. */
export function ignoredKeys(known: KnownKeys, settings: Settings): string[] {
  const hasEffect = (row: KeyRow | undefined): boolean => row !== undefined && row.withoutEffect === undefined
  return [...settings.keys()].filter(
    (key) => known !== undefined && hasEffect(rowOfSetting(key)) && !hasEffect(rowIn(known, key)),
  )
}

/** Today's defaults that are safer than those of the release. A broker that goes back to it keeps them as lines in its file. */
export function saferDefaults(known: KnownKeys): Settings {
  const withOnly = (key: string, value: string): InEffect => ({
    broker: new Map([[key, value]]),
    topics: new Map(),
  })
  return new Map(
    Object.entries<KeyRow>(BROKER_KEYS).flatMap(([key, row]) => {
      const [ours, theirs] = [row, known?.[key]].map((one) => formatValue(one?.default ?? null, row.type))
      if (!ours || !theirs || ours === theirs) return []
      return weakenings(withOnly(key, ours), withOnly(key, theirs)).length > 0 ? [[key, ours] as const] : []
    }),
  )
}

/** The keys with whose values the release would not start. */
export function refusedKeys(known: KnownKeys, settings: Settings): string[] {
  // The broker resolves a reference before it checks the value.
  return [...settings].flatMap(([key, value]) =>
    !value.includes('${') && problemOf(rowIn(known, key), value) ? key : [],
  )
}

/**
 * Returns the keys that came with an upgrade that stopped: a node that it never reached (`unreached`) still has the `kept`
 * value. Such a setting may be why the upgrade stopped.
 */
export function unfinishedKeys(kept: Settings, present: Settings, unreached: Settings | undefined): string[] {
  return differingKeys(kept, present)
    .filter((key) => unreached !== undefined && unreached.get(key) === kept.get(key))
    .filter((key) => !isGuarded(key) && !isSecuritySetting(key) && !NEVER_UNDONE.test(key))
}

/** Returns `settings`, with these keys as `other` has or lacks them. */
export function withValuesOf(other: Settings, keys: readonly string[], settings: Settings): Settings {
  const changed = new Map(settings)
  for (const key of keys) {
    if (other.has(key)) changed.set(key, other.get(key)!)
    else changed.delete(key)
  }
  return changed
}

function rowIn(known: KnownKeys, key: string): KeyRow | undefined {
  return known?.[isBrokerKey(key) ? key : (splitKey(key)?.key ?? key)]
}
