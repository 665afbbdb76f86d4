/** Names the ports that further brokers on each node bring, and checks that the nodes reach each other there. */
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { advertisedBy, metricsPortOf } from '../cluster-file/listeners.ts'
import { portsOfBrokers } from '../cluster-file/processes.ts'
import { replicationPort } from '../commands/host-layout.ts'
import { partsOf } from '../operator/host-and-port.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { plannedMode } from '../plan/plan.ts'
import { blockedBetween } from '../steps/firewall.ts'
import type { PlannedHost } from '../steps/services.ts'

const CLIENTS_PORT = 9092

/** Ports that somebody outside of the cluster must reach on each node. */
export interface NeededPorts {
  /** "clients", "clients of EXTERNAL" or "Prometheus". */
  readonly by: string
  readonly ports: readonly number[]
}

/** Returns the ports of all brokers of a node. For further listeners, these are the ports that the nodes advertise. */
export function portsToReach({ nodes, listeners, broker }: ClusterFile, processes: number): NeededPorts[] {
  const advertised = nodes.flatMap((node) => advertisedBy(node, listeners))
  const metricsPort = metricsPortOf(broker.settings)
  const first: [string, number[]][] = [
    ['clients', [CLIENTS_PORT]],
    ...[...Map.groupBy(advertised, ({ name }) => name)].map(([name, those]): [string, number[]] => [
      `clients of ${name}`,
      those.map((one) => partsOf(one.advertised).port ?? one.port),
    ]),
    ['Prometheus', metricsPort > 0 ? [metricsPort] : []],
  ]
  return first
    .filter(([, ports]) => ports.length > 0)
    .map(([by, ports]) => {
      const all = new Set(ports.flatMap((port) => portsOfBrokers(port, processes)))
      return { by, ports: [...all].toSorted((a, b) => a - b) }
    })
}

/**
 * Throws ProvisionError if a node does not reach a running extra broker at the port through which it replicates. Preflight has
 * checked these ports too, but only the running brokers show that they can be reached there.
 */
export async function refuseUnreachable(hosts: readonly PlannedHost[], processes: number): Promise<void> {
  const first = replicationPort(plannedMode(hosts[0]!.plan) !== 'none')
  const ports = portsOfBrokers(first, processes).slice(1)
  const blocked = await blockedBetween(hosts, ports, { mustListen: true })
  if (blocked.length === 0) return
  throw new ProvisionError(
    [
      ...blocked,
      `The new brokers run, but cannot replicate, so no replica was moved to them. Open port ${ports.join(', ')} between the nodes in your firewall.`,
    ].join('\n'),
  )
}
