/**
 * Shares the tasks among the processes, as a pure function. Each process gets the same number of tasks, give or take one, in all and of
 * each sub-topology. A task moves only to a process whose copy of its state is close. Until then, that process warms its copy up.
 */
export interface TaskGroup {
    readonly tasks: readonly string[];
    readonly hasState: boolean;
}
export interface Copy {
    /** The sum of its offsets in the changelogs. */
    readonly offset: number;
    /** The process runs the task, or follows its changelogs closely. */
    readonly isWarm: boolean;
}
export interface Candidate {
    readonly host: string;
    readonly owned: readonly string[];
    /** By task. */
    readonly copies: Readonly<Record<string, Copy>>;
}
export interface Duties {
    readonly active: string[];
    /** The process starts a rebalance once these copies are close. */
    readonly warmups: string[];
    readonly standbys: string[];
}
/** Returns the duties in the order of the candidates. */
export declare function assignTasks(groups: readonly TaskGroup[], candidates: readonly Candidate[], { standbys, acceptableLag }: {
    readonly standbys: number;
    readonly acceptableLag: number;
}): Duties[];
