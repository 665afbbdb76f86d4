/** Sends a request about many partitions: one part to each leader, and again for the partitions whose leader has changed. */
import { KafkaError } from '../../common/protocol/errors.js';
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import type { Connection } from '../connection.js';
import { type Outcome } from '../errors.js';
export type PartitionResult<Value> = TopicPartition & ((Value & {
    readonly error?: undefined;
}) | {
    readonly error: KafkaError;
});
interface TopicAnswer<Answer> {
    readonly name: string;
    readonly partitions: readonly Answer[];
}
/** Groups entries as requests do: a list of topics, each with its partitions. */
export declare function byTopic<Entry extends TopicPartition, Part>(entries: readonly Entry[], partOf: (entry: Entry) => Part): {
    name: string;
    partitions: Part[];
}[];
/** `topic-partition`, which also names a partition in a Map. */
export declare function partitionName({ topic, partition }: TopicPartition): string;
/**
 * Returns a result for each entry, in the same order. A partition that does not exist fails at once. A partition without
 * a leader fails when the time is up; the other partitions keep their results.
 */
export declare function askLeaders<Entry extends TopicPartition, Answer extends Outcome & {
    partitionIndex: number;
}>(cluster: Cluster, what: string, entries: readonly Entry[], options: RetryOptions, ask: (leader: Connection, own: readonly Entry[]) => Promise<readonly TopicAnswer<Answer>[]>): Promise<PartitionResult<Answer>[]>;
export {};
