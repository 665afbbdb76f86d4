/**
 * One segment of a partition: `<base offset>.log` with its batches, and an offset, a time and a transaction index.
 *
 * The offset and time indexes get an entry when more than `index.interval.bytes` were appended since the last one.
 * All index entries are either in memory or in the files. After a crash, `rebuild` creates the indexes again from the
 * batches. A fifth file has checksums for the indexes, the size and the offsets (checksum-file.ts).
 *
 * An opened segment reads its files only when it is needed, because most segments are not used for days.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import type { FilePlace } from '../../../common/protocol/writer.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { BatchScanner, MAX_RELATIVE_OFFSET } from './batch-scanner.ts'
import { ChecksumFile, type Gap, type RecordedOffset, type SegmentSummary } from './checksum-file.ts'
import { fromDisk, mustBeInMemory } from '../cold-reads.ts'
import type { SegmentState } from '../file-names.ts'
import type { Files, OpenFile } from '../files.ts'
import { FreshBytes } from './fresh-bytes.ts'
import { IndexCheck } from './index-check.ts'
import type { IndexFile } from './index-file.ts'
import { type IndexContent, type OffsetPosition, SegmentIndexes } from './segment-indexes.ts'
import { ReadEnds } from './read-ends.ts'
import { SegmentFiles } from './segment-files.ts'
import { correctLastOffset, type RebuildResult, recoverBatches } from './segment-recovery.ts'
import { TailPositions } from './tail-positions.ts'
import type { AbortedTransaction } from './transaction-index.ts'
import type { TopicConfig } from '../../config/topic-config.ts'

/** The limits for the size and age of a segment, from the topic's configuration. */
export interface SegmentLimits {
  readonly segmentBytes: number
  /** The age at which a segment is closed. */
  readonly segmentMs: number
  /**
   * Each segment subtracts a random part of this from `segmentMs`, so that not all segments are closed at the same
   * time.
   */
  readonly jitterMs: number
  readonly indexBytes: number
  readonly indexIntervalBytes: number
}

export function segmentLimits(config: TopicConfig): SegmentLimits {
  const isCompacted = config.get('cleanup.policy').includes('compact')
  return {
    segmentBytes: config.get('segment.bytes'),
    // Compaction ignores the active segment. So a segment of a compacted topic must be closed within
    // `max.compaction.lag.ms`.
    segmentMs: Math.min(
      config.get('segment.ms'),
      isCompacted ? config.get('max.compaction.lag.ms') : Infinity,
    ),
    jitterMs: Math.min(config.get('segment.jitter.ms'), config.get('segment.ms')),
    indexBytes: config.get('segment.index.bytes'),
    indexIntervalBytes: config.get('index.interval.bytes'),
  }
}

/** Limits that close a segment only at 1 GiB or more. */
export function enlarged(limits: SegmentLimits): SegmentLimits {
  const segmentBytes = Math.max(limits.segmentBytes, 2 ** 30)
  return {
    ...limits,
    segmentBytes,
    segmentMs: Infinity,
    indexBytes: Math.max(limits.indexBytes, 10 * 2 ** 20),
  }
}

/** The heap of a segment. `npm run bench -- state` measures it. */
export const SEGMENT_HEAP_BYTES = 3_400

/** Bytes between two index entries when a damaged index is rebuilt. */
const REPAIR_INTERVAL_BYTES = 4096
/** Bytes per read when a batch is searched. By default, the index leads to within about 4 KiB of it. */
const SEARCH_CHUNK_BYTES = 4000

/** Supplies a buffer of this size to read into. The lender and the reader agree on when the reader returns it. */
export type Lend = (sizeBytes: number) => Buffer

const allocate: Lend = (sizeBytes) => Buffer.allocUnsafeSlow(sizeBytes)

interface SegmentOptions {
  readonly files: Files
  readonly directory: string
  readonly baseOffset: number
  /** Programs that only read the segment need no clock. */
  readonly clock?: Pick<Clock, 'now' | 'monotonicMs'>
  /** From 0 to 1: the part of `jitterMs` that this segment uses. */
  readonly jitter?: number
  readonly state?: SegmentState
  /** Called with a file that should be fine but is damaged. */
  readonly onProblem?: (file: string, problem: string) => void
}

