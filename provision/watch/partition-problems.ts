/** Counts the partitions that are not healthy, and names the first few of each kind. */
import type { MetadataImage, PartitionImage, TopicImage } from '../../broker/metadata/image.ts'
import { isReassigned } from '../../broker/metadata/reassignment.ts'
import { minInsync } from '../cluster/disruption.ts'
import type { ClusterFacts } from './facts.ts'
import type { Problem } from './known-problems.ts'
import { nodeOf } from './node-brokers.ts'

export interface PartitionCounts {
  readonly partitions: number
  readonly underReplicated: number
  /** Partitions that have a leader, but fewer in-sync replicas than acks=all needs. */
  readonly underMinIsr: number
  /** Partitions without a leader. */
  readonly offline: number
}

type Counted = Pick<MetadataImage, 'topics' | 'brokerConfigs'>
/** `minInsyncReplicas` counts if neither the topic nor the cluster's dynamic settings have a value. */
type Facts = Pick<ClusterFacts, 'nodes' | 'minInsyncReplicas'>

const SHOWN = 3

export function countPartitions(image: Counted | undefined, facts: Facts): PartitionCounts {
  const all = image === undefined ? [] : allOf(image)
  const count = (is: (entry: Entry) => boolean): number => all.filter((entry) => is(entry)).length
  return {
    partitions: all.length,
    underReplicated: count(isUnderReplicated),
    underMinIsr: image === undefined ? 0 : count((entry) => isUnderMinIsr(entry, image, facts)),
    offline: count(isOffline),
  }
}

export function partitionProblems(image: Counted & Pick<MetadataImage, 'brokers'>, facts: Facts): Problem[] {
  const all = allOf(image)
  const offline = all.filter(isOffline)
  const underMinIsr = all.filter((entry) => isUnderMinIsr(entry, image, facts))
  const behind = all.filter((entry) => isUnderReplicated(entry) && !isOffline(entry))
  const kinds = [
    ['partitions-offline', offline, 'without a leader'],
    ['partitions-under-min-isr', underMinIsr, 'below min.insync.replicas'],
    ['partitions-under-replicated', behind, 'with a replica out of sync'],
  ] as const
  const unhealthy = kinds.flatMap(([kind, those, what]): Problem[] => {
    if (those.length === 0) return []
    const text = lines(those, what, (partition) => stateText(partition, facts))
    return [{ kind, text, ...awaited(those, image, facts) }]
  })
  return [...unhealthy, ...togetherProblem(all, facts)]
}

/** A node has a partition twice while a replica moves between its brokers. That is no problem. */
function togetherProblem(all: readonly Entry[], facts: Facts): Problem[] {
  const together = ({ replicas }: PartitionImage): string[] =>
    [...Map.groupBy(replicas, (id) => nodeOf(id, facts))]
      .filter(([, ids]) => ids.length > 1)
      .map(([node, ids]) => `brokers ${ids.join(' and ')} of node ${node}`)
  const those = all.filter(({ partition }) => !isReassigned(partition) && together(partition).length > 0)
  if (those.length === 0) return []
  const text = lines(those, 'with two replicas on one node', (partition) => together(partition).join('; '))
  return [{ kind: 'replicas-on-one-node', text }]
}

/**
 * If brokers are missing, the partitions recover when those are back. Each missing broker or node has its own finding before
 * this one.
 */
function awaited(
  those: readonly Entry[],
  { brokers }: Pick<MetadataImage, 'brokers'>,
  facts: Facts,
): Pick<Problem, 'cause' | 'command'> {
  const missing = [
    ...new Set(those.flatMap(({ partition }) => partition.replicas.filter((id) => !brokers.has(id)))),
  ].toSorted((a, b) => a - b)
  if (missing.length === 0) return {}
  const hasExtras = [...missing, ...brokers.keys()].some((id) => nodeOf(id, facts) !== id)
  const names = new Set(
    missing.map((id) => {
      const node = nodeOf(id, facts)
      return brokers.has(node) ? `broker ${id} of node ${node}` : `node ${node}`
    }),
  )
  const list = hasExtras
    ? [...names].join(', ')
    : `${missing.length === 1 ? 'broker' : 'brokers'} ${missing.join(', ')}`
  return {
    cause: `${list} ${names.size === 1 ? 'is' : 'are'} missing.`,
    command: `bring back ${list} as described above; the replicas then catch up by themselves`,
  }
}

interface Entry {
  readonly topic: TopicImage
  readonly partition: PartitionImage
}

function allOf({ topics }: Counted): Entry[] {
  return [...topics.values()].flatMap((topic) => topic.partitions.map((partition) => ({ topic, partition })))
}

function isOffline({ partition }: Entry): boolean {
  return partition.leader < 0
}

function isUnderReplicated({ partition: { isr, replicas } }: Entry): boolean {
  return isr.length < replicas.length
}

/** Like the broker, this counts nodes. */
function isUnderMinIsr({ topic, partition }: Entry, image: Counted, facts: Facts): boolean {
  const needed = minInsync(topic, partition, image, facts.minInsyncReplicas)
  const possible = nodesOf(partition.replicas, facts).length
  return partition.leader >= 0 && nodesOf(partition.isr, facts).length < Math.min(needed, possible)
}

function nodesOf(brokers: readonly number[], facts: Facts): number[] {
  return [...new Set(brokers.map((id) => nodeOf(id, facts)))]
}

/** "replicas 1, 2, 3; in sync 1". Where ids are not those of nodes, it also names the nodes to look at. */
function stateText({ replicas, isr, leader }: PartitionImage, facts: Facts): string {
  const state = `replicas ${replicas.join(', ')}; in sync ${isr.join(', ')}`
  if (replicas.every((id) => nodeOf(id, facts) === id)) return state
  const wanted = leader < 0 ? isr : replicas.filter((id) => !isr.includes(id))
  return wanted.length === 0 ? state : `${state}; waits for node ${nodesOf(wanted, facts).join(', ')}`
}

/** "3 partitions without a leader: orders-0 (replicas 1, 2, 3; in sync 1), …". */
function lines(those: readonly Entry[], what: string, detail: (partition: PartitionImage) => string): string {
  const shown = those
    .slice(0, SHOWN)
    .map(({ topic, partition }) => `${topic.name}-${partition.index} (${detail(partition)})`)
  const more = those.length > SHOWN ? ` and ${those.length - SHOWN} more` : ''
  return `${those.length === 1 ? '1 partition' : `${those.length} partitions`} ${what}: ${shown.join(', ')}${more}`
}
