import { type Consumer, type DeliveryCallback, type PartitionOffset, Producer, type ProducerRecord } from '../../client/api.js';
import type { StreamsContext } from './context.js';
export declare function transactionalIdOf(applicationId: string, processId: string): string;
export declare class Writer {
    #private;
    /** Whether there are records since the last commit. */
    hasWritten: boolean;
    hasRoom: boolean;
    readonly producer: Producer;
    constructor(context: StreamsContext);
    get isFull(): boolean;
    /** The first call also settles the transaction of the writer before this one. */
    begin(): Promise<void>;
    readonly write: (record: ProducerRecord, callback?: DeliveryCallback) => void;
    room(): Promise<void>;
    /**
     * `offsets` must not be empty. Only offsets let the group refuse a member that it has replaced. `former` are the offsets that the
     * group has now.
     */
    commit(offsets: readonly PartitionOffset[], consumer: Consumer, former?: readonly PartitionOffset[]): Promise<void>;
}
