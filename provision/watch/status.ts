/**
 * Builds the status of a cluster on hosts: the object that `status --json` prints and docs/status.md describes. Only
 * add fields. Never remove one or change its meaning.
 */
import type { UnsecuredClient } from '../../broker/security/unsecured-clients.ts'
import type { BucketStatus } from '../../diagnosis/bucket-problems.ts'
import type { ConnectStatus } from '../../diagnosis/connect-problems.ts'
import type { AppliedRun } from '../applied/record.ts'
import { mergeClients } from '../cluster/unsecured-clients.ts'
import { quorumLeader } from '../cluster/cluster-view.ts'
import { usedPercent, type DiskSpace } from '../commands/vitals.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import { bootstrapOf } from '../cluster-file/inventory.ts'
import { BROKER_UNIT, QUORUM_UNIT } from '../commands/host-layout.ts'
import { backupStatus, type BackupStatus } from './backup-problems.ts'
import { bucketOn } from './bucket.ts'
import { flawOf } from './data-disks.ts'
import { reportedQueues } from '../../diagnosis/console-problems.ts'
import type { QueueStatus } from '../../diagnosis/queue-problems.ts'
import { diagnose, reportersOf } from './diagnosis.ts'
import { lastRunOf, type ClusterFacts, type HostFacts, type NodeFacts } from './facts.ts'
import { isHealthy, type Finding } from '../../diagnosis/finding.ts'
import { gatherFacts } from './gather.ts'
import { brokersOn, nodeOf, type BrokerStatus } from './node-brokers.ts'
import { countPartitions } from './partition-problems.ts'
import type { PartitionCounts } from '../../diagnosis/partition-problems.ts'
import { clientPortsOf, type ClientPortStatus } from './port-problems.ts'
import { certificatesOn, modeInEffect } from './security-problems.ts'
import type { SecurityMode } from '../cluster-file/security.ts'
import { connectStatusOf } from './workers.ts'
import { mirrorStatusOf, servicesOf, type ServiceStatus } from './companions.ts'
import type { MirrorStatus } from '../../common/mirror.ts'

export interface HostsStatus extends PartitionCounts {
  readonly cluster: string
  /** True if there is no problem that deserves a warning. */
  readonly healthy: boolean
  readonly clusterId: string | null
  readonly bootstrap: readonly string[]
  /** The id of the broker that is the controller. */
  readonly controller: number | null
  /** The node of that broker. */
  readonly controllerNode: number | null
  readonly quorum: QuorumStatus
  readonly security: SecurityStatus
  readonly nodes: readonly NodeStatus[]
  /** Null if the quorum does not answer. */
  readonly clientPorts: readonly ClientPortStatus[] | null
  /** The services beside broker and quorum. */
  readonly services?: readonly ServiceStatus[]
  /** Only with a mirror. Null if no node's mirror tells its status. */
  readonly mirror?: MirrorStatus | null | undefined
  /** Null if no host shows a worker of Connect. */
  readonly connect: ConnectStatus | null
  /** Only if there are share groups, and a console reports them. The largest backlog comes first. */
  readonly queues?: readonly QueueStatus[]
  /** What was applied last. Null if no host has a record of that. */
  readonly lastRun: AppliedRun | null
  /** Null if no host can be reached. */
  readonly backups: BackupStatus | null
  /** Only with a bucket. */
  readonly bucket?: BucketStatus
  /** The number of changes that `apply` would make. Null if this was not checked. */
  readonly drift: number | null
  /** Descriptions of all problems. `findings` has their kinds, which `doctor` can explain. */
  readonly problems: readonly string[]
  readonly findings: readonly Pick<Finding, 'kind' | 'severity' | 'node'>[]
}

export interface SecurityStatus {
  /** The most open mode of all brokers. Null if no host shows one. */
  readonly mode: SecurityMode | null
  /** The clients without TLS or login in the last 24 hours, the latest first. Null unless the mode is `optional`. */
  readonly unsecuredClients: readonly UnsecuredClient[] | null
  /** The nodes whose clients are missing from that list. */
  readonly unreadNodes: readonly number[]
}

export interface QuorumStatus {
  /** The node whose member leads the quorum. Null if there is no leader. */
  readonly leader: number | null
  readonly members: readonly MemberStatus[]
}

