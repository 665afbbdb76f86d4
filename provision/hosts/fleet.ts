/** Connects to the hosts of a cluster for one command, and locks them if the command changes something. */
import path from 'node:path'
import process from 'node:process'
import { readFile } from 'node:fs/promises'

import { stringify } from 'yaml'

import { decodeText, withoutHashComments } from '../../common/runtime/text-file.ts'
import { operator } from './audit.ts'
import { parseClusterFile, type ClusterFile } from '../cluster-file/cluster-file.ts'
import { addedMetricsPort } from '../cluster-file/console.ts'
import { brokerSettingsOf } from '../cluster-file/security.ts'
import { GatheringHost } from '../ssh/gathering-host.ts'
import { connect, type ForwardingHost } from '../ssh/host.ts'
import { LoginRefused } from '../ssh/host-errors.ts'
import { endingAtOnce } from '../operator/interruption.ts'
import { DEFAULT_USER, type Inventory, type InventoryNode } from '../cluster-file/inventory.ts'
import { knownKeys, type KnownKeys } from '../ssh/known-hosts.ts'
import type { ClusterSettings } from '../plan/plan.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { throughSessionManager } from '../ssh/session-manager.ts'
import { sshConfigOf } from '../ssh/ssh-config.ts'
import { takeLock, type HostLock } from './lock.ts'
import type { Node } from './node.ts'
import { whileAnnounced } from './planned-work.ts'
import { plannedBucket } from '../plan/bucket.ts'

export interface HostsTarget {
  readonly inventory: Inventory
  /** If undefined, the defaults of a cluster file apply. */
  readonly clusterFile?: ClusterFile
}

/** The settings of the cluster file, or defaults if there is none. */
export function settingsOf({ inventory, clusterFile }: HostsTarget): ClusterFile {
  if (clusterFile === undefined) return defaultsFor(inventory)
  if (clusterFile.name === inventory.cluster) return clusterFile
  throw new ProvisionError(
    `the inventory is for the cluster ${inventory.cluster}, but ${path.basename(clusterFile.path)} is for ` +
      `${clusterFile.name}. Use two files of one cluster`,
  )
}

/** `trust` is the PEM of the trusted authorities. */
export function clusterSettings(
  { inventory }: HostsTarget,
  file: ClusterFile,
  trust: string,
  { security, processes }: Pick<ClusterSettings, 'security'> & { readonly processes: number },
): ClusterSettings {
  return {
    cluster: inventory.cluster,
    nodes: inventory.nodes,
    brokerSettings: brokerSettingsOf(file),
    processes,
    trust,
    security,
    bucket: plannedBucket(file, inventory),
    metricsPort: addedMetricsPort(file),
    memory: { brokerMiB: file.broker.memoryMiB, quorumMiB: file.quorum.memoryMiB },
  }
}

/** The node that `--node` names, or all nodes without that option. */
export function nodesMeant({ inventory }: HostsTarget, only: number | undefined): readonly InventoryNode[] {
  const { cluster, nodes } = inventory
  const meant = nodes.filter(({ id }) => only === undefined || id === only)
  if (meant.length > 0) return meant
  const ids = nodes.map(({ id }) => id).join(', ')
  throw new ProvisionError(`there is no node ${only}; the nodes of ${cluster} are ${ids}`)
}

/**
 * Connects to all hosts that can be reached. `failures` and `unreached` say why the others cannot be reached. Nodes in
 * `without` are not tried.
 */
export async function connectWherePossible(
  target: HostsTarget,
  without: readonly number[] = [],
): Promise<{ reached: Node[]; failures: string[]; unreached: ReadonlyMap<number, string> }> {
  const file = settingsOf(target)
  for (const id of without) nodesMeant(target, id)
  const nodes = target.inventory.nodes.filter(({ id }) => !without.includes(id))
  const attempts = await Promise.allSettled(nodes.map((node) => connectTo(node, file)))
  const unreached = new Map(
    attempts.flatMap((attempt, index): [number, string][] =>
      attempt.status === 'rejected' ? [[nodes[index]!.id, messageOf(attempt.reason)]] : [],
    ),
  )
  return {
    reached: attempts.flatMap((attempt) => (attempt.status === 'fulfilled' ? [attempt.value] : [])),
    failures: [...unreached.values()],
    unreached,
  }
}

export function disconnect(nodes: readonly Node[]): void {
  for (const { host } of nodes) host.close()
}

