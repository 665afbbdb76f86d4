import { type Duration } from './duration.js';
import { type Serde } from './serdes.js';
import { type StoreView } from './state/store-view.js';
import { type BadRecordCounts, type OnError } from './tasks/bad-records.js';
import { type Header, type StreamRecord, type Topology } from './topology/plan.js';
export interface TestDriverOptions {
    /** Default: test. */
    readonly 'application.id'?: string | undefined;
    readonly 'statestore.cache.max.bytes'?: number | string | undefined;
    readonly 'window.quiet.ms'?: number | string | undefined;
    readonly 'late.records.topic'?: string | undefined;
    /** Default: no limit, because tests close windows with records from the future. */
    readonly 'max.timestamp.ahead.ms'?: number | string | undefined;
    readonly onError?: OnError | undefined;
    readonly onWarning?: ((message: string) => void) | undefined;
    /** The wall clock at the start. Default: now. */
    readonly startAt?: number | undefined;
    /** For `open`: the serdes with which other programs write these topics. `input` and `output` take them by default. */
    readonly topics?: Readonly<Record<string, TestSerdes<unknown, unknown>>> | undefined;
}
/** Default: the serdes that the topology has for the topic. */
export interface TestSerdes<K, V> {
    readonly key?: Serde<K> | undefined;
    readonly value?: Serde<V> | undefined;
}
export interface TestInput<K, V> {
    /** Processes the record and all that follows from it, up to `mapAsync`. `at` is its timestamp; default: the driver's wall clock. */
    pipe(value: V | null, options?: {
        readonly key?: K | null | undefined;
        readonly at?: number | undefined;
        readonly headers?: readonly Header[] | Readonly<Record<string, string>> | undefined;
    }): void;
}
export interface TestOutput<K, V> {
    /** The records that have come since the last call for this topic. */
    readAll(): StreamRecord<K, V>[];
}
export declare class TestDriver {
    #private;
    /** For a topology with serdes of `brokerkit/schemas`. They get a registry in memory, and never call their own. */
    static open(topology: Topology, given?: TestDriverOptions): Promise<TestDriver>;
    constructor(topology: Topology, options?: TestDriverOptions);
    /** The records that the topology has skipped or left out. */
    get badRecords(): Readonly<BadRecordCounts>;
    /** The records of streams, and the foreign keys, that have found no row in a joined table, in inner and in left joins. */
    get unmatched(): number;
    input<K = unknown, V = unknown>(topic: string, serdes?: TestSerdes<K, V>): TestInput<K, V>;
    output<K = unknown, V = unknown>(topic: string, serdes?: TestSerdes<K, V>): TestOutput<K, V>;
    store<K = unknown, V = unknown>(name: string): StoreView<K, V>;
    /** Moves the wall clock. It closes windows only with window.quiet.ms. */
    advance(duration: Duration): void;
    /** Resolves when all calls of `mapAsync` have ended, and their results are processed. */
    settled(): Promise<void>;
    /** The tasks lose their memory and their files. They restore their stores from the changelogs, and go on from the last commit. */
    crash(): void;
    close(): void;
}
