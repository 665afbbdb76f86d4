import { type Consumer, type TopicPartition } from '../../client/api.js';
import { TaskState } from '../state/task-state.js';
import type { InputRecord } from '../tasks/host.js';
import type { Copy } from './assignment.js';
import { type Delay, RunningTask } from './running-task.js';
import type { Alarm, StreamsContext } from './context.js';
import { TableInputs } from './table-inputs.js';
import type { Writer } from './writer.js';
export interface TaskStatus {
    /** The sub-topology and the partition, such as `1_0`. */
    readonly id: string;
    readonly state: 'running' | 'restoring' | 'standby';
    /** The offsets that it has yet to read: of its inputs if it runs, or else of its changelogs. Undefined before the first fetch, and once it has lost a partition. */
    readonly lag: number | undefined;
    /** Set while its next record waits for earlier records from another partition. */
    readonly waitsFor?: Delay;
}
export declare class TaskSet {
    #private;
    running: RunningTask[];
    readonly tableInputs: TableInputs;
    constructor(context: StreamsContext, consumer: Consumer, writer: Writer, alarm: Alarm);
    /** The global tables, once they have reached the end that their topics had at the start. No task runs without them. */
    get globals(): TaskState | undefined;
    get isRestoring(): boolean;
    /** Whether the caller is a part of the open transaction. If that is aborted, so are the results of what the caller has read. */
    get isInTransaction(): boolean;
    /** Whether the stores keep so many replaced rows for queries that a commit is due. */
    get isFull(): boolean;
    inTransaction<T>(work: () => T): T;
    /** Kafka has committed every update, so queries may see them. */
    markCommitted(): void;
    /** The stores of a running task. */
    stateOf(id: string): TaskState | undefined;
    receiverOf(partition: TopicPartition): (record: InputRecord) => void;
    /** For each changelog of windows, the timestamp before which its records belong to expired rows. */
    expired(): (TopicPartition & {
        readonly timestamp: number;
    })[];
    status(): TaskStatus[];
    copies(): Record<string, Copy>;
    /** Follows the partitions of global tables that it does not follow yet. */
    followGlobals(): void;
    /** Looks in the background whether the topic of a captured table was emptied. */
    checkCaptured(): void;
    /** Makes standbys of the tasks with these partitions. Commit first. */
    stop(partitions: readonly TopicPartition[]): void;
    /** Restores a task for each partition of the consumer, keeps `others` as standbys, and closes the rest. */
    arrange(others: readonly string[]): void;
    startRestored(): void;
    /** Call it only while Kafka has committed every update. */
    checkpoint(): void;
    /** The files go back to their last checkpoints. */
    close(): void;
}