/** An index does not match its checksum. Clients retry, and the log rebuilds the index meanwhile. */
export class DamagedIndexError extends KafkaError {
  readonly segment: Segment

  constructor(segment: Segment) {
    super('KAFKA_STORAGE_ERROR', `an index of ${segment.path} is damaged, and is being rebuilt`)
    this.segment = segment
  }
}

export class Segment {
  readonly baseOffset: number
  /** Changes whenever the segment is truncated, or becomes the active one again. */
  truncations = 0
  readonly #options: SegmentOptions
  /** When this process created or opened the segment, by the time of day and by the monotonic clock. */
  readonly #createdMs: number
  readonly #openedMs: number
  #writtenMs: number
  readonly #files: SegmentFiles
  readonly #indexes: SegmentIndexes
  readonly #checksums: ChecksumFile
  /** Set from `wasFlushed` until the checksum file is read. */
  #wasFlushed = false
  readonly #tail = new TailPositions()
  /** Made by the first read. */
  #readEnds: ReadEnds | undefined
  /** Only the active segment has it. */
  #fresh: FreshBytes | undefined
  #file: OpenFile | undefined
  #sizeBytes: number
  /** Whether the next fields are known. `findEnd` sets them. */
  #isEndKnown: boolean
  #endOffset: number
  #bytesSinceIndexEntry = 0
  #maxTimestamp = -1
  #maxTimestampOffset: number
  /** The largest timestamp of the first batch, from which `segment.ms` counts. Undefined until it is needed. */
  #firstTimestamp: number | undefined
  #isDirty = false
  #hasDirtyIndexes = false
  #isSealed = false
  #isGone = false

  /** Creates the files of a new segment. */
  static create(options: SegmentOptions): Segment {
    const segment = new Segment(options, true)
    segment.#open(true)
    segment.#indexes.create()
    return segment
  }

  /** Opens a segment whose files exist. */
  static open(options: SegmentOptions): Segment {
    return new Segment(options, false)
  }

  private constructor(options: SegmentOptions, isNew: boolean) {
    const { files, directory, baseOffset, clock, state = '' } = options
    this.baseOffset = baseOffset
    this.#createdMs = clock?.now() ?? 0
    this.#openedMs = clock?.monotonicMs() ?? 0
    this.#options = options
    this.#files = new SegmentFiles(files, directory, baseOffset, state)
    this.#indexes = new SegmentIndexes(this.#files, baseOffset)
    this.#checksums = new ChecksumFile(this.#files, baseOffset)
    const found = isNew ? undefined : files.stat(this.path)
    this.#sizeBytes = found?.sizeBytes ?? 0
    this.#writtenMs = found?.modifiedMs ?? this.#createdMs
    this.#isEndKnown = isNew
    this.#endOffset = baseOffset
    this.#maxTimestampOffset = baseOffset
  }

  /** Says that an opened segment was flushed completely. So it must be as its checksum file describes it. */
  wasFlushed(): void {
    this.#wasFlushed = true
  }

  #loadChecksums(): void {
    if (!this.#wasFlushed || this.#isGone) return
    this.#checksums.load()
    if (this.#savedSummary !== undefined) this.#indexes.expect(this.#savedSummary.checksums)
    this.#wasFlushed = false
  }

  /** The segment as its checksum file describes it. */
  get recorded(): SegmentSummary | undefined {
    this.#loadChecksums()
    return this.#checksums.summary
  }

  /** The summary in the checksum file, unless the segment has changed since. */
  get #savedSummary(): SegmentSummary | undefined {
    const { summary } = this.#checksums
    return summary?.sizeBytes === this.#sizeBytes ? summary : undefined
  }

