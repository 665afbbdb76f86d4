/**
 * Keeps a rebuilt quorum from making a setting less safe than it is now. With the retention of an old snapshot, brokers would
 * delete records at once. The functions are pure.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { decodeConfigs, encodeConfigs } from '../../broker/metadata/json-values.ts'
import * as keys from '../../broker/metadata/keys.ts'
import type { KeyValue } from '../../broker/metadata/snapshot.ts'
import { GUARD_KEY } from '../../common/schemas-topic.ts'
import { OPTIONAL_LISTENERS } from '../plan/security.ts'
import {
  brokerKeysOf,
  configOf,
  keptLines,
  risksFrom,
  weakenings,
  withOverrides,
  withSaferTopics,
  type InEffect,
  type Risk,
  type Settings,
  type Weakening,
} from '../plan/weakening.ts'
import { withValuesOf } from '../steps/kept-settings.ts'
import { knownFrom, readable, type Known } from './known-topics.ts'

/** What a restore does about settings that would get less safe. */
export interface SettingsReport {
  /** The safer values that stay, in words. */
  readonly keptSettings: readonly string[]
  /** The changes that happen all the same. */
  readonly risks: readonly Risk[]
}

export interface PresentSettings {
  /** The latest known tree. */
  readonly present: readonly KeyValue[]
  /** The quorum is lost, and `present` is a copy. A later `set` would show only in the files. */
  readonly isCopy?: boolean
  /** The server.properties of the nodes. */
  readonly files: readonly Settings[]
  readonly acceptSettings?: boolean | undefined
}

export const KEPT_TITLE = 'These safer settings stay (--accept-settings gives them up)'
const NONE: Settings = new Map()

