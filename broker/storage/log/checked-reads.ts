/**
 * Like log-reader.ts, for bytes that may have come from the disk. A read ends before a damaged batch, and throws
 * DamagedLogError if that is the first one.
 */
import { BATCH_HEADER_BYTES } from '../../../common/protocol/record-batch.ts'
import { whenInMemory } from '../cold-reads.ts'
import { BatchCheck, type Boundary, type Chunk, holds } from '../segment/batch-check.ts'
import { DamagedLogError, headerAt, seek, type SegmentPart } from './checked-search.ts'
import {
  leftIn,
  type LeftRecords,
  MIN_STORED_BYTES,
  NO_RECORDS,
  type ReadBounds,
  type ReadResult,
  segmentFor,
} from './log-reader.ts'
import type { PartitionLog } from './partition-log.ts'

/** The limits of one read, unless its first batch is larger. Each takes a few milliseconds. */
const [MAX_BYTES, MAX_BATCHES] = [4 * 1024 * 1024, 8192]
/** No limit cuts a read of this size. */
export const NEVER_CUT_BYTES = MAX_BATCHES * BATCH_HEADER_BYTES

/** Batches that stay in the log pass through this buffer. */
const scratch = Buffer.allocUnsafeSlow(2 * 1024 * 1024)
/** This much stays in the processor's cache until its checksum is computed. */
const CHUNK_BYTES = 256 * 1024

export function readChecked(log: PartitionLog, bounds: ReadBounds): ReadResult {
  const range = rangeOf(log, bounds)
  return range === undefined ? NO_RECORDS : readRange(range, bounds)
}

/** Like `readChecked`, but large results stay in the log after the check. */
export function readOrLeaveChecked(log: PartitionLog, bounds: ReadBounds): ReadResult | LeftRecords {
  const range = rangeOf(log, bounds)
  if (range === undefined) return NO_RECORDS
  const { segment, start, limit } = range
  if (limit - start.position < MIN_STORED_BYTES) return readRange(range, bounds)
  const end = checkInPlace(range, bounds)
  const sizeBytes = end.position - start.position
  if (sizeBytes < MIN_STORED_BYTES || headerAt(segment, start.position)?.sizeBytes === BATCH_HEADER_BYTES)
    return { records: segment.read(start.position, sizeBytes, bounds.lend), sizeBytes }
  const { records } = leftIn(segment, start.position, sizeBytes, end.offset)
  // While a slow client reads, the kernel may drop the checked bytes. The disk may then deliver other ones.
  const checkAgain = (): void => {
    if (!log.isUsable) return
    const check = new BatchCheck({ ...range, read: throughScratch(range), hasRightEpoch: undefined })
    while (check.next(end.position) !== undefined) continue
    if (check.position < end.position) throw new DamagedLogError(segment, check, check.offset)
  }
  const load: typeof records.load = (from, bytes) =>
    records.load(from, bytes)?.then(() => whenInMemory(checkAgain))
  return { sizeBytes, records: { ...records, load, wasRead: true } }
}

/** Whether the `sizeBytes` from `offset` on need a check, and are too much for one read. */
export function exceedsCheck(log: PartitionLog, offset: number, sizeBytes: number): boolean {
  if (sizeBytes <= NEVER_CUT_BYTES || log.segments().at(-1)!.isFresh(offset)) return false
  if (sizeBytes > MAX_BYTES) return true
  const segment = segmentFor(log.segments(), offset)
  const start = segment.positionOf(offset)
  segment.mustBeInMemory(start, sizeBytes)
  const scanner = segment.scan(start)
  for (let count = 0; count <= MAX_BATCHES; count++)
    if (scanner.nextHeader() === undefined || scanner.position > start + sizeBytes) return false
  return true
}

/** Throws DamagedLogError if a batch from offset `from` to `to` is damaged, as far as one read gets. */
export function mustBeIntact(log: PartitionLog, from: number, to: number): void {
  const part = seek(log, from)
  if (part === undefined) return
  const check = new BatchCheck(part)
  for (let count = 0; count < MAX_BATCHES && check.offset <= to; count++)
    if (check.next() === undefined || check.position - part.start.position > MAX_BYTES) break
  if (check.problem !== undefined)
    throw new DamagedLogError(part.segment, check, Math.max(from, check.offset))
}

interface Range extends SegmentPart {
  /** Batches must end at this position or before it, except the first one with `minOneBatch`. */
  readonly limit: number
}

function rangeOf(log: PartitionLog, { offset, maxBytes, minOneBatch }: ReadBounds): Range | undefined {
  const part = maxBytes < BATCH_HEADER_BYTES && !minOneBatch ? undefined : seek(log, offset)
  if (part === undefined) return undefined
  const { segment, start, end } = part
  const left = end.position - start.position
  let wanted = Math.max(0, Math.min(maxBytes, MAX_BYTES, left))
  if (!minOneBatch && wanted < left) {
    const firstBytes = headerAt(segment, start.position)?.sizeBytes ?? 0
    if (firstBytes > maxBytes) return undefined
    wanted = Math.max(wanted, firstBytes)
  }
  return { ...part, limit: start.position + wanted }
}

function readRange(range: Range, bounds: ReadBounds): ReadResult {
  const { segment, limit } = range
  const { position } = range.start
  const chunk = {
    position,
    bytes: segment.read(position, limit - position + BATCH_HEADER_BYTES, bounds.lend),
  }
  let { bytes } = chunk
  const read = (at: number, size: number): Chunk => {
    if (holds(chunk, at, size)) return chunk
    // The first batch is larger than the limit.
    const larger = range.read(at, size)
    if (at === position) bytes = larger.bytes
    return larger
  }
  const sizeBytes = endOfIntact({ ...range, read }, bounds).position - position
  return { records: bytes.subarray(0, sizeBytes), sizeBytes }
}

function checkInPlace(range: Range, bounds: ReadBounds): Boundary {
  const { segment, start, limit } = range
  segment.mustBeInMemory(start.position, limit - start.position + BATCH_HEADER_BYTES)
  return endOfIntact({ ...range, read: throughScratch(range) }, bounds)
}

function throughScratch({ segment, limit }: Range): Range['read'] {
  const lend = (size: number): Buffer =>
    size <= scratch.length ? scratch.subarray(0, size) : Buffer.allocUnsafeSlow(size)
  return (position, size) => {
    // The last batch of a chunk is incomplete and is read twice, so large batches are read one by one.
    const ahead = size > CHUNK_BYTES / 8 ? 0 : Math.min(CHUNK_BYTES, limit + BATCH_HEADER_BYTES - position)
    return { position, bytes: segment.read(position, Math.max(size, ahead), lend) }
  }
}

/** Returns the end of the intact batches that the reader may get. */
function endOfIntact(range: Range, bounds: ReadBounds): Boundary {
  const { segment, start, limit } = range
  const check = new BatchCheck(range)
  let { position, offset } = start
  for (let count = 0; count < MAX_BATCHES && offset < bounds.end; count++) {
    const batch = check.next(count === 0 && bounds.minOneBatch ? Infinity : limit)
    if (batch === undefined || check.offset > bounds.end) break
    position = check.position
    offset = check.offset
  }
  if (position > start.position) segment.readEnded(offset, position)
  else if (check.problem !== undefined) throw new DamagedLogError(segment, check, bounds.offset)
  return { position, offset }
}
