/**
 * Computes what each node of a cluster must have: from cluster.yaml and the inventory to the text of its files. The
 * functions are pure. Steps compare their results with the hosts.
 */
import { createHash } from 'node:crypto'
import { isIP } from 'node:net'

import { isMap, parseDocument } from 'yaml'

import { formatProperties, parseProperties } from '../../common/properties/properties-file.ts'
import { ETCD_SETTINGS } from '../../broker/metadata/drivers/etcd-settings.ts'
import { sealed } from '../commands/certificates.ts'
import { disksOf, logFoldersOf, mountUnitOf } from '../commands/data-disks.ts'
import { UNIT_FOLDER } from '../commands/units.ts'
import {
  BACKUP_FOLDER,
  BROKERS_PORT,
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CONFIG_FILES,
  HOME,
  QUORUM_FOLDER,
  QUORUM_UNIT,
  USER,
  memberName,
  type Unit,
  type UnitTexts,
} from '../commands/host-layout.ts'
import type { NodeListener, PlannedNode } from '../cluster-file/inventory.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { BuiltRelease } from '../release/release.ts'
import { render } from './render.ts'
import {
  BROKERS,
  CLIENTS,
  PROTOCOL_MAP,
  securityModeOf,
  securityProperties,
  type SecuritySettings,
} from './security.ts'
import type { SecurityMode } from '../cluster-file/security.ts'

export const PROCESSES = 'broker.processes'
export const METRICS_LISTENER = 'metrics.listener'

export interface ClusterSettings {
  readonly cluster: string
  readonly nodes: readonly PlannedNode[]
  /** Settings for every broker's server.properties. They override the defaults of a provisioned cluster. */
  readonly brokerSettings: Readonly<Record<string, string>>
  /** How many brokers each node runs. Default: 1. */
  readonly processes?: number
  readonly memory: Memory
  /** PEM certificates of the authorities that quorum members and brokers trust. */
  readonly trust: string
  /** Undefined for a cluster without security. */
  readonly security?: SecuritySettings | undefined
  /** If set, each node serves its brokers' metrics from this port of its address. */
  readonly metricsPort?: number | undefined
  /** The bucket.* settings. */
  readonly bucket?: Readonly<Record<string, string>> | undefined
}

/** The memory limit of each service on a node. The brokers of a node share theirs. */
export interface Memory {
  readonly brokerMiB: number
  readonly quorumMiB: number
}

export interface NodePlan {
  readonly node: PlannedNode
  readonly serverProperties: string
  /** The settings that `serverProperties` has. */
  readonly settings: ReadonlyMap<string, string>
  /** The keys that count now, and that an earlier release will ignore. */
  readonly ignored?: readonly string[]
  /** JSON, which etcd reads as YAML. */
  readonly quorumConfig: string
  readonly units: UnitTexts
  /**
   * These digests are in the environment of the processes. They show with which release, unit and memory limit a
   * process was started.
   */
  readonly digests: Readonly<Record<Unit, string>>
  /** The SHA-256, by path, of each file with which a unit's process must have been started. */
  readonly startsWith: Readonly<Record<Unit, ReadonlyMap<string, string>>>
}

/** Returns the plan of one node for a release. `templates` are the files in systemd/. */
export function planNode(
  node: PlannedNode,
  settings: ClusterSettings,
  release: Pick<BuiltRelease, 'id' | 'etcdSha256'>,
  templates: UnitTexts,
): NodePlan {
  const serverProperties = propertiesOf(node, settings)
  const quorumConfig = quorumText(quorumSettings(node, settings))
  const { brokerMiB, quorumMiB } = settings.memory
  const digests = {
    [QUORUM_UNIT]: digest(release.etcdSha256, templates[QUORUM_UNIT], String(quorumMiB)),
    [BROKER_UNIT]: digest(release.id, templates[BROKER_UNIT], String(brokerMiB)),
  }
  const common = { cluster: settings.cluster, user: USER, home: HOME }
  const folders = logFoldersOf(node)
  const units = {
    [QUORUM_UNIT]: render(QUORUM_UNIT, templates[QUORUM_UNIT], {
      ...common,
      dataFolder: QUORUM_FOLDER,
      digest: digests[QUORUM_UNIT],
      ...memoryFields(quorumMiB),
    }),
    [BROKER_UNIT]: render(BROKER_UNIT, templates[BROKER_UNIT], {
      ...common,
      nodeId: node.id,
      dataFolder: folders,
      mountUnit: folders.map((folder) => mountUnitOf(folder)),
      dataMount: disksOf(node).length === 0 ? '/' : folders,
      hidden: [QUORUM_FOLDER, BACKUP_FOLDER, CERTIFICATE_FILES[QUORUM_UNIT]]
        .map((place) => `-${place}`)
        .join(' '),
      digest: digests[BROKER_UNIT],
      ...memoryFields(brokerMiB, settings.processes),
    }),
  }
  return planFromTexts(node, { serverProperties, quorumConfig, units }, settings.trust)
}

