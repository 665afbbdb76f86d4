/**
 * Finds what stopping the brokers of a node would cost: partitions without a leader, and partitions with too few in-sync replicas
 * for acks=all. It needs only the image. Rolling restarts and `stop --node` check this before they stop a node.
 */
import type { MetadataImage, PartitionImage, TopicImage } from '../../broker/metadata/image.ts'
import { nodeOf } from '../../broker/metadata/nodes.ts'

export interface Disruption {
  readonly topic: string
  readonly partition: number
  readonly why: 'only copy' | 'offline' | 'below min.insync.replicas'
  /** The reason in words. */
  readonly text: string
}

/**
 * `defaultMinInsync` is the value in server.properties. It counts if neither the topic nor the cluster has the setting.
 */
export function disruptionsWithout(
  node: number,
  image: Pick<MetadataImage, 'topics' | 'brokers' | 'brokerConfigs'>,
  defaultMinInsync: number,
): Disruption[] {
  return [...image.topics.values()].flatMap((topic) =>
    topic.partitions.flatMap((partition) => {
      const found = disruption(node, partition, minInsync(topic, partition, image, defaultMinInsync), image)
      if (found === undefined) return []
      return [{ topic: topic.name, partition: partition.index, ...found }]
    }),
  )
}

/**
 * True if the disruption stays when all replicas have caught up. `canCatchUp` is false for a broker that will stay away. A topic
 * with two replicas and min.insync.replicas=2 is the usual case.
 */
export function isUnavoidable(
  found: Disruption,
  node: number,
  image: Pick<MetadataImage, 'topics' | 'brokers' | 'brokerConfigs'>,
  defaultMinInsync: number,
  canCatchUp: (broker: number) => boolean,
): boolean {
  const topic = image.topics.get(found.topic)!
  const partition = topic.partitions[found.partition]!
  const others = new Set(partition.replicas.filter(canCatchUp).map((id) => nodeOf(id, image.brokers)))
  others.delete(node)
  return others.size < minInsync(topic, partition, image, defaultMinInsync)
}

/** Returns one line for each topic and reason: "orders-0 (and 2 more partitions): its only copy is on node 2". */
export function disruptionLines(
  found: readonly Pick<Disruption, 'topic' | 'partition' | 'text'>[],
): string[] {
  const groups = Map.groupBy(found, ({ topic, text }) => JSON.stringify([topic, text]))
  return [...groups.values()].map((alike) => {
    const { topic, partition, text } = alike[0]!
    const others = alike.length === 1 ? '' : ` (and ${alike.length - 1} more partitions of this topic)`
    return `${topic}-${partition}${others}: ${text}`
  })
}

/** The command that gives a partition a leader which may lack records. Without `toolOptions`, it is for a shell on a node. */
export function uncleanElection(topic: string, partition: number | string, toolOptions?: string): string {
  const tool = `kafka-leader-election ${toolOptions ?? '--bootstrap-server localhost:9092'}`
  const line = `${tool} --election-type unclean --topic ${topic} --partition ${partition}`
  return toolOptions === undefined ? `on a running node, sudo -iu kafka ${line}` : line
}

function disruption(
  node: number,
  { replicas, isr, leader }: PartitionImage,
  needed: number,
  { brokers }: Pick<MetadataImage, 'brokers'>,
): Pick<Disruption, 'why' | 'text'> | undefined {
  const isThere = (broker: number): boolean => nodeOf(broker, brokers) === node
  // A replica that is out of sync serves no clients, and a partition without a leader is already offline.
  if (!isr.some(isThere) || leader < 0) return undefined
  if (replicas.every(isThere)) return { why: 'only copy', text: `its only copy is on node ${node}` }
  // A replica that moves between two brokers of a node is there twice, but counts once.
  const left = [
    ...new Set(isr.filter((id) => !isThere(id) && brokers.has(id)).map((id) => nodeOf(id, brokers))),
  ]
  if (left.length === 0) return { why: 'offline', text: 'it would go offline: no other replica is in sync' }
  if (left.length >= needed) return undefined
  return {
    why: 'below min.insync.replicas',
    text: `acks=all needs ${needed} replicas in sync, but only node ${left.join(', ')} would be`,
  }
}

/** How many in-sync replicas acks=all needs. Like the broker, this never counts more than there are replicas. */
export function minInsync(
  { configs }: TopicImage,
  { replicas, addingReplicas }: PartitionImage,
  { brokerConfigs }: Pick<MetadataImage, 'brokerConfigs'>,
  fallback: number,
): number {
  const key = 'min.insync.replicas'
  const text = configs.get(key) ?? brokerConfigs.get('')?.get(key)
  return Math.min(text === undefined ? fallback : Number(text), replicas.length - addingReplicas.length)
}
