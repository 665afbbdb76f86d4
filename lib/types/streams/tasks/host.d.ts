/** What a task needs from its environment. The runtime and the test driver each provide it. */
import type { DeliveryCallback, ProducerRecord } from '../../client/api.js';
import type { Place } from '../errors.js';
import type { TaskState } from '../state/task-state.js';
import type { Header, TopicPlan } from '../topology/plan.js';
import type { BadRecords } from './bad-records.js';
import type { Placement } from './placement.js';
export interface InputRecord extends Place {
    readonly key: Buffer | null;
    readonly value: Buffer | null;
    readonly timestamp: number;
    readonly headers: readonly Header[];
    /** From the stamp of a repartition topic. */
    readonly turnMs?: number;
}
export interface TaskHost {
    readonly applicationId: string;
    readonly holdsUpdates: boolean;
    /** False if no task waits for another. */
    readonly keepsOrder?: boolean;
    /** Whether all clocks follow the watermark, so that quiet windows close. */
    readonly closesQuiet?: boolean;
    /** How far in the future a timestamp may be. */
    readonly maxAheadMs?: number;
    /** For key, value and headers together. */
    readonly maxRecordBytes: number;
    /** The tasks of a process share the check of each join, because one partition may have too few keys for a proof. */
    readonly placements?: Map<readonly TopicPlan[], Placement>;
    readonly globals: TaskState;
    readonly badRecords: BadRecords;
    /** Gets the warnings of steps. Without it, `badRecords` does. */
    readonly warn?: (message: string, subject: string) => void;
    /** Throws, unless the user has accepted the subject. Without it, nothing is accepted. */
    readonly refuse?: (message: string, subject: string) => void;
    nowMs(): number;
    partitionCount(topic: string): number;
    /** By the latest metadata. An outdated epoch can only cause a needless restore. */
    leaderEpoch?(topic: string, partition: number): number | undefined;
    /** It never throws for a failure of Kafka. The next commit does. */
    write(record: ProducerRecord, callback?: DeliveryCallback): void;
    /** A call of `mapAsync` has ended. */
    wake(): void;
}
