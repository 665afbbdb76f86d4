/** Hands the partitions of the quorum's image to the checks of diagnosis/. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import {
  countsOf,
  replicaProblems,
  type PartitionCounts,
  type PartitionFacts,
} from '../../diagnosis/partition-problems.ts'
import { minInsync } from '../cluster/disruption.ts'

type Counted = Pick<MetadataImage, 'topics' | 'brokerConfigs'>

interface Facts {
  readonly nodes: readonly { readonly id: number }[]
  /** It counts if neither the topic nor the cluster's dynamic settings have a value. */
  readonly minInsyncReplicas: number
}

export function countPartitions(image: Counted | undefined, facts: Facts): PartitionCounts {
  return countsOf(
    image === undefined ? [] : partitionsOf(image, facts),
    facts.nodes.map(({ id }) => id),
  )
}

export function partitionProblems(image: Counted & Pick<MetadataImage, 'brokers'>, facts: Facts): Problem[] {
  const nodes = facts.nodes.map(({ id }) => id)
  return replicaProblems(partitionsOf(image, facts), { nodes, brokers: new Set(image.brokers.keys()) })
}

function partitionsOf(image: Counted, { minInsyncReplicas }: Facts): PartitionFacts[] {
  return [...image.topics.values()].flatMap((topic) =>
    topic.partitions.map((partition) => ({
      topic: topic.name,
      index: partition.index,
      hasLeader: partition.leader >= 0,
      replicas: partition.replicas,
      inSync: partition.isr,
      minInsync: minInsync(topic, partition, image, minInsyncReplicas),
      isMoving: isReassigned(partition),
    })),
  )
}
