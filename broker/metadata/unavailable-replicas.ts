/**
 * Replicas that a live broker does not have. They are offline if their log directory failed, or missing if the broker
 * came back with an empty disk. The broker lists them in its registration, so the list ends with that registration:
 * after a restart with a good disk, the broker registers without the offline ones.
 */
import type { BrokerRegistration, MetadataImage, PartitionImage } from './image.ts'

/** Partition indexes by topic id, so that a new topic of the same name is not affected. */
export type ReplicaSet = ReadonlyMap<string, ReadonlySet<number>>

export const NO_REPLICAS: ReplicaSet = new Map()

/** Whether `broker` is alive and its replica of the partition is not on a failed log directory. */
export function hasReplica(
  broker: BrokerRegistration | undefined,
  topicId: string,
  index: number,
): broker is BrokerRegistration {
  return broker !== undefined && broker.offlineReplicas.get(topicId)?.has(index) !== true
}

/** Whether the broker reports that its replica of the partition lacks earlier records. */
export function isIncomplete(
  broker: BrokerRegistration | undefined,
  topicId: string,
  index: number,
): boolean {
  return broker?.incompleteReplicas?.get(topicId)?.has(index) === true
}

/** Whether the broker reports that its replica of the partition is from an older copy of its disk. */
export function isOutdated(
  broker: Pick<BrokerRegistration, 'outdatedReplicas'> | undefined,
  topicId: string,
  index: number,
): boolean {
  return broker?.outdatedReplicas?.get(topicId)?.has(index) === true
}

/** Returns the replicas of the partition that are unavailable: their broker is dead, or their log directory has failed. */
export function offlineReplicasOf(
  image: MetadataImage,
  topicId: string,
  { replicas, index }: PartitionImage,
): number[] {
  return replicas.filter((id) => !hasReplica(image.brokers.get(id), topicId, index))
}
