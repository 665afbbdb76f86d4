import type { LastRecord } from './topology/plan.js';
/** A key of one column has the name ''. */
export declare function columnsOfKey(key: unknown): [column: string, value: unknown][];
/** Returns the same object if nothing changes. */
export declare function withColumns(key: unknown, change: (value: unknown, column: string) => unknown): unknown;
/** Postgres counts characters, and not the halves of surrogate pairs. */
export declare function widthOf(text: string): number;
export declare function withoutPadding(text: string): string;
export declare class KeySample {
    #private;
    ignoresCase(column: string): boolean;
    /** Notes what an event of the table says of its key. Events of release 0.6 say nothing. */
    readHeaders(headers: LastRecord['headers']): void;
    /** The width of a column whose values have all had the same, as those of a `char(n)` do. */
    widthOf(column: string): number | undefined;
    measure(key: unknown): void;
    /** Measures the key, and keeps it for a while. */
    add(key: unknown): void;
    /** A kept key that the database may take as equal. */
    like(key: unknown): unknown;
}
