import type { Packed } from '../packed.js';
import type { QueriedRows, Row } from '../topology/plan.js';
import type { Table } from './state-file.js';
/** The store with all its updates. */
interface Latest {
    readonly table: Table;
    /** Also finds a row that has expired since the commit. */
    get(key: Packed): Row | undefined;
    /** Writes all updates to the table. */
    save(): void;
}
/** A commit is due when all stores together keep more. */
export declare const COMMIT_AT_BYTES: number;
export declare class CommittedRows implements QueriedRows {
    #private;
    /** 0 while the store has no uncommitted update. */
    keptBytes: number;
    constructor(latest: Latest);
    /** Takes the row that an update is about to replace. Only the first one of a key counts. */
    keep(key: Packed, row: Row | undefined | 'in the table'): void;
    noteDelete(key: Packed): void;
    /** Call it before updates reach the table. */
    readFromTable(): void;
    /** All updates so far are committed, and so is this expiry. */
    reset(expiredBeforeMs: number): void;
    get(key: Packed): Row | undefined;
    /** Each page is of one commit. */
    range(from?: Packed, to?: Packed): Generator<Row>;
}
export {};
