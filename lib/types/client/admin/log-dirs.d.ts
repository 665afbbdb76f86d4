import { KafkaError } from '../../common/protocol/errors.js';
import type { RetryOptions, TopicPartition } from '../cluster.js';
import type { Brokers } from './any-broker.js';
import { type PartitionResult } from './leaders.js';
export interface LogDir {
    readonly path: string;
    /** Why the directory is offline. */
    readonly error: KafkaError | undefined;
    /** The space of the file system. Brokers before Kafka 3.3 give null. */
    readonly totalBytes: number | null;
    readonly usableBytes: number | null;
    readonly replicas: readonly StoredReplica[];
}
export interface StoredReplica extends TopicPartition {
    readonly sizeBytes: number;
    readonly offsetLag: number;
    /** The replica is moving here from another directory, and this is the unfinished copy. */
    readonly isFuture: boolean;
}
/** Returns all log directories of a broker. With `partitions`, they list only these replicas. */
export declare function describeLogDirs(cluster: Brokers, nodeId: number, options?: RetryOptions & {
    readonly partitions?: readonly TopicPartition[];
}): Promise<LogDir[]>;
/**
 * Starts moves on one broker, and returns a result for each partition. If the broker does not have a replica yet, the
 * error is REPLICA_NOT_AVAILABLE. The broker then remembers the directory for that replica.
 */
export declare function alterReplicaLogDirs(cluster: Brokers, nodeId: number, moves: readonly (TopicPartition & {
    readonly path: string;
})[], options?: RetryOptions): Promise<PartitionResult<object>[]>;
