/**
 * Accepts new connections quickly, even while existing connections keep the broker busy.
 *
 * In each turn of the event loop, libuv accepts only one connection per server, but serves every connection that has
 * sent something. With hundreds of busy connections a turn takes tens of milliseconds, so clients that reconnect
 * together would wait for seconds. While new connections arrive, each turn therefore serves requests only for a short
 * time. The other requests wait for the next turns, in order.
 */
import type { Clock } from '../../common/runtime/clock.ts'

/** About the time that it takes to accept three connections. */
const SERVE_MS = 0.25

export class AcceptFairness {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** Whether a connection arrived in this turn. If so, more may be waiting. */
  #someoneCame = false
  #coming = false
  #postponed: (() => void)[] = []

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Must be called for each accepted connection. */
  came(): void {
    this.#someoneCame = true
    if (this.#coming) return
    this.#coming = true
    setImmediate(() => this.#endTurn())
  }

  /** Returns whether requests have to wait now. If so, `serve` is called in one of the next turns. */
  postpone(serve: () => void): boolean {
    if (this.#coming) this.#postponed.push(serve)
    return this.#coming
  }

  #endTurn(): void {
    this.#coming = this.#someoneCame
    this.#someoneCame = false
    const postponed = this.#postponed
    this.#postponed = []
    const startedMs = this.#clock.monotonicMs()
    let served = 0
    for (const serve of postponed) {
      if (this.#coming && served > 0 && this.#clock.monotonicMs() - startedMs >= SERVE_MS) break
      serve()
      served += 1
    }
    if (!this.#coming) return
    this.#postponed = postponed.slice(served).concat(this.#postponed)
    setImmediate(() => this.#endTurn())
  }
}
