/**
 * Tells which brokers share a node. They fail together when their machine does, so they count as one wherever the
 * cluster counts copies or opinions (docs/design/cores.md).
 */
import type { Config } from '../config/config.ts'
import { isBrokerOf } from '../../common/broker-ids.ts'
import type { BrokerRegistration, MetadataImage } from './image.ts'

/** The registered brokers, by id. */
export type BrokersOnNodes = ReadonlyMap<number, Pick<BrokerRegistration, 'node'>>

/**
 * Where a broker says that it runs. Clients and tools know racks, but no nodes. So a node with several brokers and
 * without `broker.rack` is a rack of its own, and tools that spread replicas over racks keep them apart.
 */
export function placeOf(config: Config): Pick<BrokerRegistration, 'rack' | 'node'> {
  const [rack, { id, brokers }] = [config.get('broker.rack'), config.node]
  return brokers.length === 1 ? { rack } : { rack: rack ?? `node-${id}`, node: id }
}

/** A broker that is down is recognised by its id, while another broker of its node is registered. */
export function nodeOf(id: number, brokers: BrokersOnNodes): number {
  const registration = brokers.get(id)
  if (registration !== undefined) return registration.node ?? id
  for (const { node } of brokers.values()) if (node !== undefined && isBrokerOf(node, id)) return node
  return id
}

/** On how many nodes the brokers `ids` run. */
export function countNodes(ids: readonly number[], brokers: BrokersOnNodes): number {
  return new Set(ids.map((id) => nodeOf(id, brokers))).size
}

/** A node that is down counts while it has replicas. Otherwise a topic of that moment would have too few for good. */
export function nodesOfCluster({ brokers, topics }: MetadataImage): number {
  const ids = new Set(brokers.keys())
  for (const { partitions } of topics.values()) for (const id of partitions[0]?.replicas ?? []) ids.add(id)
  return countNodes([...ids], brokers)
}

/** Says why these brokers cannot have the replicas of one partition. Undefined if each is on a node of its own. */
export function whyNotApart(ids: readonly number[], brokers: BrokersOnNodes): string | undefined {
  for (const [node, together] of Map.groupBy(ids, (id) => nodeOf(id, brokers))) {
    if (together.length > 1)
      return `brokers ${together.join(' and ')} run on node ${node}, and a node can have only one replica of a partition`
  }
  return undefined
}
