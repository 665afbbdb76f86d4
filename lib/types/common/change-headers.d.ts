/** The headers by which the Postgres source tells Streams and sinks what Debezium's events cannot say. */
/** The topic has had this row before. It was read again because of a migration. */
export declare const REPEATED = "__brokerkit.repeated";
/** A JSON array of the fields whose values the row may not have had at this event. Postgres has not sent them. */
export declare const INEXACT = "__brokerkit.inexact";
/**
 * A JSON object with a ColumnPast for each column that older events may lack, and null for each one that was dropped. It leaves out a
 * nullable column without a default that began as null.
 */
export declare const OLDER_VALUES = "__brokerkit.older.values";
/** The row is from a snapshot, and other rows may have its key. */
export declare const SHARED_KEY = "__brokerkit.shared.key";
/** A JSON array of the key's fields in which the database ignores case. */
export declare const CASELESS_KEY = "__brokerkit.caseless.key";
/** The table was truncated before this event, and no user has dealt with that. The value is a number that grows with each truncation. */
export declare const TRUNCATED = "__brokerkit.truncated";
/** Like TRUNCATED, for sinks that keep a copy. They cannot rely on TRUNCATION: a table without a key has no such tombstone, and a transform may drop it. */
export declare const LEFT_ROWS = "__brokerkit.left.rows";
/** Marks a tombstone that stands for no row: a TRUNCATE has left rows without deletes here. The value is that of TRUNCATED. */
export declare const TRUNCATION = "__brokerkit.truncation";
/** Releases up to 0.6 have stored such events. They have a placeholder, and the row's delete or a snapshot follows. */
export declare const SUPERSEDED = "__brokerkit.superseded";
export interface ColumnPast {
    /** Its former names. */
    readonly names?: readonly string[] | undefined;
    /** A column that was dropped had its name. */
    readonly isReused?: true | undefined;
    /** The value that the rows got when it was added, as JsonConverter writes it. Absent unless that is known, and was the same for all. */
    readonly json?: string | undefined;
    /** For a decimal in `json`. */
    readonly scale?: number | undefined;
}
/** The number of the truncation, if these are the headers of its tombstone. With TRUNCATED: of a later event. */
export declare function truncationOf(headers: readonly {
    readonly key: string;
    readonly value: unknown;
}[], name?: string): string | undefined;
