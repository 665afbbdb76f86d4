/**
 * Tells two histories of a partition apart. Offsets and epochs cannot: a cluster that starts from an old copy of its disks
 * uses the same numbers again. So each segment in the bucket has a mark of its last batch.
 */
import { segmentFor } from '../storage/log/log-reader.ts'
import type { BucketSegment, Manifest } from './manifest.ts'
import { asWrittenFrom, type Source } from './upload-plan.ts'
import { isAsWritten } from './segment-reading.ts'

/** `compacted`: compaction may have changed the batch. `unknown`: there is no mark, or no intact batch on the disk. */
type Verdict = 'same' | 'other' | 'compacted' | 'unknown'

/** May throw ColdReadError. */
export function compare({ lastBatch }: BucketSegment, source: Source): Verdict {
  const { log, segments } = source
  const [offset = -1, crc] = lastBatch ?? []
  if (offset < segments[0]!.baseOffset || offset >= log.logEndOffset || log.missing.at(offset))
    return 'unknown'
  const segment = segmentFor(segments, offset)
  const batch = segment.scan(segment.positionOf(offset)).nextIntact()
  if (batch?.lastOffset === offset && batch.crc === crc) return 'same'
  if (batch !== undefined && batch.baseOffset <= offset && isAsWritten(batch)) return 'other'
  return offset < asWrittenFrom(source) ? 'compacted' : 'unknown'
}

/**
 * Lowers `fork`, which the epochs have given, to the end of the last segment whose bytes the log has. Tiered records were
 * compared before they left the disk. May throw ColdReadError.
 */
export function forkByBytes(
  manifest: Manifest,
  source: Source,
  fork: number,
): { fork: number; isSure: boolean } {
  const floor = Math.min(fork, Math.max(manifest.startOffset, source.log.localStartOffset))
  let end = fork
  for (const segment of manifest.segments.toReversed()) {
    if (end <= floor) break
    const verdict = segment.endOffset > fork ? 'other' : compare(segment, source)
    if (verdict === 'same') break
    if (verdict !== 'other' && end === manifest.endOffset) return { fork, isSure: verdict === 'unknown' }
    end = Math.min(end, segment.baseOffset)
  }
  return { fork: Math.max(floor, end), isSure: true }
}
