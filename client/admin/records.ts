/** Deletes the oldest records of partitions. */
import { DeleteRecords } from '../../common/protocol/apis/delete-records.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import { askLeaders, byTopic, type PartitionResult } from './leaders.ts'

export interface RecordsToDelete extends TopicPartition {
  /** The first offset that stays. -1 stands for the high watermark. */
  readonly offset: number
}

/** Returns a result for each partition, in the same order. `lowWatermark` is the lowest log start offset of its replicas. */
export function deleteRecords(
  cluster: Cluster,
  partitions: readonly RecordsToDelete[],
  options: RetryOptions = {},
): Promise<PartitionResult<{ readonly lowWatermark: number }>[]> {
  return askLeaders(cluster, 'DeleteRecords', partitions, options, async (leader, own) => {
    const topics = byTopic(own, ({ partition, offset }) => ({ partitionIndex: partition, offset }))
    // The leader waits for its followers. It must answer for the other partitions before the connection gives up.
    const timeoutMs = Math.ceil(cluster.settings.requestTimeoutMs / 2)
    return (await leader.request(DeleteRecords, { topics, timeoutMs })).topics
  })
}
