/**
 * The types of values in messages, and how each one is read and written. In flexible versions (KIP-482), lengths are
 * varints of the length plus 1, and every struct ends with a block of tagged fields.
 */
import { Buffer } from 'node:buffer';
import { type ByteReader } from './reader.js';
import type { Steps } from './steps.js';
import { type VersionRange } from './versions.js';
import { ByteWriter, type StoredBytes } from './writer.js';
export interface Codec {
    read(reader: ByteReader): unknown;
    write(writer: ByteWriter, value: unknown): void;
    /**
     * Like read() and write(), with one step for each array element. Only set if the value has an array that is neither
     * tagged nor in a nullable struct.
     */
    readonly steps?: {
        read(reader: ByteReader): Steps<unknown>;
        write(writer: ByteWriter, value: unknown): Steps<void>;
    };
    /** The method of ByteReader and ByteWriter that does the same as this codec, if there is one. */
    readonly method?: Primitive;
    /** Set if every value is written as the same number of bytes. */
    readonly sizeBytes?: number;
}
/** Values of a fixed size. ByteReader and ByteWriter have methods with these names. */
export type Primitive = 'boolean' | 'int8' | 'int16' | 'uint16' | 'int32' | 'uint32' | 'int64' | 'bigInt64' | 'float64' | 'uuid';
/** The structure of a value, for code that walks over messages. */
export type Shape = Primitive | 'string' | 'bytes' | {
    readonly array: FieldTable;
} | {
    readonly struct: StructTable;
};
/** A type of value. `bind` returns its codec for one version of the message. */
export interface Kind {
    readonly shape: Shape;
    bind(version: number, flexible: boolean, nullable: boolean): Codec;
    implicitDefault(version: number): unknown;
}
export interface FieldOptions {
    readonly versions: VersionRange;
    readonly nullable: VersionRange;
    readonly tagged: VersionRange;
    readonly tag: number;
    /** undefined: the default of the kind (0, false, "", an empty array, a struct of defaults). */
    readonly defaultValue: unknown;
}
/** A field of a struct. */
export interface FieldTable {
    readonly kind: Kind;
    readonly options: FieldOptions;
}
export type StructTable = Readonly<Record<string, FieldTable>>;
/** A value of a fixed size, encoded in the same way in every version. */
export declare function fixedKind(method: Primitive, initial: unknown): Kind;
export declare const stringKind: Kind;
export declare const textKind: Kind;
export declare const bytesKind: Kind;
/** Record batches that lie in memory, or in the log until they are sent. */
export type RecordsToSend = Buffer | StoredBytes;
export declare const recordsKind: Kind;
export declare function arrayKind(item: FieldTable): Kind;
/** Returns the codec of a struct. In flexible versions, the struct ends with the block of tagged fields. */
export declare function structCodec(fields: StructTable, version: number, flexible: boolean): Codec;
export declare function structKind(fields: StructTable): Kind;
