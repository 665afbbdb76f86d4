/**
 * Reads the primitive types of the Kafka protocol from one buffer, front to back.
 *
 * Byte strings are views of the buffer, never copies. Every length is checked against the remaining bytes, so a
 * hostile length costs nothing. Anything that does not fit throws MalformedFrameError. Array elements are counted,
 * because an element of two bytes becomes an object of about a hundred.
 */
/** Limits on the array elements of one message. */
export interface ElementLimits {
    readonly inAll: number;
    readonly inOneArray: number;
    /** Names of more than LONG_NAME_BYTES. Default: any number. */
    readonly longNames?: number;
}
/** The bytes do not follow the schema. The broker closes the connection that sent them, and does nothing else. */
export declare class MalformedFrameError extends Error {
    readonly name = "MalformedFrameError";
}
export declare class ByteReader {
    #private;
    /** The reader throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
    constructor(bytes: Buffer, position?: number, elementsAtOnce?: number, limits?: ElementLimits);
    get position(): number;
    get remaining(): number;
    /** The elements of all arrays that have begun so far. */
    get elements(): number;
    /** Must be called before an array of `count` elements is read. Each element takes at least one byte. */
    takeElements(count: number): void;
    boolean(): boolean;
    int8(): number;
    int16(): number;
    uint16(): number;
    int32(): number;
    uint32(): number;
    /** Exact up to 2^53. Larger values become the nearest double. They occur only as sentinels, such as the maximum. */
    int64(): number;
    bigInt64(): bigint;
    float64(): number;
    /** Unsigned LEB128 of at most 5 bytes and 32 bits. */
    unsignedVarint(): number;
    /** A UUID in Kafka's text form: 22 characters of base64url. */
    uuid(): string;
    /** Like `string`, for a string that may become the key of a map. */
    name(size: number): string;
    string(size: number): string;
    bytes(size: number): Buffer;
}
