/**
 * Learns how far all tasks of the application have come, from the group's offsets and the ends of the partitions. Each task commits
 * two marks with each offset, in one transaction with its results. So a dead process keeps its promise, and holds time back.
 */
import { type TopicPartition } from '../../client/api.js';
import type { StreamsContext } from './context.js';
/** No record that the task has yet to take from this input has an earlier turn. */
export declare const LOW = "@low";
/** The turn of the first result that waits in the task for the watermark. */
export declare const DUE = "@due";
/** No record with an earlier turn will come, because of this partition. */
export interface Floor extends TopicPartition {
    readonly ms: number;
}
export interface Progress {
    /** Infinity if no leader has answered. */
    readonly end: number;
    /** Its committed offset. */
    readonly offset: number;
    /** Whether its task has committed all its records. */
    readonly isDrained: boolean;
    /** How long it has had this end, at least. */
    readonly silentMs: number;
    readonly timeMs: number;
    readonly lowMs: number;
    readonly dueMs: number;
}
export type Survey = ReadonlyMap<string, readonly Progress[]>;
interface Rules {
    /** The inputs whose records reach each ordered topic. The list is empty for an input topic. */
    readonly feeders: ReadonlyMap<string, readonly string[]>;
    readonly idleMs: number;
    readonly quietMs: number | undefined;
}
/** What two surveys show. The older one had ended max.task.idle.ms before the newer one began. */
export declare class Snapshot {
    #private;
    constructor(now: Survey, old: Survey, rules: Rules);
    /** The snapshot holds for a partition once its reader has got the records before this offset. */
    endOf({ topic, partition }: TopicPartition): number;
    /** Only records before this offset may pass idle partitions. The rest of a newer record's burst may still be on its way. */
    agedEndOf({ topic, partition }: TopicPartition): number;
    isSilent({ topic, partition }: TopicPartition): boolean;
    /** Whether all tasks before this topic have committed what their inputs had at the older survey. */
    hasTimelyWriters(topic: string): boolean;
    /** The floor of each task that writes the repartition topic, by its partition. */
    writersOf(topic: string, skipsIdle: boolean): readonly Floor[];
    /** The floor of the records that the reader of each partition has yet to take. */
    readersOf(topic: string, skipsIdle: boolean): Floor[];
    /** Follows a floor upstream, to the partition that causes it. */
    causeOf(floor: Floor): Floor;
    /** The time that these input topics have reached together. */
    timeOf(topics: readonly string[]): number;
}
export declare class Watermarks {
    #private;
    /** Undefined before the first survey. */
    current: Snapshot | undefined;
    constructor(context: StreamsContext, wake: () => void);
    /** Begins a survey if one is due. After a failure the former snapshot stays, which only makes records wait. */
    refresh(isAwaited: () => boolean): void;
}
export {};
