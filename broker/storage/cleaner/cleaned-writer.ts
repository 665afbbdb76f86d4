/** Writes the remaining batches of a group of segments into the segment that replaces the group. */
import { BatchView } from '../../../common/protocol/record-batch.ts'
import type { SegmentLimits, Segment } from '../segment/segment.ts'
import type { AbortedTransaction } from '../segment/transaction-index.ts'

export interface CleanedWriterOptions {
  /** Empty, and under a temporary name. */
  readonly segment: Segment
  readonly limits: SegmentLimits
  /** Bytes to collect before each write. */
  readonly bufferBytes: number
}

export class CleanedWriter {
  readonly #options: CleanedWriterOptions
  #pending: BatchView[] = []
  #pendingBytes = 0
  bytesWritten = 0

  constructor(options: CleanedWriterOptions) {
    this.#options = options
  }

  /** Adds one batch. Copies `bytes`. */
  add(bytes: Buffer): void {
    this.#pending.push(new BatchView(Buffer.from(bytes)))
    this.#pendingBytes += bytes.length
    this.bytesWritten += bytes.length
    if (this.#pendingBytes >= this.#options.bufferBytes) this.#write()
  }

  /** Adds an aborted transaction that still has records. */
  addAborted(transaction: AbortedTransaction): void {
    this.#options.segment.addAborted(transaction)
  }

  #write(): void {
    if (this.#pending.length === 0) return
    this.#options.segment.append(this.#pending, this.#options.limits)
    this.#pending = []
    this.#pendingBytes = 0
  }

  /** Writes the remaining batches and flushes the segment. It is complete then, and survives a crash. */
  async finish(writtenMs: number): Promise<void> {
    this.#write()
    this.#options.segment.backdate(writtenMs)
    this.#options.segment.seal()
    await this.#options.segment.flush()
  }
}
