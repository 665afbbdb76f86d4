/**
 * Gets a data key in the background, for code that cannot wait where it needs the key. That code throws `error()`, and
 * its caller may wait for the error's `arrival` and try again.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { DataKeyError } from '../storage/log/sealing.ts'
import { MasterKeyLostError } from './master-key.ts'

/** How long requests wait for one attempt. */
const WAIT_MS = 3_000
/** The pause after a failed attempt. */
const PAUSE_MS = 1_000
/** The errand logs a repeated failure only once in this time. */
const LOG_EVERY_MS = 60_000

export class KeyErrand {
  readonly #what: string
  readonly #clock: Clock
  readonly #logger: Logger
  #arrival: Promise<void> | undefined
  #failure: { readonly error: DataKeyError; readonly atMs: number } | undefined
  #loggedAtMs = -Infinity

  /** `what` completes the sentence "the broker cannot …". */
  constructor(what: string, clock: Clock, logger: Logger) {
    this.#what = what
    this.#clock = clock
    this.#logger = logger
  }

  /**
   * Starts `attempt`, unless one is under way or has just failed. Returns a bounded wait for the attempt that is under
   * way. The wait never rejects.
   */
  start(attempt: () => Promise<unknown>): Promise<void> | undefined {
    const isPaused = this.#clock.monotonicMs() - (this.#failure?.atMs ?? -Infinity) < PAUSE_MS
    if (this.#arrival !== undefined || isPaused) return this.#arrival
    const { promise, resolve } = Promise.withResolvers<void>()
    const cancel = this.#clock.after(WAIT_MS, resolve)
    this.#arrival = promise
    void this.#run(attempt).then(() => {
      this.#arrival = undefined
      cancel()
      resolve()
    })
    return promise
  }

  /** Says why there is no key. */
  error(arrival?: Promise<void>): DataKeyError {
    const failure = this.#failure?.error
    if (this.#arrival === undefined && failure !== undefined) return failure
    const detail = failure?.detail ?? `the broker cannot ${this.#what} yet`
    return new DataKeyError('KAFKA_STORAGE_ERROR', detail, arrival)
  }

  async #run(attempt: () => Promise<unknown>): Promise<void> {
    try {
      await attempt()
      this.#failure = undefined
    } catch (cause) {
      const name = cause instanceof MasterKeyLostError ? 'CORRUPT_MESSAGE' : 'KAFKA_STORAGE_ERROR'
      const error = new DataKeyError(name, `the broker cannot ${this.#what}: ${(cause as Error).message}`)
      const atMs = this.#clock.monotonicMs()
      if (error.message !== this.#failure?.error.message || atMs - this.#loggedAtMs >= LOG_EVERY_MS) {
        this.#logger.error({ reason: error.detail }, 'a key of the topic is missing')
        this.#loggedAtMs = atMs
      }
      this.#failure = { error, atMs }
    }
  }
}
