/** Reads a snapshot by topic, and has safe settings for topics that are not in it. */
import { decodeConfigs, encodeConfigs } from '../../broker/metadata/json-values.ts'
import * as keys from '../../broker/metadata/keys.ts'
import type { KeyValue, MetadataSnapshot } from '../../broker/metadata/snapshot.ts'
import { CANARY_TOPIC } from '../../common/canary.ts'
import {
  lastingSettings,
  RESERVED_KEY,
  RESTORED_ID_MARGIN,
  SCHEMAS_TOPIC,
} from '../../common/schemas-topic.ts'

export interface Known {
  readonly topics: ReadonlyMap<string, keys.TopicValue>
  readonly topicConfigs: ReadonlyMap<string, string>
  /** Wrapped data keys, by topic id. Brokers add later ones from the copies beside their logs. */
  readonly dataKeys: ReadonlyMap<string, readonly KeyValue[]>
  /** Keyed by topic, then by partition index. */
  readonly states: ReadonlyMap<string, ReadonlyMap<number, keys.PartitionState>>
  readonly controllerEpoch: number
  readonly lastProducerId: number
  /** Settings of brokers and groups, quotas, users, ACLs and delegation tokens, unchanged. */
  readonly others: readonly KeyValue[]
}

/** A value that cannot be decoded counts as missing. */
export function knownFrom(snapshot: Pick<MetadataSnapshot, 'entries'> | undefined): Known {
  const topics = new Map<string, keys.TopicValue>()
  const topicConfigs = new Map<string, string>()
  const states = new Map<string, Map<number, keys.PartitionState>>()
  const dataKeys = new Map<string, KeyValue[]>()
  const others: KeyValue[] = []
  let [controllerEpoch, lastProducerId] = [0, -1]
  for (const [key, value] of snapshot?.entries ?? []) {
    const meaning = keys.meaningOf(key)
    switch (meaning?.kind) {
      case 'topic': {
        const topic = readable(value, keys.decodeTopic)
        if (topic !== undefined && meaning.topic !== CANARY_TOPIC) topics.set(meaning.topic, topic)
        break
      }
      case 'state': {
        const state = readable(value, keys.decodePartitionState)
        const those = states.get(meaning.topic) ?? new Map<number, keys.PartitionState>()
        if (state !== undefined) states.set(meaning.topic, those.set(meaning.index, state))
        break
      }
      case 'config':
        topicConfigs.set(meaning.topic, value)
        break
      case 'dataKey':
        dataKeys.set(meaning.topicId, [...(dataKeys.get(meaning.topicId) ?? []), [key, value]])
        break
      case 'controllerEpoch':
        controllerEpoch = readable(value, keys.decodeControllerEpoch) ?? 0
        break
      case 'producerIdBlock':
        lastProducerId = readable(value, keys.decodeProducerIdBlock)?.last ?? -1
        break
      case 'brokerConfig':
      case 'groupConfig':
      case 'quota':
      case 'acls':
      case 'token':
      case 'decoySecret':
        others.push([key, value])
        break
      case 'broker':
      case 'controller':
      case 'clusterId':
      case undefined:
    }
  }
  return { topics, topicConfigs, dataKeys, states, controllerEpoch, lastProducerId, others }
}

export type NamedSettings = readonly [topic: string, settings: ReadonlyMap<string, string>]

export function settingsKnownIn({ topicConfigs }: Known): NamedSettings[] {
  return Array.from(topicConfigs, ([name, text]) => [name, readable(text, decodeConfigs) ?? new Map()])
}

/** Keeps the ids of each topic with schemas that does not come back, so that no registry gives them again. Keyed by topic. */
export function reservedIdEntries(
  former: readonly NamedSettings[],
  present: readonly { readonly name: string }[],
): Map<string, KeyValue> {
  return new Map(
    former
      .map(([name, settings]) => [name, lastingSettings(settings, RESTORED_ID_MARGIN)] as const)
      .filter(([name, left]) => left.size > 0 && !present.some((topic) => topic.name === name))
      .toSorted(([, a], [, b]) => Number(a.get(RESERVED_KEY)) - Number(b.get(RESERVED_KEY)))
      .map(([name, left]) => [name, [keys.topicConfigKey(name), encodeConfigs(left)]]),
  )
}

export function readable<T>(text: string, decode: (text: string) => T): T | undefined {
  try {
    return decode(text)
  } catch {
    return undefined
  }
}

/** Settings of the topics that brokers and schema registries create. With default settings, retention would delete their records. */
const INTERNAL: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  __consumer_offsets: {
    'cleanup.policy': 'compact',
    'compression.type': 'producer',
    'segment.bytes': '104857600',
  },
  // The registry turns the guard on before it writes.
  [SCHEMAS_TOPIC]: { 'cleanup.policy': 'compact' },
  __transaction_state: {
    'cleanup.policy': 'compact',
    'compression.type': 'uncompressed',
    'segment.bytes': '104857600',
    'unclean.leader.election.enable': 'false',
  },
}

/** Keeps all records until a person has chosen the retention. */
const KEEP_ALL = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' }

export function isInternal(topic: string): boolean {
  return INTERNAL[topic] !== undefined
}

/** Returns the settings for a topic whose own settings are lost. */
export function safeSettings(topic: string): ReadonlyMap<string, string> {
  return new Map(Object.entries(INTERNAL[topic] ?? KEEP_ALL))
}
