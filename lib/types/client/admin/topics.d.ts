import type { Cluster } from '../cluster.js';
export interface TopicListing {
    readonly name: string;
    /** ZERO_UUID before Kafka 2.8. */
    readonly topicId: string;
    readonly isInternal: boolean;
}
export interface TopicDescription extends TopicListing {
    /** Sorted by their numbers. */
    readonly partitions: readonly PartitionDescription[];
}
export interface PartitionDescription {
    readonly partition: number;
    /** null if the partition has no leader. */
    readonly leader: number | null;
    readonly leaderEpoch: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    /** The eligible leader replicas (KIP-966). null if the broker does not report them. */
    readonly elr: readonly number[] | null;
    readonly lastKnownElr: readonly number[] | null;
}
/** Sorted by name. */
export declare function listTopics(cluster: Cluster): Promise<TopicListing[]>;
/** In the order of `names`. Throws if a topic does not exist. One response has at most `pageSize` partitions. */
export declare function describeTopics(cluster: Cluster, names: readonly string[], { pageSize }?: {
    pageSize?: number | undefined;
}): Promise<TopicDescription[]>;
