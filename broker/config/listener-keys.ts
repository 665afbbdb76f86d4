/**
 * Settings of one listener: `listener.name.NAME.KEY` overrides KEY there. `listener.name.NAME.MECHANISM.KEY` overrides
 * both for one SASL mechanism. Apache Kafka wants NAME and MECHANISM in lower case. Here the case does not matter.
 */
import { BROKER_KEYS, type BrokerValue, isBrokerKey } from './broker-keys.ts'
import type { KeyRow } from './key-row.ts'
import { CLUSTER_SECURITY_KEYS, LOGIN_KEYS, RIGHTS_KEYS } from './keys/broker-security.ts'
import { TLS_KEYS } from './keys/broker-tls.ts'

const LISTENER_KEYS = { ...TLS_KEYS, ...LOGIN_KEYS }
export type ListenerKey = keyof typeof LISTENER_KEYS

export interface SettingsOfListener {
  get<Key extends ListenerKey>(key: Key): BrokerValue<Key>
  /** The name of the setting that gives the value, with its prefix if it has one. */
  nameOf(key: ListenerKey): string
}

const PREFIX = 'listener.name.'

/** The name of a setting for one listener. `scope` is NAME or NAME.MECHANISM. */
export function prefixedKey(scope: string, key: ListenerKey): string {
  return `${PREFIX}${scope.toLowerCase()}.${key}`
}

/** The reverse of `prefixedKey`. Returns undefined for all other names. */
export function splitKey(name: string): { scope: string; key: ListenerKey } | undefined {
  if (!name.startsWith(PREFIX)) return undefined
  const rest = name.slice(PREFIX.length)
  const key = (Object.keys(LISTENER_KEYS) as ListenerKey[]).find((one) => rest.endsWith(`.${one}`))
  return key && { scope: rest.slice(0, -key.length - 1).toLowerCase(), key }
}

/** The row of a setting of this broker, with or without the prefix of a listener. */
export function rowOfSetting(name: string): KeyRow | undefined {
  if (isBrokerKey(name)) return BROKER_KEYS[name]
  const key = splitKey(name)?.key
  if (key === undefined) return undefined
  // As in Apache Kafka, the files of a listener can change while the broker runs.
  return /store\.(location|type)$/.test(key)
    ? { ...LISTENER_KEYS[key], dynamic: 'cluster' }
    : LISTENER_KEYS[key]
}

export function isSecuritySetting(name: string): boolean {
  const key = splitKey(name)?.key ?? name
  return [LISTENER_KEYS, RIGHTS_KEYS, CLUSTER_SECURITY_KEYS].some((table) => Object.hasOwn(table, key))
}
