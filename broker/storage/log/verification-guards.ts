/**
 * Tracks transactions that are about to begin in a partition, while the broker asks their coordinator about them
 * (KIP-890).
 *
 * A guard stands for one such transaction. It ends with the first batch of the transaction. It also ends with a
 * marker that may belong to the transaction, because the coordinator's earlier answer does not apply to later
 * batches.
 *
 * A guard also remembers the lowest sequence that has arrived. If a batch was appended before an earlier one that it
 * has overtaken, the earlier one would be out of order on every retry.
 */
import { type ErrorName, KafkaError } from '../../../common/protocol/errors.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'

export interface VerificationGuard {
  readonly producerEpoch: number
  /**
   * Whether the coordinator adds the partition to the transaction (transaction version 2), or only checks that it was
   * added.
   */
  readonly adds: boolean
  /**
   * The coordinator's answer, for which all batches of the transaction wait. Undefined if the coordinator must still
   * be asked, or asked again.
   */
  answer: Promise<VerificationAnswer> | undefined
}

export interface VerificationAnswer {
  readonly error: ErrorName
  /**
   * The guard to which the answer applies. It is a newer guard if a marker has ended the first one and the
   * coordinator was asked again.
   */
  readonly guard: VerificationGuard
}

/** The guard for a batch whose transaction is already open here. No transaction may begin with it. */
export const NO_BEGINNING: VerificationGuard = { producerEpoch: -1, adds: false, answer: undefined }

interface PresentGuard extends VerificationGuard {
  lowestSequence: number
  /** Monotonic time when the guard was created. */
  readonly madeMs: number
}

/** The fields of a batch that may begin a transaction. */
export type Beginning = Pick<BatchView, 'producerId' | 'producerEpoch' | 'baseSequence'>

export class VerificationGuards {
  /**
   * By producer id and epoch. A fenced producer, which does not know that it is fenced, must not disturb its
   * successor.
   */
  readonly #guards = new Map<number, Map<number, PresentGuard>>()

  /**
   * Returns the guard of the transaction that would begin with the batch. Creates it if this producer and epoch have
   * none with this `adds`.
   */
  of(batch: Beginning, adds: boolean, nowMs: number): VerificationGuard {
    const { producerId, producerEpoch, baseSequence } = batch
    const ofProducer = this.#guards.get(producerId) ?? new Map<number, PresentGuard>()
    const present = ofProducer.get(producerEpoch)
    if (present?.adds === adds) {
      present.lowestSequence = Math.min(present.lowestSequence, baseSequence)
      return present
    }
    const guard = { producerEpoch, adds, answer: undefined, lowestSequence: baseSequence, madeMs: nowMs }
    this.#guards.set(producerId, ofProducer.set(producerEpoch, guard))
    return guard
  }

  /** Throws INVALID_TXN_STATE if `guard` is not the current one of the producer. */
  mustBePresent(guard: VerificationGuard, { producerId, producerEpoch }: Beginning): void {
    if (this.#guards.get(producerId)?.get(producerEpoch) === guard) return
    throw new KafkaError(
      'INVALID_TXN_STATE',
      `producer ${producerId} of epoch ${producerEpoch} has no open transaction here: it ended before the batch was written`,
    )
  }

  /** Throws OUT_OF_ORDER_SEQUENCE_NUMBER if a producer that is unknown here may not begin with this batch. */
  checkFirstSequence({ producerId, producerEpoch, baseSequence }: Beginning): void {
    const guard = this.#guards.get(producerId)?.get(producerEpoch)
    if (guard === undefined) return
    const expected = guard.adds ? 0 : guard.lowestSequence
    if (baseSequence <= expected) return
    throw new KafkaError(
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      `producer ${producerId} begins here with sequence ${baseSequence}, expected ${expected}`,
    )
  }

  /** Call this when the first batch of the transaction is appended. */
  begun({ producerId, producerEpoch }: BatchView): void {
    if (this.#guards.size > 0) this.#remove(producerId, ({ producerEpoch: epoch }) => epoch <= producerEpoch)
  }

  /**
   * Call this when a marker with `markerEpoch` is appended. In transaction version 2, each transaction has its own
   * epoch, and its marker has the next one. So a marker with the guard's epoch is a late one of the previous
   * transaction, and the guard stays.
   */
  ended(producerId: number, markerEpoch: number): void {
    this.#remove(producerId, ({ adds, producerEpoch }) => !adds || markerEpoch > producerEpoch)
  }

  /** Forgets unused guards that were created at `madeMs` or before. */
  expire(madeMs: number): void {
    for (const producerId of this.#guards.keys()) this.#remove(producerId, (guard) => guard.madeMs <= madeMs)
  }

  #remove(producerId: number, goes: (guard: PresentGuard) => boolean): void {
    const ofProducer = this.#guards.get(producerId)
    if (ofProducer === undefined) return
    for (const [epoch, guard] of ofProducer) if (goes(guard)) ofProducer.delete(epoch)
    if (ofProducer.size === 0) this.#guards.delete(producerId)
  }
}
