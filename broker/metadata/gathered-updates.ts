/**
 * Combines updates that arrive close together: a thousand topics that are created at once make a few images, not a
 * thousand. The first update in a turn of the event loop is passed on at once, the others together at the end of the
 * turn.
 *
 * The listener may take several turns for a large update. It then returns a promise, and later updates wait for that.
 */
import type { TreeChange, TreeUpdate } from './store.ts'

type Listener = (update: TreeUpdate) => Promise<void> | undefined

export class GatheredUpdates {
  readonly #listener: Listener
  #isFirst = true
  /** The combined changes up to `revision`. */
  #waiting: { revision: number; readonly changes: TreeChange[] } | undefined
  /** Set while the listener works on a large update. */
  #heldBack: TreeUpdate[] | undefined

  constructor(listener: Listener) {
    this.#listener = listener
  }

  take(update: TreeUpdate): void {
    if (update.reset) this.giveOn()
    if (this.#heldBack !== undefined) {
      this.#heldBack.push(update)
    } else if (this.#isFirst || update.reset) {
      if (this.#isFirst) setImmediate(() => this.#endTurn())
      this.#isFirst = false
      this.#pass(update)
    } else if (this.#waiting === undefined) {
      this.#waiting = { revision: update.revision, changes: [...update.changes] }
    } else {
      this.#waiting.revision = update.revision
      for (const change of update.changes) this.#waiting.changes.push(change)
    }
  }

  /** Passes the waiting changes on now. */
  giveOn(): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    if (waiting !== undefined) this.#pass({ ...waiting, reset: false })
  }

  #pass(update: TreeUpdate): void {
    const working = this.#listener(update)
    if (working === undefined) return
    const heldBack: TreeUpdate[] = []
    this.#heldBack = heldBack
    void working.then(() => {
      this.#heldBack = undefined
      for (const later of heldBack) this.take(later)
    })
  }

  #endTurn(): void {
    this.#isFirst = true
    this.giveOn()
  }
}
