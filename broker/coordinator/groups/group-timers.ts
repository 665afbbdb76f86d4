/**
 * The named timers of a group. Every sign of life moves the end of a member's session. To keep that cheap, a timer
 * that is moved to a later time is not replaced: it fires at its old time and then waits for the rest.
 */
import type { Clock } from '../../../common/runtime/clock.ts'
import { SLICE_MS } from '../../../common/runtime/event-loop.ts'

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
  /** The time that the timers' actions have taken since they last left a turn to other work. */
  #spentMs = 0
  /** The timers that wait for the next turn. */
  #overdue: [name: string, timer: Timer][] | undefined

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
      if (this.#overdue === undefined) this.#fire(name, timer)
      else this.#overdue.push([name, timer])
    })
  }

  /** The sessions of thousands of members may end together, and each end costs time that grows with the group. */
  #fire(name: string, timer: Timer): void {
    const nowMs = this.#clock.monotonicMs()
    // The clock timer fires late if the process was paused, so the due time may have passed already.
    if (timer.dueMs > timer.firesMs) return this.#wait(name, timer, Math.max(0, timer.dueMs - nowMs))
    this.#byName.delete(name)
    this.#onTime(name)
    this.#spentMs += this.#clock.monotonicMs() - nowMs
    if (this.#spentMs < SLICE_MS) return
    this.#overdue ??= []
    setImmediate(() => this.#fireOverdue())
  }

  #fireOverdue(): void {
    this.#spentMs = 0
    while (this.#spentMs < SLICE_MS) {
      const [name, timer] = this.#overdue!.shift() ?? []
      if (name === undefined) return void (this.#overdue = undefined)
      if (this.#byName.get(name) === timer) this.#fire(name, timer!)
    }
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
