/**
 * Splits the bytes of a connection into frames (int32 size, then that many bytes), wherever the socket split them.
 *
 * A frame that lies completely in one chunk is a view of that chunk. Other frames are assembled with one copy. The
 * reader does not trust the announced size. It allocates 1 MiB first, then 4 MiB, and the whole frame only when these
 * are full. So one turn copies at most 4 MiB a second time, and the part that has not arrived takes up address space,
 * not memory.
 */
import { FRAME_PREFIX_BYTES } from './frame.ts'
import { readInt32 } from './int64.ts'
import { MalformedFrameError } from './reader.ts'

const FIRST_ALLOCATIONS_BYTES = [1024 * 1024, 4 * 1024 * 1024]
const NO_FRAME = Buffer.alloc(0)

export class FrameReader {
  /** Size of the largest frame allowed. */
  maxBytes: number
  readonly #onAllocation: ((sizeBytes: number) => void) | undefined
  readonly #prefix = Buffer.alloc(FRAME_PREFIX_BYTES)
  /** Bytes of the size field that have been received, while it is incomplete. */
  #prefixUsed = 0
  /** Size of the frame that is being received; -1 between frames. */
  #size = -1
  /** Buffer for that frame. Its first `#used` bytes have been received. */
  #frame: Buffer = NO_FRAME
  #used = 0

  /** `onAllocation` gets the size of each buffer that the reader makes. */
  constructor(maxBytes: number, onAllocation?: (sizeBytes: number) => void) {
    this.maxBytes = maxBytes
    this.#onAllocation = onAllocation
  }

  /** How much of an incomplete frame has arrived; undefined between frames. */
  get part(): { readonly receivedBytes: number; readonly missingBytes: number } | undefined {
    if (this.#size !== -1) return { receivedBytes: this.#used, missingBytes: this.#size - this.#used }
    if (this.#prefixUsed === 0) return undefined
    return { receivedBytes: this.#prefixUsed, missingBytes: FRAME_PREFIX_BYTES - this.#prefixUsed }
  }

  /** Returns the frames that `chunk` completes. Throws MalformedFrameError if a size is negative or too large. */
  push(chunk: Buffer): Buffer[] {
    const frames: Buffer[] = []
    let position = 0
    while (position < chunk.length) {
      if (this.#size === -1) {
        position = this.#readPrefix(chunk, position)
        if (this.#size === -1) break
        if (chunk.length - position >= this.#size) {
          frames.push(chunk.subarray(position, position + this.#size))
          position += this.#size
          this.#size = -1
          continue
        }
        this.#frame = this.#frameFor(0)
        this.#used = 0
      }
      position = this.#readBody(chunk, position)
      if (this.#used === this.#size) frames.push(this.#takeFrame())
    }
    return frames
  }

  #readPrefix(chunk: Buffer, position: number): number {
    if (this.#prefixUsed === 0 && chunk.length - position >= FRAME_PREFIX_BYTES) {
      this.#begin(readInt32(chunk, position))
      return position + FRAME_PREFIX_BYTES
    }
    const taken = Math.min(FRAME_PREFIX_BYTES - this.#prefixUsed, chunk.length - position)
    chunk.copy(this.#prefix, this.#prefixUsed, position, position + taken)
    this.#prefixUsed += taken
    if (this.#prefixUsed === FRAME_PREFIX_BYTES) {
      this.#prefixUsed = 0
      this.#begin(readInt32(this.#prefix, 0))
    }
    return position + taken
  }

  #begin(size: number): void {
    if (size < 0 || size > this.maxBytes) {
      throw new MalformedFrameError(`a frame of ${size} bytes, where at most ${this.maxBytes} are allowed`)
    }
    this.#size = size
  }

  #readBody(chunk: Buffer, position: number): number {
    const taken = Math.min(this.#size - this.#used, chunk.length - position)
    const needed = this.#used + taken
    if (needed > this.#frame.length) {
      const grown = this.#frameFor(needed)
      this.#frame.copy(grown, 0, 0, this.#used)
      this.#frame = grown
    }
    chunk.copy(this.#frame, this.#used, position, position + taken)
    this.#used = needed
    return position + taken
  }

  /** Returns a buffer with room for `needed` bytes, and for some of the bytes that follow. */
  #frameFor(needed: number): Buffer {
    const sizeBytes = Math.min(this.#size, FIRST_ALLOCATIONS_BYTES.find((each) => each >= needed) ?? Infinity)
    this.#onAllocation?.(sizeBytes)
    return Buffer.allocUnsafe(sizeBytes)
  }

  #takeFrame(): Buffer {
    const frame = this.#frame
    this.#frame = NO_FRAME
    this.#size = -1
    return frame
  }
}
