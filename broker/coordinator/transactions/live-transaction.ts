/**
 * Runs the state machine of one transactional id: carries out its actions with the clock, the log, the leaders of its
 * partitions and the waiting clients. A request waits for its record to be stored, and the append timeout limits that
 * wait.
 */
import { type ErrorName, KafkaError } from '../../../common/protocol/errors.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import { LateEnds, type Origin } from './late-ends.ts'
import type { MarkerOutcome } from './marker-job.ts'
import type { Action, Message, Reply, Request, Ticket } from './messages.ts'
import type { Transaction } from './transaction.ts'
import type { TransactionMetadata } from './transaction-metadata.ts'

/** A request as the shard makes it. LiveTransaction adds the ticket. */
export type TransactionRequest = Request extends infer Each
  ? Each extends Request
    ? Omit<Each, 'ticket'>
    : never
  : never

/**
 * Errors about the coordinator's own record. Producers would apply them to their records, so they get
 * UNKNOWN_SERVER_ERROR instead.
 */
const ABOUT_OUR_RECORD: ReadonlySet<ErrorName> = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'])

export interface LiveTransactionOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** Appends to the log. Rejects with a KafkaError that can be sent to producers. */
  readonly store: (value: TransactionMetadata | null) => Promise<unknown>
  readonly sendMarkers: (transaction: TransactionMetadata) => Promise<MarkerOutcome>
  /** Called when the transaction holds no state that would be lost if it were removed from memory. */
  readonly onBlank: () => void
  /** Called when no change is in progress, and the metadata is all that the transaction holds. */
  readonly onSettled?: (metadata: TransactionMetadata) => void
}

export class LiveTransaction {
  readonly machine: Transaction
  readonly #options: LiveTransactionOptions
  readonly #waiting = new Map<Ticket, (reply: Reply) => void>()
  /** Wakes the requests that wait until the current change is done. */
  readonly #untilIdle = new Set<() => void>()
  readonly #lateEnds = new LateEnds()
  #cancelRetry = (): void => {}
  #isStopped = false
  #lastTicket = 0

  constructor(machine: Transaction, options: LiveTransactionOptions) {
    this.machine = machine
    this.#options = options
  }

  /** Continues a transaction from the log. `hasServedBefore`: this process may have been sent requests for it earlier. */
  resume(hasServedBefore: boolean): void {
    if (hasServedBefore) this.#lateEnds.returned(this.#options.clock.monotonicMs())
    this.tell({ kind: 'resume' })
  }

  /** An EndTxn of transaction version 2 needs no `origin`. */
  async ask(request: TransactionRequest, origin?: Origin): Promise<Reply> {
    if (origin !== undefined && request.kind === 'add') this.#lateEnds.continuedOn(origin.openedMs)
    else if (origin !== undefined && this.#lateEnds.mustBeRepeated(origin, this.#options.clock.monotonicMs()))
      return { error: 'CONCURRENT_TRANSACTIONS', producerId: -1, producerEpoch: -1 }
    this.#lastTicket += 1
    const ticket = this.#lastTicket
    return await new Promise((resolve) => {
      this.#waiting.set(ticket, resolve)
      this.tell({ ...request, ticket })
    })
  }

  /** Waits until no change is in progress and no marker is missing, but at most `patienceMs`. */
  async idle(patienceMs: number): Promise<void> {
    if (!this.machine.isBusy) return
    const { clock } = this.#options
    await new Promise<void>((resolve) => {
      const done = (): void => {
        cancel()
        this.#untilIdle.delete(done)
        resolve()
      }
      const cancel = clock.after(patienceMs, done)
      this.#untilIdle.add(done)
    })
  }

  /** Stops the timers and wakes waiting requests, because another broker now coordinates the transaction. */
  stop(): void {
    this.#isStopped = true
    this.#cancelRetry()
    for (const wake of this.#untilIdle) wake()
  }

  tell(message: Message): void {
    const { clock, onBlank, onSettled } = this.#options
    const before = this.machine.metadata?.state
    for (const action of this.machine.step(message, clock.now())) this.#carryOut(action)
    this.#logTransition(before)
    if (!this.machine.isBusy) for (const wake of this.#untilIdle) wake()
    if (this.machine.isBlank) onBlank()
    else if (!this.machine.isBusy) onSettled?.(this.machine.metadata!)
  }

  #logTransition(from: string | undefined): void {
    const { id, metadata } = this.machine
    if (metadata === undefined || metadata.state === from) return
    const { state: to, producerId, producerEpoch } = metadata
    this.#options.logger.debug(
      { transactionalId: id, from, to, producerId, producerEpoch },
      'transaction changed state',
    )
  }

  #carryOut(action: Action): void {
    switch (action.kind) {
      case 'reply':
        this.#waiting.get(action.ticket)?.(action.reply)
        this.#waiting.delete(action.ticket)
        return
      case 'store':
        void this.#store(action.value)
        return
      case 'send-markers':
        void this.#sendMarkers(action.transaction)
        return
      case 'retry-later':
        if (this.#isStopped) return
        this.#cancelRetry = this.#options.clock.after(action.delayMs, () => this.tell({ kind: 'retry' }))
    }
  }

  async #store(value: TransactionMetadata | null): Promise<void> {
    const error = await this.#append(value)
    // After `stop`, the next coordinator may have read this record from the log or not, so the outcome is unknown
    // here.
    this.tell({ kind: 'stored', error: this.#isStopped ? 'NOT_COORDINATOR' : error })
  }

  async #append(value: TransactionMetadata | null): Promise<ErrorName> {
    try {
      await this.#options.store(value)
      return 'NONE'
    } catch (error) {
      if (error instanceof KafkaError && !ABOUT_OUR_RECORD.has(error.error)) return error.error
      this.#options.logger.error(
        { transactionalId: this.machine.id, err: error },
        'the transaction could not be stored',
      )
      return 'UNKNOWN_SERVER_ERROR'
    }
  }

  async #sendMarkers(transaction: TransactionMetadata): Promise<void> {
    const outcome = await this.#options.sendMarkers(transaction)
    if (this.#isStopped) return
    if (outcome === 'written') return this.tell({ kind: 'markers-written' })
    const { producerId, producerEpoch } = transaction
    this.#options.logger.error(
      { transactionalId: this.machine.id, producerId, producerEpoch, state: transaction.state, outcome },
      'the transaction cannot be completed here: a partition has the marker of a later coordinator',
    )
  }
}
