/**
 * Keeps a delayed EndTxn from ending the producer's next transaction. Before transaction version 2, both have the same
 * epoch. But the producer has given up the connection of the delayed request, and continues on a newer one.
 *
 * A healthy producer may use an older connection too. It repeats a refused request, which a delayed one never does.
 */

/** A request's connection and arrival, by the monotonic clock. */
export interface Origin {
  readonly openedMs: number
  readonly receivedMs: number
  /** The connection has stayed open after the request. A client closes one that it gives up. */
  readonly hasStayedOpen?: boolean
}

export class LateEnds {
  /** When the newest connection of this transaction was opened. */
  #newestMs: number | undefined
  #returnedMs = Number.NEGATIVE_INFINITY
  #refused: { readonly openedMs: number; readonly atMs: number } | undefined

  /** Connections from before `openedMs` may have been given up. */
  continuedOn(openedMs: number): void {
    this.#newestMs = Math.max(this.#newestMs ?? openedMs, openedMs)
  }

  /** This broker coordinates the id again, and has not seen on which connection its transaction began. */
  returned(nowMs: number): void {
    this.#returnedMs = nowMs
  }

  /** Whether the producer must repeat this EndTxn before it counts. */
  mustBeRepeated({ openedMs, receivedMs, hasStayedOpen }: Origin, nowMs: number): boolean {
    const newestMs = this.#newestMs ?? (hasStayedOpen ? openedMs : this.#returnedMs)
    const isRepeated = openedMs === this.#refused?.openedMs && receivedMs > this.#refused.atMs
    if (openedMs >= newestMs || isRepeated) return false
    this.#refused = { openedMs, atMs: nowMs }
    return true
  }
}
