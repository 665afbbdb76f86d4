/**
 * Chooses the input whose first record a task takes next. It takes no record, keeps no state, and has no clock of its own.
 *
 * Invariant: of the inputs that take turns, only the earliest waiting record is chosen, by turn and then by rank, and only when no
 * earlier one can still arrive. So the order does not depend on when records arrive. The choice stops waiting for an earlier record
 * only if its partition is idle, or if it belongs to a joined table that has no lag and has held the streams for their limit.
 */
import type { InputRecord } from '../tasks/host.js';
import { type Input } from '../tasks/input.js';
import type { OrderedInput } from './ordered-input.js';
import type { Sorter } from './sorter.js';
import type { Floor } from './watermarks.js';
export interface TaskView {
    /** The inputs that take turns, by rank. */
    readonly main: readonly OrderedInput[];
    /** Each input of a loop by itself, and then `main`. */
    readonly groups: readonly (readonly OrderedInput[])[];
    /** No final result depends on the order of these inputs. */
    readonly others: readonly Input[];
    readonly sorters: ReadonlyMap<Input, Sorter>;
    readonly maxIdleMs: number;
    hasLag(input: Input): boolean;
    lacksRow(table: Input, record: InputRecord): boolean;
    nowMs(): number;
}
/** Since when only busy tables hold the streams, and when they last got a new key. */
export interface TableWait {
    readonly sinceMs: number;
    readonly grownMs: number;
}
export interface Choice {
    readonly next: OrderedInput | Input | undefined;
    /** The partition that keeps a record waiting. */
    readonly holder: Floor | undefined;
    /** The argument for the next choice. */
    readonly wait: TableWait | undefined;
    /** A record without a partner that holds its stream beyond the usual limit, because this table is being loaded. */
    readonly awaitsLoad?: {
        readonly record: InputRecord;
        readonly table: string;
    };
}
/** `slowReader` is set while the task is too far ahead of a reader of its results. */
export declare function chooseNext(view: TaskView, wait?: TableWait, slowReader?: Floor): Choice;
