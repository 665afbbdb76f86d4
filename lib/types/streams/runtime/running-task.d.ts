/** Connects a task with the consumer: it bounds the records that wait, processes the next one, and knows the offsets to commit. */
import type { Consumer, PartitionOffset } from '../../client/api.js';
import type { SpoolRoom } from '../state/spool.js';
import type { InputRecord } from '../tasks/host.js';
import { type OffsetMetadata } from '../tasks/offset-metadata.js';
import type { Task } from '../tasks/task.js';
import type { CapturedInput } from './captured-input.js';
import { type Choice } from './next-record.js';
import type { StoreHistory } from './store-history.js';
import { type Snapshot } from './watermarks.js';
import type { Place } from '../errors.js';
/** The partition whose time keeps a task's next record waiting. */
export interface Delay {
    readonly topic: string;
    readonly partition: number;
    /** How far its task has come, as a timestamp. -1 before its first record. */
    readonly timeMs: number;
    /** How long the record has waited. */
    readonly forMs: number;
}
export declare class RunningTask {
    #private;
    readonly task: Task;
    readonly captured: readonly CapturedInput[];
    /** Its offsets in Kafka. */
    committed: readonly PartitionOffset[];
    /** The last record that came after records that a replay would process later. */
    straggler: Place | undefined;
    awaitsLoad: Choice['awaitsLoad'];
    /** The task's partitions are paused until now. */
    constructor(task: Task, consumer: Consumer, maxIdleMs: number, room: SpoolRoom, starts: readonly PartitionOffset[], history: StoreHistory, captured?: readonly CapturedInput[]);
    get isReady(): boolean;
    /** Whether it waits for other partitions at times. */
    get needsWatermarks(): boolean;
    /** Whether a newer snapshot may give it work. */
    get awaitsWatermarks(): boolean;
    /** Whether it has processed records behind one that waits. A reader that does not know our marks would repeat them. */
    get isAheadOfOffsets(): boolean;
    /** The offsets that it has yet to process. Infinity before the first fetch. A backlog ends only when queries see its results. */
    get lag(): number;
    get delay(): Delay | undefined;
    /** Until the next call, `lag` counts at least the offsets that the consumer has yet to read now. */
    noteLag(): void;
    noteCommit(): void;
    /** Returns the function that takes the fetched records of this topic. */
    receiverOf(topic: string): (record: InputRecord) => void;
    /** `positions` are the consumer's, by partition. */
    learn(snapshot: Snapshot, positions: ReadonlyMap<string, number>): void;
    /** Gives the results that are due, although no record has come to move the time. */
    closeWindows(): void;
    /** Returns false if no record may be processed now. */
    processNext(): boolean;
    /** A sorter that waits for a writer must read on, because that writer's records may come later in the partition. */
    regulate(): void;
    /** `positions` are the consumer's, by partition. They also pass the markers of transactions. */
    offsets(positions: ReadonlyMap<string, number>, more?: OffsetMetadata['marks']): PartitionOffset[];
    close(warn: (message: string) => void): void;
}
