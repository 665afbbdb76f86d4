/** Follows what only a share group has. Its backlog is judged like the lag of a consumer group, in group-track.ts. */
import { REDRIVE_SUFFIX } from '../../common/share-groups.ts'
import { STILL_MS, type GroupLimits } from '../../diagnosis/group-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { blockedProblem, unwrittenProblem, type QueueStatus } from '../../diagnosis/queue-problems.ts'
import type { GroupSnapshot, OffsetSnapshot, ClusterSnapshot } from '../snapshot/snapshot.ts'
import { queueStatusOf } from '../snapshot/totals.ts'

const MAX_QUEUES = 1_000

/** The broker's counters of a partition. They begin at 0 again after a reset of the offset. */
export type Counts = readonly [topic: string, partition: number, discarded: number, expired: number]

export interface Growth {
  readonly topic: string
  readonly discarded: number
  readonly expired: number
}

/** `kafka-share-groups --redrive` notes in such a group which dead letters it has sent back. No worker reads for it. */
export function isBookmark({ id, isQueue, members }: GroupSnapshot): boolean {
  return isQueue === true && members.length === 0 && id.endsWith(REDRIVE_SUFFIX)
}

export function queuesIn({ groups, isComplete, unreachable }: ClusterSnapshot): QueueStatus[] | undefined {
  if (!isComplete || unreachable !== null) return undefined
  return [...groups.values()]
    .filter((group) => group.isQueue && !isBookmark(group))
    .map(queueStatusOf)
    .sort((a, b) => (b.backlog ?? 0) - (a.backlog ?? 0) || (a.group < b.group ? -1 : 1))
    .slice(0, MAX_QUEUES)
}

/** Without `before`, the counters may be of any age, so nothing has grown. Counters of 0 are not kept. */
export function counted(
  before: readonly Counts[] | undefined,
  { offsets }: GroupSnapshot,
): { counts: Counts[]; grown: Growth[] } {
  const former = new Map(before?.map((one) => [`${one[0]} ${one[1]}`, one]))
  const [counts, grown]: [Counts[], Growth[]] = [[], []]
  for (const { topic, partition, queue } of offsets) {
    const [, , discarded = 0, expired = 0] = former.get(`${topic} ${partition}`) ?? []
    const now = queue ?? { discarded, expired }
    if (now.discarded + now.expired > 0) counts.push([topic, partition, now.discarded, now.expired])
    const growth = {
      topic,
      discarded: growthOf(discarded, now.discarded),
      expired: growthOf(expired, now.expired),
    }
    if (before !== undefined && growth.discarded + growth.expired > 0) grown.push(growth)
  }
  return { counts, grown }
}

function growthOf(before: number, now: number): number {
  return now < before ? now : now - before
}

/** A busy group fills its window all the time. So it counts only while the start offset stays. */
export function isBlocked({ queue, stillSinceMs }: OffsetSnapshot): boolean {
  return queue?.isWindowFull === true && stillSinceMs !== null
}

export function hasUnwritten({ queue }: OffsetSnapshot): boolean {
  return queue !== undefined && queue.pendingDeadLetters > 0 && queue.deadLetterError !== null
}

/** Names the first topic whose dead letters fail, or else the partition that has been held back for the longest time. */
export function blockProblems(
  id: string,
  offsets: readonly OffsetSnapshot[],
  limits: Pick<GroupLimits, 'nowMs' | 'toolOptions'>,
): Problem[] {
  const unwritten = offsets.find(hasUnwritten)
  if (unwritten !== undefined) {
    const ofTopic = offsets.filter((one) => one.topic === unwritten.topic && hasUnwritten(one))
    const letters = ofTopic.reduce((sum, { queue }) => sum + queue!.pendingDeadLetters, 0)
    return [unwrittenProblem(id, unwritten, letters, unwritten.queue!.deadLetterError!, limits)]
  }
  const [first] = offsets
    .filter((one) => isBlocked(one) && one.member !== null)
    .sort((a, b) => a.stillSinceMs! - b.stillSinceMs!)
  const heldMs = limits.nowMs - (first?.stillSinceMs ?? limits.nowMs)
  return heldMs < STILL_MS ? [] : [blockedProblem(id, first!, first!.queue!.failedDeliveries, heldMs, limits)]
}
