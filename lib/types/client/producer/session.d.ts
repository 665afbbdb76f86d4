import type { KafkaError } from '../../common/protocol/errors.js';
import type { Cluster } from '../cluster.js';
import type { RequestOptions } from '../connection.js';
import type { PartitionQueue } from './partition-queue.js';
export interface Identity {
    readonly producerId: number;
    readonly producerEpoch: number;
}
export interface Session {
    /** The versions of Produce that fit the session. */
    readonly produceVersions: RequestOptions;
    /** Returns undefined if the partition's batches must wait. The session then asks a broker, and wakes the sender. */
    identityFor(queue: PartitionQueue): Identity | undefined;
}
/** What a session needs of the sender. */
export interface Outbox {
    /** Is aborted when the producer has closed. */
    readonly signal: AbortSignal;
    wake(): void;
    /** Fails all records that are not settled. */
    failAll(error: KafkaError): void;
}
export declare const NO_IDENTITY: Identity;
/** Version 13 names topics by id. With names, records also reach a topic that was deleted and created again. */
export declare const PRODUCE_BY_NAME: RequestOptions;
export declare const ANONYMOUS: Session;
export declare class IdempotentSession implements Session {
    #private;
    readonly produceVersions: RequestOptions;
    constructor(cluster: Cluster, outbox: Outbox);
    identityFor(queue: PartitionQueue): Identity | undefined;
}
