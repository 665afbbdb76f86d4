/**
 * Measures how often something happens, over the last windows of a fixed length, and computes throttle times for
 * quotas. The calculation is the same as in Apache Kafka's Rate, SampledStat and TokenBucket, so that clients are
 * throttled in the same way.
 *
 * A window begins with the first event after the end of the previous one. The rate is taken over at least all windows
 * but one. So a client that starts may send at once what its quota allows in that time.
 */

interface Window {
  readonly startMs: number
  sum: number
}

export class WindowedRate {
  readonly #windows: number
  readonly #windowMs: number
  /** The oldest first. */
  readonly #kept: Window[] = []

  constructor(windows: number, windowMs: number) {
    this.#windows = windows
    this.#windowMs = windowMs
  }

  record(amount: number, nowMs: number): void {
    this.#forget(nowMs)
    const current = this.#kept.at(-1)
    if (current !== undefined && nowMs - current.startMs < this.#windowMs) current.sum += amount
    else this.#kept.push({ startMs: nowMs, sum: amount })
  }

  /** The rate per second. */
  perSecond(nowMs: number): number {
    this.#forget(nowMs)
    const total = this.#kept.reduce((sum, window) => sum + window.sum, 0)
    return (total * 1000) / this.spanMs(nowMs)
  }

  /** The time over which the rate is taken. */
  spanMs(nowMs: number): number {
    this.#forget(nowMs)
    const elapsedMs = nowMs - (this.#kept[0]?.startMs ?? nowMs)
    const missing = this.#windows - 1 - Math.floor(elapsedMs / this.#windowMs)
    const spanMs = elapsedMs + Math.max(missing, 0) * this.#windowMs
    return spanMs === 0 ? this.#windowMs : spanMs
  }

  /**
   * How long nothing may happen until the rate is down to `limit` per second; 0 if it is not above the limit. This
   * rate is taken since the beginning of the oldest window, over at least one window (Kafka's SimpleRate). Unlike
   * `perSecond`, it allows no initial burst.
   */
  simpleExcessMs(limit: number, nowMs: number): number {
    this.#forget(nowMs)
    const total = this.#kept.reduce((sum, window) => sum + window.sum, 0)
    const elapsedMs = Math.max(nowMs - (this.#kept[0]?.startMs ?? nowMs), this.#windowMs)
    return total * 1000 <= limit * elapsedMs
      ? 0
      : Math.ceil((total * 1000) / limit - (nowMs - this.#kept[0]!.startMs))
  }

  /** Whether nothing has happened in any window. The object then equals a new one. */
  isIdle(nowMs: number): boolean {
    this.#forget(nowMs)
    return this.#kept.length === 0
  }

  #forget(nowMs: number): void {
    while (this.#kept.length > 0 && nowMs - this.#kept[0]!.startMs >= this.#windows * this.#windowMs) {
      this.#kept.shift()
    }
  }
}

/** How long nothing may happen until the rate is down to `limit` per second; 0 if it is not above the limit. */
export function throttleMs(rate: WindowedRate, limit: number, nowMs: number): number {
  const excess = rate.perSecond(nowMs) - limit
  return excess <= 0 ? 0 : Math.round((excess / limit) * rate.spanMs(nowMs))
}

/**
 * Tokens arrive at a constant rate, until there are as many as arrive in `burstSeconds`. Taking more tokens than
 * there are leaves a debt (KIP-599).
 */
export class TokenBucket {
  readonly #burstSeconds: number
  #tokens = Infinity
  #updatedMs = 0

  constructor(burstSeconds: number) {
    this.#burstSeconds = burstSeconds
  }

  take(amount: number, perSecond: number, nowMs: number): void {
    this.#tokens = this.#at(perSecond, nowMs) - amount
    this.#updatedMs = nowMs
  }

  /** Time until the debt is paid; 0 if there is none. */
  debtMs(perSecond: number, nowMs: number): number {
    const tokens = this.#at(perSecond, nowMs)
    return tokens >= 0 ? 0 : Math.round((-tokens * 1000) / perSecond)
  }

  #at(perSecond: number, nowMs: number): number {
    const came = (perSecond * (nowMs - this.#updatedMs)) / 1000
    return Math.min(this.#tokens + came, perSecond * this.#burstSeconds)
  }

  /** Whether the bucket is full. The object then equals a new one. */
  isIdle(perSecond: number, nowMs: number): boolean {
    return this.#at(perSecond, nowMs) >= perSecond * this.#burstSeconds
  }
}
