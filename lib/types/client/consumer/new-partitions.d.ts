/**
 * Knows which partitions were made while the consumer ran: in a new topic, a topic that has grown, or a topic that was made again.
 * All their records are younger than the subscription, so a start at `latest` would skip records that the application expects.
 */
import type { Cluster } from '../cluster.js';
import type { PartitionReader } from './partition-reader.js';
export declare class NewPartitions {
    #private;
    constructor(cluster: Cluster);
    /** Takes the watched topics after a refresh. `haveAppeared`: topics that the last refresh lacked did not exist then. */
    watch(names: readonly string[], haveAppeared: boolean): void;
    /** Without this, a consumer that never commits would read the partition again after each rebalance. */
    haveBegun({ topic, partition, topicId }: PartitionReader): void;
    ageOf({ topic, partition, topicId }: PartitionReader): 'old' | 'new' | 'made again';
}
export declare function madeAgain({ topic, name }: PartitionReader): string;
