import { type Packed } from '../packed.js';
import { type ReadableRows, type Row } from '../topology/plan.js';
import type { StreamsContext } from './context.js';
import type { Worker } from './worker.js';
/** The store is restoring, or another process has it. A later try may succeed. */
export declare class StoreUnavailableError extends Error {
    readonly name = "StoreUnavailableError";
}
export interface Question {
    readonly store: string;
    readonly key: Packed;
    readonly fromMs: number;
    readonly toMs: number;
}
export declare class Queries {
    #private;
    constructor(context: StreamsContext, worker: Worker);
    /** The parts of the store in this process that may have the key. Throws at the end if another part may have it. */
    localParts(store: string, key?: Packed): Generator<ReadableRows>;
    localRows({ store, key, fromMs, toMs }: Question, task: string): Row[];
    rows(question: Question): Promise<Row[]>;
}
