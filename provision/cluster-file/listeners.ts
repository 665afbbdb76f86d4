/**
 * Reads and checks the listeners of cluster.yaml, as pure functions. Every broker has a listener on 9092. These are additional
 * ones, for clients in another network or behind address translation. `listeners` names them, and each node's entry says what
 * differs there.
 */
import { isIP } from 'node:net'

import type { Checked, ClusterFile, ClusterNode } from './cluster-file.ts'
import { hostAndPort, partsOf } from '../operator/host-and-port.ts'
import type { NodeListener, PlannedNode } from './inventory.ts'
import type { ValuePath } from './yaml-source.ts'

/** How clients of a secure cluster log in. By default, with a password. `certificate` is mutual TLS. */
export type ListenerLogin = 'password' | 'certificate'

export interface ListenerSettings {
  /** The port on all nodes. */
  readonly port: number
  readonly login?: ListenerLogin
}

/** What differs on one node. */
export interface ListenerPlace {
  /** The address where the node listens. By default, the node's address. */
  readonly address?: string
  /** What clients connect to, with a port if that differs. By default, as for the node's first listener. */
  readonly advertised?: string
}

/** Names that brokers use themselves or will use. */
const RESERVED_NAMES = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL', 'CLIENTS', 'BROKERS', 'CONTROLLER']
export const RESERVED_PORTS: ReadonlyMap<number, string> = new Map([
  [22, 'sshd'],
  [2379, 'the quorum'],
  [2380, 'the quorum'],
  [9091, 'traffic between the brokers'],
  [9092, 'the listener that every broker has'],
  [9093, 'traffic between the nodes'],
])

/** Returns the listeners of one node, in the order of the file. `places` comes from the node's entry. */
export function listenersOf(
  listeners: ClusterFile['listeners'],
  node: Pick<PlannedNode, 'address' | 'hostName'>,
  places: ClusterNode['listeners'] = {},
): NodeListener[] {
  return Object.entries(listeners).map(([name, { port, ...rest }]) => {
    const { address = node.address, advertised } = places[name] ?? {}
    const told = advertised ?? (address === node.address ? (node.hostName ?? address) : address)
    const { host, port: toldPort = port } = partsOf(told)
    return { name, address, port, advertised: hostAndPort(host, toldPort), ...rest }
  })
}

/** Like listenersOf(), for a node's entry. On AWS its address is not known yet, but differs from all others. */
export function advertisedBy(node: ClusterNode, listeners: ClusterFile['listeners']): NodeListener[] {
  return listenersOf(listeners, { ...node, address: node.address ?? `node-${node.id}` }, node.listeners)
}

/** The port of metrics.listener. 0 if the settings name none. */
export function metricsPortOf(settings: Checked['broker']['settings']): number {
  return Number(/:(\d+)$/.exec(String(settings['metrics.listener']))?.[1] ?? 0)
}

type Report = (path: ValuePath, message: string) => void

/** Checks the rules that a schema cannot express. */
export function checkListeners({ listeners, nodes, broker }: Checked, report: Report): void {
  const names = Object.keys(listeners)
  const metricsPort = metricsPortOf(broker.settings)
  for (const [index, name] of names.entries()) {
    const { port } = listeners[name]!
    const twin = names.slice(0, index).find((other) => listeners[other]!.port === port)
    const holder = twin ?? (port === metricsPort ? 'metrics.listener' : RESERVED_PORTS.get(port))
    if (holder !== undefined) report(['listeners', name, 'port'], `${port} is for ${holder}; choose another`)
    if (RESERVED_NAMES.includes(name)) {
      report(['listeners', name], 'that name is reserved for the brokers; choose another')
    }
  }
  const told = new Map<string, number>()
  for (const [index, node] of nodes.entries()) {
    const path = ['nodes', index, 'listeners']
    for (const [name, place] of Object.entries(node.listeners ?? {})) {
      if (names.includes(name)) checkPlace(place, [...path, name], report)
      else report([...path, name], `give it a port first, at the top: listeners: { ${name}: { port: 9094 } }`)
    }
    for (const { name, advertised } of advertisedBy(node, listeners)) {
      const key = `${name} ${advertised}`
      const twin = told.get(key)
      // Otherwise clients would confuse the two brokers.
      if (twin !== undefined)
        report(path, `${advertised} is the address of node ${twin}, too; each node needs its own`)
      told.set(key, node.id)
    }
  }
}

function checkPlace({ address, advertised }: ListenerPlace, path: ValuePath, report: Report): void {
  if (address !== undefined && isIP(address) === 0) {
    report([...path, 'address'], `${address} is not an IP address, on which the broker can listen`)
  }
  if (advertised !== undefined && !isReachable(advertised)) {
    report([...path, 'advertised'], `${advertised} is not an address or name that clients can connect to`)
  }
}

function isReachable(advertised: string): boolean {
  const { host, port = 1 } = partsOf(advertised)
  const isHost = isIP(host) !== 0 || /^[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/i.test(host)
  return isHost && port > 0 && port <= 65_535 && !['0.0.0.0', '::'].includes(host)
}
