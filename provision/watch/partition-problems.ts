/** Hands the partitions of the quorum's image to the checks of diagnosis/. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import {
  countsOf,
  ofPartitions,
  replicaProblems,
  type PartitionCounts,
  type PartitionFacts,
} from '../../diagnosis/partition-problems.ts'
import { say } from '../../diagnosis/steps.ts'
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
  return [
    ...replicaProblems(partitionsOf(image, facts), { nodes, brokers: new Set(image.brokers.keys()) }),
    ...passedOverProblems(image),
  ]
}

/** Once such a replica is back, it takes over or reports its records itself. */
function passedOverProblems({ topics }: Counted): Problem[] {
  const those = [...topics.values()].flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ index, replicas, passedOver = [] }) => {
      const away = passedOver.filter((id) => replicas.includes(id))
      return away.length === 0 ? [] : { topic, index, away }
    }),
  )
  if (those.length === 0) return []
  const what = 'may lack acknowledged records'
  return [
    {
      kind: 'unclean-election',
      severity: 'warning',
      cause:
        'the leader was elected while that replica was away: by an unclean election, or alone after a power cut.',
      why: "after an unclean election, records may be lost. After a power cut, that holds only if the leader's disk has lost synced records.",
      ...ofPartitions(those, what, ({ away }) => `broker ${away.join(' or ')} may have them`),
      ...say(
        'keep the disk of that broker, and start it again if you can: see docs/runbooks/restore-one-disk.md, "the leader lacks acknowledged records". ' +
          'Otherwise compare the records with the logs of the producers',
      ),
    },
  ]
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
