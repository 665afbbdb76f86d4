/**
 * A batch on its way to a partition. Records are encoded straight into its buffer, behind room for the header. The batch
 * takes records until it is first sent. The header is written for each try, because the sequence may change.
 */
import { Buffer } from 'node:buffer';
import type { KafkaError } from '../../common/protocol/errors.js';
import { type BatchOptions } from '../../common/protocol/record-codec.js';
import type { TopicPartition } from '../cluster.js';
import type { BufferPool } from './buffer-pool.js';
import type { Settings } from './options.js';
import { Entry } from './record.js';
export declare class Batch {
    #private;
    readonly createdMs: number;
    /** The round of the first record, which is the oldest. */
    readonly round: number;
    readonly baseTimestamp: number;
    maxTimestamp: number;
    recordCount: number;
    /** Before compression. */
    sizeBytes: number;
    isOpen: boolean;
    /** The application knows the outcome. A batch that expires in flight is settled before its response comes. */
    isSettled: boolean;
    isInFlight: boolean;
    /** The sequence of the first record, from the first try on. */
    sequence: number | undefined;
    failedTries: number;
    constructor(pool: BufferPool, first: Entry, expectedBytes: number, createdMs?: number);
    /** The size in a request, once `prepare` has returned true. */
    get wireBytes(): number;
    /** Returns false, and takes no further records, if the record would make the batch larger than `maxBytes`. */
    add(entry: Entry, maxBytes: number): boolean;
    /** Closes and compresses the batch. Returns false if that goes on in the background, and calls `onReady` afterwards. */
    prepare({ compression, compressionLevel }: Settings, onReady: () => void): boolean;
    /** Returns the bytes for a request. */
    encode(options: BatchOptions): Buffer;
    /** Whether some record has no callback, so that its failure must be reported in another way. */
    hasSilentRecords(): boolean;
    /** Decodes the records again, from a copy, because a socket may be reading the buffer. */
    entries({ topic, partition }: TopicPartition): Entry[];
    /** Returns two batches with the records and callbacks of this one, which must have two records or more. */
    split(partition: TopicPartition): Batch[];
    /** Returns a closed batch of the same age, with one or more of this batch's `entries`. */
    partWith([first, ...others]: readonly Entry[]): Batch;
    /** `baseOffset` and `appendTime` are -1 if the broker has not given them. */
    succeed({ topic, partition }: TopicPartition, baseOffset: number, appendTime: number): void;
    fail(error: KafkaError): void;
    /** `isDelivered`: the bytes have left, so the buffer can be used again. */
    release(isDelivered: boolean): void;
}
