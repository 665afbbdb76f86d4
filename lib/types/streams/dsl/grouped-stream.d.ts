/** A stream between `groupBy` and its aggregation. */
import { type Duration } from '../duration.js';
import { type Fold, type Grouping, type Slicing } from '../operators/aggregations.js';
import type { Windowed } from '../serdes.js';
import { type IfPlain, type Stored } from './options.js';
import { type Adder, KTable, type StreamMaker, type TableOf, type WithSerde } from './table.js';
interface Lateness {
    /** How long a window still takes records after its end, in stream time. Default: 0. */
    readonly grace?: Duration;
    /** How long the store keeps a window for queries. Default and minimum: the size or the gap, plus the grace. */
    readonly retention?: Duration;
}
export interface WindowOptions extends Lateness {
    readonly size: Duration;
    /** The time between the starts of two windows. Default: the size, so that windows do not overlap. */
    readonly advance?: Duration;
}
export interface SessionOptions extends Lateness {
    /** A longer pause between two records of a key starts a new session. */
    readonly gap: Duration;
}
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
    session(options: SessionOptions): SessionWindowedKStream<K, V>;
}
export {};
