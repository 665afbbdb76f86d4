/** Lets an application read a store from outside of its topology. */
import { type Packed } from '../packed.js';
import type { QueriedRows, StoreEntry, StoreQuery, Topology } from '../topology/plan.js';
/** Milliseconds since the epoch. Both ends count. */
export interface TimeRange {
    readonly from?: number | undefined;
    readonly to?: number | undefined;
}
export interface StoreView<K = unknown, V = unknown> {
    /** The value of the key, in a store without windows. */
    get(key: K): V | undefined;
    /** The windows of the key that start in the range, or its sessions that touch the range. */
    windows(key: K, range?: TimeRange): StoreEntry<K, V>[];
    all(): Iterable<StoreEntry<K, V>>;
}
export declare function boundsOf({ from, to }?: TimeRange): [fromMs: number, toMs: number];
/** Throws a RangeError that lists the stores. */
export declare function queryOf(topology: Topology, name: string): StoreQuery;
/** `partitions` returns the parts of the store that may have the key. Without a key, it returns all parts. */
export declare function viewOf<K, V>(name: string, query: StoreQuery, partitions: (key?: Packed) => Iterable<QueriedRows>): StoreView<K, V>;
export declare function checkKind(name: string, { hasWindows }: StoreQuery, wantsWindows: boolean): void;
