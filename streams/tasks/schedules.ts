/** The scheduled calls of a task on one clock. As in Java, a call that has missed several intervals comes once. */

interface Schedule {
  dueMs: number
  readonly intervalMs: number
  readonly call: (nowMs: number) => void
}

export class Schedules {
  /** No call is due before this time. */
  dueMs = Infinity
  readonly #all = new Set<Schedule>()

  /** Returns the function that cancels the calls. */
  add(dueMs: number, intervalMs: number, call: (nowMs: number) => void): () => void {
    const schedule = { dueMs, intervalMs, call }
    this.#all.add(schedule)
    this.dueMs = Math.min(this.dueMs, dueMs)
    return () => void this.#all.delete(schedule)
  }

  run(nowMs: number): void {
    while (nowMs >= this.dueMs) {
      let next: Schedule | undefined
      for (const one of this.#all) if (next === undefined || one.dueMs < next.dueMs) next = one
      this.dueMs = next?.dueMs ?? Infinity
      if (next === undefined || nowMs < next.dueMs) return
      next.dueMs += (Math.floor((nowMs - next.dueMs) / next.intervalMs) + 1) * next.intervalMs
      next.call(nowMs)
    }
  }
}
