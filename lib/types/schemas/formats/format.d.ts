/** What Avro, Protobuf and JSON Schema each offer. The registry judges schemas with it, and serdes read and write records with it. */
import type { Members, Misreading } from '../../common/logical-types.js';
export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON';
export declare const MAX_SCHEMA_BYTES: number;
/** The message names the place in the schema, what is there, and what is right. */
export declare class SchemaError extends Error {
    readonly name = "SchemaError";
}
/** Bytes or a value do not fit a schema. The message names the field, and quotes no data. */
export declare class DataError extends Error {
    readonly name = "DataError";
}
/** The text of each referenced schema by the reference's name, also of indirect references. A schema comes after all that it references. */
export type References = ReadonlyMap<string, string>;
export interface Format {
    /** Throws a SchemaError. It generates no code, and reads neither network nor disk. */
    parse(text: string, references: References): Schema;
}
export interface Schema {
    readonly type: SchemaType;
    /** The registry stores this text. */
    print(options?: {
        readonly normalize?: boolean;
    }): string;
    identity(): Identity;
    /** Avro only: the print with all referenced types written inside. */
    resolved?(): string;
    /** For people, with a line for each field. */
    pretty(): string;
    /** Protobuf only: the file's descriptor in base64. */
    serialized?(): string;
    /** Why a consumer with this schema cannot read every record of `writer`, which has the same type. */
    problemsReading(writer: Schema, options?: {
        readonly isLenient?: boolean | undefined;
    }): Problem[];
    misreadings(writer: Schema): Misreading[];
    /** Protobuf only. */
    numbering?(): Numbering;
    codec(options?: CodecOptions): Codec;
}
export interface Numbering {
    /** The key is like "2 of shop.Order". Only the number of an enum value can have several names. */
    readonly names: ReadonlyMap<string, readonly string[]>;
    readonly isFromConnect: boolean;
}
export interface Identity {
    /** Equal for all spellings of a schema. For Avro, it includes the referenced types. */
    readonly text: string;
    /** Each spelling has these words, so a search need not parse a text that lacks one. */
    readonly words: readonly string[];
}
/** `printed` has sorted names. Numbers count by their value, because each language prints 0.00001 in its own way. */
export declare function identityOfJson(printed: string): Identity;
export interface Problem {
    /** Confluent's name for the kind, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
    readonly kind: string;
    /** The field, such as `customer.address.zip`. It is empty for the whole record. */
    readonly path: string;
    /** A sentence that speaks of "the reader" and "the writer". */
    readonly what: string;
    /** A sentence for each of the two schemas that may be the new one. */
    readonly remedy: {
        readonly reader: string;
        readonly writer: string;
    };
    /** A record of the writer that breaks the reader, as JSON. */
    readonly example?: string | undefined;
}
export interface CodecOptions {
    /** Protobuf: the full name of the message that `encode` writes. The default is the first message of the file. */
    readonly message?: string | undefined;
    /** `decode` gives values of this schema. */
    readonly reader?: Schema | undefined;
    /** Gets what the codec can neither make right nor refuse. It gets the same text again for each such record. */
    readonly warn?: ((message: string) => void) | undefined;
}
/**
 * Reads and writes what follows the schema's id in a record. For Protobuf, that begins with the message indexes.
 * Values are plain JavaScript. An integer is a number, or a bigint beyond 2^53. A decimal is a string of its digits. Bytes are a Buffer.
 * Avro's dates and times are the counts that it stores, and `encode` also takes a Date or ISO 8601. avro/unions.ts describes unions.
 * Each method throws a DataError rather than round, cut or drop a part of the data. Only floats round.
 */
export interface Codec {
    /** The full name of the record or message, or the title. Subjects may be named after it. */
    readonly recordName: string | undefined;
    /** Avro: the writer's fields and symbols that `decode` leaves out, because the reader lacks them. */
    readonly dropped?: readonly string[];
    /** Avro: how many such values `decode` has left out so far. A null does not count. */
    drops?(): number;
    /** Protobuf: the full names of all messages of the file. */
    readonly recordNames?: readonly string[];
    /** Protobuf: the full name of the message that a record has. */
    recordNameOf?(bytes: Buffer, start: number): string;
    /** What the schema of the decoded value lists: for the whole record, or for the record in one of its fields. */
    membersOf?(bytes: Buffer, start: number, field?: string): Members;
    /** The result begins with `room` bytes that the caller fills. */
    encode(value: unknown, room: number): Buffer;
    decode(bytes: Buffer, start: number): unknown;
    /** One line of JSON with exact numbers. `standard` is the format's own JSON encoding, and `plain` has readable decimals and times. */
    toJson(bytes: Buffer, start: number, style: 'standard' | 'plain'): string;
    /**
     * The result begins with `room` bytes that the caller fills. The style matters only for a decimal of Avro in quotes: "12" is twelve
     * in the plain style, which is the default, and two bytes in the standard style.
     */
    fromJson(text: string, room: number, style?: 'standard' | 'plain'): Buffer;
}
/** Names the two versions in a sentence of `Schema.misreadings`. One of them may have no number yet. */
export declare function withVersions({ what }: Misreading, writer: number | undefined, reader?: number): string;
