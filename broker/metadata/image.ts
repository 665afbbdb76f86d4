/**
 * The types of the image: the cluster's metadata as one immutable value. Handlers read it without I/O. Subscribers get
 * each new image together with what changed.
 */
import type { Acl } from '../../common/protocol/acl-codes.ts'
import type { ClientQuota } from './client-quotas.ts'
import type { Credentials, DelegationToken } from './security-keys.ts'
import type { ShardedMap } from './sharded-map.ts'
import type { ReplicaSet } from './unavailable-replicas.ts'

/** An address at which clients or other brokers reach one listener of a broker. */
export interface Endpoint {
  readonly listener: string
  readonly securityProtocol: string
  readonly host: string
  readonly port: number
}

/** Where the log of a replica ends, and the leader epoch of its last record. */
export interface LogEnd {
  readonly epoch: number
  readonly offset: number
  /** Present if the log has `flush.messages=1`, so that its broker's `syncedSince` applies to it. */
  readonly isSynced?: true
}

/** By topic id and partition index. */
export type LogEnds = ReadonlyMap<string, ReadonlyMap<number, LogEnd>>

export interface MissingKey {
  /** The name of a master key, as in `encryption.key`. */
  readonly master: string
  readonly reason: string
}

/** `/brokers/ids/<id>`. It exists as long as the broker's lease. */
export interface BrokerRegistration {
  readonly id: number
  /**
   * The revision at which the key was created. It grows with every registration of this id, so it tells a restarted
   * broker from its former process.
   */
  readonly epoch: number
  readonly endpoints: readonly Endpoint[]
  readonly rack: string | null
  /** The id of the broker's node. Only present if the node runs several brokers. */
  readonly node?: number
  /** True once the broker has asked to hand over its leaderships (controlled shutdown). */
  readonly shuttingDown: boolean
  /** Present while the broker has no disk space for clients' records. Other replicas then lead where they can. */
  readonly shortOfSpace?: true
  /** Present while writes wait for a disk that stalls. Partitions then go on without the broker where they can. */
  readonly stalled?: true
  /** Replicas on log directories that failed. */
  readonly offlineReplicas: ReplicaSet
  /** Replicas that were in sync and are gone, because the broker came back with an empty disk. */
  readonly missingReplicas: ReplicaSet
  /** Replicas that take new records, but lack earlier ones: their files were removed or damaged. */
  readonly incompleteReplicas?: ReplicaSet
  /** Replicas from an older copy of a log directory that have not been in sync since. */
  readonly outdatedReplicas?: ReplicaSet
  /**
   * The broker has certainly lost no records since this revision of the metadata: whenever it stopped, it closed its
   * logs cleanly, or the machine kept running. After a start where records may have been lost, this is the
   * registration's own epoch.
   */
  readonly completeSince: number
  /** Like `completeSince`, but only for the acknowledged records of synced logs. Absent if the broker cannot vouch for them. */
  readonly syncedSince?: number | undefined
  /** The broker's logs reach at least this far. Only present for logs on whose ends an election may depend. */
  readonly logEnds?: LogEnds
  /** Present if `logEnds` has no room for all of them. The others follow. */
  readonly hasMoreLogEnds?: boolean
  /** The master keys that the broker needs for its replicas and cannot use. Absent if there are none. */
  readonly missingKeys?: readonly MissingKey[]
  /** Revision at which the key was last written. */
  readonly revision: number
}

export interface UncleanElection {
  /** The leader epoch that it began. */
  readonly epoch: number
  /** The replicas that may still return with all records, each with the last revision at which it had them. */
  readonly away: ReadonlyMap<number, number>
}

/** One partition: its assignment from `/brokers/topics/<t>`, and `/brokers/topics/<t>/partitions/<p>/state`. */
export interface PartitionImage {
  readonly index: number
  /**
   * Broker ids, the preferred leader first. During a reassignment, the future replicas come first, then the replicas
   * that will be removed.
   */
  readonly replicas: readonly number[]
  /** Those of `replicas` that the present reassignment adds. Empty without a reassignment. */
  readonly addingReplicas: readonly number[]
  /** Those of `replicas` that are removed once all others are in sync. Empty without a reassignment. */
  readonly removingReplicas: readonly number[]
  /** Broker id, or -1 if no replica can lead. */
  readonly leader: number
  readonly leaderEpoch: number
  readonly isr: readonly number[]
  /** Revision at which the state was last written. Changes of the state compare it. It is also the partition epoch. */
  readonly stateRevision: number
  /**
   * The last revision at which all members of the ISR were certainly in sync. It can be older than `stateRevision`, for
   * example while the partition has no leader, or when a reassignment has just begun.
   */
  readonly isrRevision: number
  /**
   * Replicas that left the ISR but have every acknowledged record, because none was acknowledged without them. Each has
   * the last revision at which it was certainly in sync. Absent if there are none.
   */
  readonly eligible?: ReadonlyMap<number, number>
  /**
   * Replicas that had every acknowledged record, and were away at an unclean election, or when one replica was elected alone
   * after a power cut. Any of their records may have been acknowledged. Each is listed until it is in sync again. Absent if there are none.
   */
  readonly passedOver?: readonly number[]
  /** Present while the loss of an unclean election is not reported yet (unclean-election.ts). */
  readonly uncleanElection?: UncleanElection | undefined
  /**
   * Revision of a later state that this broker cannot read. The last readable state stays in force. No broker may
   * overwrite the unreadable one, since it may contain a decision. Normally absent.
   */
  readonly unreadableAt?: number
}

