import type { RetryOptions, TopicPartition } from '../cluster.js';
import type { Brokers } from './any-broker.js';
import { type PartitionResult } from './leaders.js';
declare const ELECTION_TYPES: {
    readonly preferred: 0;
    readonly unclean: 1;
};
/**
 * A preferred election makes the first replica the leader, if it is in sync. An unclean election gives a partition
 * without a leader any running replica, and can lose records.
 */
export type ElectionType = keyof typeof ELECTION_TYPES;
/**
 * A partition that has the right leader already gets the error ELECTION_NOT_NEEDED. `null` stands for all partitions,
 * and the result then leaves such partitions out.
 */
export declare function electLeaders(cluster: Brokers, type: ElectionType, partitions: readonly TopicPartition[] | null, options?: RetryOptions): Promise<PartitionResult<object>[]>;
export {};
