/** Proposes brokers for the replicas of partitions. The same input gives the same proposal. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { brokersByNode } from '../../../client/broker-nodes.ts'
import type { PlacedPartition } from '../../partitions.ts'

export interface Candidate {
  readonly nodeId: number
  readonly rack: string | null
  readonly host: string
  readonly port: number
}

/**
 * Brokers take turns as leaders, also from one topic to the next. The followers come from racks that the partition does
 * not use yet. They shift after each round, so that the partitions of a failed broker go to all the others.
 * No two replicas are on one node.
 */
export function place(
  partitions: readonly PlacedPartition[],
  brokers: readonly Candidate[],
): PlacedPartition[] {
  const ring = alternatingRacks(brokers)
  const byNode = brokersByNode(brokers)
  const nodes = byNode.length
  return partitions.map(({ topic, partition, replicas: { length } }, turn) => {
    if (length > nodes) {
      const only =
        nodes === ring.length
          ? `only ${nodes} broker(s) are registered`
          : `the brokers run on only ${nodes} node(s)`
      throw new KafkaError(
        'INVALID_REPLICATION_FACTOR',
        `The target replication factor of ${length} cannot be reached because ${only}.`,
      )
    }
    const [leader, ...others] = rotated(ring, turn)
    let waiting = rotated(others, Math.floor(turn / ring.length))
    const chosen = [leader!]
    while (chosen.length < length) {
      const taken = byNode.find((ids) => ids.includes(chosen.at(-1)!.nodeId))!
      waiting = waiting.filter(({ nodeId }) => !taken.includes(nodeId))
      const uses = waiting.map(({ rack }) => chosen.filter((broker) => broker.rack === rack).length)
      chosen.push(...waiting.splice(uses.indexOf(Math.min(...uses)), 1))
    }
    return { topic, partition, replicas: chosen.map(({ nodeId }) => nodeId) }
  })
}

/** The first broker of each rack, then the second of each rack, and so on. */
function alternatingRacks(brokers: readonly Candidate[]): Candidate[] {
  const racks = [
    ...Map.groupBy(
      brokers.toSorted((a, b) => a.nodeId - b.nodeId),
      ({ rack }) => rack,
    ).values(),
  ]
  return brokers.flatMap((_, row) => racks.flatMap((rack) => rack[row] ?? []))
}

function rotated<T>(list: readonly T[], by: number): T[] {
  return list.map((_, index) => list[(index + by) % list.length]!)
}
