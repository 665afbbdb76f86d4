/**
 * Holds a producer's records until they are settled. A record goes into a batch at once if its topic is known and there is
 * memory. Otherwise it waits, and so do the later records of its topic.
 */
import { KafkaError } from '../../common/protocol/errors.js';
import { Batch } from './batch.js';
import { BufferPool } from './buffer-pool.js';
import type { Settings } from './options.js';
import type { PartitionQueue } from './partition-queue.js';
import { type Entry } from './record.js';
import { Topic } from './topic.js';
export interface AccumulatorEvents {
    /** There is a new batch, or a record has begun to wait. */
    onWork(): void;
    /** `isSilent`: some of the records have no callback, and the producer has no `onFailure`. `round` is that of the oldest. */
    onFailure(error: KafkaError, recordCount: number, isSilent: boolean, round: number): void;
}
export declare class Accumulator {
    #private;
    readonly pool: BufferPool;
    /** The partitions that have batches. The sender removes the others. */
    readonly active: Set<PartitionQueue>;
    /** The topics that have waiting records. */
    readonly blocked: Set<Topic>;
    /** The number of flushes that have begun. */
    round: number;
    constructor(settings: Settings, events: AccumulatorEvents);
    topic(name: string): Topic;
    waitingLineOf(name: string): Topic['waiting'] | undefined;
    add(entry: Entry): void;
    /** Moves waiting records into batches, and fails them when their time is up. Returns the next such time. */
    admitWaiting(nowMs: number): number;
    /** The round of the oldest record that is not settled. */
    oldestRound(): number;
    /** A batch in flight stays in its queue until its request has ended. */
    failBatch(queue: PartitionQueue, batch: Batch, error: KafkaError): void;
    /** Fails the records with these indexes in a batch that has landed. The other records are sent again. */
    failRecords(queue: PartitionQueue, batch: Batch, errors: ReadonlyMap<number, KafkaError>): void;
    failQueue(queue: PartitionQueue, error: KafkaError): void;
    failTopic(topic: Topic, error: KafkaError): void;
    failAll(error: KafkaError): void;
}
