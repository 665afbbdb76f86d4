/** The stores of one task, or of the global tables. They stay open while the task changes between standby, restoring and running. */
import type { StorePlan } from '../topology/plan.js';
import type { Memory, MemoryUser } from './memory.js';
import { RowStore } from './row-store.js';
export declare class TaskState implements MemoryUser {
    #private;
    readonly stores: readonly RowStore[];
    /** `owner` is for messages, such as "task 1_0". */
    constructor(path: string, owner: string, plans: readonly StorePlan[], memory: Memory);
    store(name: string): RowStore | undefined;
    /** The size of the committed rows that the open transaction has replaced. */
    get keptBytes(): number;
    /** Queries see the stores as they are now, until the next call. */
    markCommitted(): void;
    limitPages(bytes: number): void;
    shed(): void;
    /** Call it only while Kafka has committed every update. */
    checkpoint(): void;
    /** The file goes back to its last checkpoint. */
    close(): void;
}
