/** Says which findings follow from which. An alert lists them below their cause, instead of sending each by itself. */
import type { Finding } from './finding.ts'
import type { ProblemKind } from './known-problems.ts'
import { MAX_NAMED_TOPICS } from './partition-problems.ts'
import { OUTAGE_CAUSES } from './host-report.ts'

interface Effects {
  /** These follow if they are about the same node, or the same group. */
  readonly same?: readonly ProblemKind[]
  /** These follow wherever they are. */
  readonly any?: readonly ProblemKind[]
  /** These follow if the cause names all of their groups and topics. */
  readonly named?: readonly ProblemKind[]
}

const SYMPTOMS = [
  'canary-fails',
  'canary-slow',
  'clients-refused',
  'mirror-stopped',
  'mirror-behind',
] as const
const CLIENTS = [
  ...SYMPTOMS,
  'group-still',
  'group-late',
  'queue-blocked',
  'transaction-open',
  'worker-down',
  'service-down',
  'connector-failed',
  'connector-stalled',
  'check-failed',
] as const
const PARTITIONS = ['partitions-offline', 'partitions-under-min-isr', 'partitions-under-replicated'] as const
const MEMBER = ['quorum-down', 'quorum-member-unwell'] as const
const PARTS_OF_NODE = [
  'console-down',
  'worker-down',
  'service-down',
  'extra-broker-missing',
  'leaders-changed',
] as const
const FILES = ['file-unreadable', 'certificate-missing', 'keystore-unreadable'] as const
const DISK_SIGNS = ['disk-fills', 'disk-nearly-full', 'leaders-changed'] as const

/** No kind follows from itself, not even through others. */
const EFFECTS: Readonly<Record<string, Effects>> = {
  'node-cut-off': {
    any: [
      'no-broker-answers',
      'node-gone',
      'quorum-without-majority',
      'no-controller',
      'broker-silent',
      ...PARTS_OF_NODE,
      ...MEMBER,
      ...PARTITIONS,
      ...CLIENTS,
    ],
  },
  'no-broker-answers': { any: ['node-gone', 'no-controller', ...PARTITIONS, ...CLIENTS] },
  'node-gone': {
    same: [...PARTS_OF_NODE, ...MEMBER, ...OUTAGE_CAUSES, ...FILES, 'canary-fails'],
    any: ['no-controller', 'quorum-port-blocked', ...PARTITIONS],
  },
  'quorum-down': { same: [...OUTAGE_CAUSES, ...FILES] },
  'quorum-member-unwell': { same: OUTAGE_CAUSES, any: ['quorum-port-blocked'] },
  'partitions-under-replicated': { any: ['throttle-left'] },
  'backup-failed': { same: ['backup-old'] },
  'releases-mixed': { any: ['quorum-versions'] },
  'extra-broker-missing': {
    same: ['leaders-changed', ...OUTAGE_CAUSES],
    any: ['partitions-under-replicated'],
  },
  'quorum-without-majority': { any: ['no-controller', 'quorum-port-blocked', ...MEMBER] },
  // With a full quorum, no broker can start and no partition gets a new leader.
  'quorum-full': { any: ['node-gone', 'no-controller', 'quorum-nearly-full'] },
  // A broker exits when its last log directory fails.
  'disk-failing': { same: ['node-gone', 'leaders-changed', ...OUTAGE_CAUSES], any: PARTITIONS },
  // A broker leaves the cluster while its disk stalls.
  'disk-stalled': { same: ['node-gone', 'leaders-changed'], any: ['partitions-under-replicated'] },
  'disk-full': { same: DISK_SIGNS, any: [...PARTITIONS, ...SYMPTOMS] },
  'disk-below-reserve': { same: DISK_SIGNS, any: SYMPTOMS },
  'partitions-offline': { any: ['partitions-under-replicated', 'queue-dead-letters-fail', ...CLIENTS] },
  'partitions-under-min-isr': { any: ['partitions-under-replicated', ...SYMPTOMS] },
  // The canaries of other nodes visit this broker too.
  'files-exhausted': { same: ['broker-silent'], any: ['canary-fails', 'canary-slow'] },
  'broker-silent': { same: ['canary-fails'] },
  'certificate-expired': { same: ['canary-fails'] },
  'client-port-blocked': { same: ['canary-fails'] },
  'wrong-advertised-address': { same: ['canary-fails'] },
  'group-beyond-end': { named: ['clients-refused', 'group-still', 'group-late'] },
  'clients-refused': { named: ['group-still', 'group-late'] },
  'group-still': { same: ['group-late'] },
} satisfies Partial<Record<ProblemKind, Effects>>

type Identity = Pick<Finding, 'kind' | 'node' | 'about' | 'names' | 'causeKind'>

export function isEffectOf(effect: Identity, cause: Identity): boolean {
  const { same = [], any = [], named = [] } = EFFECTS[cause.kind] ?? {}
  const kind = effect.kind as ProblemKind
  if (named.includes(kind)) return namesAll(cause, effect, 'groups') && namesAll(cause, effect, 'topics')
  const isSame = cause.node === effect.node && (cause.node !== null || cause.about === effect.about)
  return (any.includes(kind) && !isElsewhere(effect, cause)) || (isSame && same.includes(kind))
}

function namesAll(cause: Identity, effect: Identity, what: 'groups' | 'topics'): boolean {
  const names = effect.names?.[what] ?? []
  return names.length > 0 && names.every((name) => cause.names?.[what]?.includes(name))
}

/** Partitions that are not well explain no client's trouble that has its own cause, or is in another topic. But all clients need the internal topics. */
function isElsewhere(effect: Identity, cause: Identity): boolean {
  if (!cause.kind.startsWith('partitions-') || effect.kind.startsWith('partitions-')) return false
  if (effect.causeKind !== undefined) return true
  const [unwell = [], used = []] = [cause.names?.topics, effect.names?.topics]
  const areKnown = used.length > 0 && unwell.length > 0 && unwell.length < MAX_NAMED_TOPICS
  return areKnown && !unwell.some((topic) => topic.startsWith('__') || used.includes(topic))
}
