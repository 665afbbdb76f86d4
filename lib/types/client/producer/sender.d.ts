import type { Cluster } from '../cluster.js';
import type { Accumulator } from './accumulator.js';
import type { Settings } from './options.js';
import type { Session } from './session.js';
/** Totals since the producer was made. */
export interface SenderCounts {
    /** Delivered records, their batches, and the size of these before and after compression. */
    records: number;
    batches: number;
    plainBytes: number;
    wireBytes: number;
    retriedRecords: number;
    splitBatches: number;
    requests: number;
    /** The sum of the times from a request to its response. */
    requestMs: number;
}
export declare class Sender {
    #private;
    readonly counts: SenderCounts;
    constructor(cluster: Cluster, settings: Settings, accumulator: Accumulator, session: Session, afterPass: () => void);
    readonly wake: () => void;
    stop(): void;
}
