/**
 * Writes records to Kafka. By default each record is written once and in order, through retries and changes of leaders.
 *
 *     const producer = new Producer(cluster)
 *     const { partition, offset } = await producer.send({ topic: 'orders', key: 'anna', value: '3 apples' })
 *
 *     for (const record of many) if (!producer.write(record)) await producer.room()
 *     await producer.flush()
 *
 * The producer copies a record into its batch at once, unless the record has to wait for memory or for its topic. So leave
 * a record's bytes unchanged until `send` has settled, `write` has returned true, or `room` has resolved.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import { checkCluster, type Cluster } from '../cluster.ts'
import { ClosedError } from '../errors.ts'
import { Accumulator } from './accumulator.ts'
import { type ProducerOptions, type Settings, settingsOf } from './options.ts'
import { type Delivery, type DeliveryCallback, Entry, type ProducerRecord } from './record.ts'
import { Sender, type SenderCounts } from './sender.ts'
import { ANONYMOUS, IdempotentSession, type Outbox } from './session.ts'
import {
  type GroupMember,
  type LiveMember,
  type OffsetToCommit,
  Transactions,
  type TransactionState,
} from './transactions.ts'
import { UnheardFailures } from './unheard-failures.ts'

export interface ProducerMetrics extends Readonly<SenderCounts> {
  readonly failedRecords: number
  /** The memory that batches have now. */
  readonly bufferedBytes: number
}

/** After so many bytes, `write` asks for a pause, in which the event loop sends them. */
const BYTES_PER_TURN = 512 * 1024

export class Producer {
  readonly settings: Settings
  readonly #accumulator: Accumulator
  readonly #sender: Sender
  readonly #transactions: Transactions | undefined
  readonly #closed = new AbortController()
  readonly #waiters = new Set<{ readonly isMet: () => boolean; readonly resolve: () => void }>()
  readonly #unheard = new UnheardFailures()
  #failedRecords = 0
  #pauseAtBytes = BYTES_PER_TURN
  #closing: Promise<void> | undefined

