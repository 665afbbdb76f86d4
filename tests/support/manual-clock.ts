/** A clock that stands still until the test moves it. Timers fire in the order of their time. */
import type { Clock } from '../../common/runtime/clock.ts'

interface Timer {
  readonly atMs: number
  action(): void
}

export class ManualClock implements Clock {
  #nowMs: number
  #timers: Timer[] = []
  /** How far the wall clock has moved against the monotonic clock. */
  #jumpedMs = 0

  constructor(startMs = 1_700_000_000_000) {
    this.#nowMs = startMs
  }

  now(): number {
    return this.#nowMs + this.#jumpedMs
  }

  monotonicMs(): number {
    return this.#nowMs
  }

  /** The number of timers that have not fired. */
  get pending(): number {
    return this.#timers.length
  }

  after(delayMs: number, action: () => void): () => void {
    const timer: Timer = { atMs: this.#nowMs + delayMs, action }
    this.#timers.push(timer)
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer)
    }
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancel = this.after(delayMs, resolve)
      signal?.addEventListener('abort', () => {
        cancel()
        reject(signal.reason)
      })
    })
  }

  /** Moves only the wall clock, as when an operator sets it or the machine was suspended. */
  jump(ms: number): void {
    this.#jumpedMs += ms
  }

  /** Moves the time on, and fires the timers that fall due. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms
    for (;;) {
      const next = this.#timers.filter((timer) => timer.atMs <= endMs).sort((a, b) => a.atMs - b.atMs)[0]
      if (next === undefined) break
      this.#timers = this.#timers.filter((timer) => timer !== next)
      this.#nowMs = Math.max(this.#nowMs, next.atMs)
      next.action()
    }
    this.#nowMs = endMs
  }
}

/** A test adds to `skippedMs` to let time pass in which no timer fires. */
export class SkippingClock extends ManualClock {
  skippedMs = 0

  override now(): number {
    return super.now() + this.skippedMs
  }

  override monotonicMs(): number {
    return super.monotonicMs() + this.skippedMs
  }
}
