import { KafkaError } from '../../common/protocol/errors.js';
import type { Brokers } from './any-broker.js';
export interface NewTopic {
    readonly name: string;
    /** Without these two, the broker's defaults count. */
    readonly partitions?: number | undefined;
    readonly replicationFactor?: number | undefined;
    /** The replicas of each partition, instead of the two numbers. */
    readonly assignment?: readonly (readonly number[])[] | undefined;
    readonly configs?: Readonly<Record<string, string>>;
}
export interface MorePartitions {
    readonly name: string;
    /** The number of partitions afterwards. */
    readonly count: number;
    /** The replicas of each new partition. */
    readonly assignment?: readonly (readonly number[])[] | undefined;
}
export interface TopicResult {
    readonly name: string;
    readonly error: KafkaError | undefined;
}
export declare function createTopics(cluster: Brokers, topics: readonly NewTopic[], { validateOnly }?: {
    validateOnly?: boolean | undefined;
}): Promise<TopicResult[]>;
export declare function createPartitions(cluster: Brokers, topics: readonly MorePartitions[]): Promise<TopicResult[]>;
export declare function deleteTopics(cluster: Brokers, names: readonly string[]): Promise<TopicResult[]>;
