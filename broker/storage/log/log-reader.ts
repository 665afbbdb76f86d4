/**
 * Reads whole batches from the segments of a partition, and finds the aborted transactions that read_committed
 * consumers must skip. These reads believe the files. checked-reads.ts has the reads that look for damage.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { readInt32, readInt64 } from '../../../common/protocol/int64.ts'
import { BATCH_HEADER_BYTES, BATCH_OVERHEAD_BYTES, BatchView } from '../../../common/protocol/record-batch.ts'
import type { FilePlace, StoredBytes } from '../../../common/protocol/writer.ts'
import { ColdReadError, fromMemory, whenInMemory } from '../cold-reads.ts'
import { CHUNK_BYTES } from '../segment/batch-scanner.ts'
import type { Lend, Segment } from '../segment/segment.ts'
import type { AbortedTransaction } from '../segment/transaction-index.ts'
import type { IndexRepairs } from './index-repairs.ts'

export interface ReadResult {
  readonly records: Buffer
  readonly sizeBytes: number
}

/** Whole batches that stay in the log and are read while the response is sent. */
export interface StoredRecords extends Required<StoredBytes> {
  /** At least the end of the last batch, and lower than the end of the batch after it. */
  readonly endOffset: number
  /** The batches were read once already, to check them. */
  readonly wasRead?: boolean
}

export interface LeftRecords {
  readonly records: StoredRecords
  readonly sizeBytes: number
}

export interface ReadBounds {
  /** An offset in the log, below `end`. */
  readonly offset: number
  /** Only batches that end before this offset are returned. */
  readonly end: number
  readonly maxBytes: number
  /** Returns the first batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean
  /** Supplies the buffer for the records. By default a new one is allocated. */
  readonly lend?: Lend | undefined
}

/** The options of a read, except its offset and `maxBytes`. */
export interface ReadOptions extends Pick<ReadBounds, 'minOneBatch' | 'lend'> {
  /** Only batches that end before this offset are returned. */
  readonly upTo: number
  /** `read` returns damaged batches as they are, and only reports them. */
  readonly acceptsDamage?: boolean
}

export const NO_RECORDS: ReadResult = { records: Buffer.alloc(0), sizeBytes: 0 }

/** The bytes of a segment from which a read is served. */
interface Range {
  readonly segment: Segment
  readonly start: number
  readonly limit: number
}

function rangeOf(segments: readonly Segment[], { offset, end }: ReadBounds): Range {
  const segment = segmentFor(segments, offset)
  return { segment, start: segment.positionOf(offset), limit: limitIn(segment, end) }
}

/** Reads whole batches from one segment. Begins with the batch that holds `offset`. */
export function readBatches(segments: readonly Segment[], bounds: ReadBounds): ReadResult {
  if (bounds.maxBytes <= 0 && !bounds.minOneBatch) return NO_RECORDS
  return readRange(rangeOf(segments, bounds), bounds)
}

/** Like `readBatches`, but large results stay in the log and are read while the response is sent. */
export function readOrLeaveBatches(
  segments: readonly Segment[],
  bounds: ReadBounds,
): ReadResult | LeftRecords {
  if (bounds.maxBytes <= 0 && !bounds.minOneBatch) return NO_RECORDS
  const range = rangeOf(segments, bounds)
  return leaveRange(range, bounds) ?? readRange(range, bounds)
}

/** The first field of a batch. */
const BASE_OFFSET_BYTES = 8

