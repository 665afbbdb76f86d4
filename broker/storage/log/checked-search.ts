/**
 * Finds the batch of an offset, even if the disk has damaged the index or a batch on the way. `Segment.positionOf` is
 * faster, but believes both, and may then skip records.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../../common/protocol/record-batch.ts'
import { BatchCheck, type BatchCheckOptions, type Boundary, OVERLAP } from '../segment/batch-check.ts'
import type { Segment } from '../segment/segment.ts'
import type { PartitionLog } from './partition-log.ts'
import { isWideGap } from './recovery.ts'

const SEARCH_CHUNK_BYTES = 8 * 1024
/** After this many wrong index entries or damaged batches in a row, a search takes the start or the end of the segment. */
const MAX_STEPS = 1024

/** A read has met a damaged batch. */
export class DamagedLogError extends KafkaError {
  /** A read from this offset fails. */
  readonly offset: number

  constructor({ path }: Segment, { position, problem }: BatchCheck, offset: number) {
    super('CORRUPT_MESSAGE', `${path} is damaged at byte ${position}: ${problem}`)
    this.offset = offset
  }
}

/** The rest of a segment, with all that a BatchCheck needs. */
export interface SegmentPart extends BatchCheckOptions {
  readonly segment: Segment
}

/** Returns the whole segment with this index. */
export function wholeSegment(log: PartitionLog, index: number): SegmentPart {
  const segment = log.segments()[index]!
  const recordedOffset = segment.recordedOffsets()
  return {
    segment,
    recordedOffset,
    start: { position: 0, offset: segment.baseOffset },
    end: { position: segment.sizeBytes, offset: log.segments()[index + 1]?.baseOffset ?? log.logEndOffset },
    read: (position, size) => ({
      position,
      bytes: segment.read(position, Math.max(size, SEARCH_CHUNK_BYTES)),
    }),
    hasRightEpoch: (batch) => hasCheckpointedEpoch(log, batch) || log.acceptedEpochs.has(batch.leaderEpoch),
  }
}

export function hasCheckpointedEpoch(log: PartitionLog, { baseOffset, leaderEpoch }: BatchView): boolean {
  const epoch = log.epochAt(Math.max(baseOffset, log.logStartOffset))
  return epoch === leaderEpoch || epoch === -1 || leaderEpoch === -1
}

/**
 * Returns the part that begins with the batch that holds `offset`, or with the next one, or with the damage that may
 * hide it. Returns undefined if the log has no such batch.
 */
export function seek(log: PartitionLog, offset: number): SegmentPart | undefined {
  const segments = log.segments()
  const first = segments.findLastIndex(({ baseOffset }) => baseOffset <= offset)
  for (let index = Math.max(0, first); index < segments.length; index++) {
    const whole = wholeSegment(log, index)
    const start = seekIn(whole, offset)
    if (start.position < whole.end.position) return { ...whole, start }
    const problem = lostEnd(log, whole, start.offset)
    if (problem !== undefined) log.reportSegment(whole.segment, problem)
  }
  return undefined
}

/** Returns the problem of a segment whose batches end at `endOffset`, if that is before the next one for no known reason. */
export function lostEnd(log: PartitionLog, { end }: SegmentPart, endOffset: number): string | undefined {
  const isKnown = isWideGap(endOffset, end.offset) || log.missing.at(end.offset - 1) !== undefined
  if (isKnown || end.offset <= Math.max(endOffset, log.logStartOffset)) return undefined
  return `the file has lost its end, from offset ${endOffset} on`
}

function seekIn(whole: SegmentPart, offset: number): Boundary {
  if (offset <= whole.start.offset) return whole.start
  const known = whole.segment.endOfRead(offset)
  if (known !== undefined) return { position: known, offset }
  const from = (start: Boundary): BatchCheck => new BatchCheck({ ...whole, start, hasRightEpoch: undefined })
  for (let check = from(indexedBefore(whole, offset)); ;) {
    const start = { position: check.position, offset: check.offset }
    if (start.offset === offset || start.position >= whole.end.position) return start
    if (check.next() === undefined) check = from(endOfDamage(whole, check))
    if (check.offset > offset) return start
  }
}

/** Returns the start of a batch before `offset` about which the index and the segment agree. */
function indexedBefore({ segment, start }: SegmentPart, offset: number): Boundary {
  for (let below = offset, step = 0; step < MAX_STEPS; step++) {
    const { position, offset: indexed } = segment.indexEntryBefore(below)
    if (position === 0) break
    const header = headerAt(segment, position)
    // Apache Kafka may index several batches at once, with the position of the first and the offset of the last.
    const agrees =
      header !== undefined &&
      header.lastOffset <= indexed &&
      (header.lastOffset === indexed ||
        headerAt(segment, position + header.sizeBytes)?.baseOffset === header.lastOffset + 1)
    if (agrees) return { position, offset: header.baseOffset }
    below = indexed
  }
  return start
}

/** Returns the start of the first intact batch that can be found after the one at which `check` has stopped. */
export function endOfDamage(part: SegmentPart, check: BatchCheck): Boundary {
  const { segment, end } = part
  const after = (at: number): number =>
    Math.min(at + (headerAt(segment, at)?.sizeBytes ?? Infinity), segment.indexedPositionAfter(at))
  let position = after(check.problem === OVERLAP ? after(check.position) : check.position)
  for (let step = 0; step < MAX_STEPS && position < end.position; step++) {
    const start = { position, offset: check.offset }
    const batch = new BatchCheck({ ...part, start, hasRightEpoch: undefined }).next()
    if (batch !== undefined) return { position, offset: batch.baseOffset }
    position = after(position)
  }
  return end
}

/** Returns undefined unless a header can be at `position`. */
export function headerAt(segment: Segment, position: number): BatchView | undefined {
  if (position < 0 || position >= segment.sizeBytes) return undefined
  const header = new BatchView(segment.read(position, BATCH_HEADER_BYTES, (size) => Buffer.allocUnsafe(size)))
  return header.buffer.length === BATCH_HEADER_BYTES && headerProblem(header) === undefined
    ? header
    : undefined
}
