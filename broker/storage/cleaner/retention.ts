/**
 * Decides which segments of a log have expired, by Apache Kafka's rules and the age of segment-age.ts. Only whole segments are removed,
 * oldest first, up to the first one that must stay. Records above the high watermark always stay. Each
 * replica decides for itself.
 */
import { ageMs, type DatedSegment, type PossibleTimes } from './segment-age.ts'
import type { MissingRanges } from '../log/missing-ranges.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { whenInMemory } from '../cold-reads.ts'

/** What retention needs to know about a segment. */
interface RetainedSegment extends DatedSegment {
  readonly baseOffset: number
  readonly sizeBytes: number
}

export interface RetainedLog {
  /** Oldest first. The last one is the active segment. */
  readonly segments: readonly RetainedSegment[]
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly highWatermark: number
  readonly missing?: MissingRanges
}

export interface RetentionRules extends PossibleTimes {
  /** -1: no time limit. */
  readonly retentionMs: number
  /** -1: no size limit. */
  readonly retentionBytes: number
}

type RetentionReason = 'before the log start offset' | 'retention.bytes' | 'retention.ms'

export interface Removal {
  /**
   * All segments before this offset are removed. It is the log end offset if the active segment is removed as well.
   */
  readonly beforeOffset: number
  readonly segments: number
  readonly bytes: number
  readonly reason: RetentionReason
}

/**
 * Returns the removals in order. Each one starts where the previous one ends. Without `rules` (the topic's
 * cleanup.policy has no `delete`), only segments before the log start offset are removed. DeleteRecords
 * raises that offset.
 */
export function removals(log: RetainedLog, rules: RetentionRules | undefined): Removal[] {
  const found: Removal[] = []
  let first = 0
  for (const [reason, isDue] of checks(log, rules)) {
    const end = endOfDue(log, first, isDue)
    if (end > first) found.push(removalOf(log, first, end, reason))
    first = end
  }
  return found
}

type IsDue = (segment: RetainedSegment, next: RetainedSegment | undefined) => boolean

function checks(log: RetainedLog, rules: RetentionRules | undefined): [RetentionReason, IsDue][] {
  const isBeforeStart: IsDue = (_, next) => next !== undefined && next.baseOffset <= log.logStartOffset
  const always: [RetentionReason, IsDue][] = [['before the log start offset', isBeforeStart]]
  if (rules === undefined) return always
  const { retentionMs, retentionBytes } = rules
  // Compaction may have emptied a segment. It must not keep the segments after it.
  const isTooOld: IsDue = (segment, next) =>
    segment.sizeBytes === 0 || ageMs(segment, next, rules) > retentionMs
  return [
    ...always,
    ...(retentionBytes < 0 ? [] : [['retention.bytes', isTooMuch(log, retentionBytes)] as const]),
    ...(retentionMs < 0 ? [] : [['retention.ms', isTooOld] as const]),
  ].map(([reason, isDue]) => [reason, isDue])
}

/** A segment is removed if the log still has at least `retentionBytes` without it. */
function isTooMuch({ segments }: RetainedLog, retentionBytes: number): IsDue {
  let excess: number | undefined
  return (segment) => {
    excess ??= bytesOf(segments.slice(segments.indexOf(segment))) - retentionBytes
    if (segment.sizeBytes > excess) return false
    excess -= segment.sizeBytes
    return true
  }
}

/** Index of the first segment from `first` on that stays. */
function endOfDue(
  { segments, highWatermark, logEndOffset }: RetainedLog,
  first: number,
  isDue: IsDue,
): number {
  for (let index = first; index < segments.length; index++) {
    const segment = segments[index]!
    const next = segments[index + 1]
    const isEmptyAndActive = next === undefined && segment.sizeBytes === 0
    const isBelowWatermark = (next?.baseOffset ?? logEndOffset) <= highWatermark
    if (isEmptyAndActive || !isBelowWatermark || !isDue(segment, next)) return index
  }
  return segments.length
}

function removalOf(log: RetainedLog, first: number, end: number, reason: RetentionReason): Removal {
  const next = log.segments[end]?.baseOffset ?? log.logEndOffset
  return {
    // Missing records expire with the segment after them, because their age is not known.
    beforeOffset: log.missing?.at(next - 1)?.from ?? next,
    segments: end - first,
    bytes: bytesOf(log.segments.slice(first, end)),
    reason,
  }
}

function bytesOf(segments: readonly RetainedSegment[]): number {
  return segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

/**
 * Removes the segments that the topic's retention settings no longer keep. Resolves to the number of removed segments. Rejects
 * like PartitionLog.removeSegmentsBefore(). Leaves a log with tiered records to broker/bucket/tier/.
 */
export async function applyRetention(log: PartitionLog, time: PossibleTimes): Promise<number> {
  let removed = 0
  const due = await whenInMemory(() =>
    log.isUsable && !log.hasTieredRecords ? removals(retainedLog(log), rulesOf(log, time)) : [],
  )
  for (const { beforeOffset, reason } of due) removed += await log.removeSegmentsBefore(beforeOffset, reason)
  return removed
}

export function retainedLog(log: PartitionLog): RetainedLog {
  const { logStartOffset, logEndOffset, highWatermark, missing } = log
  return { segments: log.segments(), logStartOffset, logEndOffset, highWatermark, missing }
}

export function rulesOf({ topicConfig }: PartitionLog, time: PossibleTimes): RetentionRules | undefined {
  if (!topicConfig.get('cleanup.policy').includes('delete')) return undefined
  const retentionMs = topicConfig.get('retention.ms')
  const retentionBytes = topicConfig.get('retention.bytes')
  return { retentionMs, retentionBytes, ...time }
}