function readRange({ segment, start, limit }: Range, bounds: ReadBounds): ReadResult {
  const { maxBytes, minOneBatch } = bounds
  if (limit <= start) return NO_RECORDS
  // A nearly full response offers its last room to every further partition. Each would fill it with a part of a batch.
  if (!minOneBatch && limit - start > maxBytes && !hasBatchWithin(segment, start, maxBytes)) return NO_RECORDS
  const wanted = Math.min(maxBytes, limit - start)
  const bytes = segment.read(start, Math.min(wanted + BASE_OFFSET_BYTES, limit - start), bounds.lend)
  const last = lastWholeBatch(bytes, wanted)
  if (last !== undefined) {
    const size = last.position + last.sizeBytes
    // The next batch must confirm the offset, because a damaged one would mislead other readers.
    const isConfirmed =
      size + BASE_OFFSET_BYTES <= bytes.length && readInt64(bytes, size) === last.lastOffset + 1
    if (isConfirmed) segment.readEnded(last.lastOffset + 1, start + size)
    return { records: size === bytes.length ? bytes : bytes.subarray(0, size), sizeBytes: size }
  }
  if (!minOneBatch) return NO_RECORDS
  const first = segment.batchAt(start)?.bytes
  if (first === undefined)
    throw new KafkaError('CORRUPT_MESSAGE', `${segment.path} is damaged at byte ${start}`)
  return { records: first, sizeBytes: first.length }
}

function hasBatchWithin(segment: Segment, start: number, maxBytes: number): boolean {
  return maxBytes >= BATCH_HEADER_BYTES && batchSizeAt(segment, start) <= maxBytes
}

/** Smaller results are read immediately, because it takes extra reads to find out where batches end. */
export const MIN_STORED_BYTES = 64 * 1024

/**
 * Finds the batches that `readRange` would return, without reading them. May omit some of the last ones. Returns
 * undefined if there are few bytes, if the index does not show where the batches end, or if the first batch has no
 * records.
 */
function leaveRange(
  { segment, start, limit }: Range,
  { end, maxBytes, minOneBatch }: ReadBounds,
): LeftRecords | undefined {
  if (Math.min(maxBytes, limit - start) < MIN_STORED_BYTES) return undefined
  const isWhole = limit - start <= maxBytes
  const boundary = isWhole
    ? { position: limit, offset: Math.min(end, segment.endOffset) }
    : segment.boundaryAt(start + maxBytes)
  const sizeBytes = boundary.position - start
  if (sizeBytes <= 0 && minOneBatch) return leaveBatch(segment, start)
  if (sizeBytes < MIN_STORED_BYTES || batchSizeAt(segment, start) === BATCH_HEADER_BYTES) return undefined
  return leftIn(segment, start, sizeBytes, boundary.offset)
}

/** Returns the batch that begins at `start`, if it is large. */
function leaveBatch(segment: Segment, start: number): LeftRecords | undefined {
  const header = Buffer.allocUnsafe(BATCH_HEADER_BYTES)
  segment.readInto(header, start)
  const { sizeBytes, lastOffset } = new BatchView(header)
  if (sizeBytes < MIN_STORED_BYTES || start + sizeBytes > segment.sizeBytes) return undefined
  return leftIn(segment, start, sizeBytes, lastOffset + 1)
}

export function leftIn(segment: Segment, start: number, sizeBytes: number, endOffset: number): LeftRecords {
  segment.mustBeInMemory(start, sizeBytes)
  const load = (from: number, bytes: number): Promise<void> | undefined => {
    const cold = fromMemory(() => segment.mustBeInMemory(start + from, bytes))
    return cold instanceof ColdReadError ? cold.load() : undefined
  }
  const read = (target: Buffer, from: number): void => segment.readInto(target, start + from)
  const placeOf = (from: number): FilePlace | undefined => segment.placeOf(start + from, start + sizeBytes)
  return { sizeBytes, records: { sizeBytes, endOffset, load, read, placeOf } }
}

function batchSizeAt(segment: Segment, position: number): number {
  const prefix = Buffer.allocUnsafe(BATCH_OVERHEAD_BYTES)
  segment.readInto(prefix, position)
  return batchSizeIn(prefix, 0)
}

/**
 * Has another thread load the indexes and the batches from `offset` on, for work that cannot start again. Returns
 * undefined if they are in memory. Errors are ignored here: the read that follows reports them.
 */
export function readAhead(
  segments: readonly Segment[],
  offset: number,
  maxBytes: number,
  afterLoad?: () => void,
): Promise<void> | undefined {
  const touch = (): undefined => {
    const segment = segmentFor(segments, offset)
    segment.indexesMustBeInMemory()
    const start = segment.positionOf(offset)
    const end = start + Math.max(maxBytes, batchSizeAt(segment, start)) + CHUNK_BYTES
    // The search for the offset checks all batches from the index entry on.
    const from = Math.min(start, segment.indexEntryBefore(offset).position)
    segment.mustBeInMemory(from, end - from)
  }
  try {
    return whenInMemory(touch, afterLoad)?.catch(() => {})
  } catch {
    return undefined
  }
}

