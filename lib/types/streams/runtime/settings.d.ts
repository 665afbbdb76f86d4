import { ClientProperties, type ClusterOptions } from '../../client/api.js';
import type { OnError } from '../tasks/bad-records.js';
import { type Topology } from '../topology/plan.js';
type Whole = number | `${number}`;
export interface StreamsConfig {
    /** Processes with the same id share the work. It names the group, and begins the names of the internal topics. */
    readonly 'application.id': string;
    readonly 'bootstrap.servers'?: string | readonly string[];
    /** Default: exactly_once_v2, which needs transactions. With at_least_once, records may count twice after a failure. */
    readonly 'processing.guarantee'?: 'at_least_once' | 'exactly_once_v2';
    /** Default: 100 ms, or 1 s with at_least_once and no repartition topic. */
    readonly 'commit.interval.ms'?: Whole;
    /** Several processes may share it. Default: ~/.local/state/brokerkit/streams. */
    readonly 'state.dir'?: string;
    /** The memory of all stores together. With 0, tables pass on every update, and stores get the default of 32 MiB. */
    readonly 'statestore.cache.max.bytes'?: Whole;
    readonly 'num.standby.replicas'?: Whole;
    /** After this silence, records stop waiting for earlier ones from a partition. Default: 1 s. With -1, no record waits for another. */
    readonly 'max.task.idle.ms'?: Whole;
    /** After this silence of all inputs, time goes on with the wall clock, and windows close. By default, only records close windows. */
    readonly 'window.quiet.ms'?: Whole;
    /** Gets the records whose window has closed. */
    readonly 'late.records.topic'?: string;
    /** A record whose time is further in the future goes to `onError`. Default: 15 minutes. */
    readonly 'max.timestamp.ahead.ms'?: Whole;
    /** The token from a refusal of a changed topology. With it, the stores go on with the state that they have. */
    readonly 'accept.topology.change'?: string;
    /** The tokens of the warnings that you have checked, with commas between them. These warnings end. */
    readonly 'accept.warnings'?: string;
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
    formerMarks: readonly string[];
    acceptedChange: string | undefined;
    quietMs: number | undefined;
    lateTopic: string | undefined;
    maxAheadMs: number;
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
    producer: {
        acks?: 0 | 1 | 'all';
        idempotent?: boolean;
        transactionalId?: string;
        maxTransactionVersion?: 1 | 2;
        compression?: import("../../common/protocol/compression.js").Codec;
        compressionLevel?: number;
        lingerMs?: number;
        batchBytes?: number;
        maxRequestBytes?: number;
        bufferBytes?: number;
        maxBlockMs?: number;
        deliveryTimeoutMs?: number;
        retries?: number;
        maxInFlight?: number;
        metadataMaxAgeMs?: number;
        allowAutoCreateTopics?: boolean;
        partitioner?: import("../../client/api.js").Partitioner;
        ignoreKeys?: boolean;
        onFailure?: (error: import("../../client/api.js").KafkaError, record: import("../../client/api.js").ProducerRecord) => void;
        transactionTimeoutMs: number;
    };
    onError: OnError;
    warn: (message: string) => void;
    warnUntilAccepted: (message: string, subject?: string) => void;
    refuseUntilAccepted: (message: string, subject?: string) => void;
    onRestore: (progress: RestoreProgress) => void;
}>;
export {};
