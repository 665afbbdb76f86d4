/**
 * The three kinds of stores, with the keys of Java's changelogs. A row's value is only the serde's bytes.
 *
 *     key-value   key
 *     window      key, start (8 bytes), sequence (4 bytes; 0 except in joins)
 *     session     key, end (8 bytes), start (8 bytes)
 */
import type { Packed } from '../packed.js';
import { type Serde, type Windowed } from '../serdes.js';
import type { NodeContext, Row, Rows, StorePlan, StoreQuery } from '../topology/plan.js';
import { Codec } from './fields.js';
export interface StoreSpec {
    readonly name: string;
    readonly isNamed: boolean;
    readonly key: Serde<unknown>;
    readonly value: Serde<unknown>;
}
/** `K` is the whole key, with its window if it has one. */
export interface Layout<K = unknown> extends StorePlan {
    /** For the key without its window. */
    readonly keys: Codec;
    readonly values: Codec;
    readonly query: StoreQuery;
    rowKeyOf(key: K): Packed;
    keyOf(rowKey: Packed): K;
    /** Replaces the timestamp of a row in results. */
    timestampOf?(key: K): number;
    /** How long windows stay beyond their retention, because a join looks them up. */
    extraMs?: number;
}
export interface TimedLayout extends Layout<Windowed<unknown>> {
    readonly retentionMs: number;
}
export declare function keyValueLayout(spec: StoreSpec): Layout;
export declare function windowRowKey(key: Packed, startMs: number, sequence?: number): Packed;
export declare function windowLayout(spec: StoreSpec, sizeMs: number, retentionMs: number): TimedLayout;
export declare function sessionLayout(spec: StoreSpec, retentionMs: number): TimedLayout;
/**
 * Returns a function that takes the earliest row time that the grace leaves open, and returns the earliest one that has never closed.
 * The two differ after a deploy with a longer grace. The rows of closed windows may be gone then, so a late record would start them anew.
 */
export declare function neverReopened(context: NodeContext, { name }: TimedLayout): (firstOpenMs: number) => number;
/** The rows of windows or sessions in one task. As in Java, the retention counts back from the latest time in the store. */
export declare class RetainedRows {
    #private;
    readonly rows: Rows;
    /** If the offsets have lost their marks, this is the latest time among the rows. Earlier windows may be gone, so they stay closed. */
    readonly leastMs: number;
    constructor(context: NodeContext, layout: TimedLayout);
    get oldestMs(): number;
    advance(timeMs: number): void;
    find(key: Packed, fromMs: number, toMs: number): Iterable<Row>;
}