  /** Connects only when there are records. Throws if the options are wrong. */
  constructor(cluster: Cluster, options: ProducerOptions = {}) {
    checkCluster(cluster, 'new Producer')
    const settings = (this.settings = settingsOf(options, cluster.settings.onWarning))
    const outbox: Outbox = {
      signal: this.#closed.signal,
      wake: () => this.#sender.wake(),
      failAll: (error) => this.#accumulator.failAll(error),
    }
    this.#accumulator = new Accumulator(settings, {
      onWork: () => outbox.wake(),
      onFailure: (error, recordCount, isSilent, round) => {
        this.#failedRecords += recordCount
        // A transaction reports its failures by itself.
        if (this.#transactions !== undefined) this.#transactions.fail(error)
        else if (isSilent) this.#unheard.add(error, round)
        outbox.wake()
      },
    })
    if (settings.transactionalId !== undefined)
      this.#transactions = new Transactions(cluster, settings, outbox)
    const session =
      this.#transactions ?? (settings.idempotent ? new IdempotentSession(cluster, outbox) : ANONYMOUS)
    this.#sender = new Sender(cluster, settings, this.#accumulator, session, () => this.#afterPass())
  }

  get metrics(): ProducerMetrics {
    const bufferedBytes = this.#accumulator.pool.usedBytes
    return { ...this.#sender.counts, failedRecords: this.#failedRecords, bufferedBytes }
  }

  /**
   * What to do after a failure: `abortable` needs `abort()`, `fatal` needs a new producer, and `committing` or `aborting`
   * need the same call again. Undefined without a transactional id.
   */
  get transactionState(): TransactionState | undefined {
    return this.#transactions?.state
  }

  /**
   * Resolves when the record is delivered. Records keep the order of the calls, so there is no need to await each one. After
   * a timeout or a lost connection, a record that has failed may still be in the log.
   */
  send(record: ProducerRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => {
      this.write(record, (error, delivery) => (delivery === undefined ? reject(error) : resolve(delivery)))
    })
  }

  /**
   * Like `send`, without the cost of a promise. It always takes the record. If it returns false, await `room()` before you
   * write more. Without a callback or the option `onFailure`, a failure of the record rejects the next `room()`, `flush()` or `close()`.
   */
  write(record: ProducerRecord, callback?: DeliveryCallback): boolean {
    if (this.#closing !== undefined) throw new ClosedError()
    if (this.#transactions !== undefined && this.#transactions.state !== 'open')
      this.#transactions.expect('open')
    const accumulator = this.#accumulator
    if (callback === undefined) this.#unheard.writtenRound = accumulator.round
    accumulator.add(new Entry(record, callback, accumulator.round))
    return accumulator.blocked.size === 0 && this.#isTurnShort() && this.#unheard.isEmpty
  }

  /** Resolves when no record waits for memory or for its topic. Each waits for `maxBlockMs` at most. */
  async room(): Promise<void> {
    await this.#unheard.reportAfter(
      Infinity,
      this.#until(() => this.#accumulator.blocked.size === 0),
    )
    this.#checkTransaction()
  }

  /**
   * Writes the records at the pace of the brokers, and resolves when all of them are delivered. Calls may overlap: each reports only
   * its own records. After a failure it takes no further records, unless the producer has `onFailure`. Some may be delivered by then.
   */
  async sendAll(records: Iterable<ProducerRecord> | AsyncIterable<ProducerRecord>): Promise<void> {
    if (typeof records !== 'object' || !(Symbol.iterator in records || Symbol.asyncIterator in records))
      throw new TypeError(
        'sendAll needs an array of records, or another iterable. For one record, call send.',
      )
    const transaction = this.#transactions?.number
    let unsettled = 0
    let failure: KafkaError | undefined
    const count = (error: KafkaError | undefined): void => {
      unsettled -= 1
      failure ??= error
    }
    count.onlyCounts = true
    /** Returns a promise if the next record must wait. */
    const write = (record: ProducerRecord): Promise<void> | undefined => {
      if (failure !== undefined && this.settings.onFailure === undefined) throw failure
      if (transaction !== this.#transactions?.number)
        throw new KafkaError(
          'INVALID_TXN_STATE',
          'The transaction has ended before its sendAll. Await sendAll inside the transaction.',
        )
      const hasRoom = this.write(record, count)
      unsettled += 1
      return hasRoom ? undefined : this.#roomFor(record.topic)
    }
    try {
      let pause
      if (Symbol.iterator in records) {
        for (const record of records) if ((pause = write(record))) await pause
      } else for await (const record of records) if ((pause = write(record))) await pause
    } finally {
      // A new round ends the lingering.
      this.#accumulator.round += 1
      await this.#until(() => unsettled === 0)
    }
    if (failure !== undefined) throw failure
    this.#checkTransaction()
  }

  /** Sends the records so far without lingering, and resolves when each is delivered or has failed. */
  async flush(): Promise<void> {
    await this.#unheard.reportAfter(this.#accumulator.round, this.#settled())
    this.#checkTransaction()
  }

  /**
   * Flushes, or aborts the open transaction, and ends the producer. Records that are not delivered after `timeoutMs` fail.
   * The cluster stays open.
   */
  close({ timeoutMs }: { readonly timeoutMs?: number } = {}): Promise<void> {
    if (timeoutMs === undefined) return (this.#closing ??= this.#close())
    const timer = setTimeout(() => this.#stop(), timeoutMs)
    return this.close().finally(() => clearTimeout(timer))
  }

  /**
   * Fences the earlier producers with this transactional id, and ends their transaction. The first `begin` does that too.
   * Call `init` before you read the offsets that those producers have committed.
   */
  async init(): Promise<void> {
    return this.#transactional().init()
  }

  async begin(): Promise<void> {
    return this.#transactional().begin()
  }

  /**
   * Makes a group's offsets part of the transaction. With the Consumer itself as `group`, a rebalance that leaves it its partitions fails
   * no transaction. Do not poll meanwhile.
   */
  async sendOffsets(offsets: readonly OffsetToCommit[], group: GroupMember | LiveMember): Promise<void> {
    return this.#transactional().sendOffsets(offsets, group)
  }

  /** Flushes and commits. It rejects if any record of the transaction has failed; see `transactionState` then. */
  async commit(): Promise<void> {
    return this.#transactional().commit(() => this.#settled())
  }

  /** Records that are not delivered yet fail. */
  async abort(): Promise<void> {
    return this.#transactional().abort(() => this.#landed())
  }

  /** Runs `work` in a transaction and commits it. If either fails, it aborts where that is possible, and rejects. */
  async transaction<T>(work: () => T | Promise<T>): Promise<T> {
    await this.begin()
    try {
      const result = await work()
      await this.commit()
      return result
    } catch (error) {
      if (this.#canAbort()) await this.abort()
      throw error
    }
  }

  #transactional(): Transactions {
    if (this.#closing !== undefined) throw new ClosedError()
    if (this.#transactions !== undefined) return this.#transactions
    throw new KafkaError('INVALID_TXN_STATE', 'Transactions need a producer with the option transactionalId.')
  }

  #canAbort(): boolean {
    return this.transactionState === 'open' || this.transactionState === 'abortable'
  }

  async #close(): Promise<void> {
    // If the abort fails, the coordinator aborts the transaction when its time is up.
    if (this.#canAbort()) await this.abort().catch(() => undefined)
    try {
      await this.#unheard.reportAfter(Infinity, this.#settled())
      await this.#transactions?.ended()
    } finally {
      this.#stop()
    }
  }

  #stop(): void {
    this.#closed.abort(new ClosedError())
    this.#sender.stop()
    this.#accumulator.failAll(new ClosedError())
  }

  #checkTransaction(): void {
    if (this.#transactions?.failure !== undefined) throw this.#transactions.failure
  }

  #isTurnShort(): boolean {
    return this.#accumulator.pool.takenBytes < this.#pauseAtBytes
  }

  /** Waits until the topic's latest record has left the waiting line. Later records and other topics do not matter. */
  #roomFor(topic: string): Promise<void> | undefined {
    const line = this.#accumulator.waitingLineOf(topic)
    const ticket = line === undefined ? 0 : line.shifted + line.length
    const hasLeft = (): boolean => line === undefined || line.shifted >= ticket
    return hasLeft() && this.#isTurnShort() ? undefined : this.#until(hasLeft)
  }

  #settled(): Promise<void> {
    const round = this.#accumulator.round++
    return this.#until(() => this.#accumulator.oldestRound() > round)
  }

  #landed(): Promise<void> {
    return this.#until(() => this.#accumulator.active.size === 0)
  }

  /** The condition is tested after each pass of the sender. */
  #until(isMet: () => boolean): Promise<void> {
    this.#sender.wake()
    return new Promise((resolve) => this.#waiters.add({ isMet, resolve }))
  }

  #afterPass(): void {
    this.#pauseAtBytes = this.#accumulator.pool.takenBytes + BYTES_PER_TURN
    for (const waiter of this.#waiters)
      if (this.#closed.signal.aborted || waiter.isMet()) {
        this.#waiters.delete(waiter)
        waiter.resolve()
      }
  }
}
