/**
 * Builds the settings in responses to DescribeConfigs and CreateTopics. Each setting has its value and the source of
 * the value. It also has its synonyms: the values from all sources, strongest first.
 */
import { BROKER_KEYS } from '../../config/broker-keys.ts'
import type { Config, GivenSource } from '../../config/config.ts'
import type { TopicConfig } from '../../config/topic-config.ts'
import { GROUP_KEYS, type GroupKeyRow } from '../../config/group-keys.ts'
import { type ConfigValue, formatValue, type KeyRow, type KeyType } from '../../config/key-row.ts'
import { rowWithoutEffect } from '../../config/keys/kafka-without-effect.ts'
import { rowOfSetting } from '../../config/listener-keys.ts'
import { OWN_TOPIC_KEYS, TOPIC_KEYS, type TopicKey, type TopicKeyRow } from '../../config/topic-keys.ts'
import type { Settings } from '../../metadata/readable-values.ts'

/** The protocol's codes for sources of values. */
const SOURCE = {
  topic: 1,
  group: 8,
  dynamicBroker: 2,
  dynamicCluster: 3,
  static: 4,
  default: 5,
} as const satisfies Record<GivenSource | 'topic' | 'group' | 'default', number>

const TYPE_CODES: Readonly<Record<KeyType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}
const UNKNOWN_TYPE = 0

export interface ConfigSynonym {
  readonly name: string
  readonly value: string | null
  readonly source: number
}

export interface ConfigEntry {
  readonly name: string
  readonly value: string | null
  readonly readOnly: boolean
  readonly configSource: number
  readonly isSensitive: boolean
  readonly synonyms: readonly ConfigSynonym[]
  readonly configType: number
  readonly documentation: string | null
}

/** All settings of a topic, sorted by name. Apache Kafka has no `encryption.key`, so only topics that set it list it. */
export function topicEntries(config: Config, topic: TopicConfig, replicas: number): ConfigEntry[] {
  return Object.keys(TOPIC_KEYS)
    .filter((name) => !OWN_TOPIC_KEYS.includes(name) || topic.overrides.has(name))
    .map((name) => withAtMost(replicas, topicEntry(config, topic, name as TopicKey)))
    .toSorted(byName)
}

/** These two defaults shrink with the number of replicas. Clients create topics and find faults by what they read here. */
function withAtMost(replicas: number, entry: ConfigEntry): ConfigEntry {
  const isCount = entry.name === 'min.insync.replicas' || entry.name === 'default.replication.factor'
  if (!isCount) return entry
  const inEffect = (value: string | null, source: number): string | null =>
    source === SOURCE.default ? String(Math.min(Number(value), replicas)) : value
  const synonyms = entry.synonyms.map((one) => ({ ...one, value: inEffect(one.value, one.source) }))
  return { ...entry, value: inEffect(entry.value, entry.configSource), synonyms }
}

function topicEntry(config: Config, topic: TopicConfig, key: TopicKey): ConfigEntry {
  const overridden = topic.overrides.has(key)
  const value = topic.exact(key)
  const inherited = inheritedSynonyms(config, key)
  const row = TOPIC_KEYS[key]
  const own = { name: key, value: formatValue(value, row.type), source: SOURCE.topic }
  return {
    ...entryOf(key, row, value),
    readOnly: false,
    configSource: overridden ? SOURCE.topic : (inherited[0]?.source ?? SOURCE.default),
    synonyms: overridden ? [own, ...inherited] : inherited,
  }
}

/**
 * The values that apply if the topic overrides nothing: first the broker's keys that were given, then the default of
 * the last key.
 */
function inheritedSynonyms(config: Config, key: TopicKey): ConfigSynonym[] {
  const { broker }: TopicKeyRow = TOPIC_KEYS[key]
  const given = broker.flatMap((synonym) => givenSynonyms(config, synonym.key))
  const [first, last] = [broker[0]?.key, broker.at(-1)?.key]
  // As in Apache Kafka: if no key was given and the first key has no default, the defaults of the other keys are not
  // listed.
  if (last === undefined || (given.length === 0 && BROKER_KEYS[first!].default === null)) return given
  const { default: value, type }: KeyRow = BROKER_KEYS[last]
  return [...given, { name: last, value: formatValue(value, type), source: SOURCE.default }]
}

function givenSynonyms(config: Config, key: string): ConfigSynonym[] {
  return config.given(key).map(({ source, value }) => ({
    name: key,
    value: shown(value, rowOfSetting(key)!),
    source: SOURCE[source],
  }))
}