export function plannedMode({ serverProperties }: Pick<NodePlan, 'serverProperties'>): SecurityMode {
  return securityModeOf(parseProperties(serverProperties))
}

/** How many brokers a node with these settings runs. The kit always writes a number, so anything else counts as 1. */
export function processesOf(settings: ReadonlyMap<string, string>): number {
  const text = settings.get(PROCESSES)?.trim() ?? ''
  return /^[1-9]\d?$/.test(text) ? Number(text) : 1
}

/** The text of a node's server.properties. */
export function propertiesOf(node: PlannedNode, settings: ClusterSettings): string {
  return propertiesText(brokerProperties(node, settings))
}

/**
 * Returns a plan from existing settings and units, for example from the files that a host kept of an earlier release.
 * `trust` is the PEM of the authorities, if the plan includes them.
 */
export function planFromTexts(
  node: PlannedNode,
  texts: Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>,
  trust?: string,
): NodePlan {
  const { serverProperties, quorumConfig, units } = texts
  const digestIn = (text: string): string => /^Environment=BROKERKIT_DIGEST=(\S+)$/m.exec(text)?.[1] ?? ''
  return {
    ...texts,
    node,
    settings: parseProperties(serverProperties),
    digests: { [QUORUM_UNIT]: digestIn(units[QUORUM_UNIT]), [BROKER_UNIT]: digestIn(units[BROKER_UNIT]) },
    startsWith: {
      // etcd reads its own certificate for each connection, but the trusted authorities only when it starts.
      [QUORUM_UNIT]: new Map([
        ...filesOf(QUORUM_UNIT, quorumConfig, units[QUORUM_UNIT]),
        ...(trust === undefined ? [] : [[CERTIFICATE_FILES.trust, sha256(sealed(trust))] as const]),
      ]),
      [BROKER_UNIT]: filesOf(BROKER_UNIT, serverProperties, units[BROKER_UNIT]),
    },
  }
}

function filesOf(unit: Unit, config: string, text: string): ReadonlyMap<string, string> {
  return new Map([
    [CONFIG_FILES[unit], sha256(config)],
    [`${UNIT_FOLDER}/${unit}`, sha256(text)],
  ])
}

/**
 * A broker's settings. Some follow from its node. The others have safe defaults, which the operator's settings
 * override.
 */
export function brokerProperties(node: PlannedNode, settings: ClusterSettings): Map<string, string> {
  const { processes = 1, metricsPort } = settings
  const count = settings.nodes.length
  const replicas = String(Math.min(3, count))
  const place = new Map([
    ['node.id', String(node.id)],
    ...(processes === 1 ? [] : [[PROCESSES, String(processes)] as const]),
    ...brokerAddresses(node, settings.nodes, settings.security !== undefined),
    ['quorum.ssl.client.enable', 'true'],
    ['quorum.ssl.truststore.location', CERTIFICATE_FILES.trust],
    ['quorum.ssl.keystore.location', CERTIFICATE_FILES[BROKER_UNIT]],
    ['log.dirs', logFoldersOf(node).join()],
    ...(node.rack === undefined ? [] : [['broker.rack', node.rack] as const]),
    ...(metricsPort === undefined
      ? []
      : [[METRICS_LISTENER, metricsUrl(node.address, metricsPort)] as const]),
  ])
  const inSync = count >= 3 ? '2' : '1'
  const defaults = new Map([
    ['delete.topic.enable', 'true'],
    ['default.replication.factor', replicas],
    ['min.insync.replicas', inSync],
    ['offsets.topic.replication.factor', replicas],
    ['transaction.state.log.replication.factor', replicas],
    ['transaction.state.log.min.isr', inSync],
  ])
  for (const key of Object.keys(settings.brokerSettings)) {
    if (!place.has(key)) continue
    throw new ProvisionError(
      `cluster.yaml: broker.settings: ${key} cannot be set here: each node gets its own value from the list of nodes`,
    )
  }
  return new Map([
    ...place,
    ...defaults,
    ...Object.entries(settings.brokerSettings),
    ...securityLines(settings),
    ...Object.entries(settings.bucket ?? {}),
  ])
}

/** The operator may choose the mechanisms. All other lines belong to the kit. */
function securityLines({ cluster, security, brokerSettings }: ClusterSettings): Map<string, string> {
  if (security === undefined) return new Map()
  if (brokerSettings['metrics.listener']?.endsWith(`:${BROKERS_PORT}`) === true) {
    throw new ProvisionError(
      `cluster.yaml: broker.settings: metrics.listener needs another port. Secure brokers replicate through port ${BROKERS_PORT}`,
    )
  }
  const lines = securityProperties(cluster, security)
  for (const key of Object.keys(brokerSettings)) {
    if (key === 'sasl.enabled.mechanisms') lines.delete(key)
    if (!lines.has(key)) continue
    throw new ProvisionError(
      `cluster.yaml: broker.settings: ${key} cannot be set on a secure cluster. Remove it. The keys tls, oauth and listeners set it`,
    )
  }
  return lines
}

