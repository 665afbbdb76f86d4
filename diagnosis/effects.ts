/** Says which findings follow from which. An alert lists them below their cause, instead of sending each by itself. */
import type { Finding } from './finding.ts'
import type { ProblemKind } from './known-problems.ts'

interface Effects {
  /** These follow if they are about the same node, or the same group. */
  readonly same?: readonly ProblemKind[]
  /** These follow wherever they are. */
  readonly any?: readonly ProblemKind[]
}

const CLIENTS = ['group-still', 'group-late', 'worker-down', 'connector-failed'] as const
const PARTITIONS = ['partitions-offline', 'partitions-under-min-isr', 'partitions-under-replicated'] as const
const MEMBER = ['quorum-down', 'quorum-member-unwell'] as const
const PARTS_OF_NODE = [
  'console-down',
  'worker-down',
  'extra-broker-missing',
  'broker-silent',
  'leaders-changed',
] as const
const DISK_SIGNS = ['disk-fills', 'disk-nearly-full', 'leaders-changed'] as const

/** No kind follows from itself, not even through others. */
const EFFECTS: Readonly<Record<string, Effects>> = {
  'node-cut-off': {
    any: [
      'no-broker-answers',
      'node-gone',
      'quorum-without-majority',
      'no-controller',
      ...PARTS_OF_NODE,
      ...MEMBER,
      ...PARTITIONS,
      ...CLIENTS,
    ],
  },
  'no-broker-answers': { any: ['node-gone', 'no-controller', ...PARTITIONS, ...CLIENTS] },
  'node-gone': { same: [...PARTS_OF_NODE, ...MEMBER], any: ['no-controller', ...PARTITIONS] },
  'extra-broker-missing': { same: ['leaders-changed'], any: ['partitions-under-replicated'] },
  'quorum-without-majority': { any: ['no-controller', ...MEMBER] },
  'quorum-full': { any: ['no-controller'] },
  'disk-failing': { same: ['leaders-changed'], any: PARTITIONS },
  'disk-stalled': { same: ['leaders-changed'], any: ['partitions-under-replicated'] },
  'disk-full': { same: DISK_SIGNS, any: PARTITIONS },
  'disk-below-reserve': { same: DISK_SIGNS },
  'partitions-offline': { any: ['partitions-under-replicated', ...CLIENTS] },
  'partitions-under-min-isr': { any: ['partitions-under-replicated'] },
  'group-still': { same: ['group-late'] },
} satisfies Partial<Record<ProblemKind, Effects>>

type Identity = Pick<Finding, 'kind' | 'node' | 'about'>

export function isEffectOf(effect: Identity, cause: Identity): boolean {
  const { same = [], any = [] } = EFFECTS[cause.kind] ?? {}
  const kind = effect.kind as ProblemKind
  const isSame = cause.node === effect.node && (cause.node !== null || cause.about === effect.about)
  return any.includes(kind) || (isSame && same.includes(kind))
}
