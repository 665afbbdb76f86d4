/**
 * Decides what a leader uploads next. Records go up as a segment when a local segment closes, or when many have
 * gathered. If they have waited too long before that, they go up as a tail, and a later segment replaces the tails. So
 * the bytes of a quiet partition travel twice, and those of a busy one travel once.
 */
import { isCompacted } from '../storage/cleaner/log-cleaner.ts'
import { seek } from '../storage/log/checked-search.ts'
import { segmentFor } from '../storage/log/log-reader.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { Segment } from '../storage/segment/segment.ts'
import { MAX_SET_ASIDE } from './grace.ts'
import { isTail, keptSegments } from './manifest-changes.ts'
import { bytesOf, type Manifest } from './manifest.ts'
import type { Stretch } from './segment-reading.ts'

export const MIN_SEGMENT_BYTES = 64 * 1024 * 1024
/** A larger partition gets larger segments, so that its manifest stays small. */
const SEGMENTS_PER_MANIFEST = 1000
/** So does a busy partition with a short retention. Otherwise its grace would need more segments than a manifest may set aside. */
const SEGMENTS_WITH_GRACE = MAX_SET_ASIDE / 4
const MAX_TAILS = 100
/** With the default interval, a compacted log is copied again after an hour if that halves it, and else after a week. */
const INTERVALS_BETWEEN_COPIES = { least: 15, most: 2520 }
/** A copy that halves the log and saves this much does not wait, or a restore might not fit on the disks. */
const URGENT_SAVING_BYTES = 16 * 1024 * 1024

export interface Upload extends Pick<Stretch, 'segment' | 'segmentEnd' | 'from' | 'upTo' | 'maxBytes'> {
  readonly isTail: boolean
  /** The reading begins here, because the batches before this offset may be damaged. */
  readonly afterDamage?: number
}

export interface Source {
  readonly log: PartitionLog
  /** The log's segments. For a deleted topic, they are the files that wait for their removal. */
  readonly segments: readonly Segment[]
}

/** Returns the upload that brings the bucket closer to the high watermark, if one is due. May throw ColdReadError. */
export function nextUpload(manifest: Manifest, source: Source, isTailDue: boolean): Upload | undefined {
  const { log, segments } = source
  const floor = asWrittenFrom(source)
  const tails = manifest.segments.slice(
    manifest.segments.findLastIndex((segment) => !isTail(segment) || segment.baseOffset < floor) + 1,
  )
  const from = Math.max(manifest.startOffset, tails[0]?.baseOffset ?? manifest.endOffset)
  if (from >= log.highWatermark) return undefined
  const whole = uploadFrom(from, manifest, source)
  const { segment, segmentEnd, upTo, maxBytes } = whole
  const isClosed = segment !== segments.at(-1) && upTo === segmentEnd
  const isFull = (): boolean =>
    segment.sizeBytes >= maxBytes && segment.positionOf(upTo) - segment.positionOf(from) >= maxBytes
  if (isClosed || tails.length >= MAX_TAILS || isFull()) return whole
  if (!isTailDue || manifest.endOffset >= log.highWatermark) return undefined
  return { ...uploadFrom(manifest.endOffset, manifest, source), isTail: true }
}

export function uploadFrom(
  from: number,
  manifest: Manifest,
  { log, segments }: Source,
  end = Infinity,
): Upload {
  const segment = (log.isUsable ? seek(log, from)?.segment : undefined) ?? segmentFor(segments, from)
  const segmentEnd = segments[segments.indexOf(segment) + 1]?.baseOffset ?? log.logEndOffset
  const maxBytes = Math.max(
    MIN_SEGMENT_BYTES,
    bytesOf(manifest.segments) / SEGMENTS_PER_MANIFEST,
    bytesOf(keptSegments(manifest)) / SEGMENTS_WITH_GRACE,
  )
  const upTo = Math.min(segmentEnd, log.highWatermark, end)
  return { segment, segmentEnd, from, upTo, maxBytes, isTail: false }
}

/**
 * The disk has all records from this offset on. Only they may replace a part of the bucket: a compacted part can lack
 * the tombstone for a record that an earlier segment in the bucket still has.
 */
export function asWrittenFrom({ log, segments }: Source): number {
  const first = segments.at(isCompacted(log) ? -1 : 0)!
  return Math.max(first.baseOffset, log.compactedUpTo, log.removedUpTo, log.missing.end)
}

/** Whether compaction has removed so much that a new copy should replace all segments. */
export function isNewCopyDue(manifest: Manifest, log: PartitionLog, ageInIntervals: number): boolean {
  if (!isCompacted(log)) return false
  const bytes = bytesOf(manifest.segments)
  if (ageInIntervals < INTERVALS_BETWEEN_COPIES.least) return bytes > 2 * log.sizeBytes + URGENT_SAVING_BYTES
  if (ageInIntervals < INTERVALS_BETWEEN_COPIES.most) return bytes > 2 * log.sizeBytes
  return bytes > log.sizeBytes || manifest.segments.filter(isTail).length > MAX_TAILS
}

/** Whether the bucket may have records that compaction has erased, and has had them for `max.compaction.lag.ms`. */
export function isErasureDue({ compactedUpTo = 0 }: Manifest, log: PartitionLog, ageMs: number): boolean {
  return log.compactedUpTo > compactedUpTo && ageMs >= log.topicConfig.get('max.compaction.lag.ms')
}
