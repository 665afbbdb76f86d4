/**
 * Checks how many brokers the nodes of a cluster can run (`broker.processes`), as pure functions. Each extra broker needs an id,
 * ports and a share of the node's memory. broker/config/node-brokers.ts computes the ids and ports.
 */
import { BROKER_STEP } from '../../common/broker-ids.ts'
import { automaticProcesses } from '../../broker/config/node-brokers.ts'
import { hostAndPort, partsOf } from '../operator/host-and-port.ts'
import type { Checked } from './cluster-file.ts'
import { RESERVED_PORTS, advertisedBy, metricsPortOf } from './listeners.ts'
import { BROKERS_PORT } from '../commands/host-layout.ts'

/** The parts of cluster.yaml that limit the number. */
export type Limits = Pick<Checked, 'nodes' | 'listeners'> & {
  readonly broker: Pick<Checked['broker'], 'settings' | 'memoryMiB'>
}

/** The schema has the same minimum for a node with one broker. */
const LEAST_MIB = 512
/** `auto` leaves each broker this much. */
const AUTOMATIC_MIB = 1024
const LAST_PORT = 65_535

/** The highest number that `auto` allows. `cores` is the smallest number of cores among the hosts. */
export function automaticFor(cores: number, file: Limits): number {
  let processes = Math.min(automaticProcesses(cores), Math.floor(file.broker.memoryMiB / AUTOMATIC_MIB))
  while (processes > 1 && processesProblem(processes, file) !== undefined) processes -= 1
  return Math.max(1, processes)
}

/** Returns why the nodes cannot run this many brokers each. Undefined if they can. */
export function processesProblem(processes: number, file: Limits): string | undefined {
  if (processes === 1) return undefined
  const problem =
    idProblem(file) ??
    memoryProblem(processes, file) ??
    portProblem(processes, file) ??
    advertisedProblem(processes, file)
  return problem === undefined ? undefined : `with ${processes} brokers on a node, ${problem}`
}

/** The ports of all brokers of a node, for the listener that has `port` on the first broker. */
export function portsOfBrokers(port: number, processes: number): number[] {
  return Array.from({ length: processes }, (_, index) => port + index * BROKER_STEP)
}

/** The ports that clients must reach besides those of the `bootstrap` addresses ("host:port"), in order. */
export function extraPortsOf(bootstrap: readonly string[], processes: number): number[] {
  const ports = bootstrap.flatMap((address) => portsOfBrokers(partsOf(address).port!, processes).slice(1))
  return [...new Set(ports)].toSorted((a, b) => a - b)
}

/** Tells an operator of these ports. Empty if there are none. */
export function extraPortsLines(ports: readonly number[] = []): string[] {
  if (ports.length === 0) return []
  return [
    `Each node runs several brokers. Clients find them by themselves, and must also reach port ${ports.join(', ')}.`,
  ]
}

function idProblem({ nodes }: Limits): string | undefined {
  const alike = Map.groupBy(new Set(nodes.map(({ id }) => id)), (id) => id % BROKER_STEP)
  const twins = [...alike.values()].find((ids) => ids.length > 1)
  if (twins === undefined) return undefined
  return (
    `the brokers of nodes ${twins.join(' and ')} could get the same id, because each extra broker adds ${BROKER_STEP} to its node's id. ` +
    'The last three digits of the node ids must differ'
  )
}

function memoryProblem(processes: number, { broker: { memoryMiB } }: Limits): string | undefined {
  if (memoryMiB >= processes * LEAST_MIB) return undefined
  return (
    `each gets ${Math.floor(memoryMiB / processes)} MiB of broker.memoryMiB, but needs at least ${LEAST_MIB}. ` +
    `Raise broker.memoryMiB to ${processes * LEAST_MIB} or more, or run fewer brokers`
  )
}

function portProblem(processes: number, { listeners, broker }: Limits): string | undefined {
  const metricsPort = metricsPortOf(broker.settings)
  const first = new Map([
    [BROKERS_PORT, 'the listener between brokers'],
    [9092, 'the listener for clients'],
    ...Object.entries(listeners).map(([name, { port }]) => [port, `the listener ${name}`] as const),
    ...(metricsPort > 0 ? [[metricsPort, 'metrics.listener'] as const] : []),
  ])
  const rule = `Each extra broker adds ${BROKER_STEP} to each port. Choose another port, or run fewer brokers`
  for (const [port, name] of first) {
    for (const extra of portsOfBrokers(port, processes).slice(1)) {
      const needs = `${name} (port ${port}) also needs port ${extra}`
      if (extra > LAST_PORT) return `${needs}, but ports end at ${LAST_PORT}. ${rule}`
      const holder = first.get(extra) ?? RESERVED_PORTS.get(extra)
      if (holder !== undefined) return `${needs}, which is for ${holder}. ${rule}`
    }
  }
  return undefined
}

/** Behind address translation, several nodes may advertise one host with different ports. */
function advertisedProblem(processes: number, { nodes, listeners }: Limits): string | undefined {
  const first = nodes.flatMap((node) =>
    advertisedBy(node, listeners).map(({ name, advertised }) => ({ id: node.id, name, advertised })),
  )
  const rule = `Each extra broker adds ${BROKER_STEP} to the advertised port. Choose another port, or run fewer brokers`
  for (const { id, name, advertised } of first) {
    const { host, port = 0 } = partsOf(advertised)
    for (const extra of portsOfBrokers(port, processes).slice(1)) {
      const address = hostAndPort(host, extra)
      const tells = `node ${id} also advertises ${address} for ${name}`
      if (extra > LAST_PORT) return `${tells}, but ports end at ${LAST_PORT}. ${rule}`
      const twin = first.find((other) => other.advertised === address)
      if (twin !== undefined)
        return `${tells}, which is the address of node ${twin.id} for ${twin.name}. ${rule}`
    }
  }
  return undefined
}
