import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import { type PartitionResult } from './leaders.js';
export interface RecordsToDelete extends TopicPartition {
    /** The first offset that stays. -1 stands for the high watermark. */
    readonly offset: number;
}
/** Returns a result for each partition, in the same order. `lowWatermark` is the lowest log start offset of its replicas. */
export declare function deleteRecords(cluster: Cluster, partitions: readonly RecordsToDelete[], options?: RetryOptions): Promise<PartitionResult<{
    readonly lowWatermark: number;
}>[]>;
