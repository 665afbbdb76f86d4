/**
 * Gives a socket the memory for its next read, and cuts what it has read into frames. The rest of a large frame is read
 * straight into that frame. This spares a consumer one copy of each record, and half of its garbage.
 */
import { FRAME_PREFIX_BYTES } from '../common/protocol/frame.ts'

const MAX_FRAME_BYTES = 1024 * 1024 * 1024
const SHARED_READ_BYTES = 16 * 1024

export class ResponseReader {
  /** For reads between frames. Its first `#kept` bytes are the beginning of a size. */
  readonly #shared = Buffer.allocUnsafeSlow(SHARED_READ_BYTES)
  #kept = 0
  /** The incomplete frame. The part that has not arrived takes address space, but no memory. */
  #frame: Buffer | undefined
  #filled = 0

  /** Where the next read goes. */
  space(): Buffer {
    return this.#frame?.subarray(this.#filled) ?? this.#shared.subarray(this.#kept)
  }

  /** Takes a read of `count` bytes, and returns the frames that it completes. Throws if a size is impossible. */
  received(count: number): Buffer[] {
    const frames: Buffer[] = []
    if (this.#frame !== undefined) {
      this.#advance(this.#frame, count, frames)
      return frames
    }
    const end = this.#kept + count
    let position = 0
    while (end - position >= FRAME_PREFIX_BYTES) {
      const size = this.#shared.readInt32BE(position)
      if (size < 0 || size > MAX_FRAME_BYTES)
        throw new RangeError(`a frame of ${size} bytes, where at most ${MAX_FRAME_BYTES} are allowed`)
      const frame = (this.#frame = Buffer.allocUnsafe(size))
      const copied = this.#shared.copy(frame, 0, position + FRAME_PREFIX_BYTES, end)
      position += FRAME_PREFIX_BYTES + copied
      this.#advance(frame, copied, frames)
    }
    this.#kept = this.#shared.copy(this.#shared, 0, position, end)
    return frames
  }

  #advance(frame: Buffer, count: number, frames: Buffer[]): void {
    this.#filled += count
    if (this.#filled < frame.length) return
    frames.push(frame)
    this.#frame = undefined
    this.#filled = 0
  }
}
