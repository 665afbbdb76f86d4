/**
 * The memory of a producer's batches. Buffers are used again, because fresh memory costs more than filling it. The spare
 * buffers count towards the limit too, and make way for a buffer of another size.
 */
import { Buffer } from 'node:buffer'

const MIN_BYTES = 512
/** Up to this size, buffers come in powers of two. Larger ones have their exact size and are not kept. */
const MAX_KEPT_BYTES = 1024 * 1024

export class BufferPool {
  readonly #limitBytes: number
  readonly #spares = new Map<number, Buffer[]>()
  #spareBytes = 0
  /** The buffers that batches have, and what batches add for their callbacks. */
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
    if (spare !== undefined) this.#spareBytes -= size
    else this.#dropSpares()
    return spare ?? Buffer.allocUnsafeSlow(size)
  }

  /** `isUnused`: no socket and no compressor can still read the buffer. */
  give(buffer: Buffer, isUnused: boolean): void {
    const size = buffer.length
    this.usedBytes -= size
    if (!isUnused || size > MAX_KEPT_BYTES) return
    if (this.#spares.get(size)?.push(buffer) === undefined) this.#spares.set(size, [buffer])
    this.#spareBytes += size
  }

  #dropSpares(): void {
    for (const spares of this.#spares.values())
      while (spares.length > 0 && this.usedBytes + this.#spareBytes > this.#limitBytes)
        this.#spareBytes -= spares.pop()!.length
  }
}
