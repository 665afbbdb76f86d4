/** A stream between `groupBy` and its aggregation. */
import { type Fold, type Grouping, type Slicing } from '../operators/aggregations.js';
import type { Windowed } from '../serdes.js';
import { type IfPlain, type Stored } from './options.js';
import { type Adder, KTable, type StreamMaker, type TableOf, type WithSerde } from './table.js';
import { CogroupedKStream } from './cogrouped-stream.js';
import { type SessionOptions, type SlidingOptions, type WindowOptions } from './windows.js';
/** `ResultKey` is the key with its window, if it has one. */
declare class Groups<K, V, ResultKey, Deleted extends null> {
    #private;
    protected readonly grouping: Grouping;
    protected readonly makeStream: StreamMaker;
    constructor(grouping: Grouping, makeStream: StreamMaker, slicing?: Slicing<import("../stores/layouts.js").Layout<unknown>>);
    /** The counts have the serde `long`. */
    count(options?: Stored<K, number>): KTable<ResultKey, number, Deleted>;
    /** The first value of a group is its first sum. */
    reduce(add: (sum: NonNullable<V>, value: V) => V, options?: Stored<K, V>): TableOf<ResultKey, V, Deleted>;
    protected fold<A, D extends null>(method: string, fold: Fold, options: unknown): KTable<ResultKey, A, D>;
}
declare class FixedGroups<K, V, ResultKey> extends Groups<K, V, ResultKey, never> {
    /** `add` returns the new sum, or null to delete it. */
    aggregate<A>(initial: () => A, add: Adder<K, V, A>, options: WithSerde<K, A>): TableOf<ResultKey, A>;
    aggregate<A>(initial: (() => A) & IfPlain<A>, add: Adder<K, V, A>, options?: NoInfer<Stored<K, A>>): TableOf<ResultKey, A>;
}
export type TimeWindowedKStream<K, V> = FixedGroups<K, V, Windowed<K>>;
/** A session that grows gets a new key, so the table deletes the former one. */
export declare class SessionWindowedKStream<K, V> extends Groups<K, V, Windowed<K>, null> {
    /** `merge` combines the sums of two sessions. */
    aggregate<A>(initial: () => A, add: Adder<K, V, A>, merge: Adder<K, A, A>, options: WithSerde<K, A>): TableOf<Windowed<K>, A, null>;
    aggregate<A>(initial: (() => A) & IfPlain<A>, add: Adder<K, V, A>, merge: Adder<K, A, A>, options?: NoInfer<Stored<K, A>>): TableOf<Windowed<K>, A, null>;
}
/** Aggregations drop records without a key. As in Java, only windows and sessions take null values. */
export declare class KGroupedStream<K, V> extends FixedGroups<K, NonNullable<V>, K> {
    /** Tumbling or hopping windows. They are aligned to the start of 1970, UTC. */
    window(options: WindowOptions): TimeWindowedKStream<K, V>;
    /** A window for each set of records that are at most `size` apart. */
    sliding(options: SlidingOptions): TimeWindowedKStream<K, NonNullable<V>>;
    /** Begins an aggregation of several streams into one table. `add` is the function for this stream. */
    cogroup<A>(add: Adder<K, V, A>): CogroupedKStream<K, A>;
    session(options: SessionOptions): SessionWindowedKStream<K, V>;
}
export {};
