/** Changes the nodes' addresses in the settings files of a node, as pure functions. */
import { parseProperties } from '../../common/properties/properties-file.ts'
import { CONFIG_FILES, QUORUM_UNIT } from '../commands/host-layout.ts'
import {
  METRICS_LISTENER,
  metricsUrl,
  brokerAddresses,
  parseQuorumSettings,
  propertiesText,
  quorumAddresses,
  quorumText,
} from './plan.ts'
import type { NodePlan } from './plan.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { partsOf } from '../operator/host-and-port.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { protocolsOf, securityModeOf } from './security.ts'

type Texts = Pick<NodePlan, 'serverProperties' | 'quorumConfig'>

/**
 * Returns the node's settings with the present addresses of all nodes. Everything else stays as it is, and so does a text that
 * already has these addresses.
 */
export function withAddresses<T extends Texts>(
  texts: T,
  node: PlannedNode,
  nodes: readonly PlannedNode[],
): T {
  const properties = parseProperties(texts.serverProperties)
  const member = parseQuorumSettings(texts.quorumConfig)
  if (member === undefined) {
    throw new ProvisionError(
      `node ${node.id}: ${CONFIG_FILES[QUORUM_UNIT]} is not a valid settings file of etcd; correct it on the host first`,
    )
  }
  const isSecure = securityModeOf(properties) !== 'none'
  // A listener that is new in cluster.yaml has no security settings here. Only `apply` adds it.
  const listeners = (node.listeners ?? []).filter(
    ({ name }) => !isSecure || protocolsOf(properties).has(name),
  )
  const ofBroker = brokerAddresses({ ...node, listeners }, nodes, isSecure)
  const metrics = partsOf(properties.get(METRICS_LISTENER)?.replace('http://', '') ?? '')
  if (metrics.port !== undefined && metrics.host === listenAddress(properties))
    ofBroker.set(METRICS_LISTENER, metricsUrl(node.address, metrics.port))
  const ofMember = quorumAddresses(node, nodes)
  const isSame = [...ofBroker].every(([key, value]) => properties.get(key) === value)
  const isSameMember = Object.entries(ofMember).every(([key, value]) => member[key] === value)
  return {
    ...texts,
    serverProperties: isSame ? texts.serverProperties : propertiesText(new Map([...properties, ...ofBroker])),
    quorumConfig: isSameMember ? texts.quorumConfig : quorumText({ ...member, ...ofMember }),
  }
}

/**
 * Returns the address of a broker's first listener, at which others reach it. Undefined if it listens on no particular address.
 */
export function listenAddress(properties: ReadonlyMap<string, string>): string | undefined {
  return /^[^,]*?:\/\/\[?([^\],]+?)\]?:\d+(?:,|$)/.exec(properties.get('listeners') ?? '')?.[1]
}
