/**
 * Detects problems of a quorum that still answers: it is slow, or it is full. When it is full, etcd raises its NOSPACE
 * alarm and refuses every write until a person makes room. Problems are counted, and logged at a limited rate.
 */
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { StoreAlarms } from '../store.ts'

const SLOW_MS = 1_000
const SLOW_REPORTED_EVERY_MS = 10_000
const FULL_REPORTED_EVERY_MS = 60_000

export class EtcdHealth {
  readonly #clock: Clock
  readonly #logger: Logger
  #slowCalls = 0
  #slowestMs = 0
  #slowReportedMs = -Infinity
  #fullSinceMs: number | undefined
  #fullReportedMs = -Infinity

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  get alarms(): StoreAlarms {
    return { isFull: this.#fullSinceMs !== undefined, slowCalls: this.#slowCalls }
  }

  /** Returns the result of `call`, and reports the call if it was slow. Failed calls do not count. */
  async timed<T>(call: Promise<T>): Promise<T> {
    const startedMs = this.#clock.monotonicMs()
    const result = await call
    const tookMs = this.#clock.monotonicMs() - startedMs
    if (tookMs > SLOW_MS) this.#slow(tookMs)
    return result
  }

  #slow(tookMs: number): void {
    this.#slowCalls += 1
    this.#slowestMs = Math.max(this.#slowestMs, tookMs)
    const now = this.#clock.monotonicMs()
    if (now - this.#slowReportedMs < SLOW_REPORTED_EVERY_MS) return
    this.#slowReportedMs = now
    const fields = { tookMs: Math.round(this.#slowestMs), slowCalls: this.#slowCalls }
    this.#logger.warn(fields, 'the metadata quorum took long to answer: its disks or its network are slow')
    this.#slowestMs = 0
  }

  /** Call this when a member refused a write for lack of space. */
  refused(member: string): void {
    const now = this.#clock.monotonicMs()
    this.#fullSinceMs ??= now
    if (now - this.#fullReportedMs < FULL_REPORTED_EVERY_MS) return
    this.#fullReportedMs = now
    this.#logger.error(
      { member, fullForMs: Math.round(now - this.#fullSinceMs) },
      'the metadata quorum is full (NOSPACE) and refuses every change: records flow on, but no leader can be elected. ' +
        'Compact its history, defragment each member and disarm the alarm: docs/runbooks/quorum.md',
    )
  }

  /** Call this when a write succeeded. */
  wrote(): void {
    if (this.#fullSinceMs === undefined) return
    const fullForMs = Math.round(this.#clock.monotonicMs() - this.#fullSinceMs)
    this.#fullSinceMs = undefined
    this.#fullReportedMs = -Infinity
    this.#logger.info({ fullForMs }, 'the metadata quorum has space again and accepts changes')
  }
}
