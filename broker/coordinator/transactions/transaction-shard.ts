/** Serves the transactional ids of one partition of `__transaction_state` while this broker leads it. */
import { type ErrorName, KafkaError } from '../../../common/protocol/errors.ts'
import { PlainBatch, type PlainRecord } from '../../../common/protocol/plain-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { inTurns, Turns } from '../../../common/runtime/event-loop.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { AppendState } from '../state-writer.ts'
import type { StateOwner } from '../state-topic.ts'
import type { Origin } from './late-ends.ts'
import { LiveTransaction, type TransactionRequest } from './live-transaction.ts'
import type { MarkerSender } from './marker-sender.ts'
import type { Reply } from './messages.ts'
import { flatten, type AddPartitionsRequest } from './requests.ts'
import { Transaction } from './transaction.ts'
import { IDLE_STATES, type TransactionMetadata } from './transaction-metadata.ts'
import { decodeTransactionRecord, transactionRecord } from './transaction-records.ts'
import type { StateLimits, StateUse } from '../../config/state-limits.ts'
import { IdleTransactions, type Slot } from './idle-transactions.ts'
import { type Holder, Holders } from '../holders.ts'

export interface TransactionShardOptions {
  /** The leader epoch of the partition. A later coordinator has a higher one. */
  readonly coordinatorEpoch: number
  /** This process has coordinated the partition in an earlier epoch. */
  readonly hasServedBefore: boolean
  readonly append: AppendState
  readonly markers: Pick<MarkerSender, 'send'>
  /** Resolves with an id that no producer has had. */
  readonly newProducerId: () => Promise<number>
  readonly limits?: StateLimits | undefined
  readonly clock: Clock
  readonly logger: Logger
}

export interface Asker {
  readonly user?: string | undefined
  readonly origin?: Origin | undefined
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
/** The heap of an id beside its characters, and of its state machine. `npm run bench -- state` measures them. */
const ID_BYTES = 60
const LIVE_BYTES = 1_500

export class TransactionShard implements StateOwner {
  readonly #options: TransactionShardOptions
  /** An id keeps its place in this order, so a list that takes several turns has each id once. */
  readonly #ids = new Map<string, LiveTransaction | Slot>()
  /** Only the ids with a transaction or a change in progress have a state machine. */
  readonly #transactions = new Map<string, LiveTransaction>()
  readonly #idle = new IdleTransactions()
  readonly #holders = new Holders()
  /** The slot of an idle id has its holder. */
  readonly #holderOfLive = new WeakMap<LiveTransaction, Holder>()
  #idChars = 0
  readonly #stopped = new AbortController()
  readonly #unknownKeyTypes = new Set<number>()

  constructor(options: TransactionShardOptions) {
    this.#options = options
  }

  replay(record: PlainRecord): void {
    const decoded = decodeTransactionRecord(record)
    if (decoded.kind === 'unknown') this.#unknownKeyTypes.add(decoded.keyType)
    else if (decoded.value === null) this.#set(decoded.id, undefined)
    else if (isIdle(decoded.value)) this.#set(decoded.id, decoded.value, decoded.user)
    else this.#set(decoded.id, this.#live(decoded.id, decoded.value), decoded.user)
  }

