/**
 * Chooses the brokers for new partitions. Replicas are spread evenly, and over the racks if every broker has one, by
 * the rule of Apache Kafka's AdminUtils (KIP-36).
 *
 * The brokers stand in a circle, ordered by id, or so that the racks take turns. The leader of each partition is one
 * broker further in the circle. The followers stand behind the leader, and further away with each round. So the load of
 * a lost broker spreads over all others. A broker is skipped if its rack already has a replica of the partition and
 * another rack has none.
 */
import { KafkaError } from '../protocol/errors.ts'
import type { BrokerRegistration } from './image.ts'

export type PlaceableBroker = Pick<BrokerRegistration, 'id' | 'rack' | 'node'>

/** Where the first round begins: at a random broker, or after the existing partitions of a topic. */
export type RoundStart = (() => number) | { readonly existing: readonly (readonly number[])[] }

/**
 * Returns the replicas of `partitions` new partitions, the preferred leader first. If `start` is a function, it returns
 * random numbers from [0, 1). Throws INVALID_REPLICATION_FACTOR, INVALID_PARTITIONS.
 */
export function assignReplicas(
  brokers: readonly PlaceableBroker[],
  partitions: number,
  replicationFactor: number,
  start: RoundStart,
): number[][] {
  if (partitions < 1)
    throw new KafkaError('INVALID_PARTITIONS', `${partitions} partitions: at least 1 is needed`)
  if (replicationFactor < 1 || replicationFactor > brokers.length) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `replication factor ${replicationFactor}: between 1 and the ${brokers.length} brokers that are alive`,
    )
  }
  const circle = inCircle(brokers)
  const racks = new Set(circle.map(({ rack }) => rack)).size
  const { first, leaderAt, shift } = roundStart(circle, start)
  return Array.from({ length: partitions }, (_, index) => {
    const partition = first + index
    const rounds = Math.floor(partition / circle.length)
    // Each round moves the followers by the number of racks, so that they are usually on other brokers than before.
    const firstStep = (shift + rounds) * racks
    return replicasFrom(circle, racks, (leaderAt + partition) % circle.length, firstStep, replicationFactor)
  })
}

/** Existing partitions count as placed in the same rounds, beginning with the leader of the first one. */
function roundStart(
  circle: readonly PlaceableBroker[],
  start: RoundStart,
): { first: number; leaderAt: number; shift: number } {
  if (typeof start === 'function') {
    const place = (): number => Math.floor(start() * circle.length)
    return { first: 0, leaderAt: place(), shift: place() }
  }
  const leaderAt = Math.max(
    0,
    circle.findIndex(({ id }) => id === start.existing[0]?.[0]),
  )
  return { first: start.existing.length, leaderAt, shift: leaderAt }
}

function replicasFrom(
  circle: readonly PlaceableBroker[],
  allRacks: number,
  leaderAt: number,
  firstStep: number,
  count: number,
): number[] {
  const leader = circle[leaderAt]!
  const replicas = [leader.id]
  const racks = new Set([leader.rack])
  for (let step = firstStep; replicas.length < count; step += 1) {
    const broker = circle[(leaderAt + 1 + (step % (circle.length - 1))) % circle.length]!
    if (replicas.includes(broker.id) || (racks.has(broker.rack) && racks.size < allRacks)) continue
    replicas.push(broker.id)
    racks.add(broker.rack)
  }
  return replicas
}

/** Orders the brokers by id. The racks take turns if every broker has one. Otherwise all brokers count as one rack. */
function inCircle(brokers: readonly PlaceableBroker[]): PlaceableBroker[] {
  const sorted = brokers.toSorted((a, b) => a.id - b.id)
  if (sorted.some(({ rack }) => rack === null)) return sorted.map(({ id }) => ({ id, rack: null }))
  const byRack = [...Map.groupBy(sorted, ({ rack }) => rack ?? '')].toSorted(([a], [b]) => (a < b ? -1 : 1))
  const rounds = Math.max(...byRack.map(([, members]) => members.length))
  return Array.from({ length: rounds }, (_, round) =>
    byRack.flatMap(([, members]) => members[round] ?? []),
  ).flat()
}
