/**
 * A file with entries of a fixed size. Entries are only added at its end, or cut off there. The three indexes of a
 * segment use it.
 *
 * New entries are collected in memory and written in blocks. They are not synced at once, because recovery rebuilds
 * the indexes of every segment that was not flushed. A file can be longer than its entries: Kafka fills the index of
 * the active segment with zeros. The caller notices that and truncates the file.
 */
import { crc32 } from 'node:zlib'
import { mustBeInMemory } from '../cold-reads.ts'
import type { SegmentSuffix } from '../file-names.ts'
import { isAbsent, type OpenFile } from '../files.ts'
import { FRESH_MS } from './fresh-bytes.ts'
import type { SegmentFiles } from './segment-files.ts'

/** New entries are written when they reach this size. */
const PENDING_BYTES = 4096

/** A search reads its last entries in one call, into this buffer. */
const block = Buffer.allocUnsafeSlow(4096)

/** A checksum is computed through this buffer. */
const scratch = Buffer.allocUnsafeSlow(64 * 1024)

/** In place of a checksum: any content counts as intact, or none does. */
const UNKNOWN_CHECKSUM = -1
export const DAMAGED = -2

export class IndexFile {
  /** The CRC-32 of the entries that were written to the file. */
  checksum = UNKNOWN_CHECKSUM
  #checkedMs = -Infinity
  readonly #files: SegmentFiles
  readonly #suffix: SegmentSuffix
  readonly #entryBytes: number
  #file: OpenFile | undefined
  /** Number of entries in the file. Undefined until it is needed. */
  #writtenCount: number | undefined
  /** Entries that are not in the file yet. The first append allocates the buffer, and a write releases it. */
  #pending: Buffer | undefined
  #pendingCount = 0
  /** The last entry of the file. Appends compare with it, and must not wait for the disk. */
  #last: { readonly index: number; readonly bytes: Buffer } | undefined

  /** A missing file has no entries. An incomplete entry at the end of the file is ignored. */
  constructor(files: SegmentFiles, suffix: SegmentSuffix, entryBytes: number) {
    this.#files = files
    this.#suffix = suffix
    this.#entryBytes = entryBytes
  }

  /** Creates an empty file. */
  create(): void {
    this.#open()
    this.#writtenCount = 0
  }

