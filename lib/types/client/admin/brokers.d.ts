import type { Broker, Cluster } from '../cluster.js';
import { type BrokerVersions } from '../connection.js';
import { type AnyBrokerOptions } from './any-broker.js';
export interface ClusterDescription {
    readonly clusterId: string | null;
    /** -1 if there is none. */
    readonly controllerId: number;
    /** Sorted by id. */
    readonly nodes: readonly (Broker & {
        readonly isFenced: boolean;
    })[];
}
export interface DescribeClusterOptions extends AnyBrokerOptions {
    /** Also lists the brokers that are registered but do not serve (KIP-1073). */
    readonly withFenced?: boolean;
    /** The client's addresses are controllers of Apache Kafka. The result lists the controllers (KIP-919). */
    readonly controllers?: boolean;
}
export declare function describeCluster(cluster: Cluster, { withFenced, controllers, ...options }?: DescribeClusterOptions): Promise<ClusterDescription>;
/** Asks again, because a connection knows only an old version of the answer, from the time when it was opened. */
export declare function describeVersions(cluster: Cluster, options?: AnyBrokerOptions): Promise<BrokerVersions>;
/** Returns the address of a running broker, for the option `at`. */
export declare function brokerWithId(cluster: Cluster, nodeId: number): Promise<Broker>;
export declare function unregisterBroker(cluster: Cluster, brokerId: number, options?: AnyBrokerOptions): Promise<void>;
