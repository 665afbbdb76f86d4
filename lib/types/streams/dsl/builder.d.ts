import { type Serde } from '../serdes.js';
import { type StreamRecord, type Topology } from '../topology/plan.js';
import { type Named } from './options.js';
import { KStream } from './stream.js';
import { GlobalKTable, KTable } from './table.js';
export interface SourceOptions<K, V> extends Named {
    /** Default: `text`. */
    readonly key?: Serde<K>;
    /** Default: `text`. */
    readonly value?: Serde<V>;
    /** Gives a record's time in milliseconds. A record whose value is null gets the latest time of its partition. */
    readonly timestamp?: NoInfer<(value: NonNullable<V>, key: K, record: StreamRecord<K, V>) => number>;
}
export interface TableOptions<K, V> extends SourceOptions<K, V> {
    /** The name of the store, for queries. */
    readonly store?: string;
}
/** Only the serdes decide `T`, and not the step that takes the result. Unlike `NoInfer`, this leaves no trace in messages. */
type Given<T> = [T][T extends unknown ? 0 : never];
export declare class StreamsBuilder {
    #private;
    /** Functions get null for a missing key or value. If the topic has tombstones, say so: `stream<string, string | null>(topic)`. */
    stream<K = string | null, V = string>(topics: string | readonly string[], options?: SourceOptions<K, V>): KStream<Given<K>, Given<V>>;
    table<K = string, V = string>(topic: string, options?: TableOptions<K, V>): KTable<Given<K>, Given<V>>;
    globalTable<K = string, V = string>(topic: string, options?: TableOptions<K, V>): GlobalKTable<Given<K>, Given<V>>;
    build(): Topology;
}
export {};
