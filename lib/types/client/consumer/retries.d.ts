import type { Background } from './background.js';
import type { RecordHandler } from './handler-loop.js';
import type { Readers } from './readers.js';
export interface HandlerRetryOptions {
    /** How often a failed record comes again. Default: 5. */
    readonly retries?: number | undefined;
    /** The wait before the first retry. It doubles with each retry. Default: 1 s. */
    readonly backoffMs?: number | undefined;
    /** Default: 30 s, or `backoffMs` if that is longer. */
    readonly maxBackoffMs?: number | undefined;
    /** Returns false for an error that no retry can fix, such as invalid JSON. */
    readonly isRetriable?: ((error: unknown) => boolean) | undefined;
}
export interface FailureOptions {
    /** Without it, a record gets one attempt. */
    readonly retry?: HandlerRetryOptions | undefined;
    /** The topic for a record whose last attempt has failed. Without it, `run` rejects with that error. */
    readonly deadLetter?: string | undefined;
}
export declare class Retries {
    #private;
    constructor(background: Background, readers: Readers, { retry, deadLetter }: FailureOptions);
    /** A shutdown often makes a handler fail. So while the consumer closes, a failed record stays for the next start. */
    around(handler: RecordHandler, isClosing: () => boolean): RecordHandler;
    close(): Promise<void>;
}
