/**
 * Lets requests wait until an offset, mostly the high watermark (acks=all), reaches a given value. Each wait
 * ends at its deadline, so there are never more waits than requests in process.
 */
import type { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'

interface OffsetWaiter {
  readonly offset: number
  resolve(): void
  reject(error: KafkaError): void
}

/** Waits for one offset that only grows, such as the high watermark. */
export class OffsetWaiters {
  readonly #clock: Clock
  /** Sorted by offset, lowest first. Appends come in order, so a new waiter nearly always goes to the end. */
  readonly #waiters: OffsetWaiter[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get size(): number {
    return this.#waiters.length
  }

  /**
   * Resolves once reached() gets `offset` or more. Rejects with the error of `timedOut` after `timeoutMs`, or
   * with that of fail().
   */
  wait(offset: number, timeoutMs: number, timedOut: () => KafkaError): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#clock.after(timeoutMs, () => {
        this.#waiters.splice(this.#waiters.indexOf(waiter), 1)
        reject(timedOut())
      })
      const waiter: OffsetWaiter = {
        offset,
        resolve: () => {
          cancelTimer()
          resolve()
        },
        reject: (error) => {
          cancelTimer()
          reject(error)
        },
      }
      this.#insert(waiter)
    })
  }

  #insert(waiter: OffsetWaiter): void {
    let position = this.#waiters.length
    while (position > 0 && this.#waiters[position - 1]!.offset > waiter.offset) position -= 1
    this.#waiters.splice(position, 0, waiter)
  }

  reached(offset: number): void {
    let count = 0
    while (count < this.#waiters.length && this.#waiters[count]!.offset <= offset) count += 1
    if (count === 0) return
    for (const waiter of this.#waiters.splice(0, count)) waiter.resolve()
  }

  /** Rejects every waiter, because this broker can no longer reach the offset for them. */
  fail(error: () => KafkaError): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error())
  }
}
