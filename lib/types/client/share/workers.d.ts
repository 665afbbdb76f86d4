import type { Background } from '../consumer/background.js';
import type { ShareRecord } from './acquired.js';
import type { ShareFetcher } from './fetcher.js';
/**
 * Returning accepts the record, and throwing releases it for another delivery. `signal` is aborted when the record's lock is lost, or
 * its time is up. The outcome then no longer counts.
 */
export type WorkHandler = (record: ShareRecord, context: {
    readonly signal: AbortSignal;
}) => unknown;
/** A handler of `work` throws it for a record that no later delivery can help. It becomes a dead letter, if the group has a topic for them. */
export declare class Reject extends Error {
    readonly name = "Reject";
}
export declare class Workers {
    #private;
    /** What has ended the loop, other than `stop`. */
    failure: {
        readonly error: unknown;
    } | undefined;
    /** Resolves when no more records are started. Never rejects. */
    readonly stopped: Promise<void>;
    /** Resolves when the handlers have ended too. */
    readonly ended: Promise<void>;
    constructor(background: Background, fetcher: ShareFetcher, handler: WorkHandler, { concurrency, maxWorkMs }: {
        concurrency: number;
        maxWorkMs: number;
    });
    /** Whether the running code belongs to a handler, which must not wait for its own end. */
    get isCaller(): boolean;
    stop(): void;
    /** Aborts the handlers that still run, and returns their records. */
    abandon(reason: unknown): ShareRecord[];
}
