import type { StorePlan } from '../topology/plan.js';
export interface OffsetMetadata {
    readonly timeMs: number;
    readonly marks: readonly (readonly [name: string, value: number])[];
}
/** Begins the name of the mark that lists the stores behind an input. Offsets that a release before 0.5 has stored lack it. */
export declare const STEPS = "@steps:";
/** Tells the reset tool that an input fills no store, apart from windows and timers. Its value is the offset. */
export declare const NO_LASTING_STATE = "@transient";
/** Tells the reset tool that no record before this offset has reached the state. */
export declare const BEGAN_AT = "@began";
/** Only the input of a captured table has this mark. Its value is the first offset that the table knows of. */
export declare const CAPTURED_FROM = "@first";
/** Begins the name of a `recallMark`. Release 0.6 carries such a mark on unchanged, so it falls behind the offset. */
export declare const RECALLED = "&";
/** Begins the name of the mark that has the time when a captured stream began. */
export declare const STREAM_BEGAN = "began:";
/** Its value is the offset up to which a source with `recall` has had the topic's records. */
export declare function recallMark(topic: string): string;
/** Where the records begin that release 0.6 may have processed. Undefined if no captured stream has committed these marks. */
export declare function recallStart(topic: string, metadata: string): number | undefined;
/** A changelog does not show the size of its windows. This short mark does, also to a process without the store's file. */
export declare function shapeMark({ name, shape }: StorePlan): [name: string, value: number];
/** Whether the offsets show that an internal topic is the application's. The mark of a shape outlasts its store. */
export declare function ownTopicsOf(applicationId: string, offsets: readonly {
    readonly topic: string;
    readonly metadata: string;
}[]): (topic: string) => boolean;
/** Two digits, for the serdes of keys and values. The bytes of a long are also the bytes of some double. */
export declare function formatMark(store: StorePlan): [name: string, value: number];
export declare function encodeMetadata({ timeMs, marks }: OffsetMetadata): string;
/** Returns undefined for an offset that a tool or a plain consumer has committed. Version 1 has no marks. */
export declare function decodeMetadata(text: string): OffsetMetadata | undefined;
