import { type ConsumerSettings } from '../consumer/options.js';
import type { TopicPartition } from '../cluster.js';
import type { KafkaError } from '../../common/protocol/errors.js';
import { type Warn } from '../option-check.js';
import { type ClientProperties } from '../properties.js';
/** The answer to the acknowledgements of one partition. With an error, the group may deliver these records again. */
export interface Acknowledged extends TopicPartition {
    readonly offsets: readonly number[];
    readonly error?: KafkaError;
}
interface OwnSettings {
    readonly groupId: string;
    /** Unset: `commit` accepts the polled records. `implicit`: `commit` or the next poll accepts them. `explicit`: you call `acknowledge` for each record. */
    readonly acknowledgement?: 'implicit' | 'explicit';
    /** With `batch_optimized`, a poll may return more than `maxPollRecords` to finish a batch. `work` always uses `record_limit`. */
    readonly acquireMode: 'batch_optimized' | 'record_limit';
    /** Gets the outcome of each accept, release and reject. */
    readonly onAcknowledged?: (outcome: Acknowledged) => void;
}
/** These mean the same as for a Consumer. */
declare const SHARED_KINDS: {
    readonly maxPollRecords: 'number';
    readonly maxPollIntervalMs: 'number';
    readonly fetchMaxWaitMs: 'number';
    readonly fetchMaxBytes: 'number';
    readonly maxDecompressedBytes: 'number';
    readonly checkCrcs: 'flag';
    readonly metadataMaxAgeMs: 'number';
    readonly allowAutoCreateTopics: 'flag';
    readonly onWarning: 'function';
};
export type ShareConsumerSettings = OwnSettings & Pick<ConsumerSettings, keyof typeof SHARED_KINDS>;
export type ShareConsumerOptions = Partial<ShareConsumerSettings> & Pick<OwnSettings, 'groupId'>;
/** Adds the defaults, also those of the parts that it shares with a Consumer. Throws a RangeError for an option that cannot work. */
export declare function settingsOf(options: ShareConsumerOptions, warn?: Warn): ShareConsumerSettings & ConsumerSettings;
/** Reads the settings of Java's share consumer. Throws a ConfigError for a wrong value. */
export declare function shareConsumerOptionsOf(properties: ClientProperties): Partial<ShareConsumerOptions>;
export {};
