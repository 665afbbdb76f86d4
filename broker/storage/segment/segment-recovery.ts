/** Decides which batches of a segment file stay after a crash, and corrects damaged offsets. */
import { writeInt64 } from '../../../common/protocol/int64.ts'
import { BATCH_HEADER_BYTES, BATCH_OVERHEAD_BYTES, BatchView } from '../../../common/protocol/record-batch.ts'
import type { OpenFile } from '../files.ts'
import type { Boundary } from './batch-check.ts'
import { BatchScanner } from './batch-scanner.ts'
import type { ChecksumFile } from './checksum-file.ts'
import type { Segment } from './segment.ts'

/** A longer rest of a file is not taken for one torn batch. */
const MAX_TORN_BYTES = 16 * 1024 * 1024

export interface RebuildResult {
  /** How many bytes must be cut off the end, and why. 0 and undefined if the segment was intact. */
  readonly truncatedBytes: number
  readonly problem: string | undefined
  /** More is cut off than an interrupted write explains. */
  readonly isDamaged: boolean
}

interface BatchRecovery {
  readonly file: OpenFile
  readonly checksums: ChecksumFile
  readonly baseOffset: number
  /** Below this offset, the checksum file corrects a wrong offset. */
  readonly flushedUpTo: number
  readonly onCorrected: () => void
  /** Called for each batch that stays. */
  readonly onBatch: (batch: BatchView) => void
}

/** Stops at the first batch that is torn, has a wrong checksum or has a wrong offset. The caller truncates the file there. */
export function recoverBatches(recovery: BatchRecovery): RebuildResult {
  const { file, checksums, baseOffset, flushedUpTo } = recovery
  const fileBytes = file.size()
  const scanner = new BatchScanner(file, 0, fileBytes, baseOffset)
  const recordedOffset = checksums.recordedOffsets()
  let end: Boundary = { position: 0, offset: baseOffset }
  let problem: string | undefined
  for (let batch = scanner.nextIntact(); batch !== undefined; batch = scanner.nextIntact()) {
    const recorded = recordedOffset(batch, end.position)
    const offset = recorded ?? unrecordedOffset(batch, end, recovery)
    if (offset !== batch.baseOffset) {
      if (recorded === undefined || offset >= flushedUpTo || offset < end.offset) {
        problem = `the batch at byte ${end.position}: it begins with offset ${batch.baseOffset} instead of ${offset}`
        break
      }
      writeInt64(batch.buffer, offset, batch.position)
      file.write([batch.bytes], end.position)
      recovery.onCorrected()
    }
    end = { position: end.position + batch.sizeBytes, offset: batch.lastOffset + 1 }
    recovery.onBatch(batch)
  }
  problem ??= scanner.problem
  const isDamaged = problem !== undefined && (!scanner.isTorn || hasBatchAt(end, file))
  return { truncatedBytes: fileBytes - end.position, problem, isDamaged }
}

/** No later batch can confirm a gap before the last one. So that gap counts only if the checksum file allows it. */
function unrecordedOffset(batch: BatchView, at: Boundary, { file, checksums }: BatchRecovery): number {
  if (batch.baseOffset === at.offset || !checksums.hasNoGapFrom(at.position)) return batch.baseOffset
  const rest = new BatchScanner(file, at.position + batch.sizeBytes, file.size(), 0, BATCH_HEADER_BYTES)
  return rest.nextHeader() === undefined ? at.offset : batch.baseOffset
}

/** A damaged length makes a batch look torn. But it is whole up to the next offset, or up to the end of the file. */
function hasBatchAt({ position, offset }: Boundary, file: OpenFile): boolean {
  const rest = Buffer.alloc(Math.min(file.size() - position, MAX_TORN_BYTES))
  if (file.read(rest, position) < BATCH_HEADER_BYTES) return false
  const batch = new BatchView(rest)
  const nextOffset = Buffer.alloc(8)
  writeInt64(nextOffset, offset + batch.lastOffsetDelta + 1, 0)
  rest.writeInt32BE(rest.length - BATCH_OVERHEAD_BYTES, nextOffset.length)
  return rest.length === MAX_TORN_BYTES || rest.includes(nextOffset, BATCH_HEADER_BYTES) || batch.isIntact()
}

/**
 * Corrects the offset of the last batch, if the segment then ends at `endOffset` without a gap. No later batch can
 * show that this offset is damaged. Returns whether it was.
 */
export function correctLastOffset(segment: Segment, file: OpenFile, endOffset: number): boolean {
  const { sizeBytes } = segment
  const scanner = segment.scan(segment.boundaryAt(segment.boundaryAt(sizeBytes).position - 1).position)
  let expected = segment.baseOffset
  for (let batch = scanner.nextHeader(); batch !== undefined; batch = scanner.nextHeader()) {
    if (scanner.position < sizeBytes) expected = batch.lastOffset + 1
    else if (batch.baseOffset !== expected && expected + batch.lastOffsetDelta + 1 === endOffset) {
      writeInt64(batch.buffer, expected, 0)
      file.write([batch.buffer], sizeBytes - batch.sizeBytes)
      return true
    }
  }
  return false
}

/** Release 0.5.0 put such a file, with empty indexes, in the place of a removed segment. */
export function hasOnlyZeros(segment: Segment): boolean {
  if (segment.sizeBytes === 0 || segment.offsetIndexBytes > 0) return false
  const zeros = Buffer.alloc(Math.min(segment.sizeBytes, 1024 * 1024))
  for (let position = 0; position < segment.sizeBytes; position += zeros.length) {
    const bytes = segment.read(position, zeros.length)
    if (!bytes.equals(zeros.subarray(0, bytes.length))) return false
  }
  return true
}