export interface MemberStatus {
  readonly node: number
  readonly healthy: boolean
  /** Null if the member does not answer. This holds for the next three fields, too. */
  readonly version: string | null
  readonly dbBytes: number | null
  readonly dbInUseBytes: number | null
  readonly quotaBytes: number | null
  /** The member's alarms and errors, in etcd's words. */
  readonly errors: readonly string[]
}

export interface NodeStatus {
  readonly id: number
  readonly name: string
  readonly address: string
  /** systemd's state: active, failed, inactive, … "unreachable" if the host cannot be reached. */
  readonly quorum: string
  readonly broker: string
  /** How often systemd has restarted the services after a failure. */
  readonly restarts: { readonly quorum: number; readonly broker: number } | null
  /** True if the node's first broker is registered in the quorum. */
  readonly registered: boolean
  /** The first broker comes first. */
  readonly brokers: readonly BrokerStatus[]
  /** The sums over `brokers`. Null if the quorum does not answer. */
  readonly leads: number | null
  readonly replicas: number | null
  /** This field and all below it are null if the host cannot be reached. */
  readonly release: string | null
  /** The version of that release, such as 0.5.0. */
  readonly version: string | null
  readonly disk: DiskStatus | null
  /** Only if the node has several data disks. `disk` is then the fullest one, with the growth of all together. */
  readonly disks?: readonly DataDiskStatus[]
  /** The host's clock minus the clock of this machine, exact to half a round trip. */
  readonly clockOffsetMs: number | null
  /** Days until the first certificate expires. Also null if there is no certificate. */
  readonly certificateDays: number | null
}

/** The file system of the logs. */
export interface DiskStatus {
  readonly totalMiB: number
  readonly freeMiB: number
  readonly usedPercent: number
  /** The space that the broker keeps free. */
  readonly reserveMiB: number
  /** Null if the growth is unknown. */
  readonly growsMiBPerDay: number | null
  /** Null if it takes more than a year, or if the growth is unknown. */
  readonly daysUntilReserve: number | null
}

export interface DataDiskStatus extends Omit<DiskStatus, 'growsMiBPerDay' | 'daysUntilReserve'> {
  readonly folder: string
  readonly replicas: number
  /** Why the brokers do not use the disk: "not mounted", "read-only", "not readable" or "offline". Null if they do. */
  readonly flaw: string | null
}

export interface StatusOptions {
  /** Counts what `apply` would change. Without it, `drift` is null. */
  readonly countDrift?: () => Promise<number>
}

/**
 * Findings that only `doctor` reports. Some describe the past, so they explain a problem but not the present state.
 * Others may be intended.
 */
const OF_DOCTOR = new Set([
  'quorum-slow',
  'quorum-went-back',
  'clock-jumped',
  'release-old',
  'kafka-is-root',
  'open-to-internet',
  'client-tls-fails',
  'client-login-fails',
  'client-refused',
])
const MIB = 2 ** 20
const DAY_MS = 86_400_000

/** Works even if hosts cannot be reached. Changes nothing and takes no lock. */
export async function hostsStatus(
  target: HostsTarget,
  { countDrift }: StatusOptions = {},
): Promise<HostsStatus> {
  const facts = await gatherFacts(target)
  const everyHost = facts.nodes.every(({ host }) => host !== undefined)
  const drift = countDrift === undefined || !everyHost ? null : await countDrift()
  return statusFrom(facts, bootstrapOf(target.inventory), drift)
}

export function statusFrom(
  facts: ClusterFacts,
  bootstrap: readonly string[],
  drift: number | null,
): HostsStatus {
  const { cluster, view, nodes } = facts
  const findings = diagnose({ ...facts, drift }).filter(({ kind }) => !OF_DOCTOR.has(kind))
  const image = view?.image
  const queues = reportedQueues(reportersOf(facts))
  return {
    cluster,
    healthy: isHealthy(findings),
    clusterId: image?.clusterId ?? null,
    bootstrap,
    controller: image?.controller?.brokerId ?? null,
    controllerNode: image?.controller === undefined ? null : nodeOf(image.controller.brokerId, facts),
    quorum: quorumStatus(facts),
    security: securityStatus(facts),
    nodes: nodes.map((node) => nodeStatus(node, facts)),
    ...checkedIn(facts),
    services: servicesOf(facts),
    mirror: mirrorStatusOf(facts),
    connect: connectStatusOf(facts),
    ...(queues?.length && { queues }),
    lastRun: lastRunOf(facts) ?? null,
    ...countPartitions(image, facts),
    drift,
    problems: findings.map(({ problem }) => problem),
    findings: findings.map(({ kind, severity, node }) => ({ kind, severity, node })),
  }
}