  get #path(): string {
    return this.#files.path(this.#suffix)
  }

  /** Throws ENOENT once if somebody has removed the file. The index then counts as damaged, and is rebuilt. */
  #open(): OpenFile {
    try {
      this.#file ??= this.#files.files.open(this.#path, { create: !this.#writtenCount })
      void this.#file.descriptor
      return this.#file
    } catch (error) {
      if (!isAbsent(error)) throw error
      this.close()
      this.#writtenCount = 0
      this.#last = undefined
      this.checksum = DAMAGED
      throw error
    }
  }

  get #written(): number {
    this.#writtenCount ??= Math.floor((this.#files.files.stat(this.#path)?.sizeBytes ?? 0) / this.#entryBytes)
    return this.#writtenCount
  }

  /** Number of entries in the file and in memory. */
  get count(): number {
    return this.#written + this.#pendingCount
  }

  get sizeBytes(): number {
    return this.count * this.#entryBytes
  }

  /** A search jumps through the file, so one load takes all of it. */
  mustBeInMemory(): void {
    if (this.#written > 0) mustBeInMemory(this.#open(), 0, this.#written * this.#entryBytes)
  }

  /** Whether the file matches its checksum. Reads it at most once in FRESH_MS. */
  isIntact(nowMs: number): boolean {
    if (this.checksum >= 0 && nowMs - this.#checkedMs >= FRESH_MS) {
      if (this.#checksumOf(this.#written) !== this.checksum) this.checksum = DAMAGED
      this.#checkedMs = nowMs
    }
    return this.checksum !== DAMAGED
  }

  get isUnchecked(): boolean {
    return this.checksum === UNKNOWN_CHECKSUM
  }

  /** Takes the result of a comparison with the batches. */
  confirm(isRight: boolean): void {
    this.checksum = isRight ? this.#checksumOf(this.#written) : DAMAGED
  }

  #checksumOf(count: number): number {
    this.mustBeInMemory()
    let checksum = 0
    for (let at = 0, end = count * this.#entryBytes; at < end; at += scratch.length) {
      const part = scratch.subarray(0, end - at)
      if (this.#open().read(part, at) < part.length) return DAMAGED
      checksum = crc32(part, checksum)
    }
    return checksum
  }

  #read(target: Buffer, index: number): void {
    this.mustBeInMemory()
    this.#open().read(target, index * this.#entryBytes)
  }

  /** Returns the bytes of an entry. They are valid until the next append or truncation. */
  entry(index: number): Buffer {
    const size = this.#entryBytes
    const written = this.#written
    if (index >= written && this.#pending !== undefined) {
      const start = (index - written) * size
      return this.#pending.subarray(start, start + size)
    }
    if (this.#last?.index === index) return this.#last.bytes
    const bytes = Buffer.allocUnsafe(size)
    this.#read(bytes, index)
    if (index === written - 1) this.#last = { index, bytes: Buffer.alloc(size, bytes) }
    return bytes
  }

  /**
   * Returns the largest index whose entry is not `beyond`, or -1. The entries must be sorted. `beyond` gets bytes, and
   * where the entry begins in them.
   */
  search(beyond: (bytes: Buffer, start: number) => boolean): number {
    const size = this.#entryBytes
    const written = this.#written
    let low = 0
    let high = this.count
    /** The index of the first entry in `block`, once it holds all from `low` to `high`. */
    let blockFrom: number | undefined
    while (low < high) {
      if (blockFrom === undefined && high <= written && (high - low) * size <= block.length) {
        this.#read(block.subarray(0, (high - low) * size), low)
        blockFrom = low
      }
      // The first step decides between the entries in the file and the entries in memory.
      const middle = low < written && written < high ? written : (low + high) >>> 1
      const isBeyond =
        blockFrom === undefined ? beyond(this.entry(middle), 0) : beyond(block, (middle - blockFrom) * size)
      if (isBeyond) high = middle
      else low = middle + 1
    }
    return low - 1
  }

  /** Returns the buffer of a new entry, which the caller fills immediately. Creates the file if it is missing. */
  append(): Buffer {
    if ((this.#pendingCount + 1) * this.#entryBytes > PENDING_BYTES) this.writePending()
    if (this.#pending === undefined) {
      this.#open()
      this.#pending = Buffer.allocUnsafeSlow(PENDING_BYTES)
    }
    this.#pendingCount += 1
    return this.entry(this.count - 1)
  }

  clear(): void {
    this.checksum = DAMAGED
    this.truncate(0)
    this.checksum = 0
  }

  /** Removes all entries after the first `count`. */
  truncate(count: number): void {
    const written = Math.min(count, this.#written)
    if (written < this.#written && this.checksum >= 0)
      this.checksum = this.#checksumOf(this.#written) === this.checksum ? this.#checksumOf(written) : DAMAGED
    this.#pendingCount = Math.min(this.#pendingCount, Math.max(0, count - this.#written))
    this.#writtenCount = written
    this.#last = undefined
    if (this.#isThere()) this.#open().truncate(written * this.#entryBytes)
  }

  #isThere(): boolean {
    return this.#file !== undefined || this.#files.files.exists(this.#path)
  }

  writePending(): void {
    if (this.#pending === undefined) return
    const bytes = this.#pending.subarray(0, this.#pendingCount * this.#entryBytes)
    const written = this.#written
    this.#open().write([bytes], written * this.#entryBytes)
    if (this.checksum >= 0 && bytes.length > 0) this.checksum = crc32(bytes, this.checksum)
    this.#writtenCount = written + this.#pendingCount
    this.#pendingCount = 0
    this.#pending = undefined
  }

  async flush(): Promise<void> {
    this.writePending()
    if (this.#isThere()) await this.#open().sync()
  }

  /** Closes the file. The next use opens it again, by its name at that time. */
  close(): void {
    this.#file?.close()
    this.#file = undefined
  }
}
