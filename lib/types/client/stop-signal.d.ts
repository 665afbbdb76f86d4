export interface StopOptions {
    /** Ends the call cleanly. Without this option, SIGTERM and SIGINT do. */
    readonly signal?: AbortSignal | undefined;
    /** The time for the work in hand and the last commit, once the call is to end. Default: 30 s. */
    readonly stopTimeoutMs?: number | undefined;
}
export declare const STOP_KINDS: {
    readonly signal: 'signal';
    readonly stopTimeoutMs: 'number';
};
export declare const STOP_TIMEOUT_MS = 30000;
/** Runs `work`, and calls `onStop` when it is to end. */
export declare function withStop(given: AbortSignal | undefined, onStop: () => void, work: () => Promise<void>): Promise<void>;