/** The fields that `doctor --json` has, too. */
export type Checked = Pick<HostsStatus, 'clientPorts' | 'backups' | 'bucket'>

export function checkedIn(facts: ClusterFacts): Checked {
  const bucket = bucketOn(facts)
  return {
    clientPorts: clientPortsOf(facts) ?? null,
    backups: backupStatus(facts) ?? null,
    ...(bucket && { bucket }),
  }
}

function securityStatus(facts: ClusterFacts): SecurityStatus {
  const mode = modeInEffect(facts) ?? null
  if (mode !== 'optional') return { mode, unsecuredClients: null, unreadNodes: [] }
  return {
    mode,
    unsecuredClients: mergeClients(facts.nodes.flatMap(({ host }) => host?.security.unsecured ?? [])),
    unreadNodes: facts.nodes.filter(({ host }) => host?.security.unsecured === undefined).map(({ id }) => id),
  }
}

function quorumStatus({ view }: ClusterFacts): QuorumStatus {
  if (view === undefined) return { leader: null, members: [] }
  const members = view.members.map(({ node, healthy, status }) => ({
    node,
    healthy,
    version: status?.version ?? null,
    dbBytes: status?.dbBytes ?? null,
    dbInUseBytes: status?.dbInUseBytes ?? null,
    quotaBytes: status === undefined || status.quotaBytes === 0 ? null : status.quotaBytes,
    errors: status?.errors ?? [],
  }))
  return { leader: quorumLeader(view) ?? null, members }
}

function nodeStatus(node: NodeFacts, facts: ClusterFacts): NodeStatus {
  const [{ id, name, address, host }, { view, nowMs }] = [node, facts]
  const brokers = brokersOn(node, facts)
  const sum = (count: 'leads' | 'replicas'): number | null =>
    view?.image === undefined ? null : brokers.reduce((total, broker) => total + broker[count]!, 0)
  const registered = view?.image?.brokers.has(id) === true
  const place = { id, name, address, registered, brokers, leads: sum('leads'), replicas: sum('replicas') }
  if (host === undefined) {
    const unknown = {
      restarts: null,
      release: null,
      version: null,
      disk: null,
      clockOffsetMs: null,
      certificateDays: null,
    }
    return { ...place, quorum: 'unreachable', broker: 'unreachable', ...unknown }
  }
  const [quorum, broker] = [host.units[QUORUM_UNIT], host.units[BROKER_UNIT]]
  const expires = certificatesOn(host).map(({ expiresMs }) => expiresMs)
  return {
    ...place,
    quorum: quorum.active,
    broker: broker.active,
    restarts: { quorum: quorum.restarts, broker: broker.restarts },
    release: host.vitals.release ?? null,
    version: host.version ?? null,
    disk: diskStatus(host),
    ...(host.disks !== undefined && {
      disks: host.disks.map((disk) => ({
        folder: disk.folder,
        ...spaceStatus(disk, disk.reserveBytes),
        replicas: disk.partitions.length,
        flaw: flawOf(disk, { ...node, host }, facts) ?? null,
      })),
    }),
    clockOffsetMs: Math.round(host.clock.clockOffsetMs),
    certificateDays: expires.length === 0 ? null : Math.floor((Math.min(...expires) - nowMs) / DAY_MS),
  }
}

function diskStatus({ vitals: { logs }, reserveBytes, forecast }: HostFacts): DiskStatus {
  return {
    ...spaceStatus(logs, reserveBytes),
    growsMiBPerDay: forecast === undefined ? null : Math.round(forecast.growsBytesPerDay / MIB),
    daysUntilReserve: forecast?.daysUntilReserve ?? null,
  }
}

function spaceStatus(
  logs: DiskSpace,
  reserveBytes: number,
): Omit<DiskStatus, 'growsMiBPerDay' | 'daysUntilReserve'> {
  const mib = (bytes: number): number => Math.floor(bytes / MIB)
  return {
    totalMiB: mib(logs.usedBytes + logs.freeBytes),
    freeMiB: mib(logs.freeBytes),
    usedPercent: usedPercent(logs),
    reserveMiB: mib(reserveBytes),
  }
}
