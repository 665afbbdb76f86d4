import type { SourceNode, StreamRecord } from '../topology/plan.js';
import type { Failure } from './bad-records.js';
import type { InputRecord } from './host.js';
export declare class Input {
    #private;
    readonly topic: string;
    readonly partition: number;
    readonly source: SourceNode;
    /** The latest timestamp among the processed records. */
    timeMs: number;
    /** The offset behind the last record that it has got. */
    receivedUpTo: number;
    /** When it last got records while it was empty. The runtime sets this, and counts max.task.idle.ms from it. */
    filledAtMs: number;
    constructor(topic: string, partition: number, source: SourceNode, onFailure: (failure: Failure) => void);
    get length(): number;
    /** The first record that waits. */
    get first(): InputRecord | undefined;
    add(record: InputRecord): void;
    /** Decodes the first record. It passes over a bad record if the user has chosen that. */
    head(): StreamRecord | undefined;
    shift(): InputRecord;
}
/** The input whose first record has the earliest timestamp. */
export declare function earliestOf(inputs: readonly Input[]): Input | undefined;
export declare function decoded(source: SourceNode, input: InputRecord, onFailure: (failure: Failure) => void): StreamRecord | undefined;
