/**
 * The ids, ports and folders of the brokers of one node (`broker.processes`). The broker and provisioning both compute
 * them here.
 *
 *   index   id              ports             log directories
 *   0       node.id         as configured     as configured               the first broker
 *   1       node.id + 1000  each + 1000       a folder broker.<id> in each   an extra broker
 *   2       node.id + 2000  each + 2000       the same
 */

/** How far apart the ids of a node's brokers are, and their ports. */
export const BROKER_STEP = 1000
export const MAX_PROCESSES = 16
/** A broker also keeps a part of a second core busy, with the kernel's work, its threads and its garbage. */
export const CORES_PER_BROKER = 2
const MAX_AUTOMATIC = 4

/** The number of brokers for `broker.processes=auto`. */
export function automaticProcesses(cores: number): number {
  return Math.max(1, Math.min(Math.floor(cores / CORES_PER_BROKER), MAX_AUTOMATIC))
}

/** The ids of a node's brokers, the first broker first. */
export function brokerIdsOf(node: number, processes: number): number[] {
  return Array.from({ length: processes }, (_, index) => node + index * BROKER_STEP)
}

/** The smallest `broker.processes` with which the node runs this broker. */
export function processesToRun(node: number, broker: number): number {
  return (broker - node) / BROKER_STEP + 1
}

/** Whether the node could run a broker with this id. */
export function isBrokerOf(node: number, broker: number): boolean {
  const index = (broker - node) / BROKER_STEP
  return Number.isInteger(index) && index >= 0 && index < MAX_PROCESSES
}

/**
 * The node of a broker, whether the broker runs or not. A node with the broker's own id comes first. If none of
 * `nodes` fits, the broker counts as a node of its own.
 */
export function nodeOfBroker(broker: number, nodes: readonly number[]): number {
  return nodes.includes(broker) ? broker : (nodes.find((node) => isBrokerOf(node, broker)) ?? broker)
}

/** A broker's port for the listener that has `port` in server.properties. 0 stays 0, which means any free port. */
export function portOfBroker(port: number, node: number, broker: number): number {
  return port === 0 ? 0 : port + broker - node
}

/** A broker's own log directory for one entry of `log.dirs`. */
export function directoryOfBroker(directory: string, node: number, broker: number): string {
  return broker === node ? directory : `${directory.replace(/\/+$/, '')}/broker.${broker}`
}

/** The id of the extra broker that owns a folder with this name. Undefined for other names. */
export function brokerOfFolder(name: string): number | undefined {
  const id = /^broker\.([1-9]\d{3,9})$/.exec(name)?.[1]
  return id === undefined ? undefined : Number(id)
}
