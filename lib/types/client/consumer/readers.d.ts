import type { TopicPartition } from '../cluster.js';
import type { Background } from './background.js';
import type { NewPartitions } from './new-partitions.js';
import { type Chunk, type ConsumedRecord, PartitionReader } from './partition-reader.js';
/** The records of one call of a handler. The handler may change `records`, so the other fields describe them. */
export interface Batch {
    readonly reader: PartitionReader;
    readonly records: ConsumedRecord[];
    readonly offset: number;
    readonly lastOffset: number;
    readonly count: number;
    /** The leader epoch of the record before, or -1. */
    readonly epoch: number;
    /** The reader's version. Another one means that it has moved since. */
    readonly version: number;
    /** Whether the partition's turn is over after this batch. */
    readonly endsTurn: boolean;
}
/** For messages. */
export declare function placeOfBatch({ reader, offset, lastOffset }: Batch): string;
export declare class Readers {
    #private;
    /** Whether several partitions are handled at the same time. */
    isConcurrent: boolean;
    /** True if a position has moved without a record. `poll` clears it. */
    hasMoved: boolean;
    /** `onChange` runs when there may be something new to fetch. */
    constructor(background: Background, onChange: () => void, newPartitions: NewPartitions);
    get size(): number;
    all(): PartitionReader[];
    find(partition: TopicPartition): PartitionReader | undefined;
    /** Throws a RangeError if the partition is not assigned. */
    get(partition: TopicPartition): PartitionReader;
    add(partitions: readonly TopicPartition[]): void;
    remove(partitions: readonly TopicPartition[]): void;
    move(reader: PartitionReader, ...to: Parameters<PartitionReader['moveTo']>): void;
    /** Resolves when the reader has moved or failed. */
    changed(reader: PartitionReader): Promise<void>;
    /** Without `partitions`, it means all. A timer may resume a partition that has gone to another member, so that is no error. */
    setPaused(partitions: readonly TopicPartition[] | undefined, isPaused: boolean): void;
    setPausedBy(cause: keyof PartitionReader['pausedBy'], reader: PartitionReader, isPaused: boolean): void;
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
    /** For handlers: the reader whose turn it is. It is offered again when `finish` or a new chunk comes. */
    nextInTurn(): PartitionReader | undefined;
    /** Gives the reader the next turn. */
    prefer(reader: PartitionReader): void;
    /** Hands out records of one partition. They are in hand until `finish` or `putBack`, whatever the other partitions do. */
    take(reader: PartitionReader, maxRecords: number): Batch | undefined;
    /** The batch comes again: from `records`, if they are given and the reader has not moved, or else from the broker. */
    putBack({ reader, offset, epoch, version }: Batch, records?: readonly ConsumedRecord[]): void;
    /** The call of the handler has ended. */
    finish({ reader, endsTurn }: Batch): void;
}
