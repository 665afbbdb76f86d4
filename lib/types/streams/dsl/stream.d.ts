/** Streams as users see them. Each method checks its arguments, and adds the nodes that Java adds for it. */
import { type Duration } from '../duration.js';
import { type Flow } from '../operators/flow.js';
import { type Definition, type Processor, type ProcessorContext, type ValueProcessorContext } from '../operators/processor.js';
import { KGroupedStream } from './grouped-stream.js';
import { type IfPlain, type IfValue, type Last, type Named, type Needs, type SerdeFor, type SerdeOptions, type Stored, type StoreOptions } from './options.js';
import { GlobalKTable, type JoinFunction, KTable, type StreamMaker } from './table.js';
export interface KeyValue<K, V> {
    readonly key: K;
    readonly value: V;
}
export interface AsyncOptions extends Named {
    /** The most calls that run at once in one task. Default: 16. */
    readonly concurrency?: number;
    /** A call fails after this time, and its signal aborts. Default: 30 s. */
    readonly timeout?: Duration;
}
export interface ProcessOptions extends Named {
    readonly stores?: readonly Definition[];
}
interface JoinWindow {
    /** The other stream's record may be this much earlier or later. */
    readonly within: Duration | {
        readonly before: Duration;
        readonly after: Duration;
    };
    /** How long the join waits for records that come out of order. */
    readonly grace: Duration;
}
export interface StreamJoinOptions<K, V, O> extends JoinWindow, StoreOptions<K, V> {
    readonly otherValue?: SerdeFor<O>;
}
export interface GlobalJoinOptions<K, V, TableKey> extends Named {
    /** Gives the key to look up. Default: the record's key. */
    readonly by: (value: NonNullable<V>, key: K) => NoInfer<TableKey> | null;
}
type Some<T> = NonNullable<T>;
type Mapping<K, V, R> = ((value: V, key: K) => R) & IfValue<R>;
type Test<K, V> = (value: V, key: K) => boolean;
type Action<K, V, R> = ((value: V, key: K) => R) & IfValue<Exclude<R, void>>;
export declare const makeStream: StreamMaker;
/** Functions get the value first, then the key. A serde goes along the chain until a step changes its type. */
export declare class KStream<K, V> {
    #private;
    constructor(flow: Flow);
    filter<S extends V>(test: (value: V, key: K) => value is S, options?: Named): KStream<K, S>;
    filter(test: Test<K, V>, options?: Named): KStream<K, V>;
    mapValues<R>(to: Mapping<K, V, R>, options?: Named): KStream<K, R>;
    flatMapValues<R>(to: (value: V, key: K) => Iterable<R> & object, options?: Named): KStream<K, R>;
    /** After a new key, the next aggregation or join goes through a repartition topic. */
    selectKey<G>(to: Mapping<K, V, G>, options?: Named): KStream<G, V>;
    map<G, R>(to: (value: V, key: K) => KeyValue<G, R>, options?: Named): KStream<G, R>;
    flatMap<G, R>(to: (value: V, key: K) => Iterable<KeyValue<G, R>>, options?: Named): KStream<G, R>;
    /** `mapValues` for a function that waits. The records keep their order. As the last step, it needs no result. */
    mapAsync<R>(to: (value: V, key: K, signal: AbortSignal) => R, options?: AsyncOptions): KStream<K, Awaited<R>>;
    peek<R>(look: Action<K, V, R>, options?: Named): KStream<K, V>;
    forEach<R>(act: Action<K, V, R>, options?: Named): void;
    /** The result keeps a serde only if both streams have it. */
    merge<G, O>(other: KStream<G, O>, options?: Named): KStream<K | G, V | O>;
    /** Each record goes to the first branch whose test it passes, or else to `rest`. `rest: false` is Java's `noDefaultBranch()`. */
    split<Branch extends string>(tests: Record<Branch, Test<K, V>>, options?: Named): Record<Branch | 'rest', KStream<K, V>>;
    split<Branch extends string>(tests: Record<Branch, Test<K, V>>, options: Named & {
        readonly rest: false;
    }): Record<Branch, KStream<K, V>>;
    /** Sends the records through a repartition topic now. As in Java, it drops records without a key. */
    repartition(options?: SerdeOptions<K, V> & {
        readonly partitions?: number;
    }): KStream<K, V>;
    /** Without a serde, strings are written as UTF-8, and other values as JSON. */
    to(topic: string | ((value: V, key: K) => string), ...options: Last<SerdeOptions<K, V>, Needs<'key', Exclude<K, Uint8Array>> & Needs<'value', Exclude<V, Uint8Array>>>): void;
    /** Each record replaces the value of its key, and null deletes the key. */
    toTable(options?: Stored<K, V>): KTable<Some<K>, Some<V>>;
    groupByKey(options?: SerdeOptions<K, V>): KGroupedStream<Some<K>, V>;
    groupBy<G>(keyOf: Mapping<K, V, G>, options: NoInfer<SerdeOptions<G, V> & {
        readonly key: SerdeFor<G>;
    }>): KGroupedStream<Some<G>, V>;
    groupBy<G>(keyOf: Mapping<K, V, G> & IfPlain<G>, options?: NoInfer<SerdeOptions<G, V>>): KGroupedStream<Some<G>, V>;
    /** Joins each record with its row in a table, or with its partners in a stream. Without a function, each value is a pair. */
    join<O, R = [Some<V>, O]>(table: KTable<Some<K>, O> | GlobalKTable<Some<K>, O>, joiner?: JoinFunction<Some<K>, Some<V>, O, R>, options?: SerdeOptions<K, V>): KStream<Some<K>, R>;
    join<G, O, R = [Some<V>, O]>(table: GlobalKTable<G, O>, joiner: JoinFunction<K, Some<V>, O, R> | undefined, options: GlobalJoinOptions<K, V, G>): KStream<K, R>;
    join<G extends K | null, O, R>(stream: KStream<G, O>, joiner: JoinFunction<Some<K>, Some<V>, Some<O>, R>, options: NoInfer<StreamJoinOptions<K, V, O>>): KStream<Some<K>, R>;
    /** Also gives a result for a record without a partner. Between two streams, that result comes when the window closes. */
    leftJoin<O, R = [Some<V>, O | null]>(table: KTable<Some<K>, O> | GlobalKTable<Some<K>, O>, joiner?: JoinFunction<K, Some<V>, O | null, R>, options?: SerdeOptions<K, V>): KStream<K, R>;
    leftJoin<G, O, R = [Some<V>, O | null]>(table: GlobalKTable<G, O>, joiner: JoinFunction<K, Some<V>, O | null, R> | undefined, options: GlobalJoinOptions<K, V, G>): KStream<K, R>;
    leftJoin<G extends K | null, O, R>(stream: KStream<G, O>, joiner: JoinFunction<K, Some<V>, O | null, R>, options: NoInfer<StreamJoinOptions<K, V, O>>): KStream<K, R>;
    /** Also gives a result for each record of either stream that has no partner when its window closes. */
    outerJoin<G extends K | null, O, R>(stream: KStream<G, O>, joiner: JoinFunction<K | G, V | null, O | null, R>, options: NoInfer<StreamJoinOptions<K, V, O>>): KStream<K | G, R>;
    /** `start` runs once for each task, and returns the handler for its records. `G` and `R` are the types that it forwards. */
    process<G = K, R = V>(start: (context: ProcessorContext<G, R>) => Processor<K, V>, options?: ProcessOptions): KStream<G, R>;
    /** Like `process`, but the records keep their keys, so later steps need no repartition topic. */
    processValues<R = V>(start: (context: ValueProcessorContext<R>) => Processor<K, V>, options?: ProcessOptions): KStream<K, R>;
}
export {};
