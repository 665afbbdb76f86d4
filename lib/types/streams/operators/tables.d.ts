/**
 * A table is a flow of changes, and a way to look up a key. As in Java, a table gets a store only if the user names one or a later step
 * needs one. The changelogs of an application follow from that.
 */
import type { Packed } from '../packed.js';
import { type Layout } from '../stores/layouts.js';
import type { NodeContext, Rows, StorePlan, StreamRecord } from '../topology/plan.js';
import type { RowCheck } from './column-types.js';
import { type Flow, type Mapper, type Settings } from './flow.js';
/** The value of a record between two steps of a table. null means that the key has no row. */
export interface Change {
    readonly value: unknown;
    /** Always null until a later step calls `sendFormer`. */
    readonly former: unknown;
}
export interface Found {
    readonly value: unknown;
    readonly timestamp: number;
}
export declare const NOT_FOUND: Found;
/** The store has deleted the window, so nobody knows whether it had a row. */
export declare const EXPIRED: Found;
export interface Closing {
    /** How long a window stays open after its end. */
    readonly afterMs: number;
    /** The clocks of the aggregations that may still change a window. */
    readonly clocks: readonly string[];
}
export interface View {
    readonly stores: readonly StorePlan[];
    open(context: NodeContext): (key: unknown) => Found;
}
export interface Table {
    readonly flow: Flow;
    /** Only a table of windows has it. */
    readonly closing?: Closing | undefined;
    /** True behind a join whose sides read the same store. Both sides change at once there, so the former values are wrong. */
    readonly isSelfJoined?: boolean | undefined;
    /** True if each look-up calls a user's function for the value. */
    readonly isComputed?: boolean | undefined;
    view(): View;
    /** Asks for former values, and returns whether they will come. With `mayAddStore` they always do. */
    sendFormer(mayAddStore: boolean): boolean;
    /** Stops the stores behind the view from holding updates, so that the view is never ahead of the changes. */
    sendAtOnce(): void;
}
/** The store of a table, and what later steps have asked of it. */
export declare class TableStore {
    readonly layout: Layout;
    sendsFormer: boolean;
    mayHold: boolean;
    constructor(layout: Layout);
    /** `flow` comes from the node that writes the store. */
    tableOf(flow: Flow, closing?: Closing): Table;
}
/** Writes a table's rows in one task, and forwards the changes. It decodes them from the rows, so a function may change a value in place. */
export declare class TableWriter {
    #private;
    readonly rows: Rows;
    constructor(context: NodeContext, store: TableStore);
    put(key: Packed, value: Packed | null, timestamp: number, cause: StreamRecord): void;
}
/** Treats each record as the new row of its key. */
export declare function tableOf(from: Flow, name: string, storeName: Pick<StorePlan, 'name' | 'isNamed'>, rowCheck?: RowCheck): Table;
/** Keeps the results of `valueOf` for each change in a store that the user has named. */
export declare function storedTable(from: Flow | [Flow, Flow], name: string, storeName: string, valueOf: Mapper, closing: Closing | undefined, savesTombstones?: (store: TableStore) => boolean): Table;
/** filter and mapValues. `to` returns null to leave a row out. */
export declare function derive(parent: Table, kind: 'FILTER' | 'MAPVALUES', to: Mapper, settings: Settings): Table;
export declare function foundOf(value: unknown, timestamp: number): Found;
export declare function streamOf({ flow }: Table, name: string | undefined): Flow;
