import { type Cluster } from './cluster.js';
import type { ConsumerOptions } from './consumer/options.js';
import { type ConsumedRecord } from './consumer/partition-reader.js';
import type { TopicPattern } from './consumer/topic-watch.js';
import type { ProducerOptions } from './producer/options.js';
import { type ProducerRecord } from './producer/record.js';
import { type StopOptions } from './stop-signal.js';
export interface TransformOptions extends StopOptions {
    /** Processes with the same group share the work. */
    readonly groupId: string;
    readonly topics: string | readonly string[] | TopicPattern;
    /** Each process needs its own. Default: the group's id, a dash and a random part. */
    readonly transactionalId?: string;
    /** Here, a new group starts at `earliest`. */
    readonly consumer?: Omit<ConsumerOptions, 'groupId' | 'autoCommit' | 'readCommitted'>;
    readonly producer?: Omit<ProducerOptions, 'transactionalId' | 'onFailure'>;
}
type Results = ProducerRecord | readonly ProducerRecord[] | null | undefined | void;
/** Returns the records to write, if any. It may get a record more than once, but only one of its results is committed. */
export type Transformer = (record: ConsumedRecord) => Results | Promise<Results>;
/**
 * Runs until SIGTERM, SIGINT or `signal`. It goes on through rebalances and lost brokers. If the handler throws, it commits the
 * results of the earlier records and rejects with that error.
 */
export declare function transform(cluster: Cluster, options: TransformOptions, handler: Transformer): Promise<void>;
export {};
