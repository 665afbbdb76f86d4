import { ClientProperties, type ClusterOptions, type ProducerOptions } from '../../client/api.js';
import type { OnError } from '../tasks/bad-records.js';
import type { Topology } from '../topology/plan.js';
type Whole = number | `${number}`;
export interface StreamsConfig {
    /** Processes with the same id share the work. It names the group, and begins the names of the internal topics. */
    readonly 'application.id': string;
    readonly 'bootstrap.servers'?: string | readonly string[];
    /** Default: at_least_once. */
    readonly 'processing.guarantee'?: 'at_least_once' | 'exactly_once_v2';
    /** Default: 1 s, or 100 ms with exactly once. */
    readonly 'commit.interval.ms'?: Whole;
    /** Several processes may share it. Default: ~/.local/state/brokerkit/streams. */
    readonly 'state.dir'?: string;
    /** The memory of all stores together. With 0, tables pass on every update, and stores get the default of 32 MiB. */
    readonly 'statestore.cache.max.bytes'?: Whole;
    readonly 'num.standby.replicas'?: Whole;
    /** How long a task with several inputs waits for an empty one. Default: 0, so only for records that the broker has. -1: never. */
    readonly 'max.task.idle.ms'?: Whole;
    /** HOST:PORT at which this process answers queries over HTTP. */
    readonly 'query.listener'?: string;
    /** The bearer token of queries. A listener beyond loopback needs one. */
    readonly 'query.token'?: string;
    /** Java's other settings of Streams and of its clients. */
    readonly [key: `${string}.${string}`]: string | number | boolean | readonly string[] | undefined;
    /** Settings from a file, as `readClientProperties` returns them. The keys beside it replace them. */
    readonly properties?: ClientProperties;
    /** What happens to a record that does not decode, or whose step throws. Default: stop. */
    readonly onError?: OnError;
    /** Default: a line on stderr. */
    readonly onWarning?: (message: string) => void;
    /** Is called each second while a store restores, and at its end. Default: a line on stderr, unless it ends within a second. */
    readonly onRestore?: (progress: RestoreProgress) => void;
}
/** The numbers count offsets. A compacted changelog has fewer records. */
export interface RestoreProgress {
    readonly store: string;
    readonly partition: number;
    readonly restored: number;
    readonly total: number;
    readonly elapsedMs: number;
}
export type Settings = Readonly<Awaited<ReturnType<typeof settingsOf>>>;
/** Throws a ConfigError for a wrong value, and for a key that looks like a slip of the pen. */
export declare function settingsOf(config: StreamsConfig, topology: Topology): Promise<{
    applicationId: string;
    isExactlyOnce: boolean;
    commitIntervalMs: number;
    holdsUpdates: boolean;
    memoryBytes: number;
    stateDir: string;
    cleanupDelayMs: number;
    standbys: number;
    acceptableLag: number;
    maxIdleMs: number;
    giveUpMs: number;
    purgeIntervalMs: number;
    replicationFactor: number | undefined;
    extraRetentionMs: number;
    topicConfigs: {
        [k: string]: string;
    };
    query: {
        listener: string | undefined;
        token: string | undefined;
        advertised: string | undefined;
    };
    cluster: ClusterOptions;
    consumer: Partial<import("../../client/consumer/options.js").ConsumerSettings>;
    producer: ProducerOptions;
    onError: OnError;
    warn: (message: string) => void;
    onRestore: (progress: RestoreProgress) => void;
}>;
export {};
