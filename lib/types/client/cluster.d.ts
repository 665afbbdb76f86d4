import { Metadata } from '../common/protocol/apis/metadata.js';
import type { AnyApi, DecodedResponse } from '../common/protocol/schema.js';
import { type Address } from './address.js';
import { type ClusterSettings, type GivenClusterOptions } from './cluster-options.js';
import { type Body, Connection, type RequestOptions } from './connection.js';
export interface TopicPartition {
    readonly topic: string;
    readonly partition: number;
}
export type ClusterMetadata = DecodedResponse<typeof Metadata>;
export type Broker = ClusterMetadata['brokers'][number];
/** `partitions` is sorted, so the index of a partition is its number. */
export type TopicMetadata = ClusterMetadata['topics'][number];
export interface RetryOptions {
    /** Replaces `callTimeoutMs`. */
    readonly timeoutMs?: number | undefined;
    /** Ends the call with the signal's reason. */
    readonly signal?: AbortSignal | undefined;
}
declare const COORDINATOR_KEY_TYPES: {
    readonly group: 0;
    readonly transaction: 1;
};
export type CoordinatorKind = keyof typeof COORDINATOR_KEY_TYPES;
export declare class Cluster {
    #private;
    readonly settings: ClusterSettings;
    /** Connects only when a call needs it. Throws a RangeError if an option is wrong. */
    constructor(options: GivenClusterOptions);
    /** The brokers of the latest metadata. */
    get brokers(): readonly Broker[];
    /** The latest metadata of a topic, if a call has asked for it. Look at its `errorCode` first. */
    topic(name: string): TopicMetadata | undefined;
    /** The leader by the latest metadata, if there is one. */
    leaderOf({ topic, partition }: TopicPartition): Broker | undefined;
    /** Asks one broker for the brokers and these topics (null: all), and remembers the answer. It tries once. */
    refresh(topics: readonly string[] | null, { create }?: {
        create?: boolean | undefined;
    }): Promise<ClusterMetadata>;
    /** Like `refresh`, with retries. A topic that does not exist has an `errorCode`. */
    metadata(topics: readonly string[] | null, options?: RetryOptions): Promise<ClusterMetadata>;
    /**
     * Returns the connection to a broker, and makes a new one if the last has failed. A broker answers the requests of one
     * connection in order, so requests that wait there (Fetch, JoinGroup) need a `lane` of their own.
     */
    connection(address: Address, lane?: string): Connection;
    /** Returns the shared connection to the broker with this id. It asks for the brokers again if that connection is not open. */
    broker(nodeId: number): Promise<Connection>;
    /** Returns the shared connection to the broker that the cluster names as its controller now. */
    controller(): Promise<Connection>;
    /** Sends a request that any broker can answer. It tries once. After a failure, the next request goes to another broker. */
    requestAny<A extends AnyApi>(api: A, body: Body<A>, options?: RequestOptions): Promise<DecodedResponse<A>>;
    /**
     * Runs `use` with the address of the coordinator of a group or a transactional id. It tries once. If `use` throws a
     * retriable error, such as NOT_COORDINATOR, the next call looks for the coordinator again.
     */
    withCoordinator<T>(kind: CoordinatorKind, key: string, use: (address: Address) => Promise<T>): Promise<T>;
    /**
     * Repeats `attempt` while it throws retriable errors. When the time is up, the call fails with REQUEST_TIMED_OUT, which
     * names `what` and the last error. An attempt that is under way then ends by its own timeout.
     */
    retry<T>(what: string, attempt: () => Promise<T>, options?: RetryOptions): Promise<T>;
    /** Closes all connections. Calls that are under way fail. Close producers and consumers first. */
    close(): void;
}
/** Other clients take their addresses among the options, so people leave the cluster out. */
export declare function checkCluster(cluster: Cluster, call: string): void;
export {};
