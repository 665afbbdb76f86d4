/** The handlers and options of `run` and `runBatch`. */
import { type Warn } from '../option-check.js';
import { type StopOptions } from '../stop-signal.js';
import type { ConsumerSettings } from './options.js';
import type { ConsumedRecord } from './partition-reader.js';
import type { FailureOptions } from './retries.js';
/** The record counts as handled when the function has returned, or its promise has resolved. */
export type RecordHandler = (record: ConsumedRecord) => unknown;
/** Gets at least one record, all of one partition and in their order. They count as handled when its promise has resolved. */
export type BatchHandler = (records: ConsumedRecord[]) => unknown;
export interface RunOptions extends StopOptions, FailureOptions {
    /** How many partitions may have a call of the handler at the same time. Each partition keeps its order. Default: 1. */
    readonly concurrency?: number | undefined;
}
export interface RunBatchOptions extends RunOptions {
    /** The most records in a batch. Default: `maxPollRecords`. */
    readonly maxRecords?: number | undefined;
    /** How long a smaller batch waits for more records. Default: 0. */
    readonly maxWaitMs?: number | undefined;
}
declare const KINDS: {
    run: {
        readonly signal: 'signal';
        readonly stopTimeoutMs: 'number';
        readonly concurrency: 'number';
        readonly retry: 'object';
        readonly deadLetter: 'text';
        readonly onFailure: 'function';
    };
    runBatch: {
        signal: 'signal';
        stopTimeoutMs: 'number';
        concurrency: 'number';
        retry: 'object';
        deadLetter: 'text';
        onFailure: 'function';
        maxRecords: string;
        maxWaitMs: string;
    };
};
/** Adds the defaults. Throws if the handler or an option is wrong. */
export declare function runSettingsOf(owner: keyof typeof KINDS, handler: unknown, options: RunBatchOptions, { autoCommit, maxPollRecords }: ConsumerSettings, warn: Warn): RunOptions & Record<'concurrency' | 'maxRecords' | 'maxWaitMs', number>;
export {};
