import type { BatchView } from '../../common/protocol/record-batch.js';
import type { RecordHeader } from '../../common/protocol/record-codec.js';
import type { TopicPartition } from '../cluster.js';
/** Key and value are views of a whole response. Copy them if you keep a few of them for long. */
export interface ConsumedRecord extends TopicPartition {
    readonly offset: number;
    /** Milliseconds since the epoch, or -1. */
    readonly timestamp: number;
    readonly timestampType: 'CreateTime' | 'LogAppendTime';
    readonly leaderEpoch: number;
    readonly key: Buffer | null;
    readonly value: Buffer | null;
    readonly headers: readonly RecordHeader[];
}
/** For messages. */
export declare function placeOf(record: ConsumedRecord): string;
/** A record with bytes of its own. */
export declare function copyOf(record: ConsumedRecord): ConsumedRecord;
/** Roughly the memory that a copy takes. */
export declare function sizeOf({ key, value, headers }: ConsumedRecord): number;
/** An offset, an end of the log, or the first record at a time or later (the end, if there is none). */
export type Place = number | 'earliest' | 'latest' | {
    readonly timestamp: number;
};
/** One response of a broker. It stays in memory until its last chunk is read. */
export interface Delivery {
    sizeBytes: number;
    unreadChunks: number;
}
/** What one response has of this partition. */
export interface Chunk {
    readonly delivery: Delivery;
    /** Not empty. */
    readonly batches: readonly BatchView[];
    /** The aborted transactions that the reader has not reached yet, the last one first. */
    readonly aborted: {
        readonly producerId: number;
        readonly firstOffset: number;
    }[];
}
export declare class PartitionReader implements TopicPartition {
    #private;
    readonly topic: string;
    readonly partition: number;
    readonly name: string;
    topicId: string;
    /** Where the reader starts. It is undefined once a broker has turned it into `position`. */
    start: Exclude<Place, number> | 'committed' | 'reset' | undefined;
    /** The offset of the next record to hand out, and the leader epoch of the record before it. */
    position: number;
    epoch: number;
    /** The position before the first record that was handed out. */
    beganAt: number | undefined;
    /** The position before the records that were handed out in `round` (readers.ts). */
    readonly inHand: {
        round: number;
        offset: number;
        epoch: number;
    };
    /** The last offset that this consumer has committed. */
    committedOffset: number | undefined;
    /** The offset of the next fetch, and the leader epoch of the record before it. */
    fetchOffset: number;
    fetchEpoch: number;
    /** The end of what this consumer may read, by the latest fetch. */
    endOffset: number | undefined;
    /** Grows whenever the answers to earlier requests become useless. */
    version: number;
    /** It is paused while the application wants that, or while a failed record waits for its retry. */
    readonly pausedBy: {
        application: boolean;
        retry: boolean;
    };
    isPaused: boolean;
    /** What must happen before the next request about this partition. */
    waitsFor: 'metadata' | 'start' | 'reading' | undefined;
    /** Since when the metadata has an older leader epoch than the position. */
    staleSinceMs: number | undefined;
    readonly chunks: Chunk[];
    constructor({ topic, partition }: TopicPartition, checkCrcs: boolean, maxDecompressedBytes?: number);
    get hasUnread(): boolean;
    /** Takes back the records that were handed out last. `epoch` belongs to the record before them. */
    keep(records: readonly ConsumedRecord[], epoch: number): void;
    /** Hands out records that have come back. Call it before `next`. */
    takeKept(maxRecords: number): ConsumedRecord[];
    /** Drops what is fetched ahead. */
    moveTo(place: number | NonNullable<PartitionReader['start']>, epoch?: number): void;
    /** Drops what is fetched ahead, and keeps the position. */
    rewind(): void;
    add(chunk: Chunk): void;
    /** Returns the next record of the first chunk. At its end, drops the chunk and returns undefined. Throws CORRUPT_MESSAGE. */
    next(): ConsumedRecord | undefined;
}
