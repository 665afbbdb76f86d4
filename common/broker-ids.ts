/** The ids and ports of the brokers of one node: node 2 runs the brokers 2, 1002 and 2002 on the ports 9092, 10092 and 11092. */

/** How far apart the ids of a node's brokers are, and their ports. */
export const BROKER_STEP = 1000
export const MAX_PROCESSES = 16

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
