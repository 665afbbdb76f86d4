/** Finds in the facts which brokers each node has, and in which state they are. */
import { brokerIdsOf, nodeOfBroker, portOfBroker } from '../../common/broker-ids.ts'
import { countLed } from '../../broker/metadata/led-partitions.ts'
import { replicaCounts } from '../cluster/brokers-of-node.ts'
import { BROKER_UNIT, PORTS } from '../commands/host-layout.ts'
import { isRunning } from '../commands/units.ts'
import type { ClusterFacts, NodeFacts } from './facts.ts'

export interface BrokerStatus {
  readonly id: number
  /** The port for clients. */
  readonly port: number
  /**
   * serving: it is registered in the quorum. stopped: its node's service does not run. missing: it is not registered for
   * another reason. unknown: the quorum does not answer.
   */
  readonly state: 'serving' | 'stopped' | 'missing' | 'unknown'
  /** The number of partitions that it leads. Like `replicas`, null if the quorum does not answer. */
  readonly leads: number | null
  readonly replicas: number | null
}

export function nodeOf(broker: number, { nodes }: Pick<ClusterFacts, 'nodes'>): number {
  return nodeOfBroker(
    broker,
    nodes.map(({ id }) => id),
  )
}

/** The brokers that the node's settings ask for, and further ones that are registered or have replicas. The first broker comes first. */
export function brokersOn(node: NodeFacts, facts: Pick<ClusterFacts, 'nodes' | 'view'>): BrokerStatus[] {
  const image = facts.view?.image
  const counts = image && replicaCounts(image)
  const known = [...(image?.brokers.keys() ?? []), ...(counts?.keys() ?? [])]
  const ids = new Set([
    ...brokerIdsOf(node.id, node.host?.processes ?? 1),
    ...known.filter((id) => nodeOf(id, facts) === node.id),
  ])
  const isStopped = node.host !== undefined && !isRunning(node.host.units[BROKER_UNIT])
  const otherwise = isStopped ? 'stopped' : image === undefined ? 'unknown' : 'missing'
  return [...ids]
    .toSorted((a, b) => a - b)
    .map((id) => ({
      id,
      port: portOfBroker(PORTS[BROKER_UNIT][0], node.id, id),
      state: image?.brokers.has(id) ? 'serving' : otherwise,
      leads: image === undefined ? null : countLed(image, id, () => true),
      replicas: counts === undefined ? null : (counts.get(id) ?? 0),
    }))
}

/** Names what runs in the node's broker.service: "broker 2", or "broker.service on node 2 (4 brokers)". */
export function serviceName({ id, host }: NodeFacts): string {
  const processes = host?.processes ?? 1
  return processes === 1 ? `broker ${id}` : `${BROKER_UNIT} on node ${id} (${processes} brokers)`
}
