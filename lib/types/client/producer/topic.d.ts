/** What a producer knows of one topic: its leaders, a queue for each partition, and the records that wait for a batch. */
import type { Broker } from '../cluster.js';
import type { Settings } from './options.js';
import { PartitionQueue } from './partition-queue.js';
import type { Entry } from './record.js';
import { WaitingLine } from './waiting-line.js';
export declare class Topic {
    #private;
    readonly name: string;
    readonly waiting: WaitingLine;
    /** The queues stay if the topic is deleted, because their sequences must go on. */
    readonly queues: PartitionQueue[];
    /** One for each partition. The list is empty while the topic is unknown. */
    leaders: readonly (Broker | undefined)[];
    refreshedMs: number;
    /** Why the last request for the topic's metadata failed. */
    problem: string | undefined;
    /** Shrinks when a broker refuses a batch as too large. */
    batchBytes: number;
    constructor(name: string, settings: Settings);
    setLeaders(leaders: readonly (Broker | undefined)[]): void;
    /** Whether the metadata has the partition that the record needs. */
    knows({ partition }: Entry): boolean;
    /** Throws if the application's partitioner throws, or returns no partition of the topic. */
    queueFor(entry: Entry): PartitionQueue;
}
