/** Counts or lists partitions of an image by their leader and replicas. The canary's partitions do not count. */
import { holdersOf } from './eligible-replicas.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage, TopicImage } from './image.ts'
import { CANARY_TOPIC } from '../../common/canary.ts'

const NO_LEADER = -1

/** Counts the partitions that `brokerId` leads and for which `condition` holds. */
export function countLed(
  image: MetadataImage,
  brokerId: number,
  condition: (partition: PartitionImage) => boolean,
): number {
  return countAll(image, (partition) => partition.leader === brokerId && condition(partition))
}

/** Counts the partitions that `brokerId` leads and another replica could lead: in sync, alive and not shutting down. */
export function countToHandOver(image: MetadataImage, brokerId: number): number {
  const canLead = (id: number): boolean => id !== brokerId && image.brokers.get(id)?.shuttingDown === false
  return countLed(image, brokerId, ({ isr }) => isr.some(canLead))
}

/** Lists the brokers with which some partition of `brokerId` would still take acks=all if that broker left. */
export function successorsOf(
  { topics, brokers }: MetadataImage,
  brokerId: number,
  minInSyncReplicas: (topic: TopicImage) => number,
): BrokerRegistration[] {
  const ids = new Set<number>()
  const isOther = (id: number): boolean => id !== brokerId && brokers.has(id)
  const isNew = (id: number): boolean => !ids.has(id) && isOther(id)
  for (const topic of topics.values()) {
    if (topic.name === CANARY_TOPIC) continue
    for (const { replicas, isr } of topic.partitions) {
      if (!replicas.includes(brokerId) || !isr.some(isNew)) continue
      const others = isr.filter(isOther)
      if (others.length >= minInSyncReplicas(topic)) for (const id of others) ids.add(id)
    }
  }
  return [...brokers.values()].filter(({ id }) => ids.has(id))
}

/** Counts the partitions of the cluster that have no leader. */
export function countWithoutLeader(image: MetadataImage): number {
  return countAll(image, ({ leader }) => leader === NO_LEADER)
}

/** Counts the partitions of the cluster that are not led by their preferred replica, the first of the assignment. */
export function countImbalanced(image: MetadataImage): number {
  return countAll(image, ({ leader, replicas }) => leader !== replicas[0])
}

/** Counts the partitions of the cluster that are being reassigned. */
export function countReassigning(image: MetadataImage): number {
  return countAll(
    image,
    ({ addingReplicas, removingReplicas }) => addingReplicas.length + removingReplicas.length > 0,
  )
}

/** Lists the partitions whose only in-sync replica is on `brokerId`. */
export function soleReplicas(image: MetadataImage, brokerId: number): { topic: string; partition: number }[] {
  return [...image.topics.values()].flatMap(({ name, partitions }) =>
    partitions
      .filter(({ isr }) => isr.length === 1 && isr[0] === brokerId)
      .map(({ index }) => ({ topic: name, partition: index })),
  )
}

/** Returns the id of the topic if the broker's replica of the partition is in sync or eligible. */
export function topicIdIfInSync(
  image: MetadataImage,
  brokerId: number,
  at: { readonly topic: string; readonly partition: number },
): string | undefined {
  const topic = image.topics.get(at.topic)
  const partition = topic?.partitions[at.partition]
  return partition && holdersOf(partition).has(brokerId) ? topic.id : undefined
}

function countAll(image: MetadataImage, condition: (partition: PartitionImage) => boolean): number {
  let count = 0
  for (const { name, partitions } of image.topics.values()) {
    if (name === CANARY_TOPIC) continue
    for (const partition of partitions) if (condition(partition)) count += 1
  }
  return count
}
