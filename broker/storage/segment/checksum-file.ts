/**
 * `checksums-<base offset>.deleted` records what the checksums of a segment's batches do not cover. file-names.ts
 * explains the name.
 *
 *   summary    the segment's size, end offset and largest timestamp, and a checksum of each index
 *   each gap   its position in the segment, and the offsets before and after it
 *
 * Each of these has its own CRC-32, and is ignored if that is wrong. So a missing or damaged file refuses no read.
 *
 * The summary describes the segment when it was last closed, truncated or recovered. Each later gap is written before
 * its batch, and synced with it.
 */
import { crc32 } from 'node:zlib'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import { mustBeInMemory } from '../cold-reads.ts'
import { isAbsent, isNoSpace, type OpenFile } from '../files.ts'
import type { SegmentFiles } from './segment-files.ts'

export interface SegmentSummary {
  readonly sizeBytes: number
  readonly endOffset: number
  readonly maxTimestamp: number
  readonly maxTimestampOffset: number
  /** The CRC-32 of the offset index, the time index and the transaction index. */
  readonly checksums: readonly number[]
}

/** The batch before `position` ends before offset `from`, and the batch at `position` begins with offset `to`. */
export interface Gap {
  readonly position: number
  readonly from: number
  readonly to: number
}

/** Returns the base offset with which the batch at `position` was written, if it borders on a gap or on the end. */
export type RecordedOffset = (batch: BatchView, position: number) => number | undefined

const CRC_BYTES = 4
/** Seven doubles. */
const SUMMARY_BYTES = 56 + CRC_BYTES
/** Three uint32. Offsets are relative to the segment's base offset. */
const GAP_BYTES = 12 + CRC_BYTES
const GAPS_PER_READ = 256

export class ChecksumFile {
  /** Whether the file needs a sync. */
  isDirty = false
  readonly #files: SegmentFiles
  readonly #baseOffset: number
  #file: OpenFile | undefined
  #summary: SegmentSummary | undefined
  #gapCount = 0

  /** The file counts as empty until `load`. */
  constructor(files: SegmentFiles, baseOffset: number) {
    this.#files = files
    this.#baseOffset = baseOffset
  }

  load(): void {
    const fileBytes = this.#files.files.stat(this.#files.checksumsPath)?.sizeBytes ?? 0
    if (fileBytes < SUMMARY_BYTES) return
    this.#summary = decodeSummary(this.#read(0, SUMMARY_BYTES))
    this.#gapCount = Math.ceil((fileBytes - SUMMARY_BYTES) / GAP_BYTES)
  }

