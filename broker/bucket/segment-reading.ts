/**
 * Makes the files of one segment for the bucket from a part of a local segment. It checks each batch, because nobody
 * else reads old records, and the bucket must not get a damaged one. The batches are read again while they are sent, so
 * an upload needs little memory.
 */
import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { readInt64, writeInt64 } from '../../common/protocol/int64.ts'
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../common/protocol/record-batch.ts'
import { whenInMemory } from '../storage/cold-reads.ts'
import { seek } from '../storage/log/checked-search.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { EpochStart } from '../storage/log/leader-epochs.ts'
import type { RecordedOffset } from '../storage/segment/checksum-file.ts'
import type { Segment } from '../storage/segment/segment.ts'
import { encodeAborted } from '../storage/segment/transaction-index.ts'
import type { LargeContent } from './object-store.ts'
import { largerOwnId } from '../../common/mirror.ts'
import type { BatchMark } from './manifest.ts'

/** What one turn of the event loop reads and hashes. That takes about a millisecond. */
const SLICE_BYTES = 512 * 1024
/** Readers of the bucket load megabytes at a time, so they need fewer index entries than a disk. */
const INDEX_INTERVAL_BYTES = 64 * 1024

export interface Stretch {
  readonly segment: Segment
  /** While it is open, the reading finds its start even with a damaged index. */
  readonly log?: PartitionLog
  /** The base offset of the next local segment, or the log end offset. */
  readonly segmentEnd: number
  readonly from: number
  /** At most `segmentEnd` and the high watermark. */
  readonly upTo: number
  readonly maxBytes: number
  /** The batch before `from` may be damaged. */
  readonly isAfterDamage?: boolean
  /** No intact batch has a later epoch. */
  readonly latestEpoch: number
  /** Throws if the log may no longer be read. */
  readonly mustGoOn: () => void
}

export class DamagedBatchError extends Error {
  override readonly name = 'DamagedBatchError'
  readonly offset: number

  constructor(path: string, offset: number) {
    super(`${path} has a damaged batch at offset ${offset}`)
    this.offset = offset
  }
}

/** Whether compaction has left the batch unchanged. It then has the same checksum on each replica. */
export function isAsWritten({ baseOffset, lastOffset, recordCount, deleteHorizonMs }: BatchView): boolean {
  return recordCount === lastOffset + 1 - baseOffset && deleteHorizonMs === undefined
}

export class SegmentReading {
  endOffset: number
  /** The offset for the files' names. A log can begin inside a batch, so it may be below `from`. */
  fileOffset: number
  maxTimestamp = -1
  maxProducerId = -1
  sizeBytes = 0
  crc32 = 0
  records = 0
  lastBatch: BatchMark | undefined
  readonly writtenMs: number
  readonly epochs: EpochStart[] = []
  readonly #stretch: Stretch
  readonly #start: number
  readonly #recordedOffset: RecordedOffset
  readonly #md5 = createHash('md5')
  readonly #offsetEntries: Buffer[] = []
  readonly #timeEntries: Buffer[] = []
  #indexedAt = 0
  /** The last offset of the batch with `maxTimestamp`, until the time index has it. */
  #unindexedMax: number | undefined
  #buffer = Buffer.alloc(0)

  /** Rejects with DamagedBatchError, or with KafkaError if the segment was removed or cut meanwhile. */
  static async of(stretch: Stretch): Promise<SegmentReading> {
    const reading = await whenInMemory(() => new SegmentReading(stretch), stretch.mustGoOn)
    while (reading.endOffset < stretch.upTo && reading.sizeBytes < stretch.maxBytes) {
      await nextTurn()
      reading.#take(await reading.#fromMemory(() => reading.#nextSlice()))
    }
    reading.#indexTime()
    return reading
  }

  private constructor(stretch: Stretch) {
    const { segment, from, log } = stretch
    this.#stretch = stretch
    this.#recordedOffset = segment.recordedOffsets()
    this.endOffset = from
    this.writtenMs = Math.max(0, Math.floor(segment.writtenMs))
    this.fileOffset = Math.max(from, segment.baseOffset)
    const part = log?.isUsable ? seek(log, from) : undefined
    this.#start = part?.segment === segment ? part.start.position : segment.positionOf(from)
    if (stretch.isAfterDamage === true || part?.segment === segment) return
    // The search skips a batch if damage has lowered its offset.
    const before = segment.positionOf(from - 1)
    if (before < this.#start && before + this.#sizeAt(before) < this.#start) throw this.#damage(from - 1)
  }

  get content(): LargeContent {
    return { sizeBytes: this.sizeBytes, md5: this.#md5.copy().digest(), parts: () => this.#parts() }
  }

  get indexes(): Record<'.index' | '.timeindex', Buffer> {
    return { '.index': Buffer.concat(this.#offsetEntries), '.timeindex': Buffer.concat(this.#timeEntries) }
  }

  /** Resolves to the transaction index and its lowest offset, if any marker of these batches aborts records. */
  async aborted(): Promise<{ index: Buffer; firstOffset: number } | undefined> {
    const { segment, from, log } = this.#stretch
    const read = () => segment.abortedTransactions(from)
    return this.#fromMemory(() => {
      const entries: Buffer[] = []
      let firstOffset = Infinity
      log?.indexRepairs.transactionsUsed(segment)
      for (const aborted of log?.isUsable ? log.checking(read) : read()) {
        if (aborted.lastOffset >= this.endOffset) break
        entries.push(encodeAborted(aborted))
        firstOffset = Math.min(firstOffset, aborted.firstOffset)
      }
      return entries.length === 0 ? undefined : { index: Buffer.concat(entries), firstOffset }
    })
  }

  #fromMemory<T>(read: () => T): T | Promise<T> {
    return whenInMemory(() => {
      this.#stretch.mustGoOn()
      this.#stretch.segment.mustBeOpen()
      return read()
    })
  }

  async *#parts(): AsyncIterable<Buffer> {
    for (let done = 0; done < this.sizeBytes; done += SLICE_BYTES) {
      if (done > 0) await nextTurn()
      const sizeBytes = Math.min(SLICE_BYTES, this.sizeBytes - done)
      yield await this.#fromMemory(() => this.#read(this.#start + done, sizeBytes))
    }
  }