/**
 * Returns the number of bytes from the batch that holds `offset` to `end`, in all segments. Does not read the
 * batches.
 */
export function sizeOfBatches(segments: readonly Segment[], offset: number, end: number): number {
  let size = -segmentFor(segments, offset).positionOf(offset)
  for (let index = indexOfSegment(segments, offset); index < segments.length; index++) {
    const segment = segments[index]!
    if (segment.baseOffset >= end) break
    // The files of a segment that counts whole need not be read.
    const isWhole = segment.baseOffset > offset && (segments[index + 1]?.baseOffset ?? Infinity) <= end
    if (isWhole) size += segment.sizeBytes
    else if (segment.endOffset > offset) size += limitIn(segment, end)
  }
  return Math.max(size, 0)
}

/** Returns where the batches below `end` stop in the segment. */
function limitIn(segment: Segment, end: number): number {
  return end >= segment.endOffset ? segment.sizeBytes : segment.positionOf(end)
}

/**
 * Returns the segment that holds `offset`. If compaction has removed the record, returns the next segment with
 * batches.
 */
export function segmentFor(segments: readonly Segment[], offset: number): Segment {
  const found = indexOfSegment(segments, offset)
  for (let index = found; index < segments.length; index++) {
    const segment = segments[index]!
    if (segment.sizeBytes > 0 && offset < segment.endOffset) return segment
  }
  return segments[found]!
}

/** Returns the index of the last segment that begins at `offset` or before it. */
function indexOfSegment(segments: readonly Segment[], offset: number): number {
  return Math.max(
    0,
    segments.findLastIndex(({ baseOffset }) => baseOffset <= offset),
  )
}

/** Returns the aborted transactions with records from `from` on and below `upTo`, in the order of their markers. */
export function abortedTransactionsIn(
  segments: readonly Segment[],
  from: number,
  upTo: number,
  repairs: Pick<IndexRepairs, 'transactionsUsed'>,
): AbortedTransaction[] {
  const found: AbortedTransaction[] = []
  for (const segment of segments.slice(indexOfSegment(segments, from))) {
    repairs.transactionsUsed(segment)
    for (const aborted of segment.abortedTransactions(from)) {
      if (aborted.firstOffset < upTo) found.push(aborted)
      if (aborted.lastStableOffset >= upTo) return found
    }
  }
  return found
}

/** Returns one past the last offset of `records`, which are whole batches. Returns `offset` if there are none. */
export function endOfBatches(records: Buffer, offset: number): number {
  let end = offset
  for (let position = 0; position < records.length;) {
    const batch = new BatchView(records, position)
    end = batch.lastOffset + 1
    position += batch.sizeBytes
  }
  return end
}

/** Whether `records` has at least one batch, and only batches without records. Compaction leaves such batches. */
export function haveNoRecords(records: Buffer): boolean {
  let position = 0
  while (position < records.length) {
    if (new BatchView(records, position).sizeBytes !== BATCH_HEADER_BYTES) return false
    position += BATCH_HEADER_BYTES
  }
  return position > 0
}

/** Returns the last batch that lies completely in the first `maxBytes`. Stops at an impossible length, which means damage. */
function lastWholeBatch(bytes: Buffer, maxBytes: number): BatchView | undefined {
  const end = Math.min(bytes.length, maxBytes)
  let last = -1
  for (let position = 0; position + BATCH_OVERHEAD_BYTES <= end;) {
    const size = batchSizeIn(bytes, position)
    if (size < BATCH_HEADER_BYTES || position + size > end) break
    last = position
    position += size
  }
  return last === -1 ? undefined : new BatchView(bytes, last)
}

function batchSizeIn(bytes: Buffer, position: number): number {
  return BATCH_OVERHEAD_BYTES + readInt32(bytes, position + BASE_OFFSET_BYTES)
}