const KEEPS_ALL = [
  ['cleanup.policy', 'delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
] as const

type Restored = SettingsReport & { readonly entries: readonly KeyValue[] }

/** The last key of `rebuilt` stays the last one, because it marks the quorum as complete. */
export function restoredSettings(rebuilt: readonly KeyValue[], settings: PresentSettings): Restored {
  const first = asSafeAs(withGuards(rebuilt, settings.present), settings)
  if (!settings.isCopy) return first
  const byFiles = new Map(first.entries)
  for (const [scope, own] of overridesIn(first.entries)) {
    const others = [...own].filter(([key]) => !settings.files.some((file) => file.has(key)))
    byFiles.set(keys.brokerConfigKey(scope), encodeConfigs(new Map(others)))
  }
  const { entries, keptSettings, risks } = asSafeAs(first.entries, { ...settings, present: [...byFiles] })
  return {
    entries,
    keptSettings: [...first.keptSettings, ...keptSettings],
    risks: [...first.risks, ...risks],
  }
}

/** A topic with schemas keeps its present settings. Those of a backup may lack the guard, or reserve fewer ids than are in use. */
function withGuards(rebuilt: readonly KeyValue[], present: readonly KeyValue[]): KeyValue[] {
  const tree = new Map(rebuilt.slice(0, -1))
  for (const [name, own] of topicsIn(knownFrom({ entries: present }), knownFrom({ entries: rebuilt })))
    if (own.get(GUARD_KEY) === 'true') tree.set(keys.topicConfigKey(name), encodeConfigs(own))
  return [...tree, ...rebuilt.slice(-1)]
}

function asSafeAs(
  rebuilt: readonly KeyValue[],
  { present, files, acceptSettings = false }: PresentSettings,
): Restored {
  const [now, old] = [knownFrom({ entries: present }), knownFrom({ entries: rebuilt })]
  const [presentOverrides, overrides] = [overridesIn(present), overridesIn(rebuilt)]
  const [presentTopics, oldTopics] = [topicsIn(now, old), topicsIn(old, now)]
  const scopes = [...new Set([...presentOverrides.keys(), ...overrides.keys()])]
  const brokers = brokersOf(files, scopes)
  const sides = (
    [id, file]: readonly [number, Settings],
    topics: InEffect['topics'],
  ): [InEffect, InEffect] => [
    { broker: withOverrides(file, presentOverrides, id), topics: presentTopics },
    { broker: withOverrides(file, overrides, id), topics },
  ]
  // restored-access.ts keeps the security mode.
  const weakened = (topics: InEffect['topics']): Weakening[] =>
    brokers
      .flatMap((broker) => weakenings(...sides(broker, topics)))
      .filter(({ key }) => key !== OPTIONAL_LISTENERS)
  if (acceptSettings) return { entries: rebuilt, keptSettings: [], risks: risksFrom(weakened(oldTopics)) }

  const tree = new Map(rebuilt.slice(0, -1))
  const kept: Weakening[] = []
  // The present policy may make further keys count, so there are two rounds.
  for (let round = 0; round < 2; round++) {
    const found = weakened(presentTopics)
    if (found.length === 0) break
    kept.push(...found)
    const names = [...new Set(found.flatMap(({ key }) => brokerKeysOf(key)))]
    for (const scope of scopes) {
      overrides.set(
        scope,
        withValuesOf(presentOverrides.get(scope) ?? NONE, names, overrides.get(scope) ?? NONE),
      )
      tree.set(keys.brokerConfigKey(scope), encodeConfigs(overrides.get(scope)!))
    }
  }
  let topics = oldTopics
  const open = brokers.length === 0 ? [] : withOppositePolicies(...sides(brokers[0]!, topics))
  for (const name of open) {
    topics = new Map(topics).set(name, new Map([...topics.get(name)!, ...KEEPS_ALL]))
    tree.set(keys.topicConfigKey(name), encodeConfigs(topics.get(name)!))
  }
  for (const broker of brokers) {
    const safer = withSaferTopics(...sides(broker, topics))
    topics = safer.topics
    kept.push(...safer.kept)
    for (const { topic } of safer.kept)
      tree.set(keys.topicConfigKey(topic!), encodeConfigs(topics.get(topic!)!))
  }
  return {
    entries: [...tree, ...rebuilt.slice(-1)],
    keptSettings: [
      ...keptLines(kept),
      ...open.map(
        (name) =>
          `${name} GROWS UNTIL YOU SET cleanup.policy and retention.ms. The backup does not have its present policy, and both compact and delete remove records`,
      ),
    ],
    risks: risksFrom(weakened(topics)),
  }
}

/** The topics that one side compacts, while the other side deletes by age. Either may be the accident. */
function withOppositePolicies(now: InEffect, old: InEffect): string[] {
  const sides = [now, old].map(({ broker, topics }) => ({ config: configOf(broker), topics }))
  const policiesOf = (name: string) =>
    sides.map(({ config, topics }) => config.topic(topics.get(name)!).get('cleanup.policy').join())
  return [...old.topics.keys()].filter(
    (name) => now.topics.has(name) && policiesOf(name).toSorted().join(' ') === 'compact delete',
  )
}

/** The brokers' settings in a tree, by broker. The empty name stands for all brokers. */
export function overridesIn(entries: readonly KeyValue[]): Map<string, Settings> {
  const found = entries.flatMap(([key, value]) => {
    const meaning = keys.meaningOf(key)
    return meaning?.kind === 'brokerConfig'
      ? [[meaning.broker, readable(value, decodeConfigs) ?? NONE] as const]
      : []
  })
  return new Map(found)
}

/** The first broker of each node, and each other broker that has settings of its own, with the node's file. */
function brokersOf(files: readonly Settings[], scopes: readonly string[]): [number, Settings][] {
  const ofNode = new Map(files.map((file) => [Number(file.get('node.id')), file]))
  const ids = new Set([...ofNode.keys(), ...scopes.filter((scope) => scope !== '').map(Number)])
  return [...ids].flatMap((id): [number, Settings][] => {
    const file = ofNode.get(nodeOfBroker(id, [...ofNode.keys()]))
    return file === undefined ? [] : [[id, file]]
  })
}

/** The readable settings of the topics that `other` has, too. */
function topicsIn({ topics, topicConfigs }: Known, other: Known): InEffect['topics'] {
  const found = [...topics].flatMap(([name, { id }]) => {
    const text = topicConfigs.get(name)
    const settings = text === undefined ? NONE : readable(text, decodeConfigs)
    return settings !== undefined && other.topics.get(name)?.id === id ? [[name, settings] as const] : []
  })
  return new Map(found)
}
