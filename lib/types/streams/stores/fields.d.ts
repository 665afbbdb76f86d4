import { type Packed } from '../packed.js';
import { type Serde } from '../serdes.js';
export declare const LAST_MS: number;
export declare function int32(value: number): Packed;
export declare function int64(value: number): Packed;
/** The bound of a scan. A negative time would sort behind all others. */
export declare function timeBound(ms: number): Packed;
export declare function withLength(bytes: Packed | null): Packed;
export declare function timeAt(store: string, bytes: Packed, at: number): number;
export declare class FieldReader {
    #private;
    constructor(store: string, bytes: Packed);
    take(length: number): Packed;
    int32(): number;
    int64(): number;
    nullable(length?: number): Packed | null;
}
/** A serde at work in a store. Counts skip the Buffer, because they are read and written for each record. */
export declare class Codec<T = unknown> {
    #private;
    readonly serde: Serde<T>;
    constructor(store: string, serde: Serde<T>);
    pack(value: T): Packed;
    packNullable(value: T | null): Packed | null;
    unpack(bytes: Packed): T;
    unpackNullable(bytes: Packed | null | undefined): T | null;
}
