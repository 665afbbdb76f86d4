/** Lets a few jobs run at a time. Further jobs wait a short while, in their order, and are then refused. */
import type { Clock } from '../../common/runtime/clock.ts'
import { Refusal } from '../http/handler.ts'

const MAX_WAITING = 16

export class Slots {
  readonly #refusal: string
  readonly #waiting = new Set<() => void>()
  #free: number

  constructor(count: number, refusal: string) {
    this.#free = count
    this.#refusal = refusal
  }

  /** Resolves with a slot, which is free again when `until` is aborted. */
  take(until: AbortSignal, clock: Clock, waitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      until.throwIfAborted()
      const leave = (): void => {
        cancelTimer()
        until.removeEventListener('abort', refuse)
        this.#waiting.delete(admit)
      }
      const refuse = (): void => {
        leave()
        reject(until.aborted ? until.reason : new Refusal('busy', this.#refusal))
      }
      const admit = (): void => {
        leave()
        this.#free -= 1
        until.addEventListener('abort', () => this.#release())
        resolve()
      }
      const cancelTimer = clock.after(waitMs, refuse)
      until.addEventListener('abort', refuse)
      if (this.#free > 0) admit()
      else if (this.#waiting.size >= MAX_WAITING) refuse()
      else this.#waiting.add(admit)
    })
  }

  #release(): void {
    this.#free += 1
    const [admitFirst] = this.#waiting
    admitFirst?.()
  }
}
