import type { KafkaError } from '../../common/protocol/errors.js';
import type { Cluster } from '../cluster.js';
import { type AnyBrokerOptions } from './any-broker.js';
export interface Features {
    /** Grows with each change of a level. Null if the cluster has finalized none. */
    readonly epoch: number | null;
    /** Sorted by name. */
    readonly features: readonly {
        readonly name: string;
        readonly minLevel: number;
        readonly maxLevel: number;
        /** The level that the cluster uses. 0 means that the feature is off. */
        readonly level: number;
    }[];
}
declare const KINDS: {
    readonly upgrade: 1;
    readonly 'safe downgrade': 2;
    readonly 'unsafe downgrade': 3;
};
export type UpdateKind = keyof typeof KINDS;
export declare function describeFeatures(cluster: Cluster, options?: AnyBrokerOptions): Promise<Features>;
/** Returns the errors by feature. Brokers before Kafka 4.0 may change some features and refuse others. */
export declare function updateFeatures(cluster: Cluster, levels: ReadonlyMap<string, number>, kind: UpdateKind, { validateOnly, ...options }?: AnyBrokerOptions & {
    readonly validateOnly?: boolean;
}): Promise<Map<string, KafkaError>>;
export {};
