/** Serves the transactional ids of one partition of `__transaction_state` while this broker leads it. */
import { type ErrorName, KafkaError } from '../../../common/protocol/errors.ts'
import { PlainBatch, type PlainRecord } from '../../../common/protocol/plain-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { inTurns } from '../../../common/runtime/event-loop.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { AppendState } from '../state-writer.ts'
import type { StateOwner } from '../state-topic.ts'
import { LiveTransaction, type TransactionRequest } from './live-transaction.ts'
import type { MarkerSender } from './marker-sender.ts'
import type { Reply } from './messages.ts'
import { flatten, type AddPartitionsRequest } from './requests.ts'
import { Transaction } from './transaction.ts'
import type { TransactionMetadata } from './transaction-metadata.ts'
import { decodeTransactionRecord, transactionRecord } from './transaction-records.ts'

export interface TransactionShardOptions {
  /** The leader epoch of the partition. A later coordinator has a higher one. */
  readonly coordinatorEpoch: number
  readonly append: AppendState
  readonly markers: Pick<MarkerSender, 'send'>
  /** Resolves with an id that no producer has had. */
  readonly newProducerId: () => Promise<number>
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * How long a request waits for another change of its transactional id before the producer has to retry. Markers are
 * usually written within milliseconds, so the next transaction can begin at once. The limit is short because later
 * requests on the connection wait behind this one.
 */
const PATIENCE_MS = 20
/** More bytes than the end of a transaction adds to its record: the next producer id and a version (`prepared`). */
const END_BYTES = 32
/** Transactions to check in one turn of the event loop. */
const PER_TURN = 10_000
/** Expired ids to delete from the log at the same time. */
const EXPIRED_AT_ONCE = 500
/** How long to wait for these deletions before the next ones begin. */
const REMOVAL_PATIENCE_MS = 10_000

export class TransactionShard implements StateOwner {
  readonly #options: TransactionShardOptions
  readonly #transactions = new Map<string, LiveTransaction>()
  readonly #stopped = new AbortController()
  readonly #unknownKeyTypes = new Set<number>()

  constructor(options: TransactionShardOptions) {
    this.#options = options
  }

  replay(record: PlainRecord): void {
    const decoded = decodeTransactionRecord(record)
    if (decoded.kind === 'unknown') this.#unknownKeyTypes.add(decoded.keyType)
    else if (decoded.value === null) this.#transactions.delete(decoded.id)
    else this.#transactions.set(decoded.id, this.#live(decoded.id, decoded.value))
  }