/** The broker settings that follow from the addresses of the nodes. */
export function brokerAddresses(
  node: PlannedNode,
  nodes: readonly PlannedNode[],
  isSecure = false,
): Map<string, string> {
  const others = node.listeners ?? []
  const own = (name: string, port: number): NodeListener => {
    return { name, port, address: node.address, advertised: hostAndPort(node.hostName ?? node.address, port) }
  }
  const all = isSecure
    ? [own(CLIENTS, 9092), ...others, own(BROKERS, BROKERS_PORT)]
    : [own('PLAINTEXT', 9092), ...others]
  const protocols = all.map(({ name }) => `${name}:PLAINTEXT`).join(',')
  return new Map([
    ['listeners', all.map(({ name, address, port }) => `${name}://${hostAndPort(address, port)}`).join(',')],
    ['advertised.listeners', all.map(({ name, advertised }) => `${name}://${advertised}`).join(',')],
    ...(isSecure || others.length === 0 ? [] : [[PROTOCOL_MAP, protocols] as const]),
    ['quorum.connect', nodes.map(({ address }) => hostAndPort(address, 2379)).join(',')],
  ])
}

/** The settings of a quorum member that follow from the addresses of the nodes. */
export function quorumAddresses(node: PlannedNode, nodes: readonly PlannedNode[]): Record<string, string> {
  return {
    'listen-client-urls': quorumUrl(node.address),
    'advertise-client-urls': quorumUrl(node.address),
    'listen-peer-urls': peerUrl(node.address),
    'initial-advertise-peer-urls': peerUrl(node.address),
    'initial-cluster': nodes.map(({ id, address }) => `${memberName(id)}=${peerUrl(address)}`).join(','),
  }
}

export function metricsUrl(address: string, port: number): string {
  return `http://${hostAndPort(address, port)}`
}

/** The URL at which other members reach a node's quorum member. */
export function peerUrl(address: string): string {
  return `https://${hostAndPort(address, 2380)}`
}

/** The URL at which clients reach a node's quorum member. */
export function quorumUrl(address: string): string {
  return `https://${hostAndPort(address, 2379)}`
}

/**
 * etcd's settings. It listens only on the node's own address, because only nodes need it. Members show their
 * certificates, and require one from every client.
 */
export function quorumSettings(node: PlannedNode, settings: ClusterSettings): Record<string, unknown> {
  const security = {
    'cert-file': CERTIFICATE_FILES[QUORUM_UNIT],
    'key-file': CERTIFICATE_FILES[QUORUM_UNIT],
    'client-cert-auth': true,
    'trusted-ca-file': CERTIFICATE_FILES.trust,
  }
  for (const { id, address } of settings.nodes) {
    if (isIP(address) === 0) {
      throw new ProvisionError(`node ${id}: the quorum needs an IP address, and ${address} is not one`)
    }
  }
  return {
    name: memberName(node.id),
    'data-dir': QUORUM_FOLDER,
    ...quorumAddresses(node, settings.nodes),
    'initial-cluster-token': settings.cluster,
    'initial-cluster-state': 'new',
    'client-transport-security': security,
    // Behind address translation, a node connects from an address that is not in its certificate.
    'peer-transport-security': { ...security, 'skip-client-san-verification': true },
    // Below etcd's defaults (100 and 1,000). If the leaders of the quorum and of a partition are lost together, the
    // partition cannot get a new leader before the quorum has one.
    'heartbeat-interval': 50,
    'election-timeout': 300,
    ...ETCD_SETTINGS,
    'log-level': 'warn',
  }
}

/**
 * The heaps of a service's processes share 40 % of its memory. The rest is for buffers, code and page cache. From 90 %
 * on, the kernel reclaims pages. At 100 % it kills the service, if reclaiming did not help.
 */
function memoryFields(
  memoryMiB: number,
  processes = 1,
): Record<'heapMiB' | 'memoryHighMiB' | 'memoryMaxMiB', number> {
  return {
    heapMiB: Math.floor((memoryMiB * 0.4) / processes),
    memoryHighMiB: Math.floor(memoryMiB * 0.9),
    memoryMaxMiB: memoryMiB,
  }
}

/** The text of quorum.json. */
export function quorumText(settings: Readonly<Record<string, unknown>>): string {
  return `${JSON.stringify(settings, undefined, 2)}\n`
}

/**
 * Parses quorum.json as YAML, like etcd, because people may have edited it. Returns undefined if etcd could not read it
 * either.
 */
export function parseQuorumSettings(text: string): Readonly<Record<string, unknown>> | undefined {
  const document = parseDocument(text)
  return document.errors.length === 0 && isMap(document.contents)
    ? (document.toJS() as Record<string, unknown>)
    : undefined
}

/** The text of server.properties. */
export function propertiesText(properties: ReadonlyMap<string, string>): string {
  return `# Written by brokerkit from cluster.yaml; changes made here are overwritten by the next provisioning.\n${formatProperties(properties)}`
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function digest(...parts: readonly string[]): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(`${part.length}:${part}`)
  return hash.digest('hex').slice(0, 16)
}
