/** Hands the partitions of the quorum's image to the checks of diagnosis/. */
import { hasKeptDisk } from '../../broker/metadata/eligible-replicas.ts'
import type { MetadataImage, PartitionImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import { nounFor } from '../../common/runtime/words.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import {
  countsOf,
  ofPartitions,
  replicaProblems,
  type PartitionCounts,
  type PartitionFacts,
} from '../../diagnosis/partition-problems.ts'
import { fix, say } from '../../diagnosis/steps.ts'
import { toolOptions, type ToolTarget } from '../../diagnosis/tool-options.ts'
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

/** What the advice for lost replicas depends on. */
interface Means {
  readonly hasBucket: boolean
  readonly tools: ToolTarget
}

type Watched = Counted & Pick<MetadataImage, 'brokers'>

export function partitionProblems(image: Watched, facts: Facts, means: Means): Problem[] {
  const nodes = facts.nodes.map(({ id }) => id)
  const emptied = emptiedProblem(image, means)
  return [
    ...replicaProblems(partitionsOf(image, facts), { nodes, brokers: new Set(image.brokers.keys()) }).map(
      (problem) => (problem.kind === 'partitions-offline' && emptied ? { ...problem, ...emptied } : problem),
    ),
    ...passedOverProblems(image),
  ]
}

/**
 * Explains partitions without a leader once waiting or a start cannot help any of them: all their brokers run, and those that had
 * every record have lost it. So an unclean election for all partitions harms no other, and finds the replica that has most left.
 */
function emptiedProblem(
  { topics, brokers }: Watched,
  { hasBucket, tools }: Means,
): Partial<Problem> | undefined {
  const isEmptied = (
    topicId: string,
    { index, replicas, isr, eligible = new Map() }: PartitionImage,
  ): boolean =>
    replicas.every((id) => brokers.has(id)) &&
    isr.every((id) => brokers.get(id)?.missingReplicas.get(topicId)?.has(index)) &&
    eligible.entries().every(([id, revision]) => !hasKeptDisk(brokers.get(id), revision))
  const offline = [...topics.values()].flatMap(({ id, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map((partition) => ({ id, partition })),
  )
  if (!offline.every(({ id, partition }) => isEmptied(id, partition))) return undefined
  const lost = new Set(
    offline.flatMap(({ partition: { isr, eligible = [] } }) => [...isr, ...new Map(eligible).keys()]),
  )
  const ids = [...lost].toSorted((a, b) => a - b)
  const who = `${nounFor(ids.length, 'broker')} ${ids.join(', ')}`
  const putBack = `if you still have the old log directories of ${who}, stop, put them back in place of the new ones, and start: that loses nothing. Otherwise`
  return {
    cause: `their in-sync replicas came back empty, on ${who}. No running broker is sure to have all acknowledged records, so none leads.`,
    ...(hasBucket
      ? fix`${putBack} restore from the bucket, and run no unclean election. See what the bucket has: [[npm run provision -- restore --check]]; then follow docs/runbooks/restore-from-bucket.md, "All replicas of a partition are lost"`
      : say(
          `${putBack} give up the records that only these replicas had, which are all if a partition has no other replica: ` +
            `kafka-leader-election ${toolOptions(tools)} --election-type unclean --all-topic-partitions`,
        )),
  }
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
