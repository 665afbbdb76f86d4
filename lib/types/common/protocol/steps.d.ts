export type Steps<T> = Generator<void, T>;
export declare function atOnce<T>(steps: Steps<T>): T;
/**
 * Resolves in a later turn of the event loop, which no other caller gets. So a turn has one portion of long work,
 * however many connections have asked for such work. Callers take their turns in order.
 */
export declare function ownTurn(): Promise<void>;
/** Runs the steps for a few milliseconds at a time, with other work in between. */
export declare function inPortions<T>(steps: Steps<T>): Promise<T>;
/** The message has too many array elements to be read or written at once. The caller has to start again, in steps. */
export declare class LongMessageError extends Error {
    readonly name = "LongMessageError";
}
