/**
 * The state machine of one transactional id (KIP-98, KIP-360, KIP-890), without I/O.
 *
 *     Empty ──add──> Ongoing ──end──> PrepareCommit ──markers──> CompleteCommit ──add──> Ongoing …
 *                       └──end, timeout, another producer──> PrepareAbort ──markers──> CompleteAbort
 *
 * A change takes effect when it is stored. Until then the machine keeps its old metadata and refuses other changes.
 * The record with PrepareCommit or PrepareAbort decides the outcome of a transaction. After that the transaction can
 * only be completed, by this coordinator or by the next one, which sends all markers again.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { Action, AddMessage, EndMessage, InitMessage, Message, Reply, Ticket } from './messages.ts'
import { includes, type ProducerIdAndEpoch, type TopicPartition, union } from './requests.ts'
import { checkProducer, type Initialization, judgeEnd, judgeInit } from './rules.ts'
import {
  afterEnd,
  completed,
  fenced,
  initialized,
  initializedAgain,
  isEpochExhausted,
  isPrepared,
  prepared,
  type TransactionMetadata,
  withPartitions,
} from './transaction-metadata.ts'

/** The delay before a failed store is tried again. */
const RETRY_MS = 100

const NOBODY: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }

export class Transaction {
  readonly id: string
  #metadata: TransactionMetadata | undefined
  #isDead = false
  /** Called with the outcome of the current store. There is one store at a time. */
  #onStored: ((error: ErrorName) => void) | undefined
  #actions: Action[] = []
  #nowMs = 0

  /** `metadata` comes from the log; undefined for a new id. */
  constructor(id: string, metadata?: TransactionMetadata) {
    this.id = id
    this.#metadata = metadata
  }

  /** The metadata that was stored last; undefined before the first store. */
  get metadata(): TransactionMetadata | undefined {
    return this.#metadata
  }

  /** A change is being stored, or markers are being written. Other requests have to retry. */
  get isBusy(): boolean {
    return this.#onStored !== undefined || (this.#metadata !== undefined && isPrepared(this.#metadata))
  }

  /** Whether no state would be lost if the object were removed from memory. */
  get isBlank(): boolean {
    return (this.#metadata === undefined || this.#isDead) && this.#onStored === undefined
  }

  /** Whether the next `init` or `end` may need an id that no producer has had. */
  get wantsProducerId(): boolean {
    return this.#metadata === undefined || isEpochExhausted(this.#metadata.producerEpoch)
  }

  /** Whether the id has not been used for `expirationMs`, and has no open transaction or change in progress. */
  isExpired(expirationMs: number, nowMs: number): boolean {
    const metadata = this.#metadata
    if (this.isBusy || this.#isDead || metadata === undefined || metadata.state === 'Ongoing') return false
    return metadata.updateMs + expirationMs <= nowMs
  }

  /** Processes one message. Returns the actions to carry out, in order. */
  step(message: Message, nowMs: number): readonly Action[] {
    this.#nowMs = nowMs
    this.#actions = []
    this.#take(message)
    return this.#actions
  }

  /**
   * Checks for each partition whether it is part of the producer's transaction. Brokers ask this before they append
   * the first records of a transaction.
   */
  verify(asks: ProducerIdAndEpoch, partitions: readonly TopicPartition[]): readonly ErrorName[] {
    const error = this.#checkVerification(asks)
    if (error !== 'NONE') return partitions.map(() => error)
    const present = this.#metadata!.partitions
    return partitions.map((each) => (includes(present, each) ? 'NONE' : 'TRANSACTION_ABORTABLE'))
  }

  #checkVerification(asks: ProducerIdAndEpoch): ErrorName {
    if (this.#metadata === undefined) return 'INVALID_PRODUCER_ID_MAPPING'
    const error = checkProducer(this.#metadata, asks)
    return error === 'NONE' && isPrepared(this.#metadata) ? 'CONCURRENT_TRANSACTIONS' : error
  }

  #take(message: Message): void {
    switch (message.kind) {
      case 'init':
        return this.#init(message)
      case 'add':
        return this.#add(message)
      case 'end':
        return this.#end(message)
      case 'stored':
        return this.#stored(message.error)
      case 'check-timeout':
        return this.#checkTimeout()
      case 'check-expiry':
        return this.#checkExpiry(message.expirationMs)
      case 'resume':
        if (this.#metadata !== undefined && isPrepared(this.#metadata)) this.#sendMarkers(this.#metadata)
        return
      case 'markers-written':
      case 'retry':
        return this.#complete()
    }
  }

  // Requests of producers

  #init(message: InitMessage): void {
    if (this.isBusy) return this.#refuse(message.ticket, 'CONCURRENT_TRANSACTIONS')
    const metadata = this.#metadata
    const verdict = metadata === undefined ? 'new-id' : judgeInit(metadata, message)
    if (verdict === 'PRODUCER_FENCED') return this.#refuse(message.ticket, verdict)
    // The producer has to retry, and gets its epoch when the old transaction has ended.
    if (verdict === 'abort-first') return this.#abort(message.ticket, 'CONCURRENT_TRANSACTIONS')
    const next = this.#initialized(verdict, message)
    if (next === undefined) return this.#refuse(message.ticket, 'CONCURRENT_TRANSACTIONS')
    this.#store(next, (error) => this.#reply(message.ticket, error, next))
  }

  /** Returns undefined if a new producer id is needed but the message has none. */
  #initialized(
    verdict: Exclude<Initialization, 'abort-first'>,
    { producerId: presentedId, spareProducerId, timeoutMs }: InitMessage,
  ): TransactionMetadata | undefined {
    const before = this.#metadata
    if (verdict === 'again') return initializedAgain(before!, timeoutMs, this.#nowMs)
    const { producerId = -1, producerEpoch = -1 } = before ?? {}
    // Only the producer that had the previous epoch may ask again for the new one.
    const lastProducerEpoch = presentedId === -1 ? -1 : producerEpoch
    const [nextId, nextEpoch] = verdict === 'bump' ? [producerId, producerEpoch + 1] : [spareProducerId, 0]
    if (nextId === undefined) return undefined
    const producer = { producerId: nextId, producerEpoch: nextEpoch, lastProducerEpoch, timeoutMs }
    return initialized(before, producer, this.#nowMs)
  }

  #add(message: AddMessage): void {
    const { ticket, partitions, version } = message
    const metadata = this.#metadata
    if (this.isBusy) return this.#refuse(ticket, 'CONCURRENT_TRANSACTIONS')
    if (metadata === undefined) return this.#refuse(ticket, 'INVALID_PRODUCER_ID_MAPPING')
    const error = checkProducer(metadata, message)
    if (error !== 'NONE') return this.#refuse(ticket, error)
    const isPart = partitions.every((each) => includes(metadata.partitions, each))
    if (metadata.state === 'Ongoing' && isPart) return this.#reply(ticket, 'NONE')
    const all = union(metadata.partitions, partitions)
    this.#store(withPartitions(metadata, all, version, this.#nowMs), (outcome) =>
      this.#reply(ticket, outcome),
    )
  }

  #end(message: EndMessage): void {
    const { ticket, committed, version, spareProducerId } = message
    const metadata = this.#metadata
    if (metadata === undefined) {
      return this.#refuse(ticket, this.isBusy ? 'CONCURRENT_TRANSACTIONS' : 'INVALID_PRODUCER_ID_MAPPING')
    }
    const verdict = judgeEnd(metadata, message, this.isBusy)
    if (verdict === 'ended') return this.#replyEnd(message, metadata)
    if (verdict !== 'end') return this.#refuse(ticket, verdict)
    const getsNewId = version === 2 && isEpochExhausted(metadata.producerEpoch)
    if (getsNewId && spareProducerId === undefined) return this.#refuse(ticket, 'CONCURRENT_TRANSACTIONS')
    const nextProducerId = getsNewId ? spareProducerId! : -1
    const next = prepared(metadata, { committed, version, nextProducerId }, this.#nowMs)
    this.#store(next, (error) => {
      if (error !== 'NONE') return this.#refuse(ticket, error)
      this.#replyEnd(message, next)
      this.#sendMarkers(next)
    })
  }

