import type { TopicPartition } from '../cluster.js';
import type { Batch } from './batch.js';
import type { Identity } from './session.js';
export declare class PartitionQueue implements TopicPartition {
    #private;
    readonly topic: string;
    readonly partition: number;
    readonly batches: Batch[];
    /** The size of the last batch that was sent. The next one starts with a buffer of this size. */
    expectedBytes: number;
    /** The last failure since a batch was delivered. */
    setback: {
        readonly leaderId: number;
        readonly retryAtMs: number;
        readonly reason: string;
    } | undefined;
    producerId: number;
    epoch: number;
    constructor(topic: string, partition: number);
    /** The producer needs a new id before this partition can go on. */
    hasUsedUp(identity: Identity): boolean;
    /** Returns the batch that may be sent on the connection `route` now. */
    next(route: object, identity: Identity, nowMs: number): Batch | undefined;
    /** Takes the batch that `next` has returned, and gives it a sequence if it has none. */
    depart(batch: Batch, route: object, identity: Identity): void;
    /** The request of the batch has ended. One of the following methods says what becomes of the batch. */
    land(batch: Batch): void;
    delivered(batch: Batch, nowMs: number): void;
    retryLater(batch: Batch, setback: NonNullable<PartitionQueue['setback']>): void;
    /** Batches go one by one, until none waits for a retry. */
    holdBack(): void;
    drop(batch: Batch): void;
    split(batch: Batch): void;
    /** Replaces a refused batch by a part of it. The missing records leave a gap behind the part. */
    shrink(batch: Batch, part: Batch): void;
    /** The broker has refused the sequence of the oldest batch. So none of the batches is in the log, and all get new ones. */
    renumber(): void;
}
