/** What the nodes of a cluster know about its metadata without the quorum. */
import type { PartitionReading } from '../../broker/storage/directories/directory-reading.ts'
import type { MetadataSnapshot } from '../../broker/metadata/snapshot.ts'

export interface DirectoryEvidence {
  readonly path: string
  /** The extra broker whose folder this is. Missing for the first broker's log directories. */
  readonly broker?: number
  /** cluster.id and node.id of meta.properties, if it has them. */
  readonly clusterId?: string
  readonly nodeId?: number
  /** Apache Kafka has made the directory, and none of our brokers has run on it. */
  readonly isKafkas?: boolean
  /** Why the directory or its meta.properties could not be read. */
  readonly problem?: string
  readonly partitions: readonly PartitionReading[]
  /** The number of stray logs (*-stray) that were renamed earlier. */
  readonly strays: number
}

export interface NodeEvidence {
  readonly node: number
  /** The ids of the brokers that the node starts. */
  readonly brokers: readonly number[]
  readonly directories: readonly DirectoryEvidence[]
}

export interface Evidence {
  readonly nodes: readonly NodeEvidence[]
  /** The snapshot of the metadata. Undefined if there is none, or if it is not to be used. */
  readonly snapshot?: MetadataSnapshot
  /**
   * What to do with topics of the snapshot that have no log on any node: create them again, empty (true), or treat them as
   * deleted (false).
   */
  readonly keepsAbsentTopics: boolean
  /** The leader epochs that the bucket has seen, by topic id and partition. */
  readonly usedEpochs?: ReadonlyMap<string, ReadonlyMap<number, number>> | undefined
  readonly nowMs: number
}

/** One replica's log, with the node and the broker that have it. */
export interface Replica extends PartitionReading {
  readonly node: number
  readonly broker: number
}
