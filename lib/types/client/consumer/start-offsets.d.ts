/** Turns the start of a partition into a position: by the group's committed offset, or by asking the leader. */
import { KafkaError } from '../../common/protocol/errors.js';
import { type Background } from './background.js';
import type { GroupOffsets } from './group/offsets.js';
import { type NewPartitions } from './new-partitions.js';
import type { PartitionReader } from './partition-reader.js';
import type { Readers } from './readers.js';
/** The consumer has no position that it can read from, and `autoOffsetReset` is `none`. */
export declare class NoPositionError extends KafkaError {
    readonly topic: string;
    readonly partition: number;
    readonly why: 'no committed offset' | 'out of range' | 'truncated';
    constructor({ topic, partition }: PartitionReader, why: NoPositionError['why'], problem: string);
}
export declare class StartOffsets {
    #private;
    /** `onFirstStart` runs when a partition without a committed offset has got its position. */
    constructor(background: Background, readers: Readers, offsets: GroupOffsets | undefined, newPartitions: NewPartitions, onFirstStart: () => void);
    /** Takes readers that have a start and a leader. A slow leader delays only its own partitions. */
    find(readers: readonly PartitionReader[]): void;
}
