import { KafkaError } from '../../common/protocol/errors.js';
import type { Cluster, TopicPartition } from '../cluster.js';
import type { RequestOptions } from '../connection.js';
import type { Settings } from './options.js';
import type { PartitionQueue } from './partition-queue.js';
import { type Identity, type Outbox, type Session } from './session.js';
export type TransactionState = 'new' | 'ready' | 'open' | 'abortable' | 'committing' | 'aborting' | 'fatal';
export interface OffsetToCommit extends TopicPartition {
    /** The offset of the next record to read. */
    readonly offset: number;
    readonly leaderEpoch?: number | undefined;
    readonly metadata?: string | null | undefined;
}
/** The consumer whose offsets are committed. With its generation, the group refuses a member that it has replaced (KIP-447). */
export interface GroupMember {
    readonly groupId: string;
    readonly generationId?: number | undefined;
    readonly memberId?: string | undefined;
    readonly groupInstanceId?: string | null | undefined;
}
/** A Consumer. Unlike its metadata, it can give its next generation if a rebalance ends while the offsets are on their way. */
export interface LiveMember {
    groupMetadata(): GroupMember;
    mayCommitAgain(error: KafkaError, sentAs: GroupMember): boolean;
}
export declare class Transactions implements Session {
    #private;
    state: TransactionState;
    /** Counts the transactions that have begun. */
    number: number;
    constructor(cluster: Cluster, settings: Settings, outbox: Outbox);
    /** From version 12 on, a Produce adds its partitions to the transaction. */
    get produceVersions(): RequestOptions;
    /** Why the transaction cannot be committed. */
    get failure(): KafkaError | undefined;
    identityFor(queue: PartitionQueue): Identity | undefined;
    /** Throws unless the state is one of `allowed`. After a failure, it throws that failure. */
    expect(...allowed: TransactionState[]): void;
    /** A record or a step has failed, so the transaction cannot be committed. */
    fail(error: KafkaError): void;
    init(): Promise<void>;
    begin(): Promise<void>;
    sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMember | LiveMember): Promise<void>;
    /** `flush` resolves when all records are settled. */
    commit(flush: () => Promise<void>): Promise<void>;
    /** `landed` resolves when no batch is in flight. */
    abort(landed: () => Promise<void>): Promise<void>;
    /** Resolves when no commit or abort is under way. */
    ended(): Promise<void>;
}
