/** The memory of a producer's batches. Buffers are used again, because fresh memory costs more than filling it. */
import { Buffer } from 'node:buffer'

const MIN_BYTES = 512
/** Up to this size, buffers come in powers of two. Larger ones have their exact size and are not kept. */
const MAX_KEPT_BYTES = 1024 * 1024
const MAX_SPARE_BYTES = 8 * 1024 * 1024

export class BufferPool {
  readonly #limitBytes: number
  readonly #spares = new Map<number, Buffer[]>()
  #spareBytes = 0
  usedBytes = 0
  /** All bytes that were ever taken. */
  takenBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  /** No record is added then. So the pool exceeds its limit by one buffer at most, unless batches are split. */
  get isFull(): boolean {
    return this.usedBytes >= this.#limitBytes
  }

  take(minBytes: number): Buffer {
    const size =
      minBytes > MAX_KEPT_BYTES ? minBytes : Math.max(MIN_BYTES, 1 << (32 - Math.clz32(minBytes - 1)))
    this.usedBytes += size
    this.takenBytes += size
    const spare = this.#spares.get(size)?.pop()
    if (spare === undefined) return Buffer.allocUnsafeSlow(size)
    this.#spareBytes -= size
    return spare
  }

  /** `isUnused`: no socket and no compressor can still read the buffer. */
  give(buffer: Buffer, isUnused: boolean): void {
    const size = buffer.length
    this.usedBytes -= size
    if (!isUnused || size > MAX_KEPT_BYTES) return
    if (this.#spareBytes + size > Math.min(MAX_SPARE_BYTES, this.#limitBytes)) {
      // The spares may have sizes that nobody asks for any more.
      this.#spares.clear()
      this.#spareBytes = 0
    }
    if (this.#spares.get(size)?.push(buffer) === undefined) this.#spares.set(size, [buffer])
    this.#spareBytes += size
  }
}
