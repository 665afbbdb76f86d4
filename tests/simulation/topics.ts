/** The topics of a simulation. A topic that is deleted and created again counts as a new incarnation. */
import { type Fate, History } from './history.ts'
import type { Random } from './random.ts'
import type { Story } from './story.ts'

export interface TopicPlan {
  readonly name: string
  readonly partitions: number
  readonly configs: Readonly<Record<string, string>>
  /** Its records may go from the front of the log, by retention or because the operator deletes them. */
  readonly isTrimmed?: true
  /** The operator gives its partitions other replicas, two or three. */
  readonly isMoving?: true
  /** Its records have old timestamps. */
  readonly isOld?: true
  /** Compaction keeps the latest record of each key. */
  readonly isCompacted?: true
  /** The operator deletes it and creates it again, many times. */
  readonly isFleeting?: true
  /** Its older records are only in the bucket. Its consumer goes back to them now and then. */
  readonly isTiered?: true
  /** Groups commit offsets of it. It has no records. */
  readonly isCounted?: true
  /** Transactions copy its records to the topic that holds the copies. */
  readonly isCopied?: true
  /** See `isCopied`. */
  readonly holdsCopies?: true
}

export const REPLICATION_FACTOR = 3

/**
 * What clients can do: write plain records or keyed records of a compacted topic, commit offsets in groups, and copy in
 * transactions.
 */
export const WORK = ['records', 'keys', 'groups', 'copies'] as const
export type Work = (typeof WORK)[number]

/** The topics that the work needs. `steady` has `steadyPartitions` partitions. */
export function topicPlans(
  steadyPartitions: number,
  work: ReadonlySet<Work>,
  random: Random,
): readonly TopicPlan[] {
  return [
    ...(work.has('records') ? plansOfRecords(steadyPartitions) : []),
    ...(work.has('keys') ? [KEYED] : []),
    ...(work.has('groups') ? [COUNTED] : []),
    ...(work.has('copies') ? [COPIED, random() < 0.5 ? COPIES : { ...COPIES, ...COMPACTED }] : []),
  ]
}

const TIERED = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.ms': '2000' }

/** Makes about every second topic tiered, unless it is compacted. */
export function withTiers(plans: readonly TopicPlan[], random: Random): readonly TopicPlan[] {
  return plans.map((plan) =>
    plan.isCompacted || random() < 0.5
      ? plan
      : { ...plan, isTiered: true, configs: { ...plan.configs, ...TIERED } },
  )
}

const COMPACTED = {
  configs: { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '2000' },
  isCompacted: true,
} as const
const KEYED: TopicPlan = { name: 'keyed', partitions: 1, ...COMPACTED }
const COUNTED: TopicPlan = { name: 'counted', partitions: 3, configs: {}, isCounted: true }
const COPIED: TopicPlan = { name: 'copied', partitions: 1, configs: {}, isCopied: true }
const COPIES: TopicPlan = { name: 'copies', partitions: 2, configs: {}, holdsCopies: true }

function plansOfRecords(steadyPartitions: number): readonly TopicPlan[] {
  return [
    { name: 'steady', partitions: steadyPartitions, configs: { 'min.insync.replicas': '2' } },
    {
      name: 'lenient',
      partitions: 1,
      configs: { 'min.insync.replicas': '1', 'retention.ms': '-1' },
      isMoving: true,
      isOld: true,
    },
    {
      name: 'trimmed',
      partitions: 1,
      configs: { 'min.insync.replicas': '2', 'retention.bytes': '100000', 'segment.ms': '3000' },
      isTrimmed: true,
    },
    { name: 'fleeting', partitions: 1, configs: { 'min.insync.replicas': '2' }, isFleeting: true },
  ]
}

/** One topic with one id. */
export class Incarnation {
  readonly plan: TopicPlan
  readonly topicId: string
  /** The histories of the partitions, by index. */
  readonly histories: readonly History[]
  /** The operator has asked for the topic's deletion, so acknowledged records may be gone. */
  isEnded = false

  constructor(plan: TopicPlan, topicId: string, number: number, story: Story) {
    this.plan = plan
    this.topicId = topicId
    const fate: Fate = plan.isTrimmed ? 'trimmed' : plan.isCompacted ? 'compacted' : 'kept'
    this.histories = Array.from(
      { length: plan.partitions },
      (_unused, index) => new History(`${plan.name}.${number}/${index}`, story, fate),
    )
  }
}
