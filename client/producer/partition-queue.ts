/**
 * The unfinished batches of one partition, oldest first, and the rules that keep their order.
 *
 * - A batch keeps its sequence through all retries, so the broker recognises a repetition.
 * - Several batches are in flight only while all goes well, and only on one connection. After a failure they go one by one.
 * - The first batch goes alone too. A broker accepts any sequence from a producer that it does not know, so it could
 *   refuse the first batch and take the second.
 * - A batch that fails for good leaves a gap in the sequences. The batches that were sent after it keep their sequences,
 *   because they may be in the log. Then the partition begins a new epoch (KIP-360). Brokers keep a producer's epoch for
 *   each partition, so other partitions are not disturbed.
 */
import { addSequence } from '../../common/protocol/record-batch.ts'
import type { TopicPartition } from '../cluster.ts'
import type { Batch } from './batch.ts'
import type { Identity } from './session.ts'

const MAX_EPOCH = 0x7fff
/** A broker forgets a producer whose records are gone. After this time, the next batch counts as a first one. */
const KNOWN_TO_BROKER_MS = 30_000

export class PartitionQueue implements TopicPartition {
  readonly topic: string
  readonly partition: number
  readonly batches: Batch[] = []
  /** The size of the last batch that was sent. The next one starts with a buffer of this size. */
  expectedBytes = 0
  /** The last failure since a batch was delivered. */
  setback: { readonly leaderId: number; readonly retryAtMs: number; readonly reason: string } | undefined
  producerId = -1
  epoch = -1

  #identity: Identity | undefined
  #nextSequence = 0
  #hasGap = false
  #inFlight = 0
  #route: object | undefined
  #flowsUntilMs = 0

  constructor(topic: string, partition: number) {
    this.topic = topic
    this.partition = partition
  }

  /** The producer needs a new id before this partition can go on. */
  hasUsedUp(identity: Identity): boolean {
    return this.#hasGap && this.epoch === MAX_EPOCH && identity === this.#identity
  }

  /** Returns the batch that may be sent on the connection `route` now. */
  next(route: object, identity: Identity, nowMs: number): Batch | undefined {
    if (this.#inFlight === 0) return this.batches[0]
    const flows = nowMs < this.#flowsUntilMs && route === this.#route && identity === this.#identity
    return flows ? this.batches[this.#inFlight] : undefined
  }

  /** Takes the batch that `next` has returned, and gives it a sequence if it has none. */
  depart(batch: Batch, route: object, identity: Identity): void {
    if (batch.sequence === undefined) {
      if (identity !== this.#identity || this.#hasGap) this.#beginEpoch(identity)
      batch.sequence = this.#nextSequence
      this.#nextSequence = addSequence(this.#nextSequence, batch.recordCount)
    }
    batch.isInFlight = true
    this.#inFlight += 1
    this.#route = route
    this.expectedBytes = batch.sizeBytes
  }

  /** The request of the batch has ended. One of the following methods says what becomes of the batch. */
  land(batch: Batch): void {
    batch.isInFlight = false
    this.#inFlight -= 1
  }

  delivered(batch: Batch, nowMs: number): void {
    this.#remove(batch)
    batch.release(true)
    // Batches that wait for a retry lie before those in flight, or directly behind them.
    const head = this.batches[0]
    const awaitsRetry =
      (head !== undefined && !head.isInFlight && head.sequence !== undefined) ||
      this.batches[this.#inFlight]?.sequence !== undefined
    if (awaitsRetry || this.#hasGap) return
    this.setback = undefined
    this.#flowsUntilMs = nowMs + KNOWN_TO_BROKER_MS
  }

  retryLater(batch: Batch, setback: NonNullable<PartitionQueue['setback']>): void {
    batch.failedTries += 1
    this.setback = setback
    this.holdBack()
  }

  /** Batches go one by one, until none waits for a retry. */
  holdBack(): void {
    this.#flowsUntilMs = 0
  }

  drop(batch: Batch): void {
    this.#remove(batch)
    batch.release(false)
    if (batch.sequence === undefined) return
    this.#hasGap = true
    this.holdBack()
  }

  split(batch: Batch): void {
    const [first, second] = batch.split(this) as [Batch, Batch]
    if (batch.sequence !== undefined) {
      first.sequence = batch.sequence
      second.sequence = addSequence(batch.sequence, first.recordCount)
    }
    this.batches.splice(this.batches.indexOf(batch), 1, first, second)
    batch.release(false)
    this.holdBack()
  }

  /** Replaces a refused batch by a part of it. The missing records leave a gap behind the part. */
  shrink(batch: Batch, part: Batch): void {
    part.sequence = batch.sequence
    this.batches.splice(this.batches.indexOf(batch), 0, part)
    this.drop(batch)
  }

  /** The broker has refused the sequence of the oldest batch. So none of the batches is in the log, and all get new ones. */
  renumber(): void {
    for (const batch of this.batches) batch.sequence = undefined
    this.#hasGap = true
  }

  #beginEpoch(identity: Identity): void {
    const isNew = identity !== this.#identity
    if (identity.producerId !== this.producerId) this.holdBack()
    this.#identity = identity
    this.producerId = identity.producerId
    this.epoch = isNew || identity.producerId < 0 ? identity.producerEpoch : this.epoch + 1
    this.#nextSequence = 0
    this.#hasGap = false
  }

  #remove(batch: Batch): void {
    if (this.batches[0] === batch) this.batches.shift()
    else this.batches.splice(this.batches.indexOf(batch), 1)
  }
}
