import { type Place } from '../errors.js';
import type { RowStore, StoreOwner } from '../state/row-store.js';
import type { Change } from '../state/state-file.js';
import type { TaskState } from '../state/task-state.js';
import { type HeldUpdate, type StreamRecord, type Subtopology } from '../topology/plan.js';
import type { InputRecord, TaskHost } from './host.js';
import { Input } from './input.js';
import { type OffsetMetadata } from './offset-metadata.js';
export declare class Task implements StoreOwner {
    #private;
    readonly id: string;
    readonly plan: Subtopology;
    readonly inputs: readonly Input[];
    readonly holdsUpdates: boolean;
    /** The repartition topics whose readers wait for this task. */
    readonly orderedSinks: string[];
    /** Whether results may wait in it for the watermark. */
    hasClosers: boolean;
    /** `committed` has the topics that have this partition, each with the metadata of its committed offset. */
    constructor(plan: Subtopology, partition: number, committed: ReadonlyMap<string, string>, state: TaskState, host: TaskHost);
    /** False while `mapAsync` has as many calls as it may have, or a step has deferred work. */
    get hasRoom(): boolean;
    get hasDeferred(): boolean;
    /** Whether its stores have updates that queries do not see yet. */
    get hasUncommitted(): boolean;
    /** The earliest turn that deferred work may still write. */
    get deferredTurnMs(): number;
    /** Whether all results of the processed records have gone to the host. Only then may the host commit. */
    get isSettled(): boolean;
    /** When the wall clock next has a call. */
    get dueMs(): number;
    /** How far the time of a window or session has been ahead of its timestamp in the changelog, at most. */
    get leadMs(): number;
    /** Processes the waiting record with the earliest timestamp. Returns false if none waits. */
    processNext(): boolean;
    /** Processes the first record of this input. If it `isDone` by `processEarly`, it only moves the time. */
    process(input: Input, isDone?: boolean): void;
    /** Processes a record that still waits in this input, in an earlier turn. It moves no time. */
    processEarly(input: Input, raw: InputRecord, record: StreamRecord, turnMs: number): void;
    /** Whether the joined tables that this input fills have no row for the key of this record. */
    lacksRow({ order, source }: Input, { key }: InputRecord): boolean;
    /** The watermark at which a result is due. Without `isExact`, the answer is cheap and may be too early. */
    closesAtMs(isExact: boolean): number;
    /** Moves the watermark without a record. */
    advance(toMs: number): void;
    /** Does one portion of each step's deferred work. */
    runDeferred(): void;
    runWallClock(): void;
    /** Passes on the results that `mapAsync` has ready, and all that has waited behind them. */
    takeResults(): void;
    /** Passes on the held updates, and writes the changelogs. An update may change a store that is flushed already. */
    flush(): void;
    /** What to commit with the input's offset. The names of its `own` marks begin with @. */
    metadataOf({ timeMs }: Input, own?: OffsetMetadata['marks']): string;
    /** The state stays open. */
    close(warn: (message: string) => void): void;
    place(): Place | undefined;
    admit(store: RowStore, sizeBytes: number): void;
    log({ table }: RowStore, changes: readonly Change[]): void;
    passOn(store: RowStore, listener: (update: HeldUpdate) => void, update: HeldUpdate, place: Place | undefined): void;
}
