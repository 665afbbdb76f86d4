/**
 * Checks whether a host can run a broker. Changes nothing. A finding stops provisioning, unless its kind can be
 * accepted and cluster.yaml lists it under `accept`.
 */
import { clockProblems, type ClockOffset } from '../../diagnosis/clock-problems.ts'
import { metricsPortOf } from '../cluster-file/listeners.ts'
import { portsOfBrokers } from '../cluster-file/processes.ts'
import { publicAddresses } from '../cluster-file/public-address.ts'
import { disksOf } from '../commands/data-disks.ts'
import { askFacts, askTime, parseFacts, type Facts } from '../commands/facts.ts'
import type { AcceptedFinding } from '../cluster-file/cluster-file.ts'
import type { Host } from '../ssh/host.ts'
import { BROKER_UNIT, LOG_FOLDER, PORTS, QUORUM_UNIT } from '../commands/host-layout.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import type { Architecture } from '../commands/facts.ts'
import { reserveBytes } from '../plan/reserve-bytes.ts'
import { diskState } from './leaving-disks.ts'
import type { Node } from '../hosts/node.ts'
import type { CompanionPort } from '../cluster-file/companions/list.ts'
import { SYSTEM_MEMORY_MIB, memoryText, type NodeMemory } from '../cluster-file/companions/memory.ts'

export type ShortcomingKind = AcceptedFinding | 'architecture' | 'glibc' | 'systemd' | 'ports'

export interface Shortcoming {
  readonly kind: ShortcomingKind
  readonly text: string
}

/** A host's facts, and its clock compared with the clock of this machine. */
export interface Surveyed extends Facts, ClockOffset, NewDisks {}

interface NewDisks {
  /** The data disks after the first that no broker has used yet. */
  readonly newDisks?: readonly { readonly device: string; readonly sizeMiB: number }[]
  /** The first data disk, while it is not mounted. The folder of the logs is then still on the system disk. */
  readonly unmountedDisk?: { readonly device: string; readonly sizeMiB: number }
}

export interface Wanted extends NodeMemory {
  readonly companionPorts?: readonly CompanionPort[]
  /** The brokers' settings. They decide how much of a disk stays free. */
  readonly settings?: Readonly<Record<string, string>>
  /** The names that brokers will advertise. */
  readonly names: readonly WantedName[]
  /** The ports of further listeners, besides 9092. */
  readonly brokerPorts?: readonly number[]
  /** How many brokers the host will run. Default: 1. */
  readonly processes?: number
}

export interface WantedName {
  /** The id of the node. */
  readonly id: number
  readonly hostName: string
  readonly address: string
}

const MIB = 2 ** 20
const SYSTEMS = ['ubuntu 22.04', 'ubuntu 24.04', 'ubuntu 26.04', 'debian 12', 'debian 13']
const CORES = 8
export const FREE_DISK_MIB = 10 * 1024
/** Needed in addition to the space that brokers keep free. */
const FREE_FOR_RECORDS_MIB = 1024
const GLIBC = '2.28'
const SYSTEMD = 247
const CLOCK_PROBES = 3
/** If the possible error is below this, the clock is not read again. */
const CLOCK_ERROR_MS = 100

export async function survey(node: Node, { names }: Pick<Wanted, 'names'>): Promise<Surveyed> {
  const { host, inventory } = node
  const [first, ...further] = disksOf(inventory)
  const hostNames = names.map(({ hostName }) => hostName)
  const [{ stdout }, clock, firstState, ...disks] = await Promise.all([
    host.run(
      askFacts(
        LOG_FOLDER,
        hostNames,
        further.map(({ folder }) => folder),
      ),
    ),
    clockOffset(host),
    first && diskState(node, first.folder, first.device),
    ...further.map(({ folder, device }) => diskState(node, folder, device)),
  ])
  const newDisks = disks.flatMap(({ hasServed, deviceBytes }, index) =>
    hasServed || deviceBytes === undefined
      ? []
      : [{ device: further[index]!.device, sizeMiB: Math.floor(deviceBytes / MIB) }],
  )
  const unmountedBytes = firstState?.flaw === 'not mounted' ? firstState.deviceBytes : undefined
  return {
    ...parseFacts(stdout),
    ...clock,
    ...(newDisks.length > 0 && { newDisks }),
    ...(unmountedBytes !== undefined && {
      unmountedDisk: { device: first!.device, sizeMiB: Math.floor(unmountedBytes / MIB) },
    }),
  }
}

