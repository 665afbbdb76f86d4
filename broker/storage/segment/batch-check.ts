/**
 * Decides whether the batches of a segment are as they were written. Fetches, repairs and the scrub share these rules.
 *
 * The checksum of a batch leaves out four fields. The magic has one valid value, and a wrong length breaks the checksum.
 * The base offset must fit between the neighbours. Next to a gap, it must be the one in the segment's checksum file.
 * The leader epoch must be the one that the log expects.
 */
import { readInt64 } from '../../../common/protocol/int64.ts'
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../../common/protocol/record-batch.ts'
import type { RecordedOffset } from './checksum-file.ts'

/** A longer batch is read only if another one follows it. A damaged length could ask for a gigabyte. */
const LARGE_BATCH_BYTES = 8 * 1024 * 1024

/** A place between two batches. The batches after `position` begin with `offset`, or later if there is a gap. */
export interface Boundary {
  readonly position: number
  readonly offset: number
}

/** Bytes of a segment, and where they begin in it. */
export interface Chunk {
  readonly bytes: Buffer
  readonly position: number
}

export interface BatchCheckOptions {
  readonly start: Boundary
  /** The size of the segment, and the offset with which the log goes on after it. */
  readonly end: Boundary
  /** Returns at least these bytes, unless the file ends before. May reuse the memory of the previous chunk. */
  readonly read: (position: number, sizeBytes: number) => Chunk
  readonly recordedOffset: RecordedOffset
  readonly hasRightEpoch?: ((batch: BatchView) => boolean) | undefined
}

export const WRONG_EPOCH = 'its leader epoch differs from the leader-epoch-checkpoint'
/** Either of the two batches may be the damaged one. */
export const OVERLAP = 'its offsets overlap with the next batch'

const NO_CHUNK: Chunk = { bytes: Buffer.alloc(0), position: 0 }

export function holds(chunk: Chunk, position: number, sizeBytes: number): boolean {
  return position >= chunk.position && position + sizeBytes <= chunk.position + chunk.bytes.length
}

export class BatchCheck implements Boundary {
  /** With `offset`, the end of the last intact batch. */
  position: number
  offset: number
  /** What is wrong with the batch at `position`. */
  problem: string | undefined
  readonly #options: BatchCheckOptions
  #chunk = NO_CHUNK

  constructor(options: BatchCheckOptions) {
    this.#options = options
    this.position = options.start.position
    this.offset = options.start.offset
  }

  /**
   * Returns the next batch, which is valid until the next call. Returns undefined at the end, at a damaged batch, and
   * if the batch ends after the position `limit`. If `read` throws, the call can be repeated.
   */
  next(limit = Infinity): BatchView | undefined {
    if (this.position >= Math.min(limit, this.#options.end.position)) return undefined
    const batch = this.#wholeBatch(limit)
    this.problem = typeof batch === 'object' ? this.#problemOf(batch) : batch
    if (typeof batch !== 'object' || this.problem !== undefined) return undefined
    this.position += batch.sizeBytes
    this.offset = batch.lastOffset + 1
    return batch
  }

  /** Reads the batch together with the header after it. A string says why that is impossible. */
  #wholeBatch(limit: number): BatchView | string | undefined {
    const { position } = this
    const left = this.#options.end.position - position
    const header = this.#view(position, BATCH_HEADER_BYTES)
    if (header === undefined) return 'the file ends inside its header'
    const { sizeBytes } = header
    const problem = headerProblem(header)
    if (problem !== undefined) return problem
    if (sizeBytes > left) return `it has ${sizeBytes} bytes, ${left} are there`
    if (position + sizeBytes > limit) return undefined
    if (sizeBytes > LARGE_BATCH_BYTES && sizeBytes < left) {
      const next = this.#view(position + sizeBytes, BATCH_HEADER_BYTES)
      if (next === undefined || headerProblem(next) !== undefined) return 'no batch follows it'
    }
    return this.#view(position, Math.min(sizeBytes + BATCH_HEADER_BYTES, left)) ?? 'the file ends inside it'
  }

  #problemOf(batch: BatchView): string | undefined {
    if (!batch.isIntact()) return 'its checksum does not match its content'
    const { end, hasRightEpoch, recordedOffset } = this.#options
    const { baseOffset } = batch
    const recorded = recordedOffset(batch, this.position)
    if (recorded !== undefined && recorded !== baseOffset)
      return `it begins with offset ${baseOffset} instead of ${recorded}`
    // Compaction and mirrors leave gaps, so a higher offset may be right.
    if (baseOffset !== this.offset) {
      const { lastOffset, sizeBytes } = batch
      if (baseOffset < this.offset || lastOffset >= end.offset)
        return `it begins with offset ${baseOffset}, but ${this.offset} or one soon after it is expected`
      const isLast = this.position + sizeBytes + BATCH_HEADER_BYTES > end.position
      const following = isLast ? end.offset : readInt64(batch.buffer, batch.position + sizeBytes)
      if (recorded === undefined && following > this.offset && following <= lastOffset) return OVERLAP
    }
    return hasRightEpoch?.(batch) === false ? WRONG_EPOCH : undefined
  }

  #view(position: number, sizeBytes: number): BatchView | undefined {
    if (position + sizeBytes > this.#options.end.position) return undefined
    if (!holds(this.#chunk, position, sizeBytes)) this.#chunk = this.#options.read(position, sizeBytes)
    const chunk = this.#chunk
    return holds(chunk, position, sizeBytes)
      ? new BatchView(chunk.bytes, position - chunk.position)
      : undefined
  }
}
