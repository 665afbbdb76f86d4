/** Connects a task with the consumer: it bounds the records that wait, keeps several inputs in step, and knows the offsets to commit. */
import type { Consumer, PartitionOffset } from '../../client/api.js';
import { type Input } from '../tasks/input.js';
import type { Task } from '../tasks/task.js';
export declare class RunningTask {
    #private;
    readonly task: Task;
    /** The earliest timestamp since the last commit. The results of these records may still be on their way. */
    uncommittedMs: number;
    /** The task's partitions are paused until now. */
    constructor(task: Task, consumer: Consumer, maxIdleMs: number);
    /** An empty input may still get an earlier record than the others have. So the task waits for it, as Java's does (KIP-695). */
    get isReady(): boolean;
    regulate(): void;
    /** `positions` are the consumer's, by partition. They also pass the markers of transactions. */
    offsets(positions: ReadonlyMap<string, number>): PartitionOffset[];
}
/** Whether the records of `next` still wait for a producer to write to the idle input. */
export declare function isAwaited(idle: Input, next: Input, maxIdleMs: number): boolean;
