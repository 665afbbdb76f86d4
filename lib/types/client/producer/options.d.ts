import { type Codec } from '../../common/protocol/compression.js';
import type { KafkaError } from '../../common/protocol/errors.js';
import { type Warn } from '../option-check.js';
import { type ClientProperties } from '../properties.js';
import { type Partitioner } from './partitioner.js';
import type { ProducerRecord } from './record.js';
export interface ProducerOptions {
    /** Who must have a record before it counts as delivered: nobody, the leader, or all in-sync replicas (the default). */
    readonly acks?: 0 | 1 | 'all';
    /** Retries neither repeat nor reorder records. Default: on, unless `acks`, `retries` or `maxInFlight` rule it out. */
    readonly idempotent?: boolean;
    /** With an id, the producer writes only in transactions, and fences earlier producers with the same id. */
    readonly transactionalId?: string;
    /** The coordinator aborts a transaction that is open for longer. Default: 60 s. */
    readonly transactionTimeoutMs?: number;
    /** 1 keeps the producer from using the transaction protocol of KIP-890 where the cluster offers it. Default: 2. */
    readonly maxTransactionVersion?: 1 | 2;
    readonly compression?: Codec;
    readonly compressionLevel?: number;
    /** How long a batch waits for more records. Default: 0, so the records of one turn of the event loop go together. */
    readonly lingerMs?: number;
    /** The size to which a batch may grow, before compression. Default: 256 KiB. */
    readonly batchBytes?: number;
    /** Limits a request, and so a record. Default: 1 MiB. */
    readonly maxRequestBytes?: number;
    /** The memory for batches. Further records wait. Default: 32 MiB. */
    readonly bufferBytes?: number;
    /** How long a record waits for memory or for its topic, and the time for each step of a transaction. Default: 60 s. */
    readonly maxBlockMs?: number;
    /** The time for a batch, with all its retries. Default: 120 s. */
    readonly deliveryTimeoutMs?: number;
    /** Default: as many as `deliveryTimeoutMs` allows. */
    readonly retries?: number;
    /** The requests to one broker that may be unanswered. Default: 5. */
    readonly maxInFlight?: number;
    /** After this time the producer asks for a topic again, and so finds new partitions. Default: 5 minutes. */
    readonly metadataMaxAgeMs?: number;
    /** With false, the producer never asks a broker to create a missing topic, and its records fail after `maxBlockMs`. Default: true. */
    readonly allowAutoCreateTopics?: boolean;
    /** Chooses the partition of records that name none. Default: as Java's producer does (partitioner.ts). */
    readonly partitioner?: Partitioner;
    /** Spreads records with keys like records without keys. */
    readonly ignoreKeys?: boolean;
    /**
     * Gets each record of `write` that fails and has no callback, for example to put it aside. Such a failure then rejects no
     * call. It also gets the failed records of `sendAll`, which still rejects.
     * This costs nothing while all goes well, because the record is read back from its batch.
     */
    readonly onFailure?: (error: KafkaError, record: ProducerRecord) => void;
}
declare const DEFAULTS: {
    acks: 0 | 1 | 'all';
    transactionTimeoutMs: number;
    maxTransactionVersion: 1 | 2;
    compression: Codec;
    lingerMs: number;
    batchBytes: number;
    maxRequestBytes: number;
    bufferBytes: number;
    maxBlockMs: number;
    deliveryTimeoutMs: number;
    retries: number;
    maxInFlight: number;
    metadataMaxAgeMs: number;
};
export type Settings = Readonly<typeof DEFAULTS> & Omit<ProducerOptions, keyof typeof DEFAULTS> & {
    readonly idempotent: boolean;
    readonly stickyBytes: number;
};
/** Adds the defaults. Throws a ConfigError if a value is wrong, or if two contradict each other. */
export declare function settingsOf(options: ProducerOptions, warn?: Warn): Settings;
/** Reads the settings of Java's producer. Throws a ConfigError for a wrong value. */
export declare function producerOptionsOf(properties: ClientProperties): ProducerOptions;
export {};
