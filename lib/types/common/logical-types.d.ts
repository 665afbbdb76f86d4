/**
 * What a number or bytes stand for, by a logical type of Avro or a schema name of Connect. The formats' own rules ignore both, so
 * versions of a subject may differ in them. Our readers then convert the value or refuse it.
 */
export interface Meaning {
    /** For messages. Two meanings with the same text are equal. */
    readonly text: string;
    /** `unit` is the nanoseconds of one count. */
    readonly time?: {
        readonly kind: TimeKind;
        readonly unit: bigint;
    };
    /** An application has invented the name, so another name may mean the same. */
    readonly isUnknown?: boolean;
    readonly isDecimal?: boolean;
    /** The scale of a decimal that its serde returns as Base64. */
    readonly base64Scale?: number;
}
/** The fields of a record by their names. An array has the meaning of its items. `absent` is the value for an older record without the field. */
export type Members = readonly (readonly [
    name: string,
    meaning: Meaning | undefined,
    absent?: () => unknown
])[];
/** A date is a timestamp in days. A timestamp without a time zone counts as UTC. */
type TimeKind = 'timestamp' | 'time of day' | 'duration';
export declare const CONNECT_DECIMAL = "org.apache.kafka.connect.data.Decimal";
/** `scale` counts only for a decimal. */
export declare function meaningOf(name: unknown, scale?: unknown): Meaning | undefined;
export interface MeaningChange {
    /** Returns undefined if the reader's type cannot hold the value exactly. */
    readonly convert: (value: unknown) => number | bigint | undefined;
    /** Follows the field's name in the error for such a value. */
    readonly refusal: string;
}
/** Undefined if the value stays as it is. It also stays if only one side has a meaning: a schema may leave out annotations, or add them later. */
export declare function meaningChange(written: Meaning | undefined, read: Meaning | undefined): MeaningChange | undefined;
/** A change that a format's rules allow, although other libraries may then get wrong values. */
export interface Misreading {
    /** A sentence that speaks of "the reader" and "the writer". */
    readonly what: string;
    /** Whether the two schemas alone prove a wrong value. */
    readonly isCertain: boolean;
    /** Whether a converter of Connect has named the type. Its schemas follow the migrations of a database. */
    readonly isFromConnect?: boolean;
}
/** Empty if the two meanings are equal. `path` is empty for the whole value. */
export declare function misreadingOf(path: string, written: Meaning | undefined, read: Meaning | undefined, isFromConnect: boolean): Misreading[];
export {};
