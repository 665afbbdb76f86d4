/** Limits the average rate of transfers. They begin in order, and each waits until the one before it is paid for. */
import type { Clock } from './clock.ts'

/** The limit may be raised during a wait. */
const MAX_SLEEP_MS = 1000

export class ByteRate {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  #last = { bytes: 0, atMs: 0 }
  #line: Promise<void> = Promise.resolve()

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Resolves when a transfer of this size may begin. */
  take(bytes: number, signal: AbortSignal): Promise<void> {
    const turn = this.#line.then(async () => {
      while (this.#leftMs >= 1) await this.#clock.sleep(Math.min(this.#leftMs, MAX_SLEEP_MS), signal)
      this.#last = { bytes, atMs: this.#clock.monotonicMs() + Math.max(0, this.#leftMs) }
    })
    this.#line = turn.catch(() => {})
    return turn
  }

  get #leftMs(): number {
    const { bytes, atMs } = this.#last
    return atMs + (1000 * bytes) / this.#bytesPerSecond() - this.#clock.monotonicMs()
  }
}
