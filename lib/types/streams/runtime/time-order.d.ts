/**
 * Keeps the tasks of one process in the order of their timestamps. Without it, one partition's backlog would race through a repartition
 * topic, close the windows there, and make the other partitions' records late. Two rules prevent that:
 *
 * 1. The tasks that write one repartition topic take the earliest record among them.
 * 2. A task does not pass the time of a record that may still reach its empty repartition input.
 *
 * The earliest record of the process waits only for a fetch, a commit or max.task.idle.ms, so the tasks cannot block each other.
 */
import type { Consumer, DeliveryCallback, ProducerRecord } from '../../client/api.js';
import { type RunningTask } from './running-task.js';
import type { Surroundings } from './surroundings.js';
/** Returns the task of the lane that may process a record now. Lanes take turns. */
export type Lane = () => RunningTask | undefined;
export declare class TimeOrder {
    #private;
    constructor({ topology: { subtopologies }, settings }: Surroundings, consumer: Consumer);
    /** Only windows, timers and joins depend on the order. */
    get isNeeded(): boolean;
    callbackFor({ topic }: ProducerRecord): DeliveryCallback | undefined;
    lanesOf(running: readonly RunningTask[]): Lane[];
}
