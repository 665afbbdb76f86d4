/** The records of a topic that wait for metadata or for memory. It is a linked list, because `shift` copies a long array. */
import type { Entry } from './record.js';
interface Place {
    readonly entry: Entry;
    readonly sinceMs: number;
    next: Place | undefined;
}
export declare class WaitingLine {
    #private;
    length: number;
    /** The records that have left the line so far. */
    shifted: number;
    first: Place | undefined;
    push(entry: Entry): void;
    /** The line must not be empty. */
    shift(): Entry;
}
export {};
