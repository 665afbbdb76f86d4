import { type Cluster } from '../cluster.js';
import { type ProducerOptions, type Settings } from './options.js';
import { type Delivery, type DeliveryCallback, type ProducerRecord } from './record.js';
import { type SenderCounts } from './sender.js';
import { type GroupMember, type LiveMember, type OffsetToCommit, type TransactionState } from './transactions.js';
export interface ProducerMetrics extends Readonly<SenderCounts> {
    readonly failedRecords: number;
    /** The memory that batches have now. */
    readonly bufferedBytes: number;
}
export declare class Producer {
    #private;
    readonly settings: Settings;
    /** Connects only when there are records. Throws if the options are wrong. */
    constructor(cluster: Cluster, options?: ProducerOptions);
    get metrics(): ProducerMetrics;
    /**
     * What to do after a failure: `abortable` needs `abort()`, `fatal` needs a new producer, and `committing` or `aborting`
     * need the same call again. Undefined without a transactional id.
     */
    get transactionState(): TransactionState | undefined;
    /**
     * Resolves when the record is delivered. Records keep the order of the calls, so there is no need to await each one. After
     * a timeout or a lost connection, a record that has failed may still be in the log.
     */
    send(record: ProducerRecord): Promise<Delivery>;
    /**
     * Like `send`, without the cost of a promise. It always takes the record. If it returns false, await `room()` before you
     * write more. Without a callback or the option `onFailure`, a failure of the record rejects the next `room()`, `flush()` or `close()`.
     */
    write(record: ProducerRecord, callback?: DeliveryCallback): boolean;
    /** Resolves when no record waits for memory or for its topic. Each waits for `maxBlockMs` at most. */
    room(): Promise<void>;
    /**
     * Writes the records at the pace of the brokers, and resolves when all of them are delivered. Calls may overlap: each reports only
     * its own records. After a failure it takes no further records, unless the producer has `onFailure`. Some may be delivered by then.
     */
    sendAll(records: Iterable<ProducerRecord> | AsyncIterable<ProducerRecord>): Promise<void>;
    /** Sends the records so far without lingering, and resolves when each is delivered or has failed. */
    flush(): Promise<void>;
    /**
     * Flushes, or aborts the open transaction, and ends the producer. Records that are not delivered after `timeoutMs` fail.
     * The cluster stays open.
     */
    close({ timeoutMs }?: {
        readonly timeoutMs?: number;
    }): Promise<void>;
    /**
     * Fences the earlier producers with this transactional id, and ends their transaction. The first `begin` does that too.
     * Call `init` before you read the offsets that those producers have committed.
     */
    init(): Promise<void>;
    begin(): Promise<void>;
    /**
     * Makes a group's offsets part of the transaction. With the Consumer itself as `group`, a rebalance that leaves it its partitions fails
     * no transaction. Do not poll meanwhile.
     */
    sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMember | LiveMember): Promise<void>;
    /** Flushes and commits. It rejects if any record of the transaction has failed; see `transactionState` then. */
    commit(): Promise<void>;
    /** Records that are not delivered yet fail. */
    abort(): Promise<void>;
    /** Runs `work` in a transaction and commits it. If either fails, it aborts where that is possible, and rejects. */
    transaction<T>(work: () => T | Promise<T>): Promise<T>;
}
