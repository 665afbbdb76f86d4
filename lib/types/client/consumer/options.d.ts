import { type Warn } from '../option-check.js';
import { type ClientProperties } from '../properties.js';
import { type Assignor } from './group/assignors.js';
export interface ConsumerSettings {
    /** `subscribe` and `commit` need it. */
    readonly groupId?: string;
    /** With `classic`, a member assigns the partitions. With `consumer`, the coordinator does (KIP-848, from Kafka 4.0 on). */
    readonly groupProtocol: 'classic' | 'consumer';
    /** Makes the member static: it keeps its partitions if it returns before its session ends (KIP-345). */
    readonly groupInstanceId?: string;
    /** For `classic`, in the order of preference. A member reads on during a rebalance if all of them are cooperative. */
    readonly assignors: readonly Assignor[];
    /** For `consumer`: the name of one of the coordinator's assignors. */
    readonly remoteAssignor?: string;
    /** This option and the next are for `classic`. With `consumer`, the coordinator decides. */
    readonly sessionTimeoutMs: number;
    readonly heartbeatIntervalMs: number;
    /** A member that does not poll for this long leaves its group, and joins again at its next poll. */
    readonly maxPollIntervalMs: number;
    readonly maxPollRecords: number;
    /**
     * Commits the records that the application has handled: at intervals, before partitions are revoked, and in `close`. `run` and
     * `runBatch` do that by default. In a group, `poll` and `for await` have no default, because they cannot see when a record is finished.
     */
    readonly autoCommit?: boolean;
    readonly autoCommitIntervalMs: number;
    /** Where to start without a committed offset, or if the log lacks the position. With `none`, `poll` throws. */
    readonly autoOffsetReset: 'earliest' | 'latest' | 'none' | {
        readonly agoMs: number;
    };
    /** Leaves out aborted transactions, and waits for open ones. */
    readonly readCommitted: boolean;
    /** A pause lasts through rebalances, and `pause()` also covers partitions that come later. Default: false. */
    readonly keepPauses?: boolean;
    readonly fetchMinBytes: number;
    readonly fetchMaxWaitMs: number;
    readonly fetchMaxBytes: number;
    readonly maxPartitionFetchBytes: number;
    /** The bound on records that are fetched ahead, as they are on the wire. A larger batch is still read. */
    readonly maxBufferedBytes: number;
    /** A batch that decompresses to more is not read, and `poll` throws. Default: 256 MiB. */
    readonly maxDecompressedBytes?: number;
    readonly checkCrcs: boolean;
    /** How often the consumer looks for new partitions, and for new topics that match its pattern. */
    readonly metadataMaxAgeMs: number;
    readonly allowAutoCreateTopics: boolean;
    /** Keeps a pattern from matching topics such as `__consumer_offsets`. */
    readonly excludeInternalTopics: boolean;
    /** Gets what a person should know, such as skipped offsets or a failed auto commit. Default: that of the Cluster. */
    readonly onWarning?: (message: string) => void;
}
export type ConsumerOptions = Partial<ConsumerSettings>;
/** Adds the defaults. Throws a RangeError for an option that cannot work. */
export declare function settingsOf(options: ConsumerOptions, warn?: Warn): ConsumerSettings;
/** Reads the settings of Java's consumer. Throws a ConfigError for a wrong value. */
export declare function consumerOptionsOf(properties: ClientProperties): ConsumerOptions;
