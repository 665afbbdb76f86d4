/** The options of the three kinds of windows, and their checks. */
import { type Duration } from '../duration.js';
import { type Slicing } from '../operators/aggregations.js';
interface Lateness {
    /** How long a window still takes records after its end, in stream time. Later records are left out. */
    readonly grace: Duration;
    /** How long the store keeps a window for queries and joins. Default and minimum: the size or the gap, plus the grace. A join adds a day to the default. */
    readonly retention?: Duration;
}
export interface WindowOptions extends Lateness {
    readonly size: Duration;
    /** The time between the starts of two windows. Default: the size, so that windows do not overlap. */
    readonly advance?: Duration;
}
export interface SessionOptions extends Lateness {
    /** A longer pause between two records of a key starts a new session. */
    readonly gap: Duration;
}
export interface SlidingOptions extends Lateness {
    /** The longest time between two records of a window. It counts twice for the retention. */
    readonly size: Duration;
}
export declare function windowsOf(options: WindowOptions): Slicing;
export declare function slidingWindowsOf(options: SlidingOptions): Slicing;
export declare function sessionsOf(options: SessionOptions): Slicing;
/** The grace has no default: a short one leaves out records, and a long one delays final results. */
export declare function graceMsOf(method: string, grace: Duration | undefined): number;
export {};
