/** Finds a partition by topic name and index, or throws the error that the client gets. */
import { KafkaError, shortened } from '../../common/protocol/errors.ts'
import type { MetadataImage, PartitionImage } from './image.ts'

/** Throws UNKNOWN_TOPIC_OR_PARTITION. */
export function findPartition({ topics }: MetadataImage, topic: string, index: number): PartitionImage {
  const partition = topics.get(topic)?.partitions[index]
  if (partition === undefined) throw unknownPartition(topic, index)
  return partition
}

export function unknownPartition(topic: string, index: number): KafkaError {
  return new KafkaError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `the cluster has no partition ${shortened(topic)}-${index}`,
  )
}
