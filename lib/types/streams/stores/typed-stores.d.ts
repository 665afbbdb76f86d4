/** The stores that a user's processor reads and writes. Each read decodes a new copy, so a changed value needs a `put`. */
import { type Windowed } from '../serdes.js';
import type { NodeContext, StoreEntry } from '../topology/plan.js';
import { type Layout, type TimedLayout } from './layouts.js';
export interface KeyValueStore<K, V> {
    get(key: K): V | undefined;
    /** null deletes the key. */
    put(key: K, value: V | null): void;
    delete(key: K): void;
    /** In the order of the keys' bytes. It includes both bounds. */
    range(from?: K, to?: K): Iterable<StoreEntry<K, V>>;
    all(): Iterable<StoreEntry<K, V>>;
}
export type WindowEntry<K, V> = Required<StoreEntry<K, V>>;
export interface WindowStore<K, V> {
    get(key: K, startMs: number): V | undefined;
    /** null deletes the window. A window that is older than the retention counts as a late record. */
    put(key: K, value: V | null, startMs: number): void;
    delete(key: K, startMs: number): void;
    /** The key's windows that start between the two times, earliest first. */
    fetch(key: K, fromMs?: number, toMs?: number): Iterable<WindowEntry<K, V>>;
    all(): Iterable<WindowEntry<K, V>>;
}
export interface SessionStore<K, V> {
    get(session: Windowed<K>): V | undefined;
    /** null deletes the session. A session that is older than the retention counts as a late record. */
    put(session: Windowed<K>, value: V | null): void;
    delete(session: Windowed<K>): void;
    /** The key's sessions that touch the span between the two times, in the order of their ends. */
    fetch(key: K, fromMs?: number, toMs?: number): Iterable<WindowEntry<K, V>>;
    all(): Iterable<WindowEntry<K, V>>;
}
export declare function checkTime(ms: unknown, what: string): number;
/** `timestamp` gives the time of the record in hand. */
export declare function openKeyValueStore<K, V>(layout: Layout, context: NodeContext, timestamp: () => number): KeyValueStore<K, V>;
export declare function openSessionStore<K, V>(layout: TimedLayout, context: NodeContext, timestamp: () => number): SessionStore<K, V>;
/** A window expires by its start, so it behaves as a session that ends at its start. */
export declare function openWindowStore<K, V>(layout: TimedLayout, context: NodeContext, timestamp: () => number): WindowStore<K, V>;
