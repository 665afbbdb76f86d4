/** The options that read a topic of change events as its database table. */
import { type NewestColumns } from '../change-events.js';
import { KeyNumbers } from '../key-numbers.js';
import { type Serde } from '../serdes.js';
import { type Layout } from '../stores/layouts.js';
import type { LastRecord, StreamRecord } from '../topology/plan.js';
import { type Named } from './options.js';
export interface CapturedOptions<K, V> extends Named {
    /** The name of the store, for queries. A stream keeps the keys of its rows there. Its default is TOPIC-captured-keys. */
    readonly store?: string;
    /** Reads the converter's keys, such as `avro(registry)`. Default: JsonConverter's. */
    readonly key?: Serde<unknown>;
    /** Reads the converter's change events. Default: JsonConverter's. */
    readonly value?: Serde<unknown>;
    /** Also reads JSON without schemas. Decimals and times then stay as the connector has written them. */
    readonly schemaless?: boolean;
    /** Gives a row's time in milliseconds. */
    readonly timestamp?: (row: NonNullable<V>, key: K, record: StreamRecord<K, V>) => number;
}
/** The form of captured rows in stores, internal topics and outputs. */
export declare const capturedRow: Serde<unknown>;
/** The store in which a stream keeps the keys that it has had. */
export declare function keysLayout(topic: string, given: string | undefined): Layout;
interface Events {
    /** It leaves placeholders to the next steps. */
    readonly value: Serde<unknown>;
    readonly newestColumnsOf: (last: LastRecord) => NewestColumns;
    readonly keyNumbers: KeyNumbers;
}
export declare function isCaptured(value: Serde<unknown> | undefined): boolean;
/** Undefined unless the serde comes from `captured()`. */
export declare function eventsOf(value: Serde<unknown> | undefined): Events | undefined;
/**
 * For `builder.table(topic, captured({ store }))`. Values are the rows of Debezium's events. The key is the value of the primary key,
 * or an object if that has several columns.
 */
export declare function captured<V = Record<string, unknown>, K = unknown>(options?: CapturedOptions<K, V>): Omit<CapturedOptions<K, V>, 'key' | 'value' | 'schemaless'> & {
    readonly key: Serde<K>;
    readonly value: Serde<V>;
};
export {};
