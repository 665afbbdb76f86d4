import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import { type GroupMetadata } from './group/member.js';
import { type PartitionOffset } from './group/offsets.js';
import { type RebalanceListeners } from './group/ownership.js';
import { type ConsumerOptions, type ConsumerSettings } from './options.js';
import type { ConsumedRecord, Place } from './partition-reader.js';
import { type TopicPattern } from './topic-watch.js';
export { consumerOptionsOf } from './options.js';
export type { ConsumedRecord, ConsumerOptions, GroupMetadata, PartitionOffset, Place, RebalanceListeners };
export interface PollOptions {
    /** Default: no limit. */
    readonly timeoutMs?: number | undefined;
    /** Ends the wait. The poll then returns no records. */
    readonly signal?: AbortSignal | undefined;
    /** Replaces `maxPollRecords`. */
    readonly maxRecords?: number | undefined;
}
export declare class Consumer implements AsyncIterable<ConsumedRecord> {
    #private;
    readonly settings: ConsumerSettings;
    /** Connects only when it has topics. Throws a RangeError if an option is wrong. */
    constructor(cluster: Cluster, options?: ConsumerOptions);
    /** Joins the group at the next poll. Another call replaces the topics and the listeners. */
    subscribe(topics: string | readonly string[] | TopicPattern, listeners?: RebalanceListeners): void;
    /** Gives up the partitions as in a rebalance, and leaves the group. */
    unsubscribe(): Promise<void>;
    /**
     * Reads exactly these partitions from now on, without a membership. Partitions that the consumer has already keep their
     * positions. New ones start at `offset`, or at the group's committed offset, or where `autoOffsetReset` says.
     */
    assign(partitions: readonly (TopicPartition & {
        readonly offset?: Place;
    })[]): void;
    assignment(): TopicPartition[];
    /** The next record of the partition comes from this place. Throws a RangeError if the partition is not assigned. */
    seek(partition: TopicPartition, place: Place): void;
    /** The offset of the next record that the application gets. Waits if a broker must be asked for it. */
    position(partition: TopicPartition, options?: RetryOptions): Promise<number>;
    /** The positions that are known now. `commit` takes them, and so does the producer's `sendOffsets`. */
    positions(): PartitionOffset[];
    /** How many offsets lie between the position and the end, by the latest fetch. Undefined before the first one. */
    lag(partition: TopicPartition): number | undefined;
    /** Polls return no records of these partitions (default: all). A partition that a later rebalance assigns is not paused. */
    pause(partitions?: readonly TopicPartition[]): void;
    resume(partitions?: readonly TopicPartition[]): void;
    paused(): TopicPartition[];
    /**
     * Waits for records. It returns none if the time is up, if the consumer is closed meanwhile, or if a position has moved
     * past offsets without records for the application, such as the marker of a transaction.
     */
    poll({ timeoutMs, signal, maxRecords, }?: PollOptions): Promise<ConsumedRecord[]>;
    /**
     * The records one by one, until the consumer is closed or the signal is aborted. The position moves with each record, so
     * `commit`, `seek`, `pause` and `break` inside the loop are exact.
     */
    records({ signal }?: Pick<PollOptions, 'signal'>): AsyncIterableIterator<ConsumedRecord>;
    [Symbol.asyncIterator](): AsyncIterableIterator<ConsumedRecord>;
    /**
     * Commits these offsets, or the positions. It waits through rebalances and changes of the coordinator. It throws a
     * CommitFailedError if the member has lost one of the partitions.
     */
    commit(offsets?: readonly PartitionOffset[]): Promise<void>;
    /** The group's offsets of these partitions (default: the assigned ones). A partition without one is left out. */
    committed(partitions?: readonly TopicPartition[]): Promise<Required<PartitionOffset>[]>;
    /** For the producer's `sendOffsets`. */
    groupMetadata(): GroupMetadata;
    /**
     * Gives up the partitions, commits if `autoCommit` is on, and leaves the group. The cluster stays open. Pass
     * `commit: false` if the application has failed to process the last records that it got.
     */
    close({ timeoutMs, commit }?: {
        commit?: boolean | undefined;
        timeoutMs?: number | undefined;
    }): Promise<void>;
}