  /** Before transaction version 2 the producer keeps its id and epoch, and the answer carries neither. */
  #replyEnd({ ticket, version }: EndMessage, ended: TransactionMetadata): void {
    this.#reply(ticket, 'NONE', version === 2 ? afterEnd(ended) : NOBODY)
  }

  // Timeouts, expiry and markers

  #checkTimeout(): void {
    const metadata = this.#metadata
    if (this.isBusy || metadata?.state !== 'Ongoing') return
    if (metadata.startMs + metadata.timeoutMs < this.#nowMs) this.#abort()
  }

  /** `ticket` is the request that gets `outcome` when the abort is stored. */
  #abort(ticket?: Ticket, outcome: ErrorName = 'NONE'): void {
    const next = fenced(this.#metadata!, this.#nowMs)
    this.#store(next, (error) => {
      if (ticket !== undefined) this.#refuse(ticket, error === 'NONE' ? outcome : error)
      if (error === 'NONE') this.#sendMarkers(next)
    })
  }

  #checkExpiry(expirationMs: number): void {
    if (!this.isExpired(expirationMs, this.#nowMs)) return
    this.#onStored = (error) => {
      this.#isDead = error === 'NONE'
    }
    this.#actions.push({ kind: 'store', value: null })
  }

  #complete(): void {
    const metadata = this.#metadata
    if (metadata === undefined || !isPrepared(metadata) || this.#onStored !== undefined) return
    this.#store(completed(metadata, this.#nowMs), (error) => {
      if (error !== 'NONE') this.#actions.push({ kind: 'retry-later', delayMs: RETRY_MS })
    })
  }

  #sendMarkers(transaction: TransactionMetadata): void {
    this.#actions.push({ kind: 'send-markers', transaction })
  }

  // Stores and replies

  /** `done` runs in the step that receives the outcome, after the metadata has changed. */
  #store(next: TransactionMetadata, done: (error: ErrorName) => void): void {
    this.#onStored = (error) => {
      if (error === 'NONE') this.#metadata = next
      done(error)
    }
    this.#actions.push({ kind: 'store', value: next })
  }

  #stored(error: ErrorName): void {
    const done = this.#onStored
    this.#onStored = undefined
    done?.(error)
  }

  #refuse(ticket: Ticket, error: ErrorName): void {
    this.#reply(ticket, error)
  }

  #reply(ticket: Ticket, error: ErrorName, producer: ProducerIdAndEpoch = NOBODY): void {
    const { producerId, producerEpoch } = error === 'NONE' ? producer : NOBODY
    const reply: Reply = { error, producerId, producerEpoch }
    this.#actions.push({ kind: 'reply', ticket, reply })
  }
}
