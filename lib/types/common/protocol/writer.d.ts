/**
 * Writes the primitive types of the Kafka protocol. The result is a list of parts. Large byte strings (record
 * batches) are not copied, but referenced where they lie, in memory or in a file.
 */
import { Buffer } from 'node:buffer';
/** Bytes that stay in their file until they are sent. */
export interface StoredBytes {
    readonly sizeBytes: number;
    /** Returns a wait if these bytes must come from the disk first. Ask again after it. Throws like `read`. */
    load?(from: number, sizeBytes: number): Promise<void> | undefined;
    /** Fills `target` with the bytes from `from` on. Throws if they are no longer in the file. */
    read(target: Buffer, from: number): void;
    /** Where the bytes from `from` on lie. Throws like `read`. Undefined if the file is not one of the system. */
    placeOf?(from: number): FilePlace | undefined;
}
/** Valid only until storage is used again, because storage closes files that it has not used for a while. */
export interface FilePlace {
    readonly descriptor: number;
    readonly position: number;
}
/** A part of an encoded message. */
export type Part = Buffer | StoredBytes;
export declare class ByteWriter {
    #private;
    /** The writer throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
    constructor(initialSize?: number, elementsAtOnce?: number);
    /** Must be called before an array of `count` elements is written. */
    takeElements(count: number): void;
    /** Bytes written so far. */
    get size(): number;
    /** The size of the writer's own buffers. Referenced bytes do not count. */
    get allocatedBytes(): number;
    boolean(value: boolean): void;
    int8(value: number): void;
    int16(value: number): void;
    uint16(value: number): void;
    int32(value: number): void;
    uint32(value: number): void;
    /** Exact up to 2^53, see `writeInt64`. */
    int64(value: number): void;
    bigInt64(value: bigint): void;
    float64(value: number): void;
    unsignedVarint(value: number): void;
    /** `value` in Kafka's text form: 22 characters of base64url. */
    uuid(value: string): void;
    /** The UTF-8 bytes of `value`, without a length. */
    string(value: string, byteLength: number): void;
    bytes(value: Buffer): void;
    stored(value: StoredBytes): void;
    /** Appends everything that another writer holds. The other writer must not be used afterwards. */
    append(other: ByteWriter): void;
    /** Returns everything written, in order. The writer must not be used afterwards. */
    finishParts(): Part[];
    /** Like finishParts(), but with all parts in memory. */
    finish(): Buffer[];
    /** Returns everything written as one buffer. The writer must not be used afterwards. */
    toBuffer(): Buffer;
}
/** Reads the part into memory if it lies in a file. Throws if the bytes are no longer in the file. */
export declare function inMemory(part: Part): Buffer;
/** Writes a value beyond the 64-bit range as the limit of the range. The double nearest to the maximum is such a value. */
export declare function writeInt64(target: Buffer, value: number, position: number): void;