/**
 * Locks all these hosts while `work` runs. `work` must call `assertLocked` before each change; it throws once a lock is
 * lost. Other runs then print "apply by ann@desk (pid 812) since …".
 */
export async function whileLocked<T>(
  nodes: readonly Node[],
  verb: string,
  work: (assertLocked: () => void) => Promise<T>,
): Promise<T> {
  const locks: HostLock[] = []
  const owner = `${verb} by ${operator()} (pid ${process.pid}) since ${new Date().toISOString()}`
  const assertLocked = (): void => {
    const lost = locks.find((lock) => !lock.isHeld())
    if (lost === undefined) return
    throw new ProvisionError(
      `${lost.name}: the lock is lost, because the host heard nothing from this run for too long. Nothing more was changed. Run it again.`,
    )
  }
  try {
    await takeLocks(nodes, owner, locks)
    return await endingAtOnce(() => whileAnnounced(nodes, verb, () => work(assertLocked)))
  } finally {
    await Promise.all(locks.map((lock) => lock.release()))
  }
}

/**
 * Locks the first node before all others. If two runs compete, the one that has this lock also gets the rest. Adds each
 * lock to `locks`, even if a later one is refused.
 */
async function takeLocks(
  [first, ...others]: readonly Node[],
  owner: string,
  locks: HostLock[],
): Promise<void> {
  if (first === undefined) return
  locks.push(await takeLock(first, owner))
  const taken = await Promise.allSettled(others.map((node) => takeLock(node, owner)))
  locks.push(...taken.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])))
  const refused = taken.find((one) => one.status === 'rejected')
  if (refused !== undefined) throw refused.reason
}

export async function connectTo(inventory: InventoryNode, file: ClusterFile): Promise<Node> {
  return { inventory, host: new GatheringHost(await connectForStreams(inventory, file)) }
}

/** Connects to one host. Rejects with an error that says what the operator can do. */
export async function connectForStreams(
  inventory: InventoryNode,
  file: ClusterFile,
): Promise<ForwardingHost> {
  const { id, name, sshHost, sshPort, sshUser } = inventory
  const config = sshConfigOf(sshHost, { user: sshUser, port: sshPort })
  const { hostName: host, port, knownAs, proxy, agentSocket, identityFiles: otherFiles } = config
  const direct = { name: `node ${id} (${name})`, host, port, user: sshUser, knownAs, proxy }
  const address = file.aws === undefined ? direct : throughSessionManager(direct, file.aws.region)
  const credentials = { identityFile: file.ssh.identityFile, otherFiles, agentSocket }
  const known = await knownKeysOf(inventory, file)
  return connect(address, credentials, known).catch((error: unknown) => {
    // The user in ~/.ssh/config may be meant for other machines, so try the default user as well.
    const isNamed = file.ssh.user !== undefined || sshUser === DEFAULT_USER
    if (isNamed || !(error instanceof LoginRefused)) throw error
    return connect({ ...address, user: DEFAULT_USER }, credentials, known).catch(() => {
      throw error
    })
  })
}

/**
 * The host keys that are accepted for a node: those in the inventory, or else those in known_hosts. A key that
 * known_hosts marks as revoked is always refused.
 */
export async function knownKeysOf(
  { hostKeys, sshHost, sshPort }: Pick<InventoryNode, 'hostKeys' | 'sshHost' | 'sshPort'>,
  { ssh, path: clusterFile }: Pick<ClusterFile, 'ssh' | 'path'>,
): Promise<KnownKeys> {
  const { knownAs, globalKnownHosts } = sshConfigOf(sshHost, { port: sshPort })
  const files = [ssh.knownHosts, ...globalKnownHosts]
  const texts = await Promise.all(files.map(readKnownHosts))
  const known = knownKeys(texts.join('\n'), knownAs.host, knownAs.port)
  return hostKeys.length > 0
    ? { accepted: hostKeys, revoked: known.revoked, files: [clusterFile] }
    : { ...known, files }
}

async function readKnownHosts(file: string): Promise<string> {
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return Buffer.alloc(0)
    throw new ProvisionError(`${file} cannot be read: ${error.message}`)
  })
  return decodeText(bytes, file, withoutHashComments)
}

function defaultsFor({ cluster, nodes }: Inventory): ClusterFile {
  const text = stringify({ name: cluster, nodes: nodes.map(({ id, address }) => ({ id, address })) })
  return parseClusterFile(text, path.resolve('cluster.yaml'))
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
