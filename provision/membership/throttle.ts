/**
 * Computes the settings that limit the rate of moving replicas, or remove the limit, as a pure function. They are the settings
 * that kafka-reassign-partitions uses: a rate for all brokers, and for each topic the replicas that it applies to.
 *
 * One more setting for all brokers, the note, has the operator's values. So the run after an interrupted one can put them back.
 */
import { type Held, joinLists, LISTS, listsOf, RATES, unthrottled } from '../../common/throttles.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { SettingsToAlter } from '../on-host/admin-requests.ts'
import { newBrokers, type Move } from '../../common/replica-moves.ts'

const DISK_RATE = 'replica.alter.log.dirs.io.max.bytes.per.second'
const ALL_RATES = [...RATES, DISK_RATE] as const
/** Brokers store a key that they do not know, as Apache Kafka does. */
export const NOTE = 'brokerkit.throttle'
const MAX_SETTING_LENGTH = 32_767
const MAX_NAMES_LENGTH = 16_000

interface Note {
  readonly rates: Readonly<Record<string, Held>>
  /** The lists that topics had before, except `*`, by "TOPIC SIDE". */
  readonly lists: Readonly<Record<string, string>>
  /** The topics whose lists the run has changed. Without it, that may be any topic. */
  readonly topics?: readonly string[]
}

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

/** Only `rebalance` limits moves between disks. */
export function isRebalanceThrottle(image: Pick<Throttled, 'brokerConfigs'> & Partial<Throttled>): boolean {
  return noteOf(image)?.rates[DISK_RATE] !== undefined
}

/** Undefined unless a run has set a throttle that is still there. */
function noteOf({
  brokerConfigs,
  topics,
}: Pick<Throttled, 'brokerConfigs'> & Partial<Throttled>): Note | undefined {
  const settings = brokerConfigs.get('') ?? new Map<string, string>()
  try {
    return { rates: {}, lists: {}, ...(JSON.parse(settings.get(NOTE) ?? '') as Partial<Note>) }
  } catch {
    // The rebalance of an earlier kit wrote no note. It set one rate for following and between disks, and removed every `*`.
    const hasStar = topics?.values().some(({ configs }) => LISTS.some((key) => configs.get(key) === '*'))
    // An operator may choose the same values, so they count only while replicas move.
    const isCalm = topics
      ?.values()
      .every(({ partitions }) => partitions.every(({ addingReplicas }) => addingReplicas.length === 0))
    if (hasStar || isCalm || !settings.has(DISK_RATE) || settings.get(DISK_RATE) !== settings.get(RATES[1]))
      return undefined
    const rates = ALL_RATES.map((key) => [key, { value: settings.get(key) ?? '', before: null }] as const)
    return { rates: Object.fromEntries(rates), lists: {} }
  }
}

/** Whether `rebalance` has begun this reassignment. */
export function isRebalanceMove(image: Throttled, move: Move): boolean {
  const listed = image.topics.get(move.topic)?.configs.get(LISTS[1])?.split(',') ?? []
  const added = newBrokers(move).map((id) => `${move.partition}:${id}`)
  return (
    isRebalanceThrottle(image) &&
    added.length > 0 &&
    added.every((one) => listed.includes(one) || listed.includes('*'))
  )
}

/** Returns the rates that single brokers have, by broker. They win over the rates for all brokers. */
function ownRates({ brokerConfigs }: Pick<Throttled, 'brokerConfigs'>): [number, string[]][] {
  return [...brokerConfigs].flatMap(([broker, settings]): [number, string[]][] => {
    const keys = ALL_RATES.filter((key) => settings.has(key))
    return broker === '' || keys.length === 0 ? [] : [[Number(broker), keys]]
  })
}

/** The commands that remove the own rates of running brokers. kafka-reassign-partitions leaves such rates until --verify. */
export function ownRateRemovals(
  image: Pick<MetadataImage, 'brokers' | 'brokerConfigs'>,
  among: readonly string[] = ALL_RATES,
): string[] {
  return ownRates(image).flatMap(([broker, all]) => {
    const keys = all.filter((key) => among.includes(key))
    if (!image.brokers.has(broker) || keys.length === 0) return []
    return `kafka-configs --alter --entity-type brokers --entity-name ${broker} --delete-config ${keys.join(',')}`
  })
}

/** `rates` are in the order of ALL_RATES. Without rates, the throttle ends. */
function changesFor(
  image: Throttled,
  moves: readonly Move[],
  rates: readonly number[],
): SettingsToAlter | undefined {
  const note = noteOf(image)
  const shared = image.brokerConfigs.get('') ?? new Map<string, string>()
  const next = { rates: {} as Record<string, Held>, lists: {} as Record<string, string> }
  const wanted = ALL_RATES.map((key, index): Wanted => {
    const before = unthrottled(shared.get(key) ?? null, note?.rates[key])
    if (index < rates.length) next.rates[key] = { value: String(rates[index]), before }
    return [key, next.rates[key]?.value ?? before]
  })
  const byTopic = Map.groupBy(moves, ({ topic }) => topic)
  const ofTopics = [...image.topics.values()].flatMap(({ name, configs }) => {
    const isOurs = note !== undefined && note.topics?.includes(name) !== false
    const lists = [...listsOf(byTopic.get(name) ?? [])].map(([key, added]): Wanted => {
      const [present, id] = [configs.get(key) ?? null, `${name} ${key.split('.')[0]}`]
      const before = !isOurs || present === null || present === '*' ? present : (note.lists[id] ?? null)
      if (before !== null && before !== '*') next.lists[id] = before
      return [key, byTopic.has(name) ? joinLists(before, added) : before]
    })
    const settings = difference(configs, lists)
    return Object.keys(settings).length === 0 ? [] : [[name, settings] as const]
  })
  const names = [...byTopic.keys()]
  const topics = JSON.stringify(names).length > MAX_NAMES_LENGTH ? {} : { topics: names }
  const brokers = difference(shared, [
    ...wanted,
    [NOTE, rates.length > 0 ? textOf({ ...next, ...topics }) : null],
  ])
  if (Object.keys(brokers).length + ofTopics.length === 0) return undefined
  return { brokers, topics: Object.fromEntries(ofTopics) }
}

function textOf(note: Note): string {
  const text = JSON.stringify(note)
  if (text.length <= MAX_SETTING_LENGTH) return text
  throw new ProvisionError(
    'the topics list too many throttled replicas to put them back after this move. Replace the lists by *, or remove them: ' +
      `kafka-configs --alter --topic TOPIC --delete-config ${LISTS.join(',')}`,
  )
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

/** A value of null removes the setting. */
type Wanted = readonly [key: string, value: string | null]

function difference(
  has: ReadonlyMap<string, string>,
  wanted: readonly Wanted[],
): Record<string, string | null> {
  return Object.fromEntries(wanted.filter(([key, value]) => (has.get(key) ?? null) !== value))
}
