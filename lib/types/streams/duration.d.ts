declare const UNITS_MS: {
    ms: number;
    s: number;
    m: number;
    h: number;
    d: number;
};
/** Milliseconds, or a text such as `5m`. */
export type Duration = number | `${number}${keyof typeof UNITS_MS}`;
/** `what` names the duration in the RangeError, such as "The window's size". */
export declare function msOf(duration: Duration, what: string, minMs?: number): number;
export {};
