/** Starts, lists and cancels the moves of partitions to other brokers (KIP-455). */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../common/protocol/apis/list-partition-reassignments.ts'
import type { RetryOptions, TopicPartition } from '../cluster.ts'
import { checked, errorOf } from '../errors.ts'
import type { Brokers } from './any-broker.ts'
import { byTopic, type PartitionResult } from './leaders.ts'

export interface Reassignment extends TopicPartition {
  /** The old replicas and the new ones. */
  readonly replicas: readonly number[]
  readonly addingReplicas: readonly number[]
  readonly removingReplicas: readonly number[]
}

/** Returns the reassignments that are under way. */
export function listReassignments(cluster: Brokers, options: RetryOptions = {}): Promise<Reassignment[]> {
  const attempt = async (): Promise<Reassignment[]> => {
    const request = { timeoutMs: cluster.settings.requestTimeoutMs, topics: null }
    const response = await (await cluster.controller()).request(ListPartitionReassignments, request)
    return checked(response).topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, ...lists }) => ({
        topic: name,
        partition: partitionIndex,
        ...lists,
      })),
    )
  }
  return cluster.retry('ListPartitionReassignments', attempt, options)
}

/**
 * Starts reassignments, and does not wait for their end. `replicas: null` cancels the reassignment of a partition.
 * Returns a result for each partition. `keepReplicationFactor` needs Kafka 4.1 or later.
 */
export function alterReassignments(
  cluster: Brokers,
  targets: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
  options: RetryOptions & { readonly keepReplicationFactor?: boolean } = {},
): Promise<PartitionResult<object>[]> {
  const { keepReplicationFactor = false } = options
  const request = {
    timeoutMs: cluster.settings.requestTimeoutMs,
    allowReplicationFactorChange: !keepReplicationFactor,
    topics: byTopic(targets, ({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }
  const attempt = async (): Promise<PartitionResult<object>[]> => {
    const controller = await cluster.controller()
    const response = await controller.request(AlterPartitionReassignments, request, {
      minVersion: keepReplicationFactor ? 1 : 0,
    })
    return checked(response).responses.flatMap(({ name, partitions }) =>
      partitions.map((answer) => {
        const error = errorOf(answer)
        return { topic: name, partition: answer.partitionIndex, ...(error && { error }) }
      }),
    )
  }
  return cluster.retry('AlterPartitionReassignments', attempt, options)
}
