/** Runs long work as a generator, which yields wherever other work may run. */
import { setImmediate as nextTurn } from 'node:timers/promises'

export type Steps<T> = Generator<void, T>

/** How long one piece of work may keep the event loop. */
const PORTION_MS = 5

export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

let lastTurn = Promise.resolve()

/**
 * Resolves in a later turn of the event loop, which no other caller gets. So a turn has one portion of long work,
 * however many connections have asked for such work. Callers take their turns in order.
 */
export function ownTurn(): Promise<void> {
  lastTurn = lastTurn.then(() => nextTurn())
  return lastTurn
}

/** Runs the steps for a few milliseconds at a time, with other work in between. */
export async function inPortions<T>(steps: Steps<T>): Promise<T> {
  let startedMs = performance.now()
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
    if (performance.now() - startedMs < PORTION_MS) continue
    await ownTurn()
    startedMs = performance.now()
  }
}

/** The message has too many array elements to be read or written at once. The caller has to start again, in steps. */
export class LongMessageError extends Error {
  override readonly name = 'LongMessageError'
}
