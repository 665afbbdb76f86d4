import type { RetryOptions, TopicPartition } from '../cluster.js';
import type { Brokers } from './any-broker.js';
import { type PartitionResult } from './leaders.js';
export interface Reassignment extends TopicPartition {
    /** The old replicas and the new ones. */
    readonly replicas: readonly number[];
    readonly addingReplicas: readonly number[];
    readonly removingReplicas: readonly number[];
}
/** Returns the reassignments that are under way. */
export declare function listReassignments(cluster: Brokers, options?: RetryOptions): Promise<Reassignment[]>;
/**
 * Starts reassignments, and does not wait for their end. `replicas: null` cancels the reassignment of a partition.
 * Returns a result for each partition. `keepReplicationFactor` needs Kafka 4.1 or later.
 */
export declare function alterReassignments(cluster: Brokers, targets: readonly (TopicPartition & {
    readonly replicas: readonly number[] | null;
})[], options?: RetryOptions & {
    readonly keepReplicationFactor?: boolean;
}): Promise<PartitionResult<object>[]>;
