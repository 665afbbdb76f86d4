/**
 * Finds nodes that are down but may get replicas of new partitions, like fenced brokers in Apache Kafka. A registration ends
 * with its broker, so only the assignments tell of such a node. A node that was removed has none.
 */
import { BROKER_STEP } from '../../common/broker-ids.ts'
import { isProbeTopic } from '../../common/canary.ts'
import type { PlaceableBroker } from './assignment.ts'
import type { BrokerRegistration, MetadataImage } from './image.ts'
import { countNodes } from './nodes.ts'
import { targetOf } from './reassignment.ts'

export function stayingBrokers({ brokers }: MetadataImage): BrokerRegistration[] {
  return [...brokers.values()].filter(({ shuttingDown }) => !shuttingDown)
}

export function countLiveNodes(image: MetadataImage): number {
  return countNodes(
    stayingBrokers(image).map(({ id }) => id),
    image.brokers,
  )
}

/** The brokers of each node that is down or shutting down. Brokers whose ids could be of one node count as one node. */
export function absentNodes(image: MetadataImage): number[][] {
  const familyOf = (id: number): number => id % BROKER_STEP
  const live = new Set(stayingBrokers(image).map(({ id }) => familyOf(id)))
  const absent = new Set<number>()
  for (const { name, partitions } of image.topics.values()) {
    // No command moves the replicas of these topics, so they may name a removed node.
    if (isProbeTopic(name) || partitions[0] === undefined) continue
    for (const id of targetOf(partitions[0])) if (!live.has(familyOf(id))) absent.add(id)
  }
  return [...Map.groupBy(absent, familyOf).values()]
}

/**
 * The brokers of just as many absent nodes as the live ones lack for `replicationFactor`. Empty if there are too few of
 * them, or if the partitions would refuse acks=all.
 */
export function absentBrokersFor(
  image: MetadataImage,
  replicationFactor: number,
  minInSyncReplicas: number,
): PlaceableBroker[] {
  const live = countLiveNodes(image)
  if (live >= replicationFactor || live < minInSyncReplicas) return []
  const nodes = absentNodes(image).slice(0, replicationFactor - live)
  if (live + nodes.length < replicationFactor) return []
  return nodes.flatMap((ids) => ids.map((id) => ({ id, rack: null, node: Math.min(...ids) })))
}
