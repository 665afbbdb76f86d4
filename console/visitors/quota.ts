/** Allows each key a number of events in a minute. */
import type { Clock } from '../../common/runtime/clock.ts'

const WINDOW_MS = 60_000
const MOST_KEYS = 10_000

export class Quota {
  readonly #clock: Clock
  readonly #most: number
  /** The oldest window is the first. */
  readonly #windows = new Map<string, { count: number; readonly untilMs: number }>()

  constructor(clock: Clock, most: number) {
    this.#clock = clock
    this.#most = most
  }

  /** How long the key must wait for its next event. */
  waitMs(key: string): number {
    const window = this.#windows.get(key)
    if (window === undefined || window.count < this.#most) return 0
    return Math.max(0, window.untilMs - this.#clock.monotonicMs())
  }

  /** Counts an event. The returned function takes it back. */
  count(key: string): () => void {
    const nowMs = this.#clock.monotonicMs()
    for (const [old, { untilMs }] of this.#windows) {
      if (untilMs > nowMs && this.#windows.size <= MOST_KEYS) break
      this.#windows.delete(old)
    }
    const window = this.#windows.get(key) ?? { count: 0, untilMs: nowMs + WINDOW_MS }
    this.#windows.set(key, window)
    window.count += 1
    return () => void (window.count -= 1)
  }
}
