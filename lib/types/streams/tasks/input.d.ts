import type { SourceNode, StreamRecord } from '../topology/plan.js';
import type { Failure } from './bad-records.js';
import type { InputRecord } from './host.js';
import type { SourceOrder } from '../topology/order.js';
/** A partition with more waiting records is paused. */
export declare const MAX_WAITING_RECORDS = 1000;
export declare class Input {
    #private;
    readonly topic: string;
    readonly partition: number;
    readonly source: SourceNode;
    readonly isRepartition: boolean;
    /** The latest timestamp among the processed records. */
    timeMs: number;
    /** Whether the task has taken a record since its start. */
    hasProcessed: boolean;
    /** The offset behind the last record that it has got. */
    receivedUpTo: number;
    /** The committed offset at the task's start. Earlier records are only recalled. */
    startOffset: number;
    /** Undefined if its records need not wait for their turn. */
    order: SourceOrder | undefined;
    /** Throws for a timestamp that must not move the time. */
    checkTime: ((timestamp: number, record: InputRecord) => void) | undefined;
    /** Throws unless the user has accepted that the table keeps the rows of this truncation. */
    onTruncation: ((number: string) => void) | undefined;
    /** Its first record is a tombstone whose turn depends on a record that has not arrived. */
    awaitsValue: boolean;
    constructor(topic: string, partition: number, source: SourceNode, onFailure: (failure: Failure) => void);
    get length(): number;
    /** The turn of a record in an input topic is the latest timestamp of its partition so far. Infinity if no record waits. */
    get turnMs(): number;
    /** No record that waits has an earlier turn. It decodes nothing. */
    get lowMs(): number;
    /** The first record that waits. */
    get first(): InputRecord | undefined;
    add(record: InputRecord): void;
    /** Decodes the first record. It passes over a bad record if the user has chosen that. */
    head(): StreamRecord | undefined;
    shift(): InputRecord;
}
/** The input whose first record has the earliest timestamp. */
export declare function earliestOf(inputs: readonly Input[]): Input | undefined;
/** The number of a truncation that has left rows in a table of this topic. A later event tells too, because a topic may lack the tombstone. */
export declare function truncationAt({ headers, offset }: InputRecord): string | undefined;
/** Returns undefined for a bad record, and for the tombstone that announces a truncation. */
export declare function decoded(source: SourceNode, input: InputRecord, onFailure: (failure: Failure) => void, partition?: Pick<Input, 'timeMs' | 'checkTime'>): StreamRecord | undefined;
/**
 * One timestamp from the future would close all windows, or hold up its partition. A time from the value is also compared with the
 * record's own timestamp, so that a replay on a later day refuses the same record.
 */
export declare function timeCheckOf(input: Input, usesTime: boolean, maxAheadMs: number, nowMs: () => number): Input['checkTime'];
