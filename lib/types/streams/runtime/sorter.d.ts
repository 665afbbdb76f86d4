/**
 * Sorts one partition of a repartition topic by the turns of its records. Each writer's records are in order already, so each writer
 * gets a queue. The committed offset is that of the oldest record that waits, and a mark says which later records are done.
 */
import { type SpoolRoom } from '../state/spool.js';
import type { InputRecord } from '../tasks/host.js';
import type { OffsetMetadata } from '../tasks/offset-metadata.js';
import { type StampedRecord } from '../tasks/stamp.js';
export declare class Sorter {
    #private;
    length: number;
    /** The earliest record. At equal turns, the writer with the lower partition comes first. */
    first: StampedRecord | undefined;
    /** The turn of the last record that was taken. */
    lastMs: number;
    /** Without `sorts`, it only passes over the records that are done. */
    constructor(room: SpoolRoom, sorts: boolean, offset: number, marks: OffsetMetadata['marks']);
    /** Whether a task that needs no order must still have a sorter. */
    static isNeeded(marks: OffsetMetadata['marks']): boolean;
    /** Infinity if no record waits. */
    get oldestOffset(): number;
    /** The latest turn among the first records of the writers. */
    get lastFirstMs(): number;
    isDone({ offset, writer }: StampedRecord): boolean;
    add(input: InputRecord): void;
    take(): StampedRecord;
    has(writer: number): boolean;
    /** `position` is the offset behind the records that it has got. */
    toCommit(position: number): {
        offset: number;
        marks: OffsetMetadata['marks'];
    };
    close(): void;
}