/** Which brokers have, get and lose a replica. */
export type PartitionAssignment = Pick<PartitionImage, 'replicas' | 'addingReplicas' | 'removingReplicas'>

export interface TopicImage {
  readonly name: string
  /** A UUID in Kafka's text form: 22 characters of base64url. */
  readonly id: string
  /** By partition index, without gaps. */
  readonly partitions: readonly PartitionImage[]
  /** Only settings that the topic overrides, by key (`retention.ms`). */
  readonly configs: ReadonlyMap<string, string>
  /** Revision at which the topic's key was last written. */
  readonly revision: number
  /**
   * Revision of a later value that this broker cannot read. The last readable value stays in force, and the topic can
   * only be deleted.
   */
  readonly unreadableAt?: number
}

/** `/controller` with `/controller_epoch`. */
export interface ControllerImage {
  readonly brokerId: number
  readonly epoch: number
  /** The revision of the controller's election. Commits compare it, so a deposed controller can change nothing. */
  readonly revision: number
}

export interface SecurityImage {
  /** The ACLs of each resource, by their key in the tree. An unreadable value shows as a deny of everything. */
  readonly acls: ShardedMap<readonly Acl[]>
  /** The estimated size of all ACLs in the tree. */
  readonly aclBytes: number
  /** The users that have a password, by name. A user whose value is unreadable has an empty map. */
  readonly credentials: ShardedMap<Credentials>
  /** By id. Tokens that have ended stay here until they are removed. */
  readonly tokens: ShardedMap<DelegationToken>
}

/**
 * The keys of the SecurityImage whose values may have changed. A set is absent if it is empty. All are absent in a
 * subscriber's first call, in which the previous image is the present one.
 */
export interface SecurityDelta {
  readonly acls?: ReadonlySet<string>
  readonly users?: ReadonlySet<string>
  readonly tokens?: ReadonlySet<string>
  /** Keys of the tree that have wrapped data keys. The image does not show their values: `entry` does. */
  readonly dataKeys?: ReadonlySet<string>
}

export interface MetadataImage extends SecurityImage {
  readonly revision: number
  readonly clusterId: string | undefined
  readonly controller: ControllerImage | undefined
  readonly brokers: ReadonlyMap<number, BrokerRegistration>
  readonly topics: ReadonlyMap<string, TopicImage>
  /** Names of topics that exist, but whose value this broker has never been able to read. */
  readonly unreadableTopics: ReadonlySet<string>
  /** Dynamic settings by broker id as text. Those under "" are for all brokers. */
  readonly brokerConfigs: ReadonlyMap<string, ReadonlyMap<string, string>>
  /** Keyed by group id. A group that does not exist can have settings, too. */
  readonly groupConfigs: ReadonlyMap<string, ReadonlyMap<string, string>>
  /** By their key in the tree. Each has at least one limit. */
  readonly clientQuotas: ReadonlyMap<string, ClientQuota>
  /** Topic names by topic id. */
  readonly topicNames: ReadonlyMap<string, string>
}

/** What one update changed: names of topics and ids of brokers that were added, changed or removed. */
export interface ImageDelta extends SecurityDelta {
  readonly topics: ReadonlySet<string>
  /**
   * Names of deleted topics, by topic id. A topic that is gone but not listed here may not have been deleted, so its
   * logs are kept.
   */
  readonly deletedTopics?: ReadonlyMap<string, string>
  readonly brokers: ReadonlySet<number>
  readonly controllerChanged: boolean
  readonly brokerConfigsChanged: boolean
  readonly clientQuotasChanged: boolean
  /** The quorum went back to an earlier state, so what is gone was not necessarily deleted. */
  readonly rewound?: true
}
