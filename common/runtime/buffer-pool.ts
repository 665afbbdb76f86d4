/**
 * Reuses large buffers that are needed only for a moment. If every read used new memory, the kernel would have to map
 * and zero it. V8 counts such memory, and would collect the whole heap to find out that it is free.
 *
 * Sizes are powers of two. Code that takes a buffer should give it back. If it does not, the garbage collector frees
 * the buffer.
 */

/** Smaller buffers are not worth a size class of their own. */
const MIN_BYTES = 4096

export class BufferPool {
  readonly #maxFreeBytes: number
  /** Free buffers by size. The last one given back is taken first, as it may still be in the processor's cache. */
  readonly #free = new Map<number, Buffer[]>()
  #freeBytes = 0

  /** `maxFreeBytes`: limit on the unused buffers that the pool keeps. */
  constructor(maxFreeBytes: number) {
    this.#maxFreeBytes = maxFreeBytes
  }

  get freeBytes(): number {
    return this.#freeBytes
  }

  /** Returns a buffer of at least `sizeBytes`, with arbitrary content. */
  take(sizeBytes: number): Buffer {
    const size = 2 ** Math.ceil(Math.log2(Math.max(sizeBytes, MIN_BYTES)))
    const buffer = this.#free.get(size)?.pop()
    if (buffer === undefined) return Buffer.allocUnsafeSlow(size)
    this.#freeBytes -= size
    return buffer
  }

  /** Takes back a complete buffer from `take`, not a part of it. The caller must not use it afterwards. */
  give(buffer: Buffer): void {
    const size = buffer.length
    if (this.#freeBytes + size > this.#maxFreeBytes) return
    const free = this.#free.get(size)
    if (free === undefined) this.#free.set(size, [buffer])
    else free.push(buffer)
    this.#freeBytes += size
  }
}
