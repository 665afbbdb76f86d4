/** Limits how fast single addresses may open connections (the ip quota `connection_creation_rate`, KIP-612). */
import type { Clock } from '../../common/runtime/clock.ts'
import { WindowedRate } from '../../common/runtime/windowed-rate.ts'

/** The defaults of Kafka's quota.window.num and quota.window.size.seconds. */
const WINDOWS = 11
const WINDOW_MS = 1000
/** Idle addresses are forgotten when at least this many addresses are known. */
const MAX_REMEMBERED = 1000

export class AddressRates {
  readonly #limitOf: (address: string) => number
  readonly #clock: Clock
  readonly #rates = new Map<string, WindowedRate>()
  #forgetAt = MAX_REMEMBERED

  /**
   * `limitOf` returns how many connections per second an address may open, Infinity for no limit. It is called for
   * every connection, because quotas can change.
   */
  constructor(limitOf: (address: string) => number, clock: Clock) {
    this.#limitOf = limitOf
    this.#clock = clock
  }

  /** Counts a new connection. If that exceeds the limit of the address, does not count it and returns false. */
  admits(address: string): boolean {
    const limit = this.#limitOf(address)
    if (limit === Infinity) return true
    const nowMs = this.#clock.monotonicMs()
    const rate = this.#rateOf(address, nowMs)
    rate.record(1, nowMs)
    if (rate.perSecond(nowMs) <= limit) return true
    rate.record(-1, nowMs)
    return false
  }

  #rateOf(address: string, nowMs: number): WindowedRate {
    const known = this.#rates.get(address)
    if (known !== undefined) return known
    if (this.#rates.size >= this.#forgetAt) {
      for (const [other, rate] of this.#rates) if (rate.isIdle(nowMs)) this.#rates.delete(other)
      this.#forgetAt = Math.max(MAX_REMEMBERED, this.#rates.size * 2)
    }
    const rate = new WindowedRate(WINDOWS, WINDOW_MS)
    this.#rates.set(address, rate)
    return rate
  }
}
