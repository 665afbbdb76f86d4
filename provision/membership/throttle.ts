/**
 * Computes the settings that limit the rate of moving replicas, or remove the limit, as a pure function. They are the settings
 * that kafka-reassign-partitions uses: a rate for all brokers, and for each topic the replicas that it applies to.
 */
import { nodeOfBroker } from '../../broker/config/node-brokers.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { SettingsToAlter } from '../on-host/broker-admin.ts'
import { newBrokers, type Move } from './assignment.ts'

const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const
const LEADERS = 'leader.replication.throttled.replicas'
const FOLLOWERS = 'follower.replication.throttled.replicas'

type Settings = ReadonlyMap<string, string>

/**
 * Returns the changes that throttle exactly these moves, or undefined if there is nothing to change. `bytesPerSecond` is for
 * each of the `nodes`; undefined removes the throttle.
 */
export function throttleChanges(
  { topics, brokerConfigs }: Pick<MetadataImage, 'topics' | 'brokerConfigs'>,
  moves: readonly Move[],
  bytesPerSecond: number | undefined,
  nodes: readonly number[] = [],
): SettingsToAlter | undefined {
  const rate = bytesPerSecond === undefined ? [] : ratesOf(moves, bytesPerSecond, nodes)
  const brokers = difference(RATES, brokerConfigs.get('') ?? new Map(), new Map(rate))
  const byTopic = Map.groupBy(moves, ({ topic }) => topic)
  const ofTopics = [...topics.values()].flatMap(({ name, configs }) => {
    const settings = difference([LEADERS, FOLLOWERS], configs, replicasOf(byTopic.get(name) ?? []))
    return Object.keys(settings).length === 0 ? [] : [[name, settings] as const]
  })
  if (Object.keys(brokers).length + ofTopics.length === 0) return undefined
  return { brokers, topics: Object.fromEntries(ofTopics) }
}

/** A rate holds for each broker. So a node's sending brokers share the node's rate, and so do its receiving brokers. */
function ratesOf(
  moves: readonly Move[],
  bytesPerSecond: number,
  nodes: readonly number[],
): [string, string][] {
  const shared = (brokers: readonly number[]): string => {
    const byNode = Map.groupBy(new Set(brokers), (broker) => nodeOfBroker(broker, nodes))
    return String(
      Math.ceil(bytesPerSecond / Math.max(1, ...[...byNode.values()].map(({ length }) => length))),
    )
  }
  return [
    [RATES[0], shared(moves.flatMap(({ from }) => from))],
    [RATES[1], shared(moves.flatMap(newBrokers))],
  ]
}

/** Any broker that has a replica may be the leader that sends it. The brokers that get a new replica are the followers. */
function replicasOf(moves: readonly Move[]): Settings {
  if (moves.length === 0) return new Map()
  const list = (those: (move: Move) => readonly number[]): string =>
    moves.flatMap((move) => those(move).map((id) => `${move.partition}:${id}`)).join(',')
  return new Map([
    [LEADERS, list(({ from }) => from)],
    [FOLLOWERS, list(newBrokers)],
  ])
}

/** Compares only these keys. A value of null removes the setting. */
function difference(keys: readonly string[], has: Settings, wanted: Settings): Record<string, string | null> {
  const differing = keys.filter((key) => has.get(key) !== wanted.get(key))
  return Object.fromEntries(differing.map((key) => [key, wanted.get(key) ?? null]))
}
