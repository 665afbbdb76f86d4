import { StreamsError } from '../errors.js';
import { type Packed } from '../packed.js';
import type { Row, StorePlan } from '../topology/plan.js';
import { type Database } from './sqlite.js';
/** How far the rows of a store reach in its changelog. */
export interface Position {
    /** A topic that was made again has another id. */
    topicId?: string;
    /** The next offset of each partition. Only a global table has several. */
    readonly offsets: Record<number, number>;
    /** The leader epoch of the record before each offset. A log that has lost records uses their offsets again, in a later epoch. */
    readonly epochs: Record<number, number>;
    /** When the rows last lacked no tombstone. */
    currentAtMs: number;
    /** When the rows were restored from a changelog that had lost its beginning. Unset once a task has accepted them. */
    cutAtMs?: number | undefined;
}
/** A value of null deletes the row. */
export interface Change extends Omit<Row, 'value'> {
    readonly value: Packed | null;
}
/** A change of a row, with its key and value as bytes. A value of null deletes the row. */
export interface ByteChange {
    readonly key: Uint8Array;
    readonly value: Uint8Array | null;
    readonly timestamp: number;
}
export declare function deleteStateFile(path: string): void;
/**
 * At a failure, SQLite may roll back the open transaction, and with it the rows that have left the cache. A query or a user's processor
 * may swallow that failure. So the first failure of a file stays.
 */
interface Health {
    failure?: StreamsError;
}
export declare class StateFile {
    #private;
    readonly path: string;
    readonly tables: readonly Table[];
    /** `owner` is for messages, such as "task 1_0". */
    constructor(path: string, owner: string, stores: readonly StorePlan[]);
    limitPages(bytes: number): void;
    commit(): void;
    /** Drops what is not committed. */
    close(): void;
}
/** The rows of one store. */
export declare class Table {
    #private;
    readonly plan: StorePlan;
    /** Begins a message. */
    readonly what: string;
    position: Position;
    /** The shape in which the rows were written. */
    shape: string;
    constructor(database: Database, plan: StorePlan, what: string, path: string, health: Health);
    get(key: Packed): Row | undefined;
    /** The first rows from this key on. */
    byKey(from: Packed, to: Packed | undefined, count: number): Row[];
    /** The first rows from this time and key on. */
    byTime(fromMs: number, from: Packed, toMs: number, count: number): Row[];
    latestMs(): number;
    /** Takes each key at most once. */
    write(changes: readonly Change[]): void;
    /** Takes each key at most once. A statement costs more than a row, so one statement writes many rows. */
    writeBytes(changes: Iterable<ByteChange>): void;
    /** Throws for a row of another shape. */
    timeOf(key: Uint8Array, value: Uint8Array, timestamp: number): number | null;
    isAlive(row: Row, expiredBeforeMs: number): boolean;
    deleteBefore(timeMs: number): void;
    clear(): void;
    savePosition(): void;
}
export {};
