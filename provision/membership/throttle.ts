/**
 * Computes the settings that limit the rate of moving replicas, or remove the limit, as a pure function. The rates are for all
 * brokers. With the note, the run after an interrupted one can put the operator's values back.
 */
import {
  ALL_RATES,
  DISK_RATE,
  LISTS,
  MAX_NOTE_LENGTH,
  NOTE,
  type Note,
  replaceThrottle,
} from '../../common/throttles.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { SettingsToAlter } from '../on-host/admin-requests.ts'
import { newBrokers, type Move } from '../../common/replica-moves.ts'

const MAX_NAMES_LENGTH = 16_000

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
 * Splits the changes that throttle `moves` into requests, because brokers may carry out only a part of one. In this order, the
 * note has a topic before its lists change, and until they are put back.
 */
export function inSteps(changes: SettingsToAlter | undefined, moves: readonly Move[]): SettingsToAlter[] {
  if (changes === undefined) return []
  const moving = new Set(moves.map(({ topic }) => topic))
  const lists = (isMoving: boolean): SettingsToAlter => {
    const topics = Object.entries(changes.topics).filter(([name]) => moving.has(name) === isMoving)
    return { brokers: {}, topics: Object.fromEntries(topics) }
  }
  return [lists(false), { brokers: changes.brokers, topics: {} }, lists(true)].filter(
    ({ brokers, topics }) => Object.keys({ ...brokers, ...topics }).length > 0,
  )
}

/** Only `rebalance` limits moves between disks. */
export function isRebalanceThrottle(image: Throttled): boolean {
  return noteOf(image)?.rates[DISK_RATE] !== undefined
}

/** Undefined unless a run has set a throttle that is still there. */
function noteOf({ brokerConfigs }: Throttled): Note | undefined {
  try {
    return { rates: {}, lists: {}, ...(JSON.parse(brokerConfigs.get('')?.get(NOTE) ?? '') as Partial<Note>) }
  } catch {
    return undefined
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

/**
 * The commands that remove the own rates of running brokers, which win over the rates for all brokers.
 * kafka-reassign-partitions leaves such rates until --verify.
 */
export function ownRateRemovals(
  image: Pick<MetadataImage, 'brokers' | 'brokerConfigs'>,
  among: readonly string[] = ALL_RATES,
): string[] {
  return [...image.brokerConfigs].flatMap(([broker, settings]) => {
    const keys = among.filter((key) => settings.has(key))
    if (broker === '' || !image.brokers.has(Number(broker)) || keys.length === 0) return []
    return `kafka-configs --alter --entity-type brokers --entity-name ${broker} --delete-config ${keys.join(',')}`
  })
}

/** `rates` are in the order of ALL_RATES. Without rates, the throttle ends. */
function changesFor(
  image: Throttled,
  moves: readonly Move[],
  rates: readonly number[],
): SettingsToAlter | undefined {
  const shared = image.brokerConfigs.get('') ?? new Map<string, string>()
  const present = [
    { type: 'broker' as const, name: '', values: shared },
    ...image.topics.values().map(({ name, configs }) => ({ type: 'topic' as const, name, values: configs })),
  ]
  const note = noteOf(image)
  const next = replaceThrottle(present, note ? [note] : [], moves, new Map([['', rates]]))
  const byName = next.changes.map(({ name, values }) => [name, Object.fromEntries(values)] as const)
  const { '': brokers = {}, ...topics } = Object.fromEntries(byName)
  const text = rates.length > 0 ? textOf(next.note) : null
  if (text !== (shared.get(NOTE) ?? null)) return { brokers: { ...brokers, [NOTE]: text }, topics }
  return byName.length === 0 ? undefined : { brokers, topics }
}

function textOf({ topics, ...rest }: Required<Note>): string {
  const text = JSON.stringify(JSON.stringify(topics).length > MAX_NAMES_LENGTH ? rest : { ...rest, topics })
  if (text.length <= MAX_NOTE_LENGTH) return text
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
