/**
 * Computes the settings that limit the rate of moving replicas, or remove the limit, as a pure function. They are the settings
 * that kafka-reassign-partitions uses: a rate for all brokers, and for each topic the replicas that it applies to.
 */
import { nodeOfBroker } from '../../broker/config/node-brokers.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { SettingsToAlter } from '../on-host/broker-admin.ts'
import { newBrokers, type Move } from './assignment.ts'

const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const
const DISK_RATE = 'replica.alter.log.dirs.io.max.bytes.per.second'
const ALL_RATES = [...RATES, DISK_RATE] as const
const LEADERS = 'leader.replication.throttled.replicas'
const FOLLOWERS = 'follower.replication.throttled.replicas'

type Settings = ReadonlyMap<string, string>
type Throttled = Pick<MetadataImage, 'topics' | 'brokerConfigs'>

/** In bytes per second. */
export interface BrokerRates {
  readonly sending: number
  readonly receiving: number
}

/**
 * Returns the changes that throttle exactly these moves, or undefined if there is nothing to change. `bytesPerSecond` is for
 * each of the `nodes`; undefined removes the throttle.
 */
export function throttleChanges(
  image: Throttled,
  moves: readonly Move[],
  bytesPerSecond: number | undefined,
  nodes: readonly number[] = [],
): SettingsToAlter | undefined {
  const senders = moves.flatMap(({ from }) => from)
  const rates =
    bytesPerSecond === undefined
      ? []
      : [senders, moves.flatMap(newBrokers)].map((brokers) => sharedRate(brokers, bytesPerSecond, nodes))
  return changesFor(image, moves, rates)
}

/** Like throttleChanges(), but also limits moves between the disks of a node. The rates are for each broker. */
export function rebalanceThrottle(
  image: Throttled,
  moves: readonly Move[],
  { sending, receiving }: BrokerRates,
): SettingsToAlter | undefined {
  return changesFor(image, moves, [sending, receiving, receiving])
}

/**
 * Whether the throttle is that of `rebalance`. Only that verb gives all brokers one rate for following and for moves between
 * disks. kafka-reassign-partitions sets its rates for single brokers.
 */
export function isRebalanceThrottle({ brokerConfigs }: Pick<Throttled, 'brokerConfigs'>): boolean {
  const settings = brokerConfigs.get('')
  return settings?.has(DISK_RATE) === true && settings.get(DISK_RATE) === settings.get(RATES[1])
}

/** Returns the rate for moves between disks that somebody else has set for all brokers. `rebalance` overwrites it. */
export function formerDiskRate(image: Pick<Throttled, 'brokerConfigs'>): Record<string, string> {
  const rate = isRebalanceThrottle(image) ? undefined : image.brokerConfigs.get('')?.get(DISK_RATE)
  return rate === undefined ? {} : { [DISK_RATE]: rate }
}

/** Whether `rebalance` has begun this reassignment. */
export function isRebalanceMove(image: Throttled, move: Move): boolean {
  const listed = image.topics.get(move.topic)?.configs.get(FOLLOWERS)?.split(',') ?? []
  const added = newBrokers(move).map((id) => `${move.partition}:${id}`)
  return isRebalanceThrottle(image) && added.length > 0 && added.every((one) => listed.includes(one))
}

/** Returns the rates that single brokers have, by broker. They win over the rates for all brokers. */
export function ownRates({ brokerConfigs }: Pick<Throttled, 'brokerConfigs'>): [number, string[]][] {
  return [...brokerConfigs].flatMap(([broker, settings]): [number, string[]][] => {
    const keys = ALL_RATES.filter((key) => settings.has(key))
    return broker === '' || keys.length === 0 ? [] : [[Number(broker), keys]]
  })
}

/** `rates` are in the order of ALL_RATES. A rate between disks stays if an operator has set it and `rates` has none. */
function changesFor(
  image: Throttled,
  moves: readonly Move[],
  rates: readonly number[],
): SettingsToAlter | undefined {
  const { topics, brokerConfigs } = image
  const wanted = new Map(rates.map((rate, index) => [ALL_RATES[index]!, String(rate)]))
  const keys = wanted.has(DISK_RATE) || isRebalanceThrottle(image) ? ALL_RATES : RATES
  const brokers = difference(keys, brokerConfigs.get('') ?? new Map(), wanted)
  const byTopic = Map.groupBy(moves, ({ topic }) => topic)
  const ofTopics = [...topics.values()].flatMap(({ name, configs }) => {
    const settings = difference([LEADERS, FOLLOWERS], configs, replicasOf(byTopic.get(name) ?? []))
    return Object.keys(settings).length === 0 ? [] : [[name, settings] as const]
  })
  if (Object.keys(brokers).length + ofTopics.length === 0) return undefined
  return { brokers, topics: Object.fromEntries(ofTopics) }
}

/** A rate holds for each broker. So a node's sending brokers share the node's rate, and so do its receiving brokers. */
export function sharedRate(
  brokers: readonly number[],
  bytesPerSecond: number,
  nodes: readonly number[],
): number {
  const byNode = Map.groupBy(new Set(brokers), (broker) => nodeOfBroker(broker, nodes))
  return Math.ceil(bytesPerSecond / Math.max(1, ...[...byNode.values()].map(({ length }) => length)))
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
