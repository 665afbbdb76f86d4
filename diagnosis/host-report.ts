/** What the timer of a host leaves for its console: those findings of `doctor` that the console cannot find itself. */
import type { Finding } from './finding.ts'
import type { Problem, ProblemKind } from './known-problems.ts'
import type { Software } from './software-problems.ts'

/** In memory, so that a full disk can be reported, and a boot leaves no old result. */
export const HOST_REPORT_FILE = '/run/brokerkit-check/result.json'
/** The `about` of findings on the disks of the quorum and of the operating system. */
export const SYSTEM_DISK = 'system disk'

export type KnownCause = Pick<Finding, 'causeKind' | 'cause' | 'command' | 'steps'>

/** Consoles of different releases read this, so a field may be added, but not changed. */
export interface HostReport {
  readonly atMs: number
  readonly findings: readonly Finding[]
  /** Why services are down, as far as that is known. A key is "broker", "quorum", a companion's name, or an extra broker's id. */
  readonly causes?: Readonly<Record<string, KnownCause>>
  readonly software: Software
  /** The broker or the quorum's member was down. */
  readonly hasEnded: boolean
  readonly hasRecentBackup: boolean
  /** A run of provisioning was changing the host. */
  readonly isChanging?: boolean
}

/** Why a service is down. The console sees the outage first, so these join its alert. */
export const OUTAGE_CAUSES = [
  'address-missing',
  'broker-hung',
  'disk-read-only',
  'files-exhausted',
  'heap-exhausted',
  'kafka-directory',
  'out-of-memory',
  'permission-denied',
  'port-taken',
  'quorum-data-lost',
  'quorum-mixed',
  'release-damaged',
  'settings-damaged',
  'unit-overridden',
  'volume-not-mounted',
  'wrong-meta-properties',
  'wrong-setting',
] as const satisfies readonly ProblemKind[]

const SERVICES: Partial<Readonly<Record<ProblemKind, string>>> = {
  'no-broker-answers': 'broker',
  'node-gone': 'broker',
  'disk-failing': 'broker',
  'quorum-without-majority': 'quorum',
  'quorum-down': 'quorum',
  'quorum-member-unwell': 'quorum',
  'worker-down': 'connect',
  'console-down': 'console',
}

/** The key in `causes` for a symptom of an outage. */
export function serviceOf({ kind, about }: Pick<Problem, 'kind' | 'about'>): string | undefined {
  const isNamed = ['service-down', 'extra-broker-missing', 'unit-restarted'].includes(kind)
  return isNamed ? about?.replace(/\.service$/, '') : SERVICES[kind]
}

/** The kinds of the alert rule `host`. */
export const HOST_KINDS: readonly ProblemKind[] = [
  ...OUTAGE_CAUSES,
  'backup-failed',
  'certificate-missing',
  'extra-broker-beyond',
  'file-unreadable',
  'inodes-nearly-used',
  'keystore-unreadable',
  'oauth-keys-unreachable',
  'quorum-corrupt',
  'quorum-nearly-full',
  'quorum-port-blocked',
  'quorum-reset',
  'quorum-versions',
  'security-not-enforced',
  'throttle-left',
  'timer-stopped',
  'unit-disabled',
]

const REPORTED: ReadonlySet<string> = new Set<ProblemKind>([
  ...HOST_KINDS,
  'authority-expires',
  'backup-old',
  'certificate-expired',
  'certificate-expires',
  'disk-damages',
])

export function isHostFinding({ kind, about }: Pick<Finding, 'kind' | 'about'>): boolean {
  return REPORTED.has(kind) || (kind === 'disk-nearly-full' && about === SYSTEM_DISK)
}
