/** What a task needs from its surroundings. The runtime and the test driver each provide it. */
import type { DeliveryCallback, ProducerRecord } from '../../client/api.js';
import type { Place } from '../errors.js';
import type { TaskState } from '../state/task-state.js';
import type { Header } from '../topology/plan.js';
import type { BadRecords } from './bad-records.js';
export interface InputRecord extends Place {
    readonly key: Buffer | null;
    readonly value: Buffer | null;
    readonly timestamp: number;
    readonly headers: readonly Header[];
}
export interface TaskHost {
    readonly applicationId: string;
    readonly holdsUpdates: boolean;
    /** For key, value and headers together. */
    readonly maxRecordBytes: number;
    readonly globals: TaskState;
    readonly badRecords: BadRecords;
    nowMs(): number;
    partitionCount(topic: string): number;
    /** It never throws for a failure of Kafka. The next commit does. */
    write(record: ProducerRecord, callback?: DeliveryCallback): void;
    /** A call of `mapAsync` has ended. */
    wake(): void;
}