/** Returns the problems of one host. */
export function findings(facts: Facts & NewDisks, wanted: Wanted): Shortcoming[] {
  const found: Shortcoming[] = []
  const report = (kind: ShortcomingKind, text: string): void => void found.push({ kind, text })
  if (!SYSTEMS.includes(facts.os)) report('os', `runs ${facts.os}; brokerkit supports ${SYSTEMS.join(', ')}`)
  if (facts.architecture === undefined)
    report('architecture', `is a ${facts.machine}; x86_64 or aarch64 is needed`)
  if (facts.cores < CORES) report('cores', `has ${facts.cores} cores; ${CORES} are needed`)
  if (facts.memoryMiB < wanted.memoryMiB + SYSTEM_MEMORY_MIB) {
    report(
      'memory',
      `has ${facts.memoryMiB} MiB of memory; ${memoryText(wanted)}. Lower a memoryMiB in cluster.yaml`,
    )
  }
  const { unmountedDisk } = facts
  // A node that already has records may have a fuller disk. `doctor` watches it.
  const { reserveMiB, leastMiB } = roomNeeded(unmountedDisk?.sizeMiB ?? facts.diskMiB, wanted)
  const freeMiB = unmountedDisk?.sizeMiB ?? facts.freeDiskMiB
  if (!facts.hasServed && freeMiB < leastMiB) {
    report(
      'disk',
      `has ${freeMiB} MiB free for ${LOG_FOLDER}${unmountedDisk ? ` on ${unmountedDisk.device}` : ''}; at least ${leastMiB} are needed, and the broker keeps ${reserveMiB} of them free`,
    )
  }
  for (const { device, sizeMiB } of facts.newDisks ?? []) {
    const needed = roomNeeded(sizeMiB, wanted).leastMiB
    if (sizeMiB < needed)
      report('disk', `has only ${sizeMiB} MiB on ${device} (dataDevices); at least ${needed} are needed`)
  }
  if (facts.glibc === undefined || isOlder(facts.glibc, GLIBC)) {
    report(
      'glibc',
      `has ${facts.glibc === undefined ? 'no glibc' : `glibc ${facts.glibc}`}; Node.js needs ${GLIBC}`,
    )
  }
  if (facts.systemd === undefined || facts.systemd < SYSTEMD) {
    report(
      'systemd',
      `has ${facts.systemd === undefined ? 'another init' : `systemd ${facts.systemd}`}; systemd ${SYSTEMD} is needed`,
    )
  }
  return [...found, ...portFindings(facts, wanted), ...nameFindings(facts, wanted.names)]
}

function roomNeeded(diskMiB: number, { settings = {} }: Wanted): Record<'reserveMiB' | 'leastMiB', number> {
  const reserveMiB = Math.ceil(reserveBytes(Object.entries(settings), diskMiB * MIB) / MIB)
  return { reserveMiB, leastMiB: Math.max(FREE_DISK_MIB, reserveMiB + FREE_FOR_RECORDS_MIB) }
}

/** Reports a node that listens on a public address. That matters while clients need no login. */
export function internetFinding(node: PlannedNode): Shortcoming | undefined {
  const addresses = publicAddresses(node)
  if (addresses.length === 0) return undefined
  return {
    kind: 'public',
    text:
      `listens on a public address (${addresses.join(', ')}). Without a firewall, anyone on the internet can read, change and delete all records. ` +
      'Give the node a private address, or let a firewall admit only your own clients and confirm that in cluster.yaml',
  }
}

