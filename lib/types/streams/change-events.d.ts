/** Decodes the keys and values of Debezium's change events. A column gets the same JavaScript value from each converter. */
import { Buffer } from 'node:buffer';
import { type ColumnPast } from '../common/change-headers.js';
import type { KeyNumbers } from './key-numbers.js';
import { type Serde } from './serdes.js';
import type { LastRecord } from './topology/plan.js';
export type Fields = Record<string, unknown>;
/** Without a serde, it reads what JsonConverter writes. */
export declare function keyDecoder(serde: Serde<unknown> | undefined, isSchemaless: boolean, numbers: KeyNumbers): (bytes: Buffer) => unknown;
/** The decoded rows that a snapshot has read, as opposed to those of changes. */
export declare const snapshotRows: WeakMap<Fields, {
    readonly writtenMs: number;
    readonly isIncremental: boolean;
    readonly lsn: number;
}>;
/** The function returns null for a deleted row. */
export declare function rowDecoder(serde: Serde<unknown> | undefined, isSchemaless: boolean): (bytes: Buffer) => Fields | null;
/** The columns of a topic's newest event, and what they were in older events. */
export interface NewestColumns {
    readonly columns: readonly {
        readonly name: string;
        readonly formerNames: readonly string[];
        /** A column that was dropped had its name. */
        readonly isReused: boolean;
        /** What the rows got when the column was added, if that is known. */
        readonly older: unknown;
        /** A value of its type: the default of its schema, or null if it is nullable. A computed default appears there as zero. */
        readonly standIn: unknown;
    }[];
    readonly dropped: readonly string[];
}
/** What an event's header says of its columns. */
export declare function pastsOf(headers: LastRecord['headers']): Map<string, ColumnPast | null>;
export declare function newestColumnsOf({ value: bytes, headers }: LastRecord, serde: Serde<unknown> | undefined): NewestColumns;
/** A placeholder says that a large value has not changed. This puts the former value in its place, or throws. */
export declare function fillPlaceholders(row: Fields | null, table?: string, former?: () => Fields | null): Fields | null;