  start(): void {
    if (this.#unknownKeyTypes.size > 0) {
      const keyTypes = [...this.#unknownKeyTypes]
      this.#options.logger.warn({ keyTypes }, 'records of unknown types were skipped')
    }
    for (const transaction of this.#transactions.values()) transaction.resume(this.#options.hasServedBefore)
  }

  stop(): void {
    this.#stopped.abort()
    for (const transaction of this.#transactions.values()) transaction.stop()
    this.#transactions.clear()
    this.#ids.clear()
  }

  get use(): StateUse {
    const entries = this.#ids.size
    const bytes = entries * ID_BYTES + this.#idChars + this.#transactions.size * LIVE_BYTES
    return { entries, bytes, holders: this.#holders.byKey }
  }

  /** The metadata of every stored transactional id. Throws if the shard stops before the end. */
  *all(withIdle = true): Generator<readonly [id: string, TransactionMetadata]> {
    for (const [id, entry] of withIdle ? this.#ids : [...this.#transactions]) {
      const metadata = this.#metadataOf(entry)
      if (metadata !== undefined) yield [id, metadata]
    }
    if (this.#stopped.signal.aborted)
      throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', 'some transactional ids have a new coordinator')
  }

  metadata(id: string): TransactionMetadata | undefined {
    return this.#metadataOf(this.#ids.get(id))
  }

  #metadataOf(entry: LiveTransaction | Slot | undefined): TransactionMetadata | undefined {
    return typeof entry === 'number' ? this.#idle.get(entry) : entry?.machine.metadata
  }

  /** An 'init' request creates an unknown transactional id. Other requests for an unknown id are refused. */
  async ask(id: string, request: TransactionRequest, { user, origin }: Asker = {}): Promise<Reply> {
    if (!this.#ids.has(id) && request.kind !== 'init')
      return { error: 'INVALID_PRODUCER_ID_MAPPING', producerId: -1, producerEpoch: -1 }
    const spareProducerId = this.#mayNeedProducerId(id, request)
      ? await this.#options.newProducerId()
      : undefined
    await this.#untilIdle(id)
    if (this.#stopped.signal.aborted) {
      throw new KafkaError('NOT_COORDINATOR', `another broker coordinates "${id}" now`)
    }
    if (!this.#ids.has(id) && request.kind === 'init')
      this.#options.limits?.mustHaveRoom('transactional_ids', this.#holders.keysOf(id, user))
    return await this.#open(id, user).ask(
      request.kind === 'add' ? request : { ...request, spareProducerId },
      origin,
    )
  }

  #mayNeedProducerId(id: string, request: TransactionRequest): boolean {
    if (request.kind === 'add' || (request.kind === 'end' && request.version < 2)) return false
    return new Transaction(id, this.metadata(id)).wantsProducerId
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
    return new Transaction(transactionalId, this.metadata(transactionalId)).verify(producer, partitions)
  }

  /** Aborts transactions that have been open for longer than their timeout. */
  async abortTimedOut(): Promise<void> {
    await inTurns([...this.#transactions.values()], PER_TURN, (transaction) => {
      if (!this.#stopped.signal.aborted) transaction.tell({ kind: 'check-timeout' })
    })
  }

  /** Deletes the ids that have not been used for `expirationMs` at `nowMs`. */
  async removeExpired(expirationMs: number, nowMs: number): Promise<void> {
    const turns = new Turns(this.#options.clock)
    const removals: Promise<void>[] = []
    let ids = 0
    for (const [id, entry] of this.#ids) {
      if (new Transaction(id, this.#metadataOf(entry)).isExpired(expirationMs, nowMs)) {
        const transaction = this.#open(id)
        transaction.tell({ kind: 'check-expiry', expirationMs })
        removals.push(transaction.idle(REMOVAL_PATIENCE_MS))
        ids += 1
      }
      if (removals.length === EXPIRED_AT_ONCE) await Promise.all(removals.splice(0))
      if (turns.isOver()) await turns.next()
    }
    await Promise.all(removals)
    if (ids > 0) this.#options.logger.info({ ids }, 'expired transactional ids were removed')
  }

  #open(id: string, user?: string): LiveTransaction {
    const live = this.#transactions.get(id) ?? this.#live(id, this.metadata(id))
    this.#set(id, live, user)
    return live
  }

  /** Metadata makes the id idle, and undefined removes it. Without a user, the id keeps its holder. */
  #set(id: string, entry: LiveTransaction | TransactionMetadata | undefined, user?: string): void {
    const former = this.#ids.get(id)
    const holder = this.#count(id, former, entry, user)
    if (typeof former === 'number') this.#idle.free(former)
    if (former === undefined) this.#idChars += id.length
    if (entry instanceof LiveTransaction) {
      this.#holderOfLive.set(entry, holder!)
      this.#transactions.set(id, entry)
      return void this.#ids.set(id, entry)
    }
    this.#transactions.delete(id)
    if (entry !== undefined) return void this.#ids.set(id, this.#idle.put(entry, holder!.serial))
    this.#ids.delete(id)
    this.#idChars -= id.length
  }

  /** Counts `entry` instead of `former`, and returns its holder. */
  #count(
    id: string,
    former: LiveTransaction | Slot | undefined,
    entry: object | undefined,
    user: string | undefined,
  ): Holder | undefined {
    const bytesOf = (one: unknown): number =>
      ID_BYTES + id.length + (one instanceof LiveTransaction ? LIVE_BYTES : 0)
    const holder =
      typeof former === 'number'
        ? this.#holders.withSerial(this.#idle.holderSerialOf(former))
        : former && this.#holderOfLive.get(former)
    if (holder !== undefined && entry !== undefined && (user === undefined || user === holder.user)) {
      holder.bytes += bytesOf(entry) - bytesOf(former)
      return holder
    }
    if (holder !== undefined) this.#holders.remove(holder, bytesOf(former))
    return entry && this.#holders.add(id, user, bytesOf(entry))
  }

  #live(id: string, metadata?: TransactionMetadata): LiveTransaction {
    const { append, clock, logger } = this.#options
    const live: LiveTransaction = new LiveTransaction(new Transaction(id, metadata), {
      clock,
      logger,
      store: (value) =>
        append(PlainBatch.of([transactionRecord(id, value, this.#holderOfLive.get(live)?.user)]), {
          spareBytes: spareFor(value),
        }),
      sendMarkers: (transaction) => this.#sendMarkers(id, transaction),
      onBlank: () => {
        if (this.#transactions.get(id) === live) this.#set(id, undefined)
      },
      onSettled: (settled) => {
        if (isIdle(settled) && this.#transactions.get(id) === live) this.#set(id, settled)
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

function isIdle({ state, partitions }: TransactionMetadata): boolean {
  return partitions.size === 0 && IDLE_STATES.includes(state)
}
