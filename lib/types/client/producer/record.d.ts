import type { KafkaError } from '../../common/protocol/errors.js';
/** A string is written as UTF-8. */
export type Bytes = Uint8Array | string | null;
export interface Header {
    readonly key: string;
    readonly value: Bytes;
}
export interface ProducerRecord {
    readonly topic: string;
    readonly key?: Bytes | undefined;
    /** null is a tombstone. */
    readonly value: Bytes;
    /** A list may have a key several times. */
    readonly headers?: readonly Header[] | Readonly<Record<string, Bytes>> | ReadonlyMap<string, Bytes> | undefined;
    readonly partition?: number | undefined;
    /** Milliseconds since the epoch. Default: now. */
    readonly timestamp?: number | undefined;
}
/** Where a record is. */
export interface Delivery {
    readonly topic: string;
    readonly partition: number;
    /** -1 with acks=0. */
    readonly offset: number;
    /** The broker's time if the topic has LogAppendTime. */
    readonly timestamp: number;
}
/** Is called once, with an error or with the record's place. */
export type DeliveryCallback = (error: KafkaError | undefined, delivery?: Delivery) => void;
/** The callback of `sendAll` only counts, so the option `onFailure` still gets its records. */
export type RecordCallback = DeliveryCallback & {
    readonly onlyCounts?: true;
};
/** A record that is checked and measured. It refers to the application's bytes. */
export declare class Entry implements ProducerRecord {
    readonly topic: string;
    readonly key: Bytes;
    readonly value: Bytes;
    readonly headers: readonly Header[];
    readonly partition: number | undefined;
    readonly timestamp: number;
    /** -1 stands for null. */
    readonly keyLength: number;
    readonly valueLength: number;
    /** The size of key, value and headers in a batch. */
    readonly contentBytes: number;
    readonly callback: RecordCallback | undefined;
    /** The number of flushes that began before this record. */
    readonly round: number;
    /** Throws a TypeError or a RangeError if the record is malformed. */
    constructor(record: ProducerRecord, callback: DeliveryCallback | undefined, round: number);
}
/** Returns -1 for null. */
export declare function lengthOf(bytes: Bytes, part: string): number;
/** A callback that throws must not disturb the producer, so its error becomes an uncaught exception. */
export declare function callBack<A, B>(callback: (first: A, second: B) => void, first: A, second: B): void;