  start(): void {
    if (this.#unknownKeyTypes.size > 0) {
      const keyTypes = [...this.#unknownKeyTypes]
      this.#options.logger.warn({ keyTypes }, 'records of unknown types were passed over')
    }
    for (const transaction of this.#transactions.values()) transaction.tell({ kind: 'resume' })
  }

  stop(): void {
    this.#stopped.abort()
    for (const transaction of this.#transactions.values()) transaction.stop()
    this.#transactions.clear()
  }

  /** The metadata of every stored transactional id. */
  *all(): Generator<readonly [id: string, TransactionMetadata]> {
    for (const [id, { machine }] of this.#transactions) {
      if (machine.metadata !== undefined) yield [id, machine.metadata]
    }
  }

  metadata(id: string): TransactionMetadata | undefined {
    return this.#transactions.get(id)?.machine.metadata
  }

  /** An 'init' request creates an unknown transactional id. Other requests for an unknown id are refused. */
  async ask(id: string, request: TransactionRequest): Promise<Reply> {
    if (request.kind !== 'init' && !this.#transactions.has(id)) {
      return { error: 'INVALID_PRODUCER_ID_MAPPING', producerId: -1, producerEpoch: -1 }
    }
    const spareProducerId = this.#mayNeedProducerId(id, request)
      ? await this.#options.newProducerId()
      : undefined
    await this.#untilIdle(id)
    if (this.#stopped.signal.aborted) {
      throw new KafkaError('NOT_COORDINATOR', `another broker coordinates "${id}" by now`)
    }
    return await this.#open(id).ask(request.kind === 'add' ? request : { ...request, spareProducerId })
  }

  #mayNeedProducerId(id: string, request: TransactionRequest): boolean {
    if (request.kind === 'add' || (request.kind === 'end' && request.version < 2)) return false
    return this.#transactions.get(id)?.machine.wantsProducerId ?? true
  }

  async #untilIdle(id: string): Promise<void> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + PATIENCE_MS
    for (;;) {
      const transaction = this.#transactions.get(id)
      const leftMs = deadlineMs - clock.monotonicMs()
      if (transaction?.machine.isBusy !== true || leftMs <= 0) return
      await transaction.idle(leftMs)
    }
  }

  /** Returns one error per partition: NONE if it is part of the producer's transaction. */
  verify({ transactionalId, partitions, ...producer }: AddPartitionsRequest): readonly ErrorName[] {
    const transaction = this.#transactions.get(transactionalId)?.machine ?? new Transaction(transactionalId)
    return transaction.verify(producer, partitions)
  }

  /** Aborts transactions that have been open for longer than their timeout. */
  async abortTimedOut(): Promise<void> {
    await inTurns([...this.#transactions.values()], PER_TURN, (transaction) => {
      if (!this.#stopped.signal.aborted) transaction.tell({ kind: 'check-timeout' })
    })
  }

  /** Deletes the ids that have not been used for `expirationMs` at `nowMs`. */
  async removeExpired(expirationMs: number, nowMs: number): Promise<void> {
    const isExpired = ({ machine }: LiveTransaction): boolean => machine.isExpired(expirationMs, nowMs)
    const transactions = [...this.#transactions.values()]
    const expired = (
      await inTurns(transactions, PER_TURN, (each) => (isExpired(each) ? each : undefined))
    ).filter((each) => each !== undefined)
    for (let first = 0; first < expired.length && !this.#stopped.signal.aborted; first += EXPIRED_AT_ONCE) {
      const some = expired.slice(first, first + EXPIRED_AT_ONCE)
      for (const transaction of some) transaction.tell({ kind: 'check-expiry', expirationMs })
      await Promise.all(some.map((transaction) => transaction.idle(REMOVAL_PATIENCE_MS)))
    }
    if (expired.length > 0)
      this.#options.logger.info({ ids: expired.length }, 'expired transactional ids were removed')
  }

  #open(id: string): LiveTransaction {
    let transaction = this.#transactions.get(id)
    if (transaction === undefined) {
      transaction = this.#live(id)
      this.#transactions.set(id, transaction)
    }
    return transaction
  }

  #live(id: string, metadata?: TransactionMetadata): LiveTransaction {
    const { append, clock, logger } = this.#options
    const live: LiveTransaction = new LiveTransaction(new Transaction(id, metadata), {
      clock,
      logger,
      store: (value) =>
        append(PlainBatch.of([transactionRecord(id, value)]), { spareBytes: spareFor(value) }),
      sendMarkers: (transaction) => this.#sendMarkers(id, transaction),
      onBlank: () => {
        if (this.#transactions.get(id) === live) this.#transactions.delete(id)
      },
    })
    return live
  }

  #sendMarkers(transactionalId: string, transaction: TransactionMetadata): ReturnType<MarkerSender['send']> {
    const { markers, coordinatorEpoch } = this.#options
    const { producerId, producerEpoch, version, state } = transaction
    const end = {
      transactionalId,
      producerId,
      producerEpoch,
      version,
      coordinatorEpoch,
      committed: state === 'PrepareCommit',
    }
    return markers.send(end, flatten(transaction.partitions), this.#stopped.signal)
  }
}

/** The record of an open transaction leaves room for the larger record of its end. Otherwise it could never end. */
function spareFor(value: TransactionMetadata | null): number {
  return value?.state === 'Ongoing' ? END_BYTES : 0
}