  #summary(): SegmentSummary {
    return {
      sizeBytes: this.#sizeBytes,
      endOffset: this.#endOffset,
      maxTimestamp: this.#maxTimestamp,
      maxTimestampOffset: this.#maxTimestampOffset,
      checksums: this.#indexes.checksums,
    }
  }

  /** Saves a summary with values that come from a check of all batches. */
  #saveChecked({ newest }: Pick<IndexContent, 'newest'>, endOffset: number): void {
    this.#endOffset = endOffset
    this.#maxTimestamp = newest.timestamp
    this.#maxTimestampOffset = Math.max(newest.offset, this.baseOffset)
    this.#checksums.save(this.#summary())
  }

  /** Takes the result of a scrub, and saves the checksums if there were none. Returns false if they differ. */
  confirmChecksums(check: IndexCheck, endOffset: number): boolean {
    if (!this.#indexes.expect(check.checksums)) return false
    this.#saveChecked(check, endOffset)
    return true
  }

  /** Whether the transaction index has entries, but no checksum. Releases before 0.5 wrote none. */
  get hasUncheckedTransactions(): boolean {
    this.#loadChecksums()
    const { file } = this.#indexes.transactions
    return file.isUnchecked && file.count > 0
  }

  /** Returns a check of the transaction index alone, for the batches that the segment has now. */
  transactionCheck(): IndexCheck {
    const entries = this.#indexes.transactions.bytesBefore(this.endOffset)
    return new IndexCheck(this.baseOffset, Buffer.alloc(0), Buffer.alloc(0), entries)
  }

  /** Takes the result of such a check. Returns false if the index had a checksum already. */
  confirmTransactions(isRight: boolean): boolean {
    const { file } = this.#indexes.transactions
    if (!file.isUnchecked) return false
    file.confirm(isRight)
    return true
  }

  /** Takes consecutive gaps that a scrub has found. */
  confirmGaps(gaps: readonly Gap[]): void {
    this.#checksums.completeGaps(gaps)
  }

  /** The result is valid until a truncation. */
  recordedOffsets(): RecordedOffset {
    this.#loadChecksums()
    return this.#checksums.recordedOffsets()
  }

  #mustBeIntact({ file }: { readonly file: IndexFile }): void {
    this.#loadChecksums()
    if (!file.isIntact(this.openForMs)) throw new DamagedIndexError(this)
  }

  /** Time since this process created or opened the segment. A wrong time of day does not change it. */
  get openForMs(): number {
    return (this.#options.clock?.monotonicMs() ?? 0) - this.#openedMs
  }

  get path(): string {
    return this.#files.path('.log')
  }

  #open(create = false): OpenFile {
    if (this.#isGone) throw new KafkaError('OFFSET_OUT_OF_RANGE', `${this.path} was removed meanwhile`)
    this.#file ??= this.#options.files.open(this.path, { create })
    return this.#file
  }

  /** Opens the file now if the pool has closed it. So too many open files refuse an append before it changes anything. */
  mustBeOpen(): void {
    void this.#open().descriptor
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** One past the last offset. */
  get endOffset(): number {
    if (!this.#isEndKnown) this.#learnEnd()
    return this.#endOffset
  }

  /** The largest timestamp of all records. -1 if there is none. */
  get maxTimestamp(): number {
    if (!this.#isEndKnown) this.#learnEnd()
    return this.#maxTimestamp
  }

  /** Like `maxTimestamp`. If the records have no timestamps, the time when the segment was written. */
  get largestTimestamp(): number {
    if (this.maxTimestamp >= 0) return this.#maxTimestamp
    // Compaction can leave batches without records. Their headers still have the old timestamps.
    return this.firstTimestamp < 0 ? this.#writtenMs : this.firstTimestamp
  }

  /** When the newest record arrived in the partition. The file keeps it as its time of modification. */
  get writtenMs(): number {
    return this.#writtenMs
  }

  /** For records that were copied from another segment. Otherwise each copy would get a whole retention again. */
  backdate(writtenMs: number): void {
    this.#options.files.setModified(this.path, writtenMs)
    this.#writtenMs = writtenMs
  }

  get offsetIndexBytes(): number {
    return this.#indexes.offsets.file.sizeBytes
  }

  get timeIndexBytes(): number {
    return this.#indexes.times.file.sizeBytes
  }

  /** Whether the indexes can store the offsets of the batch. */
  reaches({ lastOffset }: BatchView): boolean {
    return lastOffset >= this.baseOffset && lastOffset - this.baseOffset <= MAX_RELATIVE_OFFSET
  }

  /** Whether a batch needs a new segment. `pendingBytes` will be added to this one before the batch. */
  isFullFor(batch: BatchView, pendingBytes: number, nowMs: number, limits: SegmentLimits): boolean {
    if (!this.reaches(batch)) return true
    if (this.#sizeBytes + pendingBytes === 0) return false
    return (
      this.#sizeBytes + pendingBytes + batch.sizeBytes > limits.segmentBytes ||
      this.#isTooOld(nowMs, batch.maxTimestamp, limits) ||
      this.#indexes.isFull(limits.indexBytes)
    )
  }

  /** Whether the segment has reached the age of `segment.ms` according to the clock, even if no batch arrives. */
  isDue(nowMs: number, limits: SegmentLimits): boolean {
    return this.#sizeBytes > 0 && this.#isTooOld(nowMs, nowMs, limits)
  }

  /**
   * The age is the time between the first batch and the newest one, according to their timestamps. Without
   * timestamps, the clock counts.
   */
  #isTooOld(nowMs: number, newestMs: number, limits: SegmentLimits): boolean {
    const first = this.firstTimestamp
    const ageMs = first >= 0 && newestMs >= 0 ? newestMs - first : nowMs - this.#createdMs
    return ageMs > limits.segmentMs - Math.floor((this.#options.jitter ?? 0) * limits.jitterMs)
  }

  /** The largest timestamp of the first batch. -1 if there is none. */
  get firstTimestamp(): number {
    this.#firstTimestamp ??= this.scan(0, SEARCH_CHUNK_BYTES).nextHeader()?.maxTimestamp
    return this.#firstTimestamp ?? -1
  }

  /** Whether the segment has data that a crash could destroy. */
  get isDirty(): boolean {
    return this.#isDirty || this.#checksums.isDirty || (this.#isSealed && this.#hasDirtyIndexes)
  }

  #written(): void {
    this.#isDirty = true
    this.#hasDirtyIndexes = true
    this.#isSealed = false
  }

  /** Appends batches that have their offsets, in one write. `writeAhead` has already written `aheadBytes` of them. */
  append(
    batches: readonly BatchView[],
    limits: Pick<SegmentLimits, 'indexIntervalBytes'>,
    aheadBytes = 0,
  ): void {
    this.#recordGaps(batches)
    this.writeAhead(batches, aheadBytes, Infinity)
    this.#writtenMs = this.#options.clock?.now() ?? 0
    this.#fresh ??= new FreshBytes()
    this.#fresh.add(this.#endOffset, this.openForMs)
    for (const batch of batches) this.#account(batch, limits.indexIntervalBytes)
  }

  #recordGaps(batches: readonly BatchView[]): void {
    let from = this.endOffset
    let position = this.#sizeBytes
    if (this.#checksums.summary === undefined) this.#checksums.begin(this.#summary())
    let gaps: Gap[] | undefined
    for (const { baseOffset: to, lastOffsetDelta, sizeBytes } of batches) {
      if (to > from) (gaps ??= []).push({ position, from, to })
      from = to + lastOffsetDelta + 1
      position += sizeBytes
    }
    if (gaps !== undefined) this.#checksums.addGaps(gaps)
  }

  /**
   * Writes the bytes `from` to `to` of batches that will be appended. They only belong to the segment after `append`.
   */
  writeAhead(batches: readonly BatchView[], from: number, to: number): void {
    if (!this.#isEndKnown) this.#learnEnd()
    this.#written()
    this.#open().write(bytesOf(batches, from, to), this.#sizeBytes + from)
  }

  /** Updates the size, the end and the indexes for a batch at the end of the segment. */
  #account(batch: BatchView, indexIntervalBytes: number): void {
    const { lastOffset, maxTimestamp, sizeBytes } = batch
    if (this.#sizeBytes === 0) this.#firstTimestamp = maxTimestamp
    // A batch without records keeps its old timestamp, but the time index must not lead to it.
    if (batch.recordCount > 0 && maxTimestamp > this.#maxTimestamp) {
      this.#maxTimestamp = maxTimestamp
      this.#maxTimestampOffset = lastOffset
    }
    if (this.#bytesSinceIndexEntry > indexIntervalBytes) {
      this.#indexes.offsets.append(lastOffset, this.#sizeBytes)
      this.#indexes.times.append(this.#maxTimestamp, this.#maxTimestampOffset)
      this.#bytesSinceIndexEntry = 0
    }
    this.#tail.add(lastOffset, this.#sizeBytes)
    this.#sizeBytes += sizeBytes
    this.#bytesSinceIndexEntry += sizeBytes
    this.#endOffset = lastOffset + 1
  }

  /** Restores the segment after a failed append. Removes what was written after `endOffset`. */
  undoAppend(endOffset: number): void {
    this.#open().truncate(this.#sizeBytes)
    this.#checksums.removeGapsFrom(this.#sizeBytes)
    this.truncateTo(endOffset)
    this.#indexes.transactions.truncate(endOffset)
  }

  /** Adds a transaction to the index. Its abort marker is in the segment, or is about to be written. */
  addAborted(aborted: AbortedTransaction): void {
    this.#indexes.transactions.append(aborted)
  }

  /** Returns the transactions whose abort marker is in the segment, at `from` or later, in the order of the markers. */
  abortedTransactions(from = this.baseOffset): Iterable<AbortedTransaction> {
    this.#mustBeIntact(this.#indexes.transactions)
    return this.#indexes.transactions.entriesFrom(from)
  }

  /** Scans the batches from `position` on. A batch must begin there. */
  scan(position: number, chunkBytes?: number): BatchScanner {
    this.#loadChecksums()
    return new BatchScanner(this.#open(), position, this.#sizeBytes, this.baseOffset, chunkBytes)
  }

  /** Inside `fromMemory`, throws ColdReadError if some of these bytes are cold. */
  mustBeInMemory(position: number, maxBytes: number): void {
    mustBeInMemory(this.#open(), position, Math.min(maxBytes, this.#sizeBytes - position))
  }

  indexesMustBeInMemory(): void {
    this.#loadChecksums()
    this.#checksums.mustBeInMemory()
    this.#indexes.mustBeInMemory()
  }

  /**
   * Returns where the batch with `offset` begins, or the next batch if there is none. Returns the size of the segment
   * if there is no later batch.
   */
  positionOf(offset: number): number {
    if (offset >= this.endOffset) return this.#sizeBytes
    // A search would skip the first batch if damage has lowered its offset.
    if (offset <= this.baseOffset) return 0
    const known = this.#readEnds?.find(offset) ?? this.#tail.find(offset)
    if (known !== undefined) return known
    const scanner = this.scan(this.#indexes.offsets.lookup(offset - 1).position, SEARCH_CHUNK_BYTES)
    for (let next = this.baseOffset; ;) {
      const start = scanner.position
      const batch = scanner.nextHeader()
      if (batch === undefined) return start
      const { baseOffset, lastOffset } = batch
      // Only damage lets a batch begin before the end of the batch before it. The reader must get that batch, and notice.
      if ((baseOffset < next ? next + batch.lastOffsetDelta : lastOffset) >= offset) return start
      next = lastOffset + 1
    }
  }

  /** Notes that a read has ended before the batch at `position`, which begins with `baseOffset`. */
  readEnded(baseOffset: number, position: number): void {
    this.#readEnds ??= new ReadEnds()
    this.#readEnds.add(baseOffset, position)
  }

  /** Returns the position at which a recent read has ended, if that was right before `offset`. */
  endOfRead(offset: number): number | undefined {
    return this.#readEnds?.find(offset)
  }

  /** Whether the records from `offset` on were appended a moment ago. */
  isFresh(offset: number): boolean {
    return this.#fresh?.has(offset, this.openForMs) === true
  }

  /** Returns the last entry of the offset index below `offset`, or the start of the segment. */
  indexEntryBefore(offset: number): OffsetPosition {
    return this.#indexes.offsets.lookup(offset - 1)
  }

  /** Returns the next position that the offset index has, or the size of the segment. */
  indexedPositionAfter(position: number): number {
    return Math.min(this.#indexes.offsets.positionAfter(position), this.#sizeBytes)
  }

  /** Replaces the indexes, and syncs them. */
  async replaceIndexes(content: IndexContent, endOffset: number): Promise<void> {
    this.#indexes.replace(content)
    this.#saveChecked(content, endOffset)
    await this.#indexes.flush()
    await this.flush()
  }

  /** Makes a closed segment read its end again, because it may have taken it from damaged bytes. */
  forgetEnd(): void {
    this.#isEndKnown = false
  }

  /** Returns at most `maxBytes` from `position` on. */
  read(position: number, maxBytes: number, lend: Lend = allocate): Buffer {
    // Lent memory is given back only with the response.
    this.mustBeInMemory(position, maxBytes)
    const bytes = lend(Math.max(0, Math.min(maxBytes, this.#sizeBytes - position)))
    const count = this.#open().read(bytes, position)
    return count === bytes.length ? bytes : bytes.subarray(0, count)
  }

  /** Fills `target` with the bytes from `position` on. Throws OFFSET_OUT_OF_RANGE if they no longer exist. */
  readInto(target: Buffer, position: number): void {
    const count = position + target.length <= this.#sizeBytes ? this.#open().read(target, position) : 0
    if (count !== target.length) throw this.#cutError()
  }

  /** Where the bytes from `position` to `end` lie. Throws like `readInto`. */
  placeOf(position: number, end: number): FilePlace | undefined {
    if (end > this.#sizeBytes) throw this.#cutError()
    const { descriptor } = this.#open()
    return descriptor === undefined ? undefined : { descriptor, position }
  }

  #cutError(): KafkaError {
    return new KafkaError('OFFSET_OUT_OF_RANGE', `${this.path} was cut while it was read`)
  }

  /** Replaces damaged batches by `parts`, which have the same size, and syncs the file. */
  async overwrite(parts: readonly Buffer[], position: number): Promise<void> {
    const file = this.#open()
    this.#readEnds = undefined
    this.#firstTimestamp = undefined
    file.write(parts, position)
    await file.sync()
  }

  /**
   * Returns the last batch in the offset index that begins at `position` or before it: its position and last offset.
   */
  boundaryAt(position: number): OffsetPosition {
    return this.#indexes.offsets.lookupPosition(position)
  }

  /** Returns the whole batch that begins at `position`. */
  batchAt(position: number): BatchView | undefined {
    const scanner = this.scan(position)
    const header = scanner.nextHeader()
    return header === undefined ? undefined : scanner.batchAt(position, header.sizeBytes)
  }

  /** Returns the position from which to search for records with this timestamp or a later one. */
  positionForTimestamp(timestamp: number): number {
    return this.positionOf(this.offsetBeforeTimestamp(timestamp))
  }

  /** Like `positionForTimestamp`, but returns an offset. */
  offsetBeforeTimestamp(timestamp: number): number {
    if (!this.#isEndKnown) this.#learnEnd()
    this.#mustBeIntact(this.#indexes.times)
    this.#mustBeIntact(this.#indexes.offsets)
    const { times } = this.#indexes
    let entry = times.before(timestamp)
    // Without a checksum, an entry counts only if its batch confirms it.
    while (entry && times.file.isUnchecked && this.#timestampAt(entry.offset) !== entry.timestamp)
      entry = times.before(entry.timestamp)
    return entry?.offset ?? this.baseOffset
  }

  /** Returns the largest timestamp of the batch with this offset, if it is found and intact. */
  #timestampAt(offset: number): number | undefined {
    const scanner = this.scan(this.indexEntryBefore(offset).position, SEARCH_CHUNK_BYTES)
    let batch = scanner.nextIntact()
    while (batch !== undefined && batch.lastOffset < offset) batch = scanner.nextIntact()
    return batch !== undefined && batch.baseOffset <= offset ? batch.maxTimestamp : undefined
  }

  /**
   * Finds the end of a segment that was flushed completely. Rebuilds a damaged index, but does not change damaged
   * batches.
   */
  #learnEnd(): void {
    let problem = this.findEnd()
    if (!this.#isEndKnown) {
      this.mustBeInMemory(0, this.#sizeBytes)
      this.#options.onProblem?.(this.path, `${problem}; rebuilding it`)
      problem = fromDisk(() => this.#reindex())
    }
    if (problem !== undefined) this.#options.onProblem?.(this.path, problem)
    this.#endOffset = this.#savedSummary?.endOffset ?? this.#endOffset
    this.#isEndKnown = true
  }

  /** A damaged timestamp would hide the segment from searches by time, or let retention remove it early. */
  #takeSavedTimestamp(): void {
    this.#maxTimestamp = this.#savedSummary?.maxTimestamp ?? this.#maxTimestamp
    this.#maxTimestampOffset = this.#savedSummary?.maxTimestampOffset ?? this.#maxTimestampOffset
  }

  /**
   * Finds the end by reading from the last index entry on. Returns what is wrong, or undefined if the segment is
   * fine.
   */
  findEnd(): string | undefined {
    this.#loadChecksums()
    const implausible = this.#indexes.problem(this.#sizeBytes)
    if (implausible !== undefined) return implausible
    const { offsets, times } = this.#indexes
    const unchecked = times.file.isUnchecked && !this.#isEndKnown ? times.last : undefined
    if (unchecked && (this.#timestampAt(unchecked.offset) ?? unchecked.timestamp) !== unchecked.timestamp)
      return 'the time index does not fit the segment'
    this.#endOffset = offsets.file.count === 0 ? this.baseOffset : offsets.last.offset + 1
    this.#maxTimestamp = times.last?.timestamp ?? -1
    this.#maxTimestampOffset = times.last?.offset ?? this.baseOffset
    const scanner = this.scan(offsets.last.position)
    this.#bytesSinceIndexEntry = this.#sizeBytes - scanner.position
    for (let batch = scanner.nextHeader(); batch !== undefined; batch = scanner.nextHeader()) {
      this.#endOffset = batch.lastOffset + 1
      if (batch.recordCount > 0 && batch.maxTimestamp > this.#maxTimestamp) {
        this.#maxTimestamp = batch.maxTimestamp
        this.#maxTimestampOffset = batch.lastOffset
      }
    }
    this.#takeSavedTimestamp()
    this.#isEndKnown = true
    return scanner.problem
  }

  /** Rebuilds the offset and time indexes from the headers of the batches. Returns what is wrong with the batches. */
  #reindex(): string | undefined {
    const fileBytes = this.#sizeBytes
    this.#indexes.offsets.file.clear()
    this.#indexes.times.file.clear()
    this.#forget()
    const scanner = new BatchScanner(this.#open(), 0, fileBytes, this.baseOffset)
    for (let batch = scanner.nextHeader(); batch !== undefined; batch = scanner.nextHeader()) {
      // Otherwise its offset is damaged.
      if (this.reaches(batch)) this.#account(batch, REPAIR_INTERVAL_BYTES)
      else this.#sizeBytes += batch.sizeBytes
    }
    this.#hasDirtyIndexes = true
    this.#sizeBytes = fileBytes
    this.#takeSavedTimestamp()
    this.#completeIndexes()
    const saved = this.#savedSummary
    if (saved !== undefined) this.#checksums.save({ ...saved, checksums: this.#indexes.checksums })
    return scanner.problem
  }

  /** Rebuilds the indexes from the batches that `recoverBatches` keeps. `onBatch` returns the transaction that one aborts. */
  rebuild(
    indexIntervalBytes: number,
    onBatch: (batch: BatchView) => AbortedTransaction | undefined,
    flushedUpTo = 0,
  ): RebuildResult {
    this.#written()
    this.#wasFlushed = false
    this.#checksums.load()
    this.#indexes.clear()
    this.#forget()
    const result = recoverBatches({
      file: this.#open(),
      checksums: this.#checksums,
      baseOffset: this.baseOffset,
      flushedUpTo,
      onCorrected: () => this.#options.onProblem?.(this.path, 'the offset of a damaged batch was corrected'),
      onBatch: (batch) => {
        this.#account(batch, indexIntervalBytes)
        const aborted = onBatch(batch)
        if (aborted !== undefined) this.addAborted(aborted)
      },
    })
    this.#saveEnd()
    // The process that has crashed may not have synced the file.
    this.#checksums.isDirty ||= this.#checksums.summary !== undefined
    return result
  }

  /** Updates the checksum file after the end of the segment was removed. */
  #saveEnd(): void {
    this.#checksums.removeGapsFrom(this.#sizeBytes)
    this.#checksums.save(this.#summary())
  }

  /** See `correctLastOffset`. */
  restoreEnd(endOffset: number): boolean {
    return correctLastOffset(this, this.#open(), endOffset)
  }

  #forget(): void {
    this.#isEndKnown = true
    this.#tail.clear()
    this.#readEnds = undefined
    this.#sizeBytes = 0
    this.#endOffset = this.baseOffset
    this.#bytesSinceIndexEntry = 0
    this.#maxTimestamp = -1
    this.#maxTimestampOffset = this.baseOffset
    this.#firstTimestamp = undefined
  }

  /** Removes the batch that holds `offset`, and all later ones. */
  truncateTo(offset: number): void {
    this.truncations += 1
    this.#fresh = undefined
    const position = this.positionOf(offset)
    if (position === this.#sizeBytes) return
    this.#written()
    this.#open().truncate(position)
    this.#sizeBytes = position
    this.#tail.clear()
    this.#readEnds = undefined
    this.#indexes.truncate(position, offset)
    if (position === 0) this.#firstTimestamp = undefined
    this.findEnd()
    this.#saveEnd()
  }

  /** Completes the indexes when the segment is closed: the last entry of the time index is the largest timestamp. */
  seal(): void {
    this.#completeIndexes()
    if (this.#isEndKnown) this.#checksums.save(this.#summary())
  }

  #completeIndexes(): void {
    this.#isSealed = true
    this.#fresh = undefined
    this.#tail.clear()
    if (!this.#isEndKnown) return
    const { times } = this.#indexes
    if (this.#maxTimestamp > (times.last?.timestamp ?? -1)) {
      this.#hasDirtyIndexes = true
      times.append(this.#maxTimestamp, this.#maxTimestampOffset)
    }
    this.#indexes.writePending()
  }

  /**
   * Makes everything that was appended so far survive a crash. Skips the indexes of the active segment, which
   * recovery rebuilds.
   */
  async flush(): Promise<void> {
    const withIndexes = this.#isSealed && this.#hasDirtyIndexes
    const withBatches = this.#isDirty
    this.#isDirty = false
    if (withIndexes) this.#hasDirtyIndexes = false
    try {
      if (withBatches) await this.#open().sync()
      if (withIndexes) await this.#indexes.flush()
      if (this.#checksums.isDirty) await this.#checksums.flush()
    } catch (error) {
      // The next flush must try again: after too many open files or a full disk, the log directory stays online.
      this.#isDirty ||= withBatches
      this.#hasDirtyIndexes ||= withIndexes
      throw error
    }
  }

  /** Closes the files. The next use opens them again. */
  close(): void {
    this.#file?.close()
    this.#file = undefined
    this.#indexes.close()
    this.#checksums.close()
  }

  #closeForGood(): void {
    this.close()
    this.#checksums.forget()
    this.#isGone = true
  }

  /** Renames the files to the suffix of another state. The segment stays usable. */
  changeState(state: SegmentState): void {
    this.close()
    this.#files.changeState(state)
  }

  /** Closes the files and renames them so that they are no longer read. Returns the new paths. */
  markDeleted(): string[] {
    this.#closeForGood()
    return this.#files.markDeleted()
  }

  /** Closes the segment and removes its files. */
  remove(): void {
    this.#closeForGood()
    this.#files.remove()
  }

  /** Closes the segment, keeps its batches under another name and returns that path. */
  setAside(): string {
    this.#closeForGood()
    return this.#files.setAside()
  }
}

/** Returns the bytes of `batches` between the positions `from` and `to`. */
function bytesOf(batches: readonly BatchView[], from: number, to: number): Buffer[] {
  const all = batches.map((batch) => batch.bytes)
  if (from === 0 && to === Infinity) return all
  let position = 0
  return all.flatMap((bytes) => {
    const start = position
    position += bytes.length
    return start >= to || position <= from ? [] : [bytes.subarray(Math.max(0, from - start), to - start)]
  })
}
