/** Reads the batches of a segment file in order, in chunks. */
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../../common/protocol/record-batch.ts'
import type { OpenFile } from '../files.ts'

/** Largest distance between two offsets of a segment. Its indexes store offsets in 32 bits. */
export const MAX_RELATIVE_OFFSET = 0x7fff_ffff

/** Bytes per read, by default. */
export const CHUNK_BYTES = 64 * 1024

const NO_CHUNK = Buffer.alloc(0)

type Source = Pick<OpenFile, 'path' | 'read'>

export class BatchScanner {
  /** The scan has stopped at a batch that the end of the file cuts short. */
  isTorn = false
  readonly #file: Source
  readonly #end: number
  readonly #chunkBytes: number
  #chunk: Buffer = NO_CHUNK
  #chunkStart = 0
  #next: number
  #problem: string | undefined
  readonly #firstOffset: number
  /** The next intact batch must begin at this offset or later. */
  #nextOffset: number

  /**
   * Scans the bytes from `start` to `end`. A batch must begin at `start`. `firstOffset` is the lowest offset that the
   * batches may have.
   */
  constructor(file: Source, start: number, end: number, firstOffset: number, chunkBytes = CHUNK_BYTES) {
    this.#chunkBytes = chunkBytes
    this.#file = file
    this.#next = start
    this.#end = end
    this.#firstOffset = firstOffset
    this.#nextOffset = firstOffset
  }

  /** Where the next batch begins. All batches before it were whole. */
  get position(): number {
    return this.#next
  }

  /** Why the scan stopped before the end. Undefined if it did not. */
  get problem(): string | undefined {
    return this.#problem
  }

  /**
   * Returns the header of the next batch, which is valid until the next call. Returns undefined at the end, or if the
   * next batch is not whole.
   */
  nextHeader(): BatchView | undefined {
    return this.#advance(BATCH_HEADER_BYTES)
  }

  /**
   * Returns the next batch with all its bytes, which is valid until the next call. Verifies its checksum and its
   * offset. After ColdReadError, the call can be repeated.
   */
  nextIntact(): BatchView | undefined {
    const start = this.#next
    try {
      return this.#intactAt(start)
    } catch (error) {
      this.#next = start
      throw error
    }
  }

  #intactAt(start: number): BatchView | undefined {
    const header = this.#advance(BATCH_HEADER_BYTES)
    if (header === undefined) return undefined
    const batch = new BatchView(this.#bytes(start, header.sizeBytes))
    const problem = batch.isIntact() ? this.#misplaced(batch) : 'its checksum does not match its content'
    if (problem === undefined) {
      this.#nextOffset = batch.lastOffset + 1
      return batch
    }
    this.#next = start
    this.#problem = `the batch at byte ${start}: ${problem}`
    return undefined
  }

  /**
   * Returns what is wrong with the offset of a batch. The checksum does not cover the offset, because the leader
   * assigns it later.
   *
   * Compaction leaves gaps, so an offset that is higher than expected can be right. It is wrong if the batch after it
   * has a lower offset, which follows the previous batch.
   */
  #misplaced({ baseOffset, lastOffset }: BatchView): string | undefined {
    const isInOrder = baseOffset >= this.#nextOffset && lastOffset - this.#firstOffset <= MAX_RELATIVE_OFFSET
    if (isInOrder && (baseOffset === this.#nextOffset || !this.#goesOnBefore(lastOffset))) return undefined
    return `it begins with offset ${baseOffset}, but ${this.#nextOffset} or one soon after it is expected`
  }

  /**
   * Whether the next batch is intact and its offset lies between the previous batch and `lastOffset`. Then the batch
   * that ends with `lastOffset` has a wrong offset.
   */
  #goesOnBefore(lastOffset: number): boolean {
    const position = this.#next
    const left = this.#end - position
    if (left < BATCH_HEADER_BYTES) return false
    const next = new BatchView(this.#bytes(position, BATCH_HEADER_BYTES))
    if (next.baseOffset > lastOffset || next.baseOffset < this.#nextOffset) return false
    if (headerProblem(next) !== undefined || next.sizeBytes > left) return false
    return new BatchView(this.#bytes(position, next.sizeBytes)).isIntact()
  }

  /** Returns all bytes of a batch whose position and size are known from an earlier step. */
  batchAt(position: number, sizeBytes: number): BatchView {
    return new BatchView(this.#bytes(position, sizeBytes))
  }

  #advance(viewBytes: number): BatchView | undefined {
    const start = this.#next
    const left = this.#end - start
    if (left <= 0 || this.#problem !== undefined) return undefined
    if (left < BATCH_HEADER_BYTES) {
      this.isTorn = true
      this.#problem = `${left} bytes at byte ${start} are less than a batch's header`
      return undefined
    }
    const batch = new BatchView(this.#bytes(start, viewBytes))
    const problem = headerProblem(batch)
    if (problem !== undefined || batch.sizeBytes > left) {
      this.isTorn = problem === undefined
      const torn = `it has ${batch.sizeBytes} bytes, ${left} are there`
      this.#problem = `the batch at byte ${start}: ${problem ?? torn}`
      return undefined
    }
    this.#next = start + batch.sizeBytes
    return batch
  }

  #bytes(position: number, size: number): Buffer {
    const offset = position - this.#chunkStart
    if (offset >= 0 && offset + size <= this.#chunk.length) return this.#chunk.subarray(offset, offset + size)
    const chunk = Buffer.allocUnsafe(Math.min(Math.max(size, this.#chunkBytes), this.#end - position))
    const count = this.#file.read(chunk, position)
    if (count < size) {
      throw new Error(
        `${this.#file.path} ends at byte ${position + count}, expected at least ${position + size}`,
      )
    }
    this.#chunk = chunk.subarray(0, count)
    this.#chunkStart = position
    return this.#chunk.subarray(0, size)
  }
}