  #read(position: number, maxBytes: number): Buffer {
    return this.#stretch.segment.read(position, maxBytes, (sizeBytes) => {
      if (this.#buffer.length < sizeBytes) this.#buffer = Buffer.allocUnsafeSlow(sizeBytes)
      return this.#buffer.subarray(0, sizeBytes)
    })
  }

  #sizeAt(position: number): number {
    const header = this.#stretch.segment.scan(position, BATCH_HEADER_BYTES).nextHeader()
    if (header === undefined) throw this.#damage(position < this.#start ? this.endOffset - 1 : this.endOffset)
    return header.sizeBytes
  }

  /** Returns the next whole batches below `upTo`, checked. */
  #nextSlice(): BatchView[] {
    const { segment, upTo } = this.#stretch
    const position = this.#start + this.sizeBytes
    if (position >= segment.sizeBytes) return []
    const bytes = this.#read(position, Math.max(SLICE_BYTES, this.#sizeAt(position)))
    const batches: BatchView[] = []
    for (let at = 0, next = this.endOffset; next < upTo && at + BATCH_HEADER_BYTES <= bytes.length;) {
      const batch = new BatchView(bytes, at)
      if (headerProblem(batch) !== undefined) throw this.#damage(next)
      at += batch.sizeBytes
      if (at > bytes.length) break
      if (!batch.isIntact() || !this.#isInPlace(batch, next, position + at)) throw this.#damage(next)
      if (batch.lastOffset >= upTo) break
      batches.push(batch)
      next = batch.lastOffset + 1
    }
    return batches
  }

  /** No checksum covers the offset and the epoch. Compaction leaves gaps, so the batch at `after` must confirm one. */
  #isInPlace(batch: BatchView, expected: number, after: number): boolean {
    const { baseOffset, lastOffset, leaderEpoch, sizeBytes } = batch
    const { segment, segmentEnd, from, latestEpoch } = this.#stretch
    if (leaderEpoch < -1 || leaderEpoch > latestEpoch) return false
    if ((this.#recordedOffset(batch, after - sizeBytes) ?? baseOffset) !== baseOffset) return false
    if (baseOffset === expected) return true
    if (baseOffset < expected && (expected > from || lastOffset < from)) return false
    if (after >= segment.sizeBytes) return lastOffset < segmentEnd
    return lastOffset < readInt64(segment.read(after, BATCH_HEADER_BYTES), 0)
  }

  #damage(offset: number): DamagedBatchError {
    return new DamagedBatchError(this.#stretch.segment.path, offset)
  }

  #take(batches: readonly BatchView[]): void {
    const before = this.sizeBytes
    for (const {
      baseOffset,
      lastOffset,
      maxTimestamp,
      recordCount,
      producerId,
      sizeBytes,
      leaderEpoch,
    } of batches) {
      if (leaderEpoch > (this.epochs.at(-1)?.epoch ?? -1))
        this.epochs.push({ epoch: leaderEpoch, startOffset: baseOffset })
      this.fileOffset = Math.min(this.fileOffset, baseOffset)
      if (recordCount > 0 && maxTimestamp > this.maxTimestamp) {
        this.maxTimestamp = maxTimestamp
        this.#unindexedMax = lastOffset
      }
      if (this.sizeBytes - this.#indexedAt >= INDEX_INTERVAL_BYTES) this.#index(lastOffset)
      this.maxProducerId = largerOwnId(this.maxProducerId, producerId)
      this.sizeBytes += sizeBytes
      this.records += recordCount
      this.endOffset = lastOffset + 1
    }
    if (batches.length === 0) this.endOffset = this.#stretch.upTo
    const marked = batches.findLast(isAsWritten)
    if (marked !== undefined) this.lastBatch = [marked.lastOffset, marked.crc]
    const bytes = this.#buffer.subarray(0, this.sizeBytes - before)
    this.#md5.update(bytes)
    if (bytes.length > 0) this.crc32 = crc32(bytes, this.crc32)
  }

  /** The entries are those of segment-indexes.ts. */
  #index(lastOffset: number): void {
    const entry = Buffer.allocUnsafe(8)
    entry.writeInt32BE(lastOffset - this.fileOffset, 0)
    entry.writeInt32BE(this.sizeBytes, 4)
    this.#offsetEntries.push(entry)
    this.#indexedAt = this.sizeBytes
    this.#indexTime()
  }

  #indexTime(): void {
    if (this.#unindexedMax === undefined) return
    const entry = Buffer.allocUnsafe(12)
    writeInt64(entry, this.maxTimestamp, 0)
    entry.writeInt32BE(this.#unindexedMax - this.fileOffset, 8)
    this.#timeEntries.push(entry)
    this.#unindexedMax = undefined
  }
}
