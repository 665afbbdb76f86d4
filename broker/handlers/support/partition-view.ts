/** Describes a partition for clients, in Metadata and DescribeTopicPartitions. */
import { endpointOf } from '../../metadata/endpoints.ts'
import type { PartitionImage } from '../../metadata/image.ts'
import { offlineReplicasOf } from '../../metadata/unavailable-replicas.ts'
import { errorCode } from '../../../common/protocol/errors.ts'
import type { RequestContext } from '../context.ts'

export interface PartitionView {
  readonly errorCode: number
  readonly partitionIndex: number
  /** -1 if there is an error. */
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly replicaNodes: readonly number[]
  readonly isrNodes: readonly number[]
  readonly offlineReplicas: readonly number[]
}

/**
 * The error is LEADER_NOT_AVAILABLE if there is no live leader, and LISTENER_NOT_FOUND if the leader lacks the
 * client's listener.
 */
export function viewPartition(
  topicId: string,
  partition: PartitionImage,
  { metadata: { image }, listener, config }: RequestContext,
): PartitionView {
  const leader = image.brokers.get(partition.leader)
  const isReachable = leader !== undefined && endpointOf(leader, listener, config) !== undefined
  return {
    errorCode: isReachable
      ? 0
      : errorCode(leader === undefined ? 'LEADER_NOT_AVAILABLE' : 'LISTENER_NOT_FOUND'),
    partitionIndex: partition.index,
    leaderId: isReachable ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    offlineReplicas: offlineReplicasOf(image, topicId, partition),
  }
}
