/** An input whose records wait for their turn. It knows its next turn, and the earliest turn that may still arrive. */
import type { InputRecord } from '../tasks/host.js';
import type { Input } from '../tasks/input.js';
import type { Sorter } from './sorter.js';
import type { Floor, Snapshot } from './watermarks.js';
export declare class OrderedInput {
    #private;
    readonly input: Input;
    /** Decides between equal turns. */
    readonly rank: number;
    readonly movesTime: boolean;
    /** Only for a repartition topic. */
    readonly sorter: Sorter | undefined;
    constructor(input: Input, rank: number, movesTime: boolean, sorter: Sorter | undefined);
    /** Whether it fills a table that streams look up, and no window. */
    get isTable(): boolean;
    get first(): InputRecord | undefined;
    /** Infinity if no record waits. */
    get turnMs(): number;
    /** Whether no record that arrives can come before its first one. Only then may it be paused, and miss newer views. */
    get isSorted(): boolean;
    /** The time of the whole application, as far as this input has got its records. */
    get commonMs(): number;
    /** No record that the task has yet to take from it has an earlier turn. */
    get lowMs(): number;
    /** `inputs` are all that take turns with this one. */
    learn(snapshot: Snapshot, inputs: readonly OrderedInput[], timeMs: number): void;
    /** It has got all records before `position`. */
    reach(position: number): void;
    /** The earliest turn that it has, or may still get. */
    floorMs(skipsIdle: boolean): number;
    /** Returns the partition that may still give this input a record that must come before the first record of `next`. */
    holding(next: OrderedInput, turnMs: number): Floor | undefined;
    /** Whether it has got all records that were written before the first record of `next`. */
    hasCaughtUpWith(next: OrderedInput): boolean;
}
