import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import { type PartitionResult } from './leaders.js';
/** Timestamps that stand for a place in the log. */
export declare const LATEST = -1;
export declare const EARLIEST = -2;
export declare const MAX_TIMESTAMP = -3;
export declare const EARLIEST_LOCAL = -4;
export declare const LATEST_TIERED = -5;
export declare const EARLIEST_PENDING_UPLOAD = -6;
export interface OffsetQuery extends TopicPartition {
    /** Asks for the first record at this time or later, or is one of the constants above. */
    readonly timestamp: number;
}
/** `offset` is -1 if no record is as young as the timestamp. */
export interface FoundOffset {
    readonly offset: number;
    readonly timestamp: number;
    readonly leaderEpoch: number;
}
/** Returns a result for each query, in the same order. With `readCommitted`, LATEST is the last stable offset. */
export declare function listOffsets(cluster: Cluster, queries: readonly OffsetQuery[], options?: RetryOptions & {
    readonly readCommitted?: boolean;
}): Promise<PartitionResult<FoundOffset>[]>;
