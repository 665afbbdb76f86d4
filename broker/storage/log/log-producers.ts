/** Gives other parts of the broker access to the producer state of a log. Appends use producer-state.ts directly. */
import type { ActiveProducer, ProducerState } from './producer-state.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { type Beginning, NO_BEGINNING, type VerificationGuard } from './verification-guards.ts'
import { LAST_RATIO, type StateLimits, type StateUse } from '../../config/state-limits.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import type { Logger } from '../../../common/runtime/logger.ts'

/** A partition keeps so many producers, however old their records are. */
const FEW_PRODUCERS = 100
/** A partition with so many producers has a client that does not keep its producer open. */
const MANY_PRODUCERS = 1_000
/** Near the limit, producers expire after an hour. Clients usually give up a batch within minutes. */
const EARLY_EXPIRY = { ratio: 0.9, ms: 3_600_000 }

interface LogProducersOptions {
  /** Returns the state after all batches so far. A truncation replaces the object. */
  readonly state: () => ProducerState
  readonly limits: StateLimits | undefined
  readonly logger: Logger
  readonly clock: Clock
  /** `producer.id.expiration.ms` */
  readonly expirationMs: () => number
}

export class LogProducers {
  readonly #options: LogProducersOptions
  #hasWarned = false

  constructor(options: LogProducersOptions) {
    this.#options = options
  }

  get use(): StateUse {
    return this.#useOf(this.#options.state())
  }

  #useOf(state: ProducerState): StateUse {
    const shrinkTo = (bytes: number): void => this.#makeRoom(state, () => state.shrinkTo(bytes))
    return { ...state.use, owner: this, shrinkTo }
  }

  active(): ActiveProducer[] {
    return this.#options.state().activeProducers()
  }

  /**
   * Returns the guard with which to append a transactional batch. If the producer has an open transaction here, that
   * is NO_BEGINNING. Otherwise it is the guard of the transaction that the batch would begin. `adds` is explained in
   * VerificationGuard.
   */
  guardOf(batch: Beginning, adds: boolean): VerificationGuard {
    const state = this.#options.state()
    return state.isInTransaction(batch)
      ? NO_BEGINNING
      : state.guardOf(batch, adds, this.#options.clock.monotonicMs())
  }

  /** Whether the earliest open transaction has had no record for more than `patienceMs`. */
  hasLateTransaction(patienceMs: number): boolean {
    const since = this.#options.state().earliestTransactionTimestamp
    return since !== undefined && this.#options.clock.now() - since > patienceMs
  }

  /** The refusal of a transactional batch would save nothing, because its marker adds the producer too. */
  mustHaveRoomFor({ producerId, isTransactional }: BatchView): void {
    const state = this.#options.state()
    if (producerId < 0 || state.has(producerId)) return
    if (isTransactional) state.whenGrown(() => this.#options.limits?.keepProducersUnderCeiling(this.use))
    else this.#options.limits?.mustHaveRoom('producer_ids', state.size >= MANY_PRODUCERS ? 1 : LAST_RATIO)
  }

  /**
   * A start, a truncation and a replica that catches up read days of records in minutes. They meet all producers that
   * have expired since, and cannot know their idle time. So near the limit, the timestamps of the records decide.
   * If that is not enough, the order of the log decides.
   */
  thinOut(state = this.#options.state(), uncountedBytes = 0): void {
    const { clock, limits, expirationMs } = this.#options
    if (limits === undefined) return
    if (state.size > FEW_PRODUCERS && limits.ratioWith('producer_ids', uncountedBytes) >= EARLY_EXPIRY.ratio)
      this.#makeRoom(state, () => {
        state.forgetOlder(expirationMs(), clock.now(), FEW_PRODUCERS)
        state.forgetOlder(EARLY_EXPIRY.ms, clock.now(), MANY_PRODUCERS)
      })
    limits.keepProducersUnderCeiling(this.#useOf(state))
  }

  #makeRoom(state: ProducerState, forget: () => void): void {
    const { size } = state
    forget()
    if (state.size === size || this.#hasWarned) return
    this.#hasWarned = true
    this.#options.logger.warn(
      { producers: size - state.size },
      'forgets the oldest producers, to make room. A later retry of their batches is stored twice',
    )
  }

  /** Forgets producers that have written nothing for `producer.id.expiration.ms`. */
  expire(): void {
    const { clock, limits, logger } = this.#options
    const state = this.#options.state()
    state.expire(clock.monotonicMs(), this.#options.expirationMs())
    this.#hasWarned = false
    if ((limits?.ratio('producer_ids') ?? 0) >= LAST_RATIO) this.thinOut()
    const { size } = state
    if (size < MANY_PRODUCERS || (limits?.ratio('producer_ids') ?? 0) < EARLY_EXPIRY.ratio) return
    state.expire(clock.monotonicMs(), EARLY_EXPIRY.ms)
    if (state.size < size)
      logger.warn(
        { producers: size - state.size },
        'forgot producers that were idle for an hour, to make room. A later retry of their batches is stored twice',
      )
  }
}
