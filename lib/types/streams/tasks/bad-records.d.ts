import type { ProducerRecord } from '../../client/api.js';
import { type Place } from '../errors.js';
import type { DropReason, Header } from '../topology/plan.js';
export type OnError = 'stop' | 'skip' | {
    readonly deadLetter: string;
};
export interface BadRecordCounts {
    /** By `onError`. */
    skipped: number;
    deadLetters: number;
    /** Their window had closed. */
    late: number;
    /** A join or an aggregation got no key or no value. */
    null: number;
}
export interface Failure {
    /** Such as "The value does not decode". */
    readonly what: string;
    readonly error: unknown;
    readonly place: Place | undefined;
    /** The bytes for the dead letter. */
    readonly content: {
        readonly key: Buffer | null;
        readonly value: Buffer | null;
        readonly headers: readonly Header[];
    } | undefined;
}
export declare class BadRecords {
    #private;
    readonly counts: BadRecordCounts;
    readonly warn: (message: string) => void;
    constructor(onError: OnError, warn: (message: string) => void, lateTopic?: string);
    get unmatched(): number;
    get skipsFailures(): boolean;
    /** Returns the step's count. */
    countUnmatched(node: string): number;
    /** Warns of a step's first record without a partner, of its tenth, its hundredth and so on. */
    noPartner(node: string, place: Place | undefined): void;
    /** Throws a StreamsError, unless the user has chosen to go on. Without `write`, a dead letter becomes a skip. */
    fail({ what, error, place, content }: Failure, write?: (letter: ProducerRecord) => void): void;
    drop(why: 'null', node: string, place: Place | undefined): void;
    /** `cause` says which record has moved the time. */
    late(why: DropReason, node: string, record: Pick<Failure, 'place' | 'content'>, cause: () => string, write: (letter: ProducerRecord) => void): void;
}
