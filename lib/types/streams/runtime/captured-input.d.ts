/** One partition of a captured table's topic. Its marks say from which state of the topic the table was built. */
import type { PartitionOffset, TopicPartition } from '../../client/api.js';
import type { InputRecord } from '../tasks/host.js';
import { type OffsetMetadata } from '../tasks/offset-metadata.js';
import type { StreamsContext } from './context.js';
export declare class CapturedInput implements TopicPartition {
    #private;
    readonly topic: string;
    readonly partition: number;
    /** The partition's first offset when the table began, or since then by retention. */
    firstOffset: number;
    constructor(context: StreamsContext, start: PartitionOffset, firstOffset: number, tombstonesMs: number);
    receive({ offset, timestamp }: InputRecord): void;
    /** `waiting` is the first record that is not processed. Throws if this offset must not be committed. */
    marksAt(offset: number, waiting: InputRecord | undefined, lag: number | undefined): OffsetMetadata['marks'];
}