/** All settings of a group, sorted by name. `settings` has the group's own. */
export function groupEntries(config: Config, settings: Settings): ConfigEntry[] {
  return Object.entries(GROUP_KEYS)
    .map(([name, row]: [string, GroupKeyRow]): ConfigEntry => {
      const own = settings.get(name)
      const synonyms: ConfigSynonym[] = own === undefined ? [] : [{ name, value: own, source: SOURCE.group }]
      if (row.broker !== undefined) {
        const { default: fallback, type }: KeyRow = BROKER_KEYS[row.broker]
        const last = { name: row.broker, value: formatValue(fallback, type), source: SOURCE.default }
        synonyms.push(...givenSynonyms(config, row.broker), last)
      }
      const { value, source: configSource } = synonyms[0] ?? {
        value: formatValue(row.default, row.type),
        source: SOURCE.default,
      }
      return { ...entryOf(name, row, null), value, readOnly: false, configSource, synonyms }
    })
    .toSorted(byName)
}

/**
 * All settings of this broker, sorted by name. `dynamic` has the settings that were made for all brokers and for this
 * broker.
 */
export function brokerEntries(
  config: Config,
  dynamic: { readonly cluster: Settings; readonly broker: Settings },
  defaultReplicas: number,
): ConfigEntry[] {
  const names = new Set([...Object.keys(BROKER_KEYS), ...config.givenNames])
  const known = Array.from(names, (name) => withAtMost(defaultReplicas, brokerEntry(config, name)))
  const others = new Map([
    ...[...config.others].map(([key, value]) => [key, otherEntry(key, value, SOURCE.static)] as const),
    ...[...dynamic.cluster].map(
      ([key, value]) => [key, otherEntry(key, value, SOURCE.dynamicCluster)] as const,
    ),
    ...[...dynamic.broker].map(
      ([key, value]) => [key, otherEntry(key, value, SOURCE.dynamicBroker)] as const,
    ),
  ])
  return [...known, ...[...others.values()].filter(({ name }) => !names.has(name))].toSorted(byName)
}

function brokerEntry(config: Config, key: string): ConfigEntry {
  const row = rowOfSetting(key)!
  const value = config.given(key)[0]?.value ?? row.default
  const hasDefault = row.required !== true && row.default !== null
  const fallback = { name: key, value: formatValue(row.default, row.type), source: SOURCE.default }
  const synonyms = [...givenSynonyms(config, key), ...(hasDefault ? [fallback] : [])]
  return {
    ...entryOf(key, row, value),
    readOnly: row.dynamic === undefined,
    configSource: synonyms[0]?.source ?? SOURCE.default,
    synonyms,
  }
}

/** The settings that were made for all brokers, sorted by name. */
export function clusterEntries(settings: Settings): ConfigEntry[] {
  const source = SOURCE.dynamicCluster
  return [...settings]
    .map(([name, value]): ConfigEntry => {
      const row = rowOfSetting(name)
      return row === undefined ? otherEntry(name, value, source) : givenEntry(name, value, row, source)
    })
    .toSorted(byName)
}

function givenEntry(name: string, value: string, row: KeyRow, source: number): ConfigEntry {
  return {
    ...entryOf(name, row, value),
    readOnly: row.dynamic === undefined,
    configSource: source,
    synonyms: [{ name, value: shown(value, row), source }],
  }
}

/** Describes a key that has no effect in this broker. */
function otherEntry(name: string, value: string, source: number): ConfigEntry {
  const row = rowWithoutEffect(name)
  return row === undefined ? hidden(name, source) : givenEntry(name, value, row, source)
}

/** Hides the value, because an unknown key may hold a secret. */
function hidden(name: string, source: number): ConfigEntry {
  return {
    name,
    value: null,
    readOnly: true,
    configSource: source,
    isSensitive: true,
    synonyms: [{ name, value: null, source }],
    configType: UNKNOWN_TYPE,
    documentation: null,
  }
}

function entryOf(
  name: string,
  row: KeyRow,
  value: ConfigValue,
): Pick<ConfigEntry, 'name' | 'value' | 'isSensitive' | 'configType' | 'documentation'> {
  return {
    name,
    value: shown(value, row),
    isSensitive: row.type === 'password',
    configType: TYPE_CODES[row.type],
    documentation: row.doc,
  }
}

/** The text of a value. Passwords never leave the broker. */
function shown(value: ConfigValue, { type }: KeyRow): string | null {
  return type === 'password' ? null : formatValue(value, type)
}

const byName = (a: ConfigEntry, b: ConfigEntry): number => (a.name < b.name ? -1 : 1)
