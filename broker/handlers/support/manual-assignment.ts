/** Checks replicas that the client has chosen. */
import { type BrokersOnNodes, whyNotApart } from '../../metadata/nodes.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'

interface PartitionAssignment {
  readonly partitionIndex: number
  readonly brokerIds: readonly number[]
}

/**
 * Returns the replicas of each partition. Throws INVALID_REPLICA_ASSIGNMENT unless the partitions are numbered 0, 1,
 * 2, …, all have equally many replicas, and each replica of a partition is on a live broker of a different node.
 */
export function manualAssignment(
  assignments: readonly PartitionAssignment[],
  brokers: BrokersOnNodes,
): number[][] {
  const sorted = assignments.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
  const replicationFactor = sorted[0]!.brokerIds.length
  return sorted.map(({ partitionIndex, brokerIds }, index) => {
    if (partitionIndex !== index) {
      throw invalid(`partitions must be numbered from 0 without a gap; ${index} is missing or named twice`)
    }
    checkReplicas(partitionIndex, brokerIds, replicationFactor, brokers)
    return [...brokerIds]
  })
}

/** Throws INVALID_REPLICA_ASSIGNMENT unless `brokerIds` has `replicationFactor` live brokers on different nodes. */
export function checkReplicas(
  partition: number,
  brokerIds: readonly number[],
  replicationFactor: number,
  brokers: BrokersOnNodes,
): void {
  if (brokerIds.length === 0) throw invalid(`partition ${partition} has no replica`)
  if (brokerIds.length !== replicationFactor) {
    throw invalid(
      `partition ${partition} has ${brokerIds.length} replicas where partition 0 has ${replicationFactor}`,
    )
  }
  if (new Set(brokerIds).size !== brokerIds.length) {
    throw invalid(`partition ${partition} has a broker twice: [${brokerIds.join(', ')}]`)
  }
  const unknown = brokerIds.find((id) => !brokers.has(id))
  if (unknown !== undefined) throw invalid(`partition ${partition}: there is no live broker ${unknown}`)
  const together = whyNotApart(brokerIds, brokers)
  if (together !== undefined) throw invalid(`partition ${partition}: ${together}`)
}

function invalid(detail: string): KafkaError {
  return new KafkaError('INVALID_REPLICA_ASSIGNMENT', detail)
}
