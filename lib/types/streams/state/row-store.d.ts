/**
 * The rows of one store: a cache in front of its table. An update takes two independent steps, and later updates of its key join it.
 *
 *   flush   to the changelog and the next nodes   before each commit in Kafka
 *   save    to the table                          before a scan, and before the file commits
 *
 * A row leaves the cache only after both. The file commits far less often than Kafka, so a busy key seldom costs a write there.
 */
import type { Place } from '../errors.js';
import { type Packed } from '../packed.js';
import type { HeldUpdate, Row, Rows, StreamRecord } from '../topology/plan.js';
import { CommittedRows } from './committed-rows.js';
import type { Memory } from './memory.js';
import type { Change, Table } from './state-file.js';
/** The running task. A store without one only follows its changelog. */
export interface StoreOwner {
    readonly holdsUpdates: boolean;
    place(): Place | undefined;
    /** Throws if the task cannot take an update of this size now. */
    admit(store: RowStore, sizeBytes: number): void;
    log(store: RowStore, changes: readonly Change[]): void;
    /** Calls `listener` as a part of the work for the input record at `place`. */
    passOn(store: RowStore, listener: (update: HeldUpdate) => void, update: HeldUpdate, place: Place | undefined): void;
}
export declare class RowStore implements Rows {
    #private;
    readonly table: Table;
    /** For queries. It differs from the store only after a first `markCommitted`. */
    readonly committed: CommittedRows;
    constructor(table: Table, memory: Memory);
    get isFlushed(): boolean;
    get unflushedCount(): number;
    /** Rows with an earlier `timeOf` are gone. */
    get expiredBeforeMs(): number;
    latestMs(): number;
    belongTo(owner: StoreOwner | undefined): void;
    /** Kafka has committed all updates so far. */
    markCommitted(): void;
    get(key: Packed): Row | undefined;
    range(from?: Packed, to?: Packed): Iterable<Row>;
    between(fromMs: number, toMs: number): Iterable<Row>;
    put(key: Packed, value: Packed | null, timestamp: number, cause?: StreamRecord): void;
    /** Takes a record of the changelog. Only the task expires rows, because the changelog's time may be ahead of its clock. */
    restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void;
    expire(beforeMs: number): void;
    hold(listener: (update: HeldUpdate) => void): boolean;
    flush(): void;
    /** Brings the table up to date. */
    save(): void;
    /** Keeps only the updates that wait for a flush. */
    shed(): void;
    /** Forgets the cache with all its updates. */
    drop(): void;
}
