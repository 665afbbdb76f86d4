/** Writes the records of all tasks, and commits them with the input offsets. With exactly once, a transaction is always open. */
import { type Consumer, type DeliveryCallback, type PartitionOffset, Producer, type ProducerRecord } from '../../client/api.js';
import type { Surroundings } from './surroundings.js';
export declare function transactionalIdOf(applicationId: string, processId: string): string;
export declare class Writer {
    #private;
    /** Whether there are records since the last commit. */
    hasWritten: boolean;
    hasRoom: boolean;
    readonly producer: Producer;
    constructor(around: Surroundings);
    /** The first call also settles the transaction of the writer before this one. */
    begin(): Promise<void>;
    readonly write: (record: ProducerRecord, callback?: DeliveryCallback) => void;
    room(): Promise<void>;
    /** `offsets` must not be empty. Only offsets let the group refuse the transaction of a member that it has replaced. */
    commit(offsets: readonly PartitionOffset[], consumer: Consumer): Promise<void>;
}
