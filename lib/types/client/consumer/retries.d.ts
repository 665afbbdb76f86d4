import type { Background } from './background.js';
import { type ConsumedRecord, type PartitionReader } from './partition-reader.js';
import { type Batch, type Readers } from './readers.js';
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
export interface HandlerFailure {
    /** As they were before the handler got them. */
    readonly records: readonly ConsumedRecord[];
    /** Counts from 1. */
    readonly attempt: number;
    /** What follows. `split`: the records of the batch come one by one. `stop`: the consumer ends before them. */
    readonly next: 'retry' | 'split' | 'deadLetter' | 'stop';
}
export interface FailureOptions {
    /** Without it, a record gets one attempt. */
    readonly retry?: HandlerRetryOptions | undefined;
    /** The topic for a record whose last attempt has failed. Without it, `run` rejects with that error. */
    readonly deadLetter?: string | undefined;
    /** Gets each error of the handler, for logs and metrics. The consumer does not wait for it. */
    readonly onFailure?: ((error: unknown, failure: HandlerFailure) => unknown) | undefined;
}
export interface ConsumerState {
    isClosing(): boolean;
    isLost(): boolean;
}
export declare class Retries {
    #private;
    constructor(background: Background, readers: Readers, state: ConsumerState, options: FailureOptions);
    /** How many records the partition's next batch must have, if it begins with a record that has failed. */
    sizeOfRetry(reader: PartitionReader): number | undefined;
    /** Rejects only if the consumer must stop. */
    attempt(batch: Batch, handler: (records: ConsumedRecord[]) => unknown): Promise<void>;
    close(): Promise<void>;
}
