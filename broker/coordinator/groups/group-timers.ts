/**
 * The named timers of a group. Every sign of life moves the end of a member's session. To keep that cheap, a timer
 * that is moved to a later time is not replaced: it fires at its old time and then waits for the rest.
 */
import type { Clock } from '../../../common/runtime/clock.ts'

interface Timer {
  /** When the timer is due, and when the underlying clock timer fires next. Both by the monotonic clock. */
  dueMs: number
  firesMs: number
  cancel: () => void
}

export class GroupTimers {
  readonly #clock: Clock
  readonly #onTime: (name: string) => void
  readonly #byName = new Map<string, Timer>()

  constructor(clock: Clock, onTime: (name: string) => void) {
    this.#clock = clock
    this.#onTime = onTime
  }

  /** Starts a timer. Replaces the timer with the same name. */
  set(name: string, delayMs: number): void {
    const dueMs = this.#clock.monotonicMs() + delayMs
    const present = this.#byName.get(name)
    if (present !== undefined && present.firesMs <= dueMs) {
      present.dueMs = dueMs
      return
    }
    present?.cancel()
    const timer = { dueMs, firesMs: dueMs, cancel: () => {} }
    this.#byName.set(name, timer)
    this.#wait(name, timer, delayMs)
  }

  #wait(name: string, timer: Timer, delayMs: number): void {
    timer.firesMs = timer.dueMs
    timer.cancel = this.#clock.after(delayMs, () => {
      // The clock timer fires late if the process was paused, so the due time may have passed already.
      const leftMs = Math.max(0, timer.dueMs - this.#clock.monotonicMs())
      if (timer.dueMs > timer.firesMs) return this.#wait(name, timer, leftMs)
      this.#byName.delete(name)
      this.#onTime(name)
    })
  }

  cancel(name: string): void {
    this.#byName.get(name)?.cancel()
    this.#byName.delete(name)
  }

  cancelAll(): void {
    for (const { cancel } of this.#byName.values()) cancel()
    this.#byName.clear()
  }
}
