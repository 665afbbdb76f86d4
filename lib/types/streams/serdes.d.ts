/** How keys and values become bytes. A serde never sees null: null is a record without a key, or a tombstone. */
import { Buffer } from 'node:buffer';
import { type SerdeSchemas } from '../common/serde-schemas.js';
import { type Duration } from './duration.js';
export interface Serde<T> {
    /** A string is written as UTF-8. */
    encode(value: T): Uint8Array | string;
    decode(bytes: Buffer): T;
    /** A serde of `brokerkit/schemas` has this. A serde around such a serde passes it on. */
    readonly schemas?: SerdeSchemas | undefined;
}
export type Encoder = Pick<Serde<unknown>, 'encode' | 'schemas'>;
/** A time window excludes its end. A session ends with its last record. */
export interface Windowed<K> {
    readonly key: K;
    readonly start: number;
    readonly end: number;
}
/** A short form of a value, for messages. */
export declare function shown(value: unknown): string;
export declare const text: Serde<string>;
export declare const bytes: Serde<Buffer>;
/** Java's Long, as a number. */
export declare const long: Serde<number>;
/** Java's Integer. */
export declare const int: Serde<number>;
/** Java's Double. */
export declare const double: Serde<number>;
export interface JsonOptions {
    /**
     * What becomes of a number that JavaScript would change, such as an id of 64 bits. By default, its record is a bad record. With
     * `bigint`, each whole number beyond 2^53 is a bigint. With `round`, it is the nearest number.
     */
    readonly largeNumbers?: 'refuse' | 'bigint' | 'round';
}
/** Returns undefined if JavaScript would change the number. */
export declare function exactNumber(value: number, source: string, wantsBigints: boolean): number | bigint | undefined;
/** The form of a serde for stores and repartition topics. A value comes back as it was written, or is refused. */
export declare function forState<T>(serde: Serde<T>): Serde<T>;
/** The form of a serde for keys. It sorts the fields of JSON objects, so that equal keys have equal bytes. */
export declare function forKeys<T>(serde: Serde<T>): Serde<T>;
/** A serde that does the same, but has no other form for keys or stores. */
export declare function around<T>(serde: Serde<T>): Serde<T>;
/** `check` sees each value of an input topic. It returns true or false, or it is a parser that returns the value or throws. */
export declare function json<T = unknown>(check: (value: unknown) => value is T, options?: JsonOptions): Serde<T>;
export declare function json<T = unknown>(check?: (value: unknown) => T | boolean, options?: JsonOptions): Serde<T>;
export declare function json<T = unknown>(options: JsonOptions): Serde<T>;
/** The default of stores and repartition topics. A string is UTF-8, and anything else is JSON behind a mark. */
export declare const internal: Serde<unknown>;
/** The same for the keys of a captured table, which may be bigints. 1 and 1n are one key. */
export declare const capturedKey: Serde<unknown>;
/** The plain JSON of a value that `internal` has written. Other bytes stay as they are. */
export declare function withoutMark(given: Buffer): Buffer;
export declare const internalKey: Serde<unknown>;
/** The default of output topics. Strings and bytes stay as they are, and anything else is JSON. So '1' is read back as 1. */
export declare const textOrJson: Serde<unknown>;
/** Java's TimeWindowedSerde. The bytes have only the start, so the size gives the end. */
export declare function timeWindowed<K>(key: Serde<K>, size: Duration): Serde<Windowed<K>>;
/** Java's SessionWindowedSerde. */
export declare function sessionWindowed<K>(key: Serde<K>): Serde<Windowed<K>>;
export declare function isSerde(given: unknown): given is Serde<unknown>;
/** Replaces the internal default, which other programs cannot read. */
export declare function forOutput(serde: Serde<unknown>): Serde<unknown>;
export declare function withoutWindow(inner: Encoder): Encoder;
/** Gives the bytes that choose a key's partition. All windows of a key share one partition. */
export declare function placementOf(key: Encoder): Encoder;
/** 0 for sessions. */
export declare function windowSizeOf(key: Encoder): number;
/** Offsets keep the index, so only add to the end. The default of stores writes strings as `text` does. */
export declare const FORMATS: readonly ['unknown', 'text', 'json', 'long', 'int', 'double'];
export type Format = (typeof FORMATS)[number];
export declare function formatOf(serde: Encoder): Format;