/**
 * Brokers and clients connect by these names. If a name leads elsewhere, replicas cannot follow and clients cannot
 * connect.
 */
function nameFindings({ names }: Facts, wanted: readonly WantedName[]): Shortcoming[] {
  return wanted.flatMap(({ id, hostName, address }) => {
    const addresses = names.find(({ name }) => name === hostName)?.addresses ?? []
    if (addresses.includes(address)) return []
    const text =
      addresses.length === 0
        ? `cannot resolve ${hostName}, which the broker of node ${id} advertises for ${address}; does the DNS record exist, and does this host's DNS work?`
        : `resolves ${hostName} to ${addresses.join(', ')}, but node ${id} has ${address}; correct the DNS record (or /etc/hosts there)`
    return [{ kind: 'names' as const, text }]
  })
}

/** Reports hosts whose clocks differ, because timestamps, retention and logs would not agree. */
export function clockFinding(surveyed: ReadonlyMap<string, ClockOffset>): Shortcoming | undefined {
  const [problem] = clockProblems(surveyed)
  return problem && { kind: 'clock', text: problem.text }
}

export function isAccepted(finding: Shortcoming, accepted: readonly AcceptedFinding[]): boolean {
  return accepted.some((kind) => kind === finding.kind)
}

/** The architecture of a host that has passed the checks. */
export function architectureOf(facts: Facts): Architecture {
  if (facts.architecture === undefined) throw new Error(`no release for a ${facts.machine}`)
  return facts.architecture
}

function portFindings(
  facts: Facts,
  { brokerPorts = [], processes = 1, settings = {}, companionPorts = [] }: Wanted,
): Shortcoming[] {
  const first = [...PORTS[BROKER_UNIT], ...brokerPorts]
  const extra = [...first, metricsPortOf(settings)].flatMap((port) =>
    port === 0 ? [] : portsOfBrokers(port, processes).slice(1),
  )
  const ours = [
    ...first.map((port) => ({ unit: BROKER_UNIT, port, role: 'the broker' })),
    ...extra.map((port) => ({
      unit: BROKER_UNIT,
      port,
      role: `one of its ${processes} brokers (broker.processes)`,
    })),
    ...PORTS[QUORUM_UNIT].map((port) => ({ unit: QUORUM_UNIT, port, role: 'the quorum' })),
    ...companionPorts.map(({ companion: { unit }, port, use, key }) => ({
      unit,
      port,
      role: key === undefined ? use : `${use} (${key.join('.')})`,
    })),
  ]
  return ours.flatMap(({ unit, port, role }) => {
    const holder = facts.listeners.find((listener) => listener.port === port && listener.unit !== unit)
    if (holder === undefined) return []
    const process = `${holder.process}${holder.pid === undefined ? '' : ` (pid ${holder.pid})`}`
    return [{ kind: 'ports' as const, text: `has port ${port} taken by ${process}; ${role} needs it` }]
  })
}

/**
 * Uses the probe with the shortest round trip, because it is the most exact. Stops after the first one that is exact
 * enough.
 */
export async function clockOffset(host: Host): Promise<ClockOffset> {
  let best = { clockOffsetMs: 0, clockErrorMs: Infinity }
  for (let probe = 0; probe < CLOCK_PROBES && best.clockErrorMs > CLOCK_ERROR_MS; probe++) {
    const before = Date.now()
    const theirs = Number((await host.run(askTime())).stdout)
    const after = Date.now()
    const clockErrorMs = (after - before) / 2 + 1
    if (clockErrorMs < best.clockErrorMs)
      best = { clockOffsetMs: theirs - (before + after) / 2, clockErrorMs }
  }
  return best
}

function isOlder(version: string, than: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const [thanMajor = 0, thanMinor = 0] = than.split('.').map(Number)
  return major < thanMajor || (major === thanMajor && minor < thanMinor)
}
