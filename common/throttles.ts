/**
 * Computes the settings that throttle moving replicas, and their undo, for the console and for provisioning. They are the
 * settings of kafka-reassign-partitions: rates of brokers, and for each topic the replicas that they apply to.
 *
 * A note has the operator's values. It is kept among the settings of all brokers, so that it outlasts its writer.
 */
import { type Move, newBrokers } from './replica-moves.ts'

export const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const
export const DISK_RATE = 'replica.alter.log.dirs.io.max.bytes.per.second'
export const ALL_RATES = [...RATES, DISK_RATE] as const
export const LISTS = [
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
] as const
/** The key of provisioning's note. Brokers store a key that they do not know, as Apache Kafka does. */
export const NOTE = 'brokerkit.throttle'
export const MAX_NOTE_LENGTH = 32_767

export interface Note {
  /** The rates that the throttle has set and those before it, by "KEY BROKER", or by "KEY" for all brokers. */
  readonly rates: Readonly<Record<string, { readonly value: string; readonly before: string | null }>>
  /** The lists that topics had before, except `*`, by "TOPIC SIDE". */
  readonly lists: Readonly<Record<string, string>>
  /** The topics whose lists the throttle has changed. Without it, that may be any topic. */
  readonly topics?: readonly string[]
}

/** The own settings of a topic, of a broker, or of all brokers (the name ''). In a change, null removes a setting. */
export interface Settings<Value = string> {
  readonly type: 'broker' | 'topic'
  readonly name: string
  readonly values: ReadonlyMap<string, Value>
}
export type Change = Settings<string | null>
/** The throttled rates in bytes per second, by broker ID. Each list has the order of ALL_RATES. */
export type Rates = ReadonlyMap<string, readonly number[]>

/**
 * Returns the changes that undo the throttles of `notes` and throttle `moves` instead, and the next note. A rate that somebody
 * has changed meanwhile stays. What `notes` say of brokers and topics that are not `present` stays in the next note.
 */
export function replaceThrottle(
  present: readonly Settings[],
  notes: readonly Note[],
  moves: readonly Move[],
  rates: Rates,
): { changes: Change[]; note: Required<Note> } {
  const held = Object.fromEntries(notes.flatMap((one) => Object.entries(one.rates)))
  const lists = Object.fromEntries(notes.flatMap((one) => Object.entries(one.lists)))
  const topics = new Set(notes.flatMap((one) => one.topics ?? []))
  const byTopic = Map.groupBy(moves, ({ topic }) => topic)
  const rateOf = (broker: string, key: string, value: string | null, index: number): string | null => {
    const [id, rate] = [`${key} ${broker}`.trim(), rates.get(broker)?.[index]]
    const ours = notes.map((one) => one.rates[id]).find((one) => one?.value === value)
    const before = ours ? ours.before : value
    if (rate === undefined) delete held[id]
    else held[id] = { value: String(rate), before }
    return held[id]?.value ?? before
  }
  const listOf = (topic: string, key: string, value: string | null): string | null => {
    const [id, own] = [`${topic} ${key.split('.')[0]}`, byTopic.get(topic)]
    const ours = notes.find((one) => one.topics?.includes(topic) !== false)
    const before = !ours || value === null || value === '*' ? value : (ours.lists[id] ?? null)
    if (before === null || before === '*') delete lists[id]
    else lists[id] = before
    topics[own ? 'add' : 'delete'](topic)
    return own ? listWith(before, key, own) : before
  }
  const changes = present.flatMap(({ type, name, values }): Change[] => {
    const [keys, wanted] = type === 'broker' ? [ALL_RATES, rateOf] : [LISTS, listOf]
    const differing = keys
      .map((key, index) => [key, wanted(name, key, values.get(key) ?? null, index)] as const)
      .filter(([key, value]) => value !== (values.get(key) ?? null))
    return differing.length === 0 ? [] : [{ type, name, values: new Map(differing) }]
  })
  return { changes, note: { rates: held, lists, topics: [...topics] } }
}

/** Any broker that has a replica may be the leader that sends it. The list `*` has all replicas already. */
function listWith(before: string | null, key: string, moves: readonly Move[]): string {
  const added = moves.flatMap((move) =>
    (key === LISTS[0] ? move.from : newBrokers(move)).map((id) => `${move.partition}:${id}`),
  )
  const entries = [...(before ?? '').split(',').map((entry) => entry.trim()), ...added]
  return entries.includes('*') ? '*' : [...new Set(entries)].filter(Boolean).join(',')
}