  mustBeInMemory(): void {
    if (this.#gapCount > 0) mustBeInMemory(this.#open(), 0, placeOf(this.#gapCount))
  }

  get summary(): SegmentSummary | undefined {
    return this.#summary
  }

  save(summary: SegmentSummary): void {
    const bytes = encodeSummary(summary)
    if (this.#summary === undefined ? summary.sizeBytes === 0 : bytes.equals(encodeSummary(this.#summary)))
      return
    if (this.#write(bytes, 0)) this.#summary = summary
  }

  /** Writes the first summary. That needs no sync, because it makes nothing on the disk obsolete. */
  begin(summary: SegmentSummary): void {
    const { isDirty } = this
    if (!this.#write(encodeSummary(summary), 0)) return
    this.#summary = summary
    this.isDirty = isDirty
  }

  addGaps(gaps: readonly Gap[]): void {
    const entries = gaps.map(({ position, from, to }) => {
      const entry = Buffer.allocUnsafe(GAP_BYTES)
      entry.writeUInt32BE(position, 0)
      entry.writeUInt32BE((from - this.#baseOffset) >>> 0, 4)
      entry.writeUInt32BE((to - this.#baseOffset) >>> 0, 8)
      return withCrc(entry)
    })
    if (this.#write(Buffer.concat(entries), placeOf(this.#gapCount))) this.#gapCount += gaps.length
  }

  /** If one of these consecutive gaps is missing, they replace the rest of the file. */
  completeGaps(gaps: readonly Gap[]): void {
    const gapAt = this.#gapFinder()
    if (gaps.every(({ position }) => gapAt(position) !== undefined)) return
    this.removeGapsFrom(gaps[0]!.position)
    this.addGaps(gaps)
  }

  /** Searches from the end, because a damaged entry could mislead a binary search. */
  removeGapsFrom(position: number): void {
    let count = this.#gapCount
    while (count > 0) {
      const first = Math.max(0, count - GAPS_PER_READ)
      count = first + this.#gaps(first, count).findLastIndex((gap) => gap && gap.position < position) + 1
      if (count > first) break
    }
    if (count === this.#gapCount) return
    this.#open().truncate(placeOf(count))
    this.isDirty = true
    this.#gapCount = count
  }

  /** Whether the file shows that no batch from `position` on was flushed after a gap. */
  hasNoGapFrom(position: number): boolean {
    const count = this.#gapCount
    if (this.#summary === undefined || position < this.#summary.sizeBytes) return false
    return count === 0 || (this.#gaps(count - 1, count)[0]?.position ?? Infinity) < position
  }

  /** The result is fast for consecutive batches, and valid until a truncation. It may throw ColdReadError. */
  recordedOffsets(): RecordedOffset {
    const gapAt = this.#gapFinder()
    return ({ sizeBytes, lastOffsetDelta }, position) => {
      const before = gapAt(position)
      if (before !== undefined) return before.to
      const end = position + sizeBytes
      const endOffset = end === this.#summary?.sizeBytes ? this.#summary.endOffset : gapAt(end)?.from
      return endOffset === undefined ? undefined : endOffset - 1 - lastOffsetDelta
    }
  }

  #gapFinder(): (position: number) => Gap | undefined {
    let known: { from: number; to: number; gaps: Map<number, Gap> } | undefined
    return (position) => {
      if (this.#gapCount === 0) return undefined
      if (known === undefined || position < known.from || position > known.to) {
        const first = this.#firstGapFrom(position)
        const end = Math.min(first + GAPS_PER_READ, this.#gapCount)
        const gaps = this.#gaps(first, end).filter((gap) => gap !== undefined)
        const to = end === this.#gapCount ? Infinity : (gaps.at(-1)?.position ?? Infinity)
        known = { from: position, to, gaps: new Map(gaps.map((gap) => [gap.position, gap])) }
      }
      return known.gaps.get(position)
    }
  }

  #firstGapFrom(position: number): number {
    let [low, high] = [0, this.#gapCount]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#read(placeOf(middle), GAP_BYTES).readUInt32BE(0) >= position) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Damaged entries are undefined. */
  #gaps(first: number, end: number): (Gap | undefined)[] {
    const bytes = this.#read(placeOf(first), (end - first) * GAP_BYTES)
    return Array.from({ length: end - first }, (_, index) => {
      const entry = bytes.subarray(index * GAP_BYTES, (index + 1) * GAP_BYTES)
      const offset = (at: number): number => this.#baseOffset + entry.readUInt32BE(at)
      return hasRightCrc(entry)
        ? { position: entry.readUInt32BE(0), from: offset(4), to: offset(8) }
        : undefined
    })
  }

  /** Somebody may remove the file because of its name. That must not take the log directory offline. */
  #open(): OpenFile {
    try {
      void this.#file?.descriptor
    } catch (error) {
      if (!isAbsent(error)) throw error
      this.close()
    }
    this.#file ??= this.#files.files.open(this.#files.checksumsPath, { create: true })
    return this.#file
  }

  #read(position: number, sizeBytes: number): Buffer {
    mustBeInMemory(this.#open(), position, sizeBytes)
    const bytes = Buffer.alloc(sizeBytes)
    this.#open().read(bytes, position)
    return bytes
  }

  /** A full disk must not prevent a start or a truncation. So the file is emptied instead, and this returns false. */
  #write(bytes: Buffer, position: number): boolean {
    try {
      this.#open().write([bytes], position)
      this.isDirty = true
      return true
    } catch (error) {
      if (!isNoSpace(error)) throw error
      this.forget()
      this.isDirty = this.#files.files.exists(this.#files.checksumsPath)
      if (this.isDirty) this.#open().truncate(0)
      return false
    }
  }

  /** Call this when the file is removed. */
  forget(): void {
    this.#summary = undefined
    this.#gapCount = 0
  }

  async flush(): Promise<void> {
    this.isDirty = false
    try {
      await this.#open().sync()
    } catch (error) {
      this.isDirty = true
      throw error
    }
  }

  close(): void {
    this.#file?.close()
    this.#file = undefined
  }
}

function placeOf(gapIndex: number): number {
  return SUMMARY_BYTES + gapIndex * GAP_BYTES
}

function encodeSummary(summary: SegmentSummary): Buffer {
  const { sizeBytes, endOffset, maxTimestamp, maxTimestampOffset, checksums } = summary
  const bytes = Buffer.allocUnsafe(SUMMARY_BYTES)
  const fields = [sizeBytes, endOffset, maxTimestamp, maxTimestampOffset, ...checksums]
  for (const [index, field] of fields.entries()) bytes.writeDoubleBE(field, 8 * index)
  return withCrc(bytes)
}

function decodeSummary(bytes: Buffer): SegmentSummary | undefined {
  if (!hasRightCrc(bytes)) return undefined
  const field = (index: number): number => bytes.readDoubleBE(8 * index)
  return {
    sizeBytes: field(0),
    endOffset: field(1),
    maxTimestamp: field(2),
    maxTimestampOffset: field(3),
    checksums: [4, 5, 6].map(field),
  }
}

function withCrc(bytes: Buffer): Buffer {
  bytes.writeUInt32BE(crc32(bytes.subarray(0, -CRC_BYTES)), bytes.length - CRC_BYTES)
  return bytes
}

function hasRightCrc(bytes: Buffer): boolean {
  return crc32(bytes.subarray(0, -CRC_BYTES)) === bytes.readUInt32BE(bytes.length - CRC_BYTES)
}
