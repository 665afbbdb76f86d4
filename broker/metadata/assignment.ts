/**
 * Chooses the brokers for new partitions. Replicas are spread evenly, and over the racks if every broker has one, by
 * the rule of Apache Kafka's AdminUtils (KIP-36).
 *
 * The brokers stand in a circle, ordered by id, or so that the racks take turns. The leader of each partition is one
 * broker further in the circle. The followers stand behind the leader, and further away with each round. So the load of
 * a lost broker spreads over all others. A broker is skipped if its rack already has a replica of the partition and
 * another rack has none.
 *
 * If nodes run several brokers, the nodes stand in the circle. A partition then takes the n-th broker of each of its
 * nodes. So a broker copies from one broker of each other node, in few and large fetches.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { BrokerRegistration } from './image.ts'

export type PlaceableBroker = Pick<BrokerRegistration, 'id' | 'rack' | 'node'>

/** A node in the circle, with its live brokers in the order of their ids. */
interface Node extends Pick<BrokerRegistration, 'id' | 'rack'> {
  readonly brokers: readonly number[]
}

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
  const circle = inCircle(nodesOf(brokers))
  if (replicationFactor < 1 || replicationFactor > circle.length) {
    const what = circle.length === brokers.length ? 'brokers' : 'nodes'
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `replication factor ${replicationFactor}: must be between 1 and the ${circle.length} ${what} that are alive`,
    )
  }
  const racks = new Set(circle.map(({ rack }) => rack)).size
  const { first, leaderAt, shift, lane } = roundStart(circle, start)
  return Array.from({ length: partitions }, (_, index) => {
    const partition = first + index
    const rounds = Math.floor(partition / circle.length)
    // Each round moves the followers by the number of racks, so that they are usually on other brokers than before.
    const firstStep = (shift + rounds) * racks
    const nodes = replicasFrom(
      circle,
      racks,
      (leaderAt + partition) % circle.length,
      firstStep,
      replicationFactor,
    )
    return nodes.map(({ brokers: its }) => its[laneOf(partition, lane, circle.length, its.length)]!)
  })
}

/**
 * Which of a node's brokers gets the partition. The next partition gets the next broker. One more step follows
 * whenever the turns of nodes and brokers begin together again, so that every broker of every node gets to lead.
 */
function laneOf(partition: number, firstLane: number, nodes: number, brokers: number): number {
  let together = nodes
  while (together % brokers !== 0) together += nodes
  return (firstLane + partition + Math.floor(partition / together)) % brokers
}

function nodesOf(brokers: readonly PlaceableBroker[]): Node[] {
  const byNode = Map.groupBy(brokers, ({ id, node }) => node ?? id)
  return [...byNode].map(([id, its]) => ({
    id,
    rack: its[0]!.rack,
    brokers: its.map((broker) => broker.id).toSorted((a, b) => a - b),
  }))
}

/** Existing partitions count as placed in the same rounds, beginning with the leader of the first one. */
function roundStart(
  circle: readonly Node[],
  start: RoundStart,
): { first: number; leaderAt: number; shift: number; lane: number } {
  if (typeof start === 'function') {
    const place = (): number => Math.floor(start() * circle.length)
    const lanes = Math.max(...circle.map(({ brokers }) => brokers.length))
    return {
      first: 0,
      leaderAt: place(),
      shift: place(),
      lane: lanes === 1 ? 0 : Math.floor(start() * lanes),
    }
  }
  const leader = start.existing[0]?.[0] ?? -1
  const leaderAt = Math.max(
    0,
    circle.findIndex(({ brokers }) => brokers.includes(leader)),
  )
  const lane = Math.max(0, circle[leaderAt]!.brokers.indexOf(leader))
  return { first: start.existing.length, leaderAt, shift: leaderAt, lane }
}

function replicasFrom(
  circle: readonly Node[],
  allRacks: number,
  leaderAt: number,
  firstStep: number,
  count: number,
): Node[] {
  const leader = circle[leaderAt]!
  const replicas = [leader]
  const racks = new Set([leader.rack])
  for (let step = firstStep; replicas.length < count; step += 1) {
    const node = circle[(leaderAt + 1 + (step % (circle.length - 1))) % circle.length]!
    if (replicas.includes(node) || (racks.has(node.rack) && racks.size < allRacks)) continue
    replicas.push(node)
    racks.add(node.rack)
  }
  return replicas
}

/** Orders the nodes by id. The racks take turns if every node has one. Otherwise all nodes count as one rack. */
function inCircle(nodes: readonly Node[]): Node[] {
  const sorted = nodes.toSorted((a, b) => a.id - b.id)
  if (sorted.some(({ rack }) => rack === null)) return sorted.map((node) => ({ ...node, rack: null }))
  const byRack = [...Map.groupBy(sorted, ({ rack }) => rack ?? '')].toSorted(([a], [b]) => (a < b ? -1 : 1))
  const rounds = Math.max(...byRack.map(([, members]) => members.length))
  return Array.from({ length: rounds }, (_, round) =>
    byRack.flatMap(([, members]) => members[round] ?? []),
  ).flat()
}
