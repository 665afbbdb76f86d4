import type { Cluster } from '../cluster.js';
import { type AnyBrokerOptions } from './any-broker.js';
import { type ConfigResource } from './configs.js';
/** Returns the names. Brokers before Kafka 4.1 list only client metrics. */
export declare function listConfigResources(cluster: Cluster, type: ConfigResource['type'], options?: AnyBrokerOptions): Promise<string[]>;
