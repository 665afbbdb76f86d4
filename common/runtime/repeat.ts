/** Repeats an action periodically. */
import type { Clock } from './clock.ts'

/**
 * Runs `action` after one period, and then one period after each run has ended. `action` must not throw or reject.
 * `periodMs` is called before each run. A period of 0 ms ends the repetition, and so does the returned function.
 */
export function repeat(clock: Clock, periodMs: () => number, action: () => Promise<void> | void): () => void {
  let isOver = false
  let cancel = (): void => {}
  const schedule = (): void => {
    const delayMs = periodMs()
    if (isOver || delayMs === 0) return
    cancel = clock.after(delayMs, () => {
      const ended = action()
      if (ended === undefined) schedule()
      else void ended.finally(schedule)
    })
  }
  schedule()
  return () => {
    isOver = true
    cancel()
  }
}
