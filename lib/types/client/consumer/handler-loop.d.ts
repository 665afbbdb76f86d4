import type { ConsumedRecord } from './partition-reader.js';
/** The record counts as handled when the function has returned, or its promise has resolved. */
export type RecordHandler = (record: ConsumedRecord) => unknown;
export declare class HandlerLoop {
    #private;
    /** The record that the handler has now. */
    inHand: ConsumedRecord | undefined;
    /** The error of the handler or of a poll. */
    failure: {
        readonly error: unknown;
    } | undefined;
    /** Never rejects. */
    readonly ended: Promise<void>;
    /** `putBack` gets the record whose handler has thrown. */
    constructor(records: AsyncIterable<ConsumedRecord>, handler: RecordHandler, putBack: (record: ConsumedRecord) => void);
    /** Whether the running code belongs to the handler, which must not wait for its own end. */
    get isCaller(): boolean;
}
