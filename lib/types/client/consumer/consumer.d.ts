import { KafkaError } from '../../common/protocol/errors.js';
import { type Cluster, type RetryOptions, type TopicPartition } from '../cluster.js';
import { type GroupMetadata } from './group/member.js';
import { type PartitionOffset } from './group/offsets.js';
import { type RebalanceListeners } from './group/ownership.js';
import { type ConsumerOptions, type ConsumerSettings } from './options.js';
import type { ConsumedRecord, Place } from './partition-reader.js';
import { type BatchHandler, type RecordHandler, type RunBatchOptions, type RunOptions } from './run-options.js';
import { type TopicPattern } from './topic-watch.js';
export interface PollOptions {
    /** Default: no limit. */
    readonly timeoutMs?: number | undefined;
    /** Ends the wait. The poll then returns no records. */
    readonly signal?: AbortSignal | undefined;
    /** Replaces `maxPollRecords`. */
    readonly maxRecords?: number | undefined;
}
export interface CloseOptions {
    /** Default: 30 s. */
    readonly timeoutMs?: number | undefined;
    /**
     * What the auto commit covers. By default, the group reads the records of the last poll again, and the consumer warns of that.
     * 'handled': the same without the warning. true: those records are finished, and are committed too. false: nothing more is committed.
     */
    readonly commit?: boolean | 'handled' | undefined;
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
    /**
     * The next record of the partition comes from this place. Throws a RangeError if the partition is not assigned. With the
     * `leaderEpoch` of the record before an offset, the consumer notices if the log has lost that record.
     */
    seek(partition: TopicPartition, place: Place, leaderEpoch?: number): void;
    /**
     * Takes each partition back to the group's committed offset, or else to where this consumer began to read it. Call it after a
     * transaction is aborted.
     */
    rewind(): void;
    /** The offset of the next record that the application gets. Waits if a broker must be asked for it. */
    position(partition: TopicPartition, options?: RetryOptions): Promise<number>;
    /**
     * The positions that are known now. `commit` takes them, and so does the producer's `sendOffsets`. With `runBatch` or `concurrency`,
     * they pass only finished records, and those of the handler's call that asks.
     */
    positions(): PartitionOffset[];
    /** The id of the topic to which the position belongs. A topic that is made again has another id. */
    topicIdOf(partition: TopicPartition): string;
    /** How many offsets lie between the position and the end, by the latest fetch. Undefined before the first one. */
    lag(partition: TopicPartition): number | undefined;
    /** For health checks: how long the consumer has reached no broker, or else 0. Meanwhile `assignment` and `lag` tell the last known state. */
    disconnectedMs(): number;
    /** The application gets no records of these partitions (default: all). A rebalance may end the pause, unless `keepPauses` is set. */
    pause(partitions?: readonly TopicPartition[]): void;
    /** Ignores partitions that are not assigned. */
    resume(partitions?: readonly TopicPartition[]): void;
    paused(): TopicPartition[];
    /**
     * Gives each record to `handler`, and commits only records whose handler has ended well. At SIGTERM, SIGINT or `close`, it finishes
     * the records in hand, commits and resolves. If the handler throws, it commits the earlier records and rejects with that error,
     * unless `retry` or `deadLetter` takes the record. In both cases the consumer is closed.
     */
    run(handler: RecordHandler, options?: RunOptions): Promise<void>;
    /**
     * Like `run`, but the handler gets several records of one partition. `retry` repeats a failed batch whole. Before `deadLetter`
     * takes a record, the batch's records come one by one.
     */
    runBatch(handler: BatchHandler, options?: RunBatchOptions): Promise<void>;
    /**
     * Waits for records. The records of earlier polls now count as handled. It returns none if the time is up, if the consumer is closed
     * meanwhile, or if a position has moved past offsets without records for the application, such as the marker of a transaction.
     * In a group, it needs the option `autoCommit`.
     */
    poll(options?: PollOptions): Promise<ConsumedRecord[]>;
    /**
     * The records one by one, until the consumer is closed or the signal is aborted. The position moves with each record, so
     * `commit`, `seek` and `pause` inside the loop are exact. A record counts as handled when the loop asks for the next one.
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
    /** For the producer's `sendOffsets`: the group has refused offsets, but the member still has its partitions. */
    mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean;
    /** Joins a classic group again at the next poll, so that its assignor runs with new `userData`. */
    enforceRebalance(): void;
    /**
     * Waits for the running handlers, commits the handled records if the consumer commits by itself, and leaves the group. It rejects if the
     * commit fails. The cluster stays open. Inside the handler, it resolves at once, and `run` reports the outcome.
     */
    close({ timeoutMs, commit }?: CloseOptions): Promise<void>;
}
