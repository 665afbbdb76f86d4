/** Applies Kafka's rules of retention (storage/cleaner/retention.ts) to a tiered log. These functions may throw ColdReadError. */
import { type Removal, removals, retainedLog, rulesOf } from '../../storage/cleaner/retention.ts'
import type { PossibleTimes } from '../../storage/cleaner/segment-age.ts'
import type { PartitionLog } from '../../storage/log/partition-log.ts'
import { forkOf } from '../manifest-changes.ts'
import { type BucketSegment, fileOffsetOf, type Manifest } from '../manifest.ts'
import { hasSnapshot } from './start-from-bucket.ts'
import type { TopicConfig } from '../../config/topic-config.ts'

/** The value of `local.retention.*` that stands for that of `retention.*`. */
const AS_RETENTION = -2

/** What `retention.ms` and `retention.bytes` no longer keep, of the bucket and the disk together. */
export function expired(log: PartitionLog, manifest: Manifest, time: PossibleTimes): Removal | undefined {
  const local = retainedLog(log)
  const tiered = manifest.segments.filter(({ baseOffset }) => baseOffset < log.localStartOffset)
  let largestTimestamp = local.segments[0]!.largestTimestamp
  const backwards = tiered.toReversed().map((segment) => {
    // Records without timestamps are at least as old as those after them.
    if (segment.maxTimestamp >= 0) largestTimestamp = segment.maxTimestamp
    // An empty segment would expire at any age.
    const sizeBytes = Math.max(1, bytesOnlyIn(segment, manifest, log))
    const { baseOffset, writtenMs = 0 } = segment
    return { baseOffset, sizeBytes, largestTimestamp, writtenMs, openForMs: 0 }
  })
  return removals({ ...local, segments: [...backwards.reverse(), ...local.segments] }, rulesOf(log, time)).at(
    -1,
  )
}

/** 0 if an unknown part of the file does not count. Too low a size only keeps records longer. */
function bytesOnlyIn(segment: BucketSegment, { setAside }: Manifest, log: PartitionLog): number {
  const wasCut =
    !hasSnapshot(segment) &&
    segment.lastBatch === undefined &&
    setAside.some(({ segments }) =>
      segments.some(({ name, endOffset }) => name === segment.name && endOffset > segment.endOffset),
    )
  if (wasCut || fileOffsetOf(segment) < segment.baseOffset) return 0
  return segment.files['.log'][0] - log.readableBytes(log.localStartOffset, segment.endOffset)
}

function localLimits(topic: TopicConfig): { retentionMs: number; retentionBytes: number } {
  const [localMs, localBytes] = [topic.get('local.retention.ms'), topic.get('local.retention.bytes')]
  return {
    retentionMs: localMs === AS_RETENTION ? topic.get('retention.ms') : localMs,
    retentionBytes: localBytes === AS_RETENTION ? topic.get('retention.bytes') : localBytes,
  }
}

/** The offset before which `local.retention.ms` and `local.retention.bytes` keep nothing on disk. */
export function localExpiry(log: PartitionLog, time: PossibleTimes): number | undefined {
  const all = log.segments()
  const segments = all.map((segment, index) => ({
    baseOffset: segment.baseOffset,
    sizeBytes: segment.sizeBytes,
    openForMs: segment.openForMs,
    // The bucket keeps a backfill, so it may leave the disk at once.
    writtenMs: 0,
    // One record from the future must not keep all later segments. None has arrived since the next segment was opened.
    get largestTimestamp() {
      return Math.min(segment.largestTimestamp, time.nowMs - (all[index + 1]?.openForMs ?? 0))
    },
  }))
  return removals({ ...retainedLog(log), segments }, { ...localLimits(log.topicConfig), ...time }).at(-1)
    ?.beforeOffset
}

/** The last offset at which a new replica could begin with this log's records from the bucket. */
export function tieredEnd(log: PartitionLog, manifest: Manifest): number | undefined {
  const upTo = Math.min(forkOf(manifest, log), log.highWatermark)
  return manifest.segments.findLast((segment) => segment.endOffset <= upTo && hasSnapshot(segment))?.endOffset
}
