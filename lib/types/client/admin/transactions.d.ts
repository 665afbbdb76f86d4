import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import { type PartitionResult } from './leaders.js';
export interface TransactionListing {
    readonly transactionalId: string;
    readonly coordinatorId: number;
    readonly producerId: number;
    readonly state: string;
}
export interface TransactionDescription extends TransactionListing {
    readonly producerEpoch: number;
    readonly timeoutMs: number;
    readonly startTimeMs: number | null;
    readonly partitions: readonly TopicPartition[];
}
export interface TransactionFilter {
    readonly producerIds?: readonly number[];
    /** Only transactions that began longer ago. It needs Kafka 3.8 or later. */
    readonly olderThanMs?: number | undefined;
    /** A regular expression (RE2) for the whole transactional id. It needs Kafka 4.1 or later. */
    readonly pattern?: string | undefined;
}
/** What a partition knows of a producer. */
export interface ProducerState {
    readonly producerId: number;
    readonly producerEpoch: number;
    /** It is -1 until the partition has a marker of this producer. */
    readonly coordinatorEpoch: number;
    readonly lastSequence: number;
    readonly lastTimestamp: number;
    /** It is null if the producer has no open transaction here. */
    readonly transactionStartOffset: number | null;
}
export interface ReplicaChoice extends RetryOptions {
    /** Asks this broker's replicas instead of the leaders. */
    readonly nodeId?: number | undefined;
}
export declare function listTransactions(cluster: Cluster, { producerIds, olderThanMs, pattern }?: TransactionFilter, options?: RetryOptions): Promise<TransactionListing[]>;
/** Fails with TRANSACTIONAL_ID_NOT_FOUND if the coordinator does not know the id. */
export declare function describeTransaction(cluster: Cluster, transactionalId: string, options?: RetryOptions): Promise<TransactionDescription>;
/** Returns a result for each partition. */
export declare function describeProducers(cluster: Cluster, partitions: readonly TopicPartition[], { nodeId, ...options }?: ReplicaChoice): Promise<PartitionResult<{
    readonly producers: readonly ProducerState[];
}>[]>;
/**
 * Finds the transactions that are open in these partitions although no coordinator will end them. It looks only at
 * producers that have written nothing for `idleMs`, which should be the brokers' `transaction.max.timeout.ms`.
 */
export declare function findHangingTransactions(cluster: Cluster, partitions: readonly TopicPartition[], idleMs: number, options?: ReplicaChoice): Promise<(TopicPartition & ProducerState)[]>;
/** Writes an abort marker into one partition, without the coordinator. This is for hanging transactions only. */
export declare function abortTransaction(cluster: Cluster, open: TopicPartition & Pick<ProducerState, 'producerId' | 'producerEpoch' | 'coordinatorEpoch'>, options?: RetryOptions): Promise<void>;
/** Has the coordinator abort the open transaction of this id, and fence its producer. */
export declare function fenceProducer(cluster: Cluster, transactionalId: string, options?: RetryOptions): Promise<void>;
