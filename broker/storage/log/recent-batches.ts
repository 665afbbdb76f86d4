/**
 * Keeps the latest batch of each log in memory until all in-sync replicas have it. Followers fetch it a moment later,
 * and the broker does not have to read the file.
 */
import type { BatchView } from '../../../common/protocol/record-batch.ts'

/** Limit for all logs together. A batch keeps the whole request in memory with which it arrived. */
const MAX_BYTES = 32 * 1024 * 1024

export class RecentBatches {
  readonly #maxBytes: number
  /** The latest batch of each log. The log with the oldest one comes first. */
  readonly #batches = new Map<object, BatchView>()
  #heldBytes = 0

  constructor(maxBytes = MAX_BYTES) {
    this.#maxBytes = maxBytes
  }

  /** Replaces the batch of this log. May drop the oldest batches of other logs. */
  keep(log: object, batch: BatchView): void {
    this.forget(log)
    this.#batches.set(log, batch)
    this.#heldBytes += heldBytes(batch)
    for (const oldest of this.#batches.keys()) {
      if (this.#heldBytes <= this.#maxBytes) break
      this.forget(oldest)
    }
  }

  /** Returns the batch of this log if it begins at `offset` and ends right before `endOffset`. */
  find(log: object, offset: number, endOffset: number): BatchView | undefined {
    const batch = this.#batches.get(log)
    return batch?.baseOffset === offset && batch.lastOffset + 1 === endOffset ? batch : undefined
  }

  /** All in-sync replicas have the records of the log before `offset`. */
  replicated(log: object, offset: number): void {
    const batch = this.#batches.get(log)
    if (batch !== undefined && batch.lastOffset < offset) this.forget(log)
  }

  forget(log: object): void {
    const batch = this.#batches.get(log)
    if (batch === undefined) return
    this.#batches.delete(log)
    this.#heldBytes -= heldBytes(batch)
  }
}

function heldBytes({ buffer }: BatchView): number {
  return buffer.buffer.byteLength
}
