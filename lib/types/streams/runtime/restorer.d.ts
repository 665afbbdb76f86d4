/** Reads changelogs into the stores that no task runs: before a task starts, for standbys, and for global tables. It has its own loop. */
import { type TopicPartition } from '../../client/api.js';
import type { RowStore } from '../state/row-store.js';
import type { SourceNode } from '../topology/plan.js';
import type { Alarm, StreamsContext } from './context.js';
/** One partition of a changelog, and its store. */
export declare class Feed implements TopicPartition {
    readonly store: RowStore;
    readonly topic: string;
    readonly partition: number;
    /** Only for a global table. */
    readonly source: SourceNode | undefined;
    /** Set while a task waits for the store. */
    goal: {
        from: number;
        readonly end: number;
        readonly sinceMs: number;
        reportMs: number;
    } | undefined;
    /** By the latest fetch. */
    lag: number;
    /** Compaction may have removed tombstones that the store has not seen. */
    isOutdated: boolean;
    /** When it began to read its changelog from the start. */
    beganAtMs: number | undefined;
    constructor(store: RowStore, topic: string, partition: number, source?: SourceNode);
    get offset(): number;
    /** Only a fetch shows whether the changelog still has the records before the offset. */
    get isRestored(): boolean;
}
export declare class Restorer {
    #private;
    constructor(context: StreamsContext, alarm: Alarm);
    follow(feeds: readonly Feed[]): void;
    unfollow(feeds: readonly Feed[]): void;
    /**
     * Makes the end that each changelog has after `ready` its goal. That is the high watermark, because committed records may lie behind
     * the open transaction of an earlier owner.
     */
    aim(feeds: readonly Feed[], ready?: Promise<unknown>): Promise<void>;
    close(): void;
}
export declare function nameOf({ topic, partition }: TopicPartition): string;
