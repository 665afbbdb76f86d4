/**
 * Finds the part of a log that can be compacted now, and groups its segments.
 *
 * A log is dirty from where the last compaction ended. The part that can be compacted ends before the first
 * segment that
 *   is active, or not flushed,
 *   holds the last stable offset: later records may still be truncated, or their transaction is open,
 *   holds records younger than min.compaction.lag.ms.
 */
import { ageMs, type DatedSegment, type PossibleTimes } from './segment-age.ts'
import { MAX_RELATIVE_OFFSET } from '../segment/batch-scanner.ts'

/** What these rules need to know about a segment. */
export interface CompactedSegment extends DatedSegment {
  readonly baseOffset: number
  readonly sizeBytes: number
  readonly offsetIndexBytes: number
  readonly timeIndexBytes: number
  /** Timestamp of the first batch; -1 if the segment has none. */
  readonly firstTimestamp: number
}

export interface CompactedLog<S extends CompactedSegment = CompactedSegment> {
  /** Oldest first. The last one is the active segment. */
  readonly segments: readonly S[]
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly lastStableOffset: number
  /** All records before this offset are flushed. */
  readonly recoveryPoint: number
  /** Where the last compaction ended; 0 if there was none. */
  readonly compactedUpTo: number
}

export interface LagRules extends PossibleTimes {
  readonly minLagMs: number
  readonly maxLagMs: number
}

export interface DirtyRange {
  readonly firstDirtyOffset: number
  /** Base offset of the first segment that cannot be compacted. */
  readonly firstUncleanableOffset: number
  readonly cleanableBytes: number
  /** Dirty share of the bytes before firstUncleanableOffset; 0 if there are none. */
  readonly dirtyRatio: number
  /** How far the oldest dirty record is beyond max.compaction.lag.ms; 0 if it is not. */
  readonly overdueMs: number
}

export function dirtyRangeOf(log: CompactedLog, rules: LagRules): DirtyRange {
  const firstDirtyOffset = firstDirtyOffsetOf(log)
  const dirty = closedSegmentsFrom(log, firstDirtyOffset)
  const following = log.segments.slice(-dirty.length)
  const tooYoung =
    rules.minLagMs > 0
      ? dirty.find((segment, index) => ageMs(segment, following[index], rules) < rules.minLagMs)
      : undefined
  const limit = Math.max(
    firstDirtyOffset,
    Math.min(log.lastStableOffset, log.recoveryPoint, tooYoung?.baseOffset ?? Infinity),
  )
  const uncleanable = log.segments[indexOfSegment(log, limit)]
  const firstUncleanableOffset = uncleanable?.baseOffset ?? firstDirtyOffset
  const cleanableBytes = bytesOf(dirty.filter(({ baseOffset }) => baseOffset < firstUncleanableOffset))
  const cleanBytes = bytesOf(log.segments.filter(({ baseOffset }) => baseOffset < firstDirtyOffset))
  const totalBytes = cleanBytes + cleanableBytes
  return {
    firstDirtyOffset,
    firstUncleanableOffset,
    cleanableBytes,
    dirtyRatio: totalBytes === 0 ? 0 : cleanableBytes / totalBytes,
    overdueMs: overdueMsOf(dirty, rules),
  }
}

/** If the compacted part has been truncated or deleted since, the whole log counts as dirty. */
function firstDirtyOffsetOf({ compactedUpTo, logStartOffset, logEndOffset }: CompactedLog): number {
  return compactedUpTo > logEndOffset ? logStartOffset : Math.max(compactedUpTo, logStartOffset)
}

/** Index of the last segment that begins at or before `offset`; 0 if all begin later. */
function indexOfSegment({ segments }: CompactedLog, offset: number): number {
  return Math.max(
    0,
    segments.findLastIndex(({ baseOffset }) => baseOffset <= offset),
  )
}

/** All closed segments from the one that holds `offset` on. */
function closedSegmentsFrom(log: CompactedLog, offset: number): readonly CompactedSegment[] {
  return log.segments.slice(indexOfSegment(log, offset), -1)
}

function overdueMsOf(dirty: readonly CompactedSegment[], { maxLagMs, nowMs }: LagRules): number {
  // Most topics have no such limit. Then there is no need to read the first batch of each segment.
  if (maxLagMs >= nowMs) return 0
  const known = dirty.map(({ firstTimestamp }) => firstTimestamp).filter((timestamp) => timestamp > 0)
  return known.length === 0 ? 0 : Math.max(0, nowMs - maxLagMs - Math.min(...known))
}

export interface GroupLimits {
  readonly segmentBytes: number
  readonly indexBytes: number
  readonly firstUncleanableOffset: number
}

/**
 * Groups neighbouring segments that fit into one segment together, so that compaction does not leave many tiny ones.
 */
export function groupSegments<S extends CompactedSegment>(
  segments: readonly S[],
  limits: GroupLimits,
): S[][] {
  const groups: S[][] = []
  for (const [index, segment] of segments.entries()) {
    const group = groups.at(-1)
    const endOffset = segments[index + 1]?.baseOffset ?? limits.firstUncleanableOffset
    if (group !== undefined && fitsInto(group, segment, endOffset, limits)) group.push(segment)
    else groups.push([segment])
  }
  return groups
}

function fitsInto(
  group: readonly CompactedSegment[],
  segment: CompactedSegment,
  endOffset: number,
  limits: GroupLimits,
): boolean {
  const together = [...group, segment]
  return (
    bytesOf(together) <= limits.segmentBytes &&
    sumOf(together, ({ offsetIndexBytes }) => offsetIndexBytes) <= limits.indexBytes &&
    sumOf(together, ({ timeIndexBytes }) => timeIndexBytes) <= limits.indexBytes &&
    endOffset - 1 - group[0]!.baseOffset <= MAX_RELATIVE_OFFSET
  )
}

function bytesOf(segments: readonly CompactedSegment[]): number {
  return sumOf(segments, ({ sizeBytes }) => sizeBytes)
}

function sumOf<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((sum, item) => sum + value(item), 0)
}
