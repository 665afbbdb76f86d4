import type { TopicPartition } from '../cluster.js';
import type { Background } from './background.js';
import type { NewPartitions } from './new-partitions.js';
import { type Chunk, type ConsumedRecord, PartitionReader } from './partition-reader.js';
export declare class Readers {
    #private;
    /** True if a position has moved without a record. `poll` clears it. */
    hasMoved: boolean;
    /** `onChange` runs when there may be something new to fetch. */
    constructor(background: Background, onChange: () => void, newPartitions: NewPartitions);
    all(): PartitionReader[];
    find(partition: TopicPartition): PartitionReader | undefined;
    /** Throws a RangeError if the partition is not assigned. */
    get(partition: TopicPartition): PartitionReader;
    add(partitions: readonly TopicPartition[]): void;
    remove(partitions: readonly TopicPartition[]): void;
    move(reader: PartitionReader, ...to: Parameters<PartitionReader['moveTo']>): void;
    /** Resolves when the reader has moved or failed. */
    changed(reader: PartitionReader): Promise<void>;
    setPaused(partitions: readonly TopicPartition[], isPaused: boolean): void;
    setPausedBy(cause: keyof PartitionReader['pausedBy'], reader: PartitionReader, isPaused: boolean): void;
    /** The record comes again. Returns its reader, unless the partition is no longer assigned. */
    putBack(record: ConsumedRecord): PartitionReader | undefined;
    deliver(reader: PartitionReader, chunk: Chunk): void;
    /** A poll throws the error. The partition rests until then. */
    fail(reader: PartitionReader, error: unknown): void;
    hasFailed(reader: PartitionReader): boolean;
    /** Throws the failure of `only`, or of any partition that is not paused. That partition then tries again. */
    throwFailure(only?: PartitionReader): void;
    /** The application has handled the records in its hands. */
    release(): void;
    /** Whether the position is past records that the application may still be handling. */
    hasInHand({ inHand, position }: PartitionReader): boolean;
    /** Returns the next record of any partition, or undefined if none is there. */
    next(): ConsumedRecord | undefined;
}
