/**
 * Reads and checks the settings that can change while the broker runs. The metadata stores them as text by key.
 *
 * A client makes these settings. So none of them may put a secret into the metadata, or touch the listener that brokers
 * rely on.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { type BROKER_KEYS, type BrokerKey, isBrokerKey } from './broker-keys.ts'
import type { Config } from './config.ts'
import { type ConfigValue, type KeyRow, parseNewValue, parseValue, problemOf } from './key-row.ts'
import { rowWithoutEffect } from './keys/kafka-without-effect.ts'
import { prefixedKey, rowOfSetting, splitKey } from './listener-keys.ts'
import { nameAmong } from './listeners.ts'

export interface DynamicSettings {
  /** The settings of all brokers. */
  readonly cluster: ReadonlyMap<string, string>
  /** The settings of this broker. They override the settings of all brokers. */
  readonly broker: ReadonlyMap<string, string>
}

type DynamicKey = {
  [Key in BrokerKey]: (typeof BROKER_KEYS)[Key] extends { readonly dynamic: string } ? Key : never
}[BrokerKey]

/** Whether the key can change while the broker runs. */
export function isDynamicKey(key: string): key is DynamicKey {
  return isBrokerKey(key) && rowOfSetting(key)?.dynamic !== undefined
}

/**
 * Returns the values of the settings that have an effect. Settings are checked when they are made. If one is invalid
 * all the same, it goes to `problem` and does not count.
 */
export function parseDynamic(
  config: Config,
  settings: ReadonlyMap<string, string>,
  problem: (key: string, text: string, reason: string) => void,
): ReadonlyMap<string, ConfigValue> {
  const values = new Map<string, ConfigValue>()
  for (const [key, text] of settings) {
    const row = rowOfSetting(key)
    if (row?.dynamic === undefined) continue
    const reason = problemOf(row, text) ?? locationProblem(config, key, text.trim())
    if (reason === undefined) values.set(key.toLowerCase(), parseValue(row, text))
    else problem(key, text, reason)
  }
  return values
}

/** Why a client may not make this setting. Unknown keys are allowed, because Apache Kafka stores those of plug-ins. */
export function whyRefused(config: Config, key: string, text: string): string | undefined {
  const row: KeyRow | undefined = rowOfSetting(key) ?? rowWithoutEffect(key)
  if (row === undefined) return undefined
  if (row.type === 'password')
    return `${key} is a secret, and the metadata stores no secret settings: set it in server.properties and restart`
  if (rowOfSetting(`listener.name.any.${key}`)?.dynamic !== undefined && row.dynamic === undefined)
    return `${key} can change only for one listener: set listener.name.NAME.${key}`
  if (row.dynamic === undefined)
    return `${key} is read once, when a broker starts: set it in server.properties and restart`
  const reason = problemOf(row, text, parseNewValue) ?? securityProblem(config, key, text.trim())
  return reason && `${key}=${text}: ${reason}`
}

function securityProblem(config: Config, key: string, text: string): string | undefined {
  if (key === 'security.optional.listeners') {
    const names = text.split(',').flatMap((name) => nameAmong(config.listeners, name.trim()) ?? [])
    const closed = names.find((name) => !config.mayBeOptional(name))
    return closed && `${closed} is the inter-broker listener, and a dynamic setting cannot open it`
  }
  if (splitKey(key)?.key.endsWith('.location') !== true) return undefined
  return locationProblem(config, key, text) ?? (existsSync(text) ? undefined : 'this broker has no such file')
}

/**
 * A new keystore or truststore must lie beside the one in server.properties. Otherwise a client could write its own
 * authority into a topic, and name the segment file as the truststore.
 */
function locationProblem(config: Config, name: string, file: string): string | undefined {
  const { scope, key } = splitKey(name) ?? {}
  if (scope === undefined || key?.endsWith('.location') !== true) return undefined
  const listener = nameAmong(config.listeners, scope)
  if (listener === undefined) return `this broker has no listener ${scope}`
  const given = [prefixedKey(scope, key), key].flatMap((one) => config.given(one))
  const original = given.find(({ source }) => source === 'static')?.value
  if (typeof original !== 'string' || original === '')
    return 'server.properties names no such file: set it there and restart'
  if (file === original) return undefined
  if (listener === config.interBrokerListener)
    return `the inter-broker listener cannot switch to another file: replace ${original}, and the broker reads it again`
  const folder = path.dirname(original)
  return path.dirname(file) === folder ? undefined : `the file must be in ${folder}`
}
