/**
 * Describes messages as tables: each field with its type and with the versions that have it. The decoder, the encoder
 * and the TypeScript types for both directions all come from one table.
 *
 * A decoded message has every field, so handlers always see the same shape. If a version lacks a field, the field has
 * its default. For encoding, a field may be left out if it has a default or if some version lacks it. Fields that the
 * encoded version lacks are dropped.
 */
import { type FieldOptions, type Kind, type RecordsToSend } from './kinds.js';
import type { ByteReader } from './reader.js';
import type { Steps } from './steps.js';
import { type VersionRange } from './versions.js';
import type { ByteWriter } from './writer.js';
/**
 * One field. `Out` is the type that decoding returns, `In` the type that encoding takes. `Optional` says whether the
 * field may be left out for encoding.
 */
export declare class Field<Out, In = Out, Optional extends boolean = false> {
    #private;
    /** Only carries the types. It never has a value. */
    readonly types: {
        out: Out;
        in: In;
        optional: Optional;
    };
    readonly kind: Kind;
    readonly options: FieldOptions;
    constructor(kind: Kind, options?: Partial<FieldOptions>);
    /** The versions that have this field. */
    versions(range: string): Field<Out, In, true>;
    /** The versions in which the field may be null, by default all of them. */
    nullable(range?: string): Field<Out | null, In | null, Optional>;
    /** The value that the field has if it is absent. */
    default(value: In): Field<Out, In, true>;
    /** The field is sent in the tagged block, and only if it differs from its default. */
    tagged(tag: number, range?: string): Field<Out, In, true>;
}
type AnyField = Field<any, any, boolean>;
export type Fields = Readonly<Record<string, AnyField>>;
type Flatten<T> = {
    [K in keyof T]: T[K];
};
type OptionalKeys<F extends Fields> = {
    [K in keyof F]: F[K]['types']['optional'] extends true ? K : never;
}[keyof F];
/** A decoded struct, in which every field is present. */
export type Decoded<F extends Fields> = {
    [K in keyof F]: F[K]['types']['out'];
};
/** A struct for encoding. */
export type Encodable<F extends Fields> = Flatten<{
    readonly [K in Exclude<keyof F, OptionalKeys<F>>]: F[K]['types']['in'];
} & {
    readonly [K in OptionalKeys<F>]?: F[K]['types']['in'] | undefined;
}>;
declare function struct<F extends Fields>(fields: F): Field<Decoded<F>, Encodable<F>>;
declare function array<Out, In, Optional extends boolean>(item: Field<Out, In, Optional>): Field<Out[], readonly In[]>;
declare function array<F extends Fields>(fields: F): Field<Decoded<F>[], readonly Encodable<F>[]>;
/** The types of fields. Integers are numbers; int64 is exact up to 2^53 (see ByteReader.int64). */
export declare const t: {
    readonly boolean: Field<boolean, boolean, false>;
    readonly int8: Field<number, number, false>;
    readonly int16: Field<number, number, false>;
    readonly uint16: Field<number, number, false>;
    readonly int32: Field<number, number, false>;
    readonly uint32: Field<number, number, false>;
    readonly int64: Field<number, number, false>;
    /** For int64 values that need all 64 bits. */
    readonly bigInt64: Field<bigint, bigint, false>;
    readonly float64: Field<number, number, false>;
    /** 22 characters of base64url. ZERO_UUID stands for no id. */
    readonly uuid: Field<string, string, false>;
    readonly string: Field<string, string, false>;
    /** A string that names nothing, such as the value of a setting. A request may have any number of long ones. */
    readonly text: Field<string, string, false>;
    readonly bytes: Field<Buffer<ArrayBufferLike>, Buffer<ArrayBufferLike>, false>;
    /**
     * Record batches, which are not decoded here. Decoding returns a view of the frame. Encoding sends them from where
     * they lie.
     */
    readonly records: Field<Buffer<ArrayBufferLike>, RecordsToSend, false>;
    readonly array: typeof array;
    readonly struct: typeof struct;
};
/** The zero UUID in text form, which stands for "no id". */
export declare const ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA";
/** A versioned message, with the decoder and the encoder of its table. */
export interface Message<F extends Fields> {
    readonly name: string;
    readonly versions: VersionRange;
    readonly flexible: VersionRange;
    readonly fields: F;
    /** Throws MalformedFrameError if the bytes do not follow the table. */
    decode(version: number, reader: ByteReader): Decoded<F>;
    encode(version: number, value: Encodable<F>, writer: ByteWriter): void;
    /** Like decode() and encode(), with one step for each array element. */
    decodeSteps(version: number, reader: ByteReader): Steps<Decoded<F>>;
    encodeSteps(version: number, value: Encodable<F>, writer: ByteWriter): Steps<void>;
}
export declare function defineMessage<const F extends Fields>(table: {
    name: string;
    versions: string;
    flexible: string;
    fields: F;
}): Message<F>;
/** One API of the protocol: its key and the tables of its two messages. */
export interface Api<Request extends Fields = Fields, Response extends Fields = Fields> {
    readonly key: number;
    readonly name: string;
    readonly versions: VersionRange;
    readonly flexible: VersionRange;
    readonly request: Message<Request>;
    readonly response: Message<Response>;
}
export declare function defineApi<const Request extends Fields, const Response extends Fields>(table: {
    key: number;
    name: string;
    /** The versions that the tables describe and that the broker serves. */
    versions: string;
    flexible: string;
    request: Request;
    response: Response;
}): Api<Request, Response>;
export type AnyApi = Api<any, any>;
/** The request that a handler of `A` receives. */
export type RequestOf<A extends AnyApi> = A extends Api<infer Request, infer _> ? Decoded<Request> : never;
/** The response that a handler of `A` returns. */
export type ResponseOf<A extends AnyApi> = A extends Api<infer _, infer Response> ? Encodable<Response> : never;
/** The request that a client of `A` sends. */
export type RequestToSend<A extends AnyApi> = A extends Api<infer Request, infer _> ? Encodable<Request> : never;
/** The response that a client of `A` receives. */
export type DecodedResponse<A extends AnyApi> = A extends Api<infer _, infer Response> ? Decoded<Response> : never;
/** The decoded form of a message. */
export type DecodedMessage<M> = M extends Message<infer F> ? Decoded<F> : never;
export {};
