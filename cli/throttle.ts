/** Keeps a tool's loop to `--throughput`. */
import { setTimeout as sleep } from 'node:timers/promises'

const MAX_TIMER_MS = 2 ** 31 - 1

export class Throttle {
  readonly #perSecond: number
  readonly #startMs = Date.now()

  /** A negative rate sets no limit. With a rate of 0, the first pause does not end. */
  constructor(perSecond: number) {
    this.#perSecond = perSecond
  }

  /** The pause that is due after `count` records. It is 0 or less while the loop is behind. */
  pauseMs(count: number, nowMs: number): number {
    return this.#perSecond < 0 ? 0 : this.#startMs + (1000 * count) / this.#perSecond - nowMs
  }

  /** `signal` ends the pause early. */
  async pause(count: number, signal?: AbortSignal): Promise<void> {
    const pauseMs = Math.min(this.pauseMs(count, Date.now()), MAX_TIMER_MS)
    if (pauseMs > 0) await sleep(pauseMs, undefined, { signal }).catch(() => undefined)
  }
}
