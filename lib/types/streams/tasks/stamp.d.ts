import type { Header } from '../topology/plan.js';
import type { InputRecord } from './host.js';
/** Both are -1 if Java or an earlier release has written the record. */
export interface StampedRecord extends InputRecord {
    readonly turnMs: number;
    readonly writer: number;
}
export declare function stamped(headers: readonly Header[], turnMs: number, writer: number): Header[];
export declare function unstamped({ topic, partition, offset, key, value, timestamp, headers, }: InputRecord): StampedRecord;
