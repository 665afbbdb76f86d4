/**
 * Limits how much of the event loop and of the disk compaction takes.
 *
 * Compaction works for a few milliseconds, then lets other work run for up to three times as long. It reads
 * and writes no more bytes per second than `log.cleaner.io.max.bytes.per.second` allows.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../../../common/runtime/clock.ts'
import { CompactionAbortedError } from './compaction-errors.ts'

/** Compaction works this long before it rests, but at least for one batch. */
const SLICE_MS = 4
/**
 * A rest ends after this time or after REST_TURNS turns of the event loop. Without other work, the turns take
 * no time.
 */
const REST_MS = 3 * SLICE_MS
const REST_TURNS = 8
/** Longest sleep, so that a changed limit takes effect within this time. */
const MAX_WAIT_MS = 1_000

export interface WorkSlicesOptions {
  readonly clock: Clock
  readonly maxBytesPerSecond: () => number
  readonly signal: AbortSignal
}

export class WorkSlices {
  readonly #options: WorkSlicesOptions
  #sliceStartMs: number
  /** Bytes read and written beyond what the limit has allowed so far. */
  #debtBytes = 0
  #paidMs: number

  constructor(options: WorkSlicesOptions) {
    this.#options = options
    this.#sliceStartMs = options.clock.monotonicMs()
    this.#paidMs = this.#sliceStartMs
  }

  /** Counts bytes that were read or written. */
  spend(bytes: number): void {
    this.#debtBytes += bytes
  }

  /** Whether it is time to rest. */
  isOver(): boolean {
    return this.#options.clock.monotonicMs() - this.#sliceStartMs >= SLICE_MS
  }

  /**
   * Lets other work run, and waits while the limit is exceeded. Rejects with CompactionAbortedError if the
   * broker stops.
   */
  async rest(): Promise<void> {
    const restedMs = this.#options.clock.monotonicMs()
    for (let turns = 0; turns < REST_TURNS; turns++) {
      await nextTurn()
      this.#mustGoOn()
      if (this.#options.clock.monotonicMs() - restedMs >= REST_MS) break
    }
    for (let waitMs = this.#pay(); waitMs > 0; waitMs = this.#pay()) {
      await this.#options.clock
        .sleep(Math.min(waitMs, MAX_WAIT_MS), this.#options.signal)
        .catch(() => this.#mustGoOn())
      this.#mustGoOn()
    }
    this.#sliceStartMs = this.#options.clock.monotonicMs()
  }

  #mustGoOn(): void {
    if (this.#options.signal.aborted) throw new CompactionAbortedError('the broker is stopping')
  }

  /**
   * Reduces the debt by what the limit allowed since the last call. Returns the milliseconds until the rest
   * of the debt is paid, or 0 if that takes less than one.
   */
  #pay(): number {
    const nowMs = this.#options.clock.monotonicMs()
    const bytesPerMs = Math.max(0, this.#options.maxBytesPerSecond()) / 1000
    this.#debtBytes = Math.max(0, this.#debtBytes - (nowMs - this.#paidMs) * bytesPerMs)
    this.#paidMs = nowMs
    return this.#debtBytes < bytesPerMs ? 0 : this.#debtBytes / bytesPerMs
  }
}
