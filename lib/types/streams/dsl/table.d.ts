/** Tables as users see them. */
import type { Grouping } from '../operators/aggregations.js';
import { type Flow } from '../operators/flow.js';
import type { Joiner, JoinKind } from '../operators/join-sides.js';
import { type Table } from '../operators/tables.js';
import { type Windowed } from '../serdes.js';
import { type IfPlain, type IfValue, type Named, type SerdeFor, type SerdeOptions, type Stored, type StoreOptions } from './options.js';
import type { KStream } from './stream.js';
/** Makes a stream. Tables get it as an argument, because streams and tables cannot import each other. */
export type StreamMaker = <K, V>(flow: Flow) => KStream<K, V>;
/** The table of a function's results. A result of null deletes its key. */
export type TableOf<K, R, Deleted extends null = never> = KTable<K, NonNullable<R>, Deleted | (null extends R ? null : never)>;
export type JoinFunction<K, A, B, R> = ((left: A, right: NoInfer<B>, key: NoInfer<K>) => R) & IfValue<R>;
export type Adder<K, V, A> = (sum: A, value: V, key: K) => NoInfer<A>;
export type WithSerde<K, A> = NoInfer<StoreOptions<K, A> & {
    readonly value: SerdeFor<A>;
}>;
export interface ForeignKeyOptions<K, V, G, R> extends StoreOptions<K, R> {
    /** Gives the key of the other table's row, or null. */
    readonly by: (value: V, key: K) => G | null;
}
export declare function joinerOf(kind: JoinKind, given: unknown): Joiner;
/** The latest value of each key. `Deleted` is `never` if the table deletes no keys, so that its stream has no null values. */
export declare class KTable<K, V, Deleted extends null = null> {
    #private;
    constructor(table: Table, makeStream: StreamMaker);
    static partsOf<K, V>(table: KTable<K, V>): Table;
    /** A row that fails the test is deleted from the result. */
    filter<S extends V>(test: (value: V, key: K) => value is S, options?: NoInfer<Stored<K, S>>): KTable<K, S>;
    filter(test: (value: V, key: K) => boolean, options?: Stored<K, V>): KTable<K, V>;
    /** Without a store, the function runs again for each look-up and each former value. */
    mapValues<R>(to: ((value: V, key: K) => R) & IfValue<R>, options?: NoInfer<Stored<K, R>>): TableOf<K, R, Deleted>;
    /** Each update is a record. A deleted key has null as its value. */
    toStream(options?: Named): KStream<K, V | Deleted>;
    /** Gives one result for each window, when a later record closes it. It is Java's `suppress(untilWindowCloses(unbounded()))`. */
    final<W extends Windowed<unknown>>(this: KTable<W, V>, options?: Named): KTable<W, V, never>;
    /** A row whose new key is null is in no group. `select` chooses the value that goes to the group. */
    groupBy<G>(keyOf: ((value: V, key: K) => G) & IfValue<G>, options?: NoInfer<SerdeOptions<G, V>>): KGroupedTable<NonNullable<G>, V>;
    groupBy<G, S>(keyOf: ((value: V, key: K) => G) & IfValue<G>, options: NoInfer<SerdeOptions<G, S>> & {
        readonly select: (value: V, key: K) => S;
    }): KGroupedTable<NonNullable<G>, NonNullable<S>>;
    /** Joins by a foreign key. The result has this table's keys, and follows the changes of both tables. */
    join<G, O, R = [V, O]>(other: KTable<G, O>, joiner: JoinFunction<K, V, O, R> | undefined, options: NoInfer<ForeignKeyOptions<K, V, G, R>>): KTable<K, NonNullable<R>>;
    /** Has the keys that both tables have. Without a function, each value is a pair. */
    join<O, R>(other: KTable<K, O>, joiner: JoinFunction<K, V, O, R>, options?: NoInfer<Stored<K, R>>): KTable<K, NonNullable<R>>;
    join<O>(other: KTable<K, O>, joiner?: undefined, options?: NoInfer<Stored<K, [V, O]>>): KTable<K, [V, O]>;
    /** Joins by a foreign key. The result has this table's keys, and follows the changes of both tables. */
    leftJoin<G, O, R = [V, O | null]>(other: KTable<G, O>, joiner: JoinFunction<K, V, O | null, R> | undefined, options: NoInfer<ForeignKeyOptions<K, V, G, R>>): KTable<K, NonNullable<R>>;
    /** Has the keys of this table. */
    leftJoin<O, R>(other: KTable<K, O>, joiner: JoinFunction<K, V, O | null, R>, options?: NoInfer<Stored<K, R>>): KTable<K, NonNullable<R>>;
    leftJoin<O>(other: KTable<K, O>, joiner?: undefined, options?: NoInfer<Stored<K, [V, O | null]>>): KTable<K, [V, O | null]>;
    /** Has the keys of either table. */
    outerJoin<O, R>(other: KTable<K, O>, joiner: JoinFunction<K, V | null, O | null, R>, options?: NoInfer<Stored<K, R>>): KTable<K, NonNullable<R>>;
    outerJoin<O>(other: KTable<K, O>, joiner?: undefined, options?: NoInfer<Stored<K, [V | null, O | null]>>): KTable<K, [V | null, O | null]>;
}
/** When a row changes, `subtract` takes its former value out of its group, and `add` puts the new value in. */
export declare class KGroupedTable<K, V> {
    #private;
    constructor(grouping: Grouping, makeStream: StreamMaker);
    count(options?: Stored<K, number>): KTable<K, number, never>;
    reduce(add: (sum: V, value: V) => V, subtract: (sum: V, value: V) => V, options?: Stored<K, V>): KTable<K, V, never>;
    aggregate<A>(initial: () => A, add: Adder<K, V, A>, subtract: Adder<K, V, A>, options: WithSerde<K, A>): TableOf<K, A>;
    aggregate<A>(initial: (() => A) & IfPlain<A>, add: Adder<K, V, A>, subtract: Adder<K, V, A>, options?: NoInfer<Stored<K, A>>): TableOf<K, A>;
}
/** Each process has all rows of this table. So a stream can join it by any key, without a repartition topic. */
export declare class GlobalKTable<K, V> {
    #private;
    /** Only the compiler uses this field. */
    protected readonly row: [K, V];
    constructor(table: Table);
    static partsOf(table: GlobalKTable<unknown, unknown>): Table;
}
