import { type StopOptions } from '../client/stop-signal.js';
import { type StreamsConfig } from './runtime/settings.js';
import type { TaskStatus } from './runtime/task-set.js';
import { type StoreView, type TimeRange } from './state/store-view.js';
import { type BadRecordCounts } from './tasks/bad-records.js';
import { type StoreEntry, type Topology } from './topology/plan.js';
export interface StreamsStatus {
    /** `disconnected`: no broker has answered for session.timeout.ms. */
    readonly state: 'new' | 'joining' | 'restoring' | 'running' | 'disconnected' | 'closed' | 'failed';
    /** The tasks of this process. */
    readonly tasks: readonly TaskStatus[];
    /** The counts are of this process since its start. They include repeats after a failure. With transactions, `processed` counts a record at its commit. */
    readonly processed: number;
    readonly badRecords: Readonly<BadRecordCounts>;
    /** The records of streams, and the foreign keys, that have found no row in a joined table, in inner and in left joins. */
    readonly unmatched: number;
    readonly cacheBytes: number;
    /** HOST:PORT, with a `query.listener`. */
    readonly queryAddress: string | undefined;
}
/** Like a StoreView, for the keys of all processes. */
export interface ClusterStoreView<K = unknown, V = unknown> {
    get(key: K): Promise<V | undefined>;
    windows(key: K, range?: TimeRange): Promise<StoreEntry<K, V>[]>;
}
export declare class KafkaStreams {
    #private;
    constructor(topology: Topology, config: StreamsConfig);
    /** Resolves after `close`, and rejects at a failure. As with any promise, a rejection that nobody handles ends the process. */
    get ended(): Promise<void>;
    /** Runs until SIGTERM, SIGINT, `signal` or `close`, and then commits. It rejects at a failure. It may follow `start`. */
    run({ signal, stopTimeoutMs }?: StopOptions): Promise<void>;
    /** Resolves when the tasks of this process are restored and run. A later failure rejects `ended`. */
    start(): Promise<void>;
    /** Commits, and leaves the group. It rejects if that fails, or takes longer than `timeoutMs` (30 s). */
    close({ timeoutMs, }?: {
        readonly timeoutMs?: number | undefined;
    }): Promise<void>;
    status(): StreamsStatus;
    /** The part of a store that this process has. For a key of another process, it throws a StoreUnavailableError. */
    store<K = unknown, V = unknown>(name: string): StoreView<K, V>;
    /** The whole store. With several processes, each needs a `query.listener`. */
    query<K = unknown, V = unknown>(store: string): ClusterStoreView<K, V>;
}
