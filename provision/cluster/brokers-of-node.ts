/** Finds in the metadata which brokers belong to a node (`broker.processes`), as pure functions. */
import { brokerIdsOf, isBrokerOf } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'

export interface NodeWithBrokers {
  readonly id: number
  /** How many brokers the node must run. Default: 1. */
  readonly processes?: number
}

/**
 * The ids of a node's brokers, in order: the brokers that it must run, and further ones that are registered or have replicas.
 * A node with one broker has no further ones, because broker 1001 may then be a node of its own.
 */
export function brokersOfNode(
  { id, processes = 1 }: NodeWithBrokers,
  image: Pick<MetadataImage, 'brokers' | 'topics'>,
): number[] {
  if (processes === 1 && ![...image.brokers.values()].some(({ node }) => node === id)) return [id]
  const further = [...image.brokers.keys(), ...replicaCounts(image).keys()].filter((broker) =>
    isBrokerOf(id, broker),
  )
  return [...new Set([...brokerIdsOf(id, processes), ...further])].toSorted((a, b) => a - b)
}

/** The number of replicas by broker. Leaves out brokers without replicas. */
export function replicaCounts({ topics }: Pick<MetadataImage, 'topics'>): ReadonlyMap<number, number> {
  const counts = new Map<number, number>()
  for (const { partitions } of topics.values()) {
    for (const broker of partitions.flatMap(({ replicas }) => replicas))
      counts.set(broker, (counts.get(broker) ?? 0) + 1)
  }
  return counts
}
