/**
 * Compares the settings with which a service was started with the planned ones: which keys differ, and which of them
 * need a restart. The functions are pure.
 */
import { BROKER_KEYS, isBrokerKey } from '../../broker/config/broker-keys.ts'
import { isDynamicKey } from '../../broker/config/dynamic-settings.ts'
import { formatValue, type KeyRow } from '../../broker/config/key-row.ts'
import { parseQuorumSettings } from './plan.ts'
import { FORMER_NAMES } from './security.ts'
import { TOPIC_KEYS, type TopicKeyRow } from '../../broker/config/topic-keys.ts'

type Settings = ReadonlyMap<string, string>

/** The keys that only one side has, or whose values differ, sorted. A running broker may keep its former listener names. */
export function differingKeys(a: Settings, b: Settings): string[] {
  const keys = new Set([...a.keys(), ...b.keys()])
  return [...keys].filter((key) => key !== FORMER_NAMES && a.get(key) !== b.get(key)).toSorted()
}

/**
 * The differing keys that need a restart, because a broker reads most keys only when it starts. A dynamic key that is
 * no longer planned also needs one if its default is "no value", because a running broker cannot be set to that.
 */
export function keysThatWantARestart(started: Settings, planned: Settings): string[] {
  return differingKeys(started, planned).filter(
    (key) => !isDynamicKey(key) || (planned.get(key) ?? defaultText(key)) === undefined,
  )
}

/**
 * Like keysThatWantARestart(), but for a quorum member and the texts of quorum.json. A member reads all settings when
 * it starts. It ignores the keys `initial-…`, which describe the first members, once it has data.
 */
export function quorumKeysThatWantARestart(started: string, planned: string): string[] {
  const [a, b] = [started, planned].map((text) => {
    const settings = Object.entries(parseQuorumSettings(text) ?? {})
    return new Map(settings.map(([key, value]) => [key, JSON.stringify(value)]))
  })
  return differingKeys(a!, b!).filter((key) => !key.startsWith('initial-'))
}

/**
 * Says what is not obvious about a key such as log.retention.hours: a key in a smaller unit overrides it, and only that key can
 * change while brokers run. `settings` are those in effect after the change.
 */
export function remarkOnUnit(key: string, settings: Settings): string | undefined {
  const synonyms =
    Object.values<TopicKeyRow>(TOPIC_KEYS).find(({ broker }) => broker.some((one) => one.key === key))
      ?.broker ?? []
  const unitMs = synonyms.find((one) => one.key === key)?.unitMs
  if (unitMs === undefined || !settings.has(key)) return undefined
  const counting = synonyms.find((one) => settings.has(one.key))!.key
  const inMs = `npm run provision -- set ${synonyms[0]!.key}=${Math.max(-1, Number(settings.get(key)) * unitMs)}`
  return counting === key
    ? `as in Apache Kafka, ${key} needs a restart. This does the same without one: ${inMs}`
    : `${key} HAS NO EFFECT, because ${counting}=${settings.get(counting)} overrides it. To get the new value: ${inMs}`
}

/** The default as text for server.properties. Undefined if the default is "no value". */
export function defaultText(key: string): string | undefined {
  if (!isBrokerKey(key)) return undefined
  const row: KeyRow = BROKER_KEYS[key]
  return formatValue(row.default, row.type) ?? undefined
}
