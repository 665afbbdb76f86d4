/**
 * What follows a failure of the handler. Its records go back into their partition, which pauses, while the others go on. A batch is
 * retried whole. Before any dead letter it is split, and each record gets attempts of its own.
 */
import { checkedOptions, type OptionRules } from '../option-check.ts'
import type { Background } from './background.ts'
import { DeadLetters } from './dead-letters.ts'
import { reasonOf } from './error-text.ts'
import { type ConsumedRecord, copyOf, type PartitionReader } from './partition-reader.ts'
import { type Batch, placeOfBatch, type Readers } from './readers.ts'

export interface HandlerRetryOptions {
  /** How often a failed record comes again. Default: 5. */
  readonly retries?: number | undefined
  /** The wait before the first retry. It doubles with each retry. Default: 1 s. */
  readonly backoffMs?: number | undefined
  /** Default: 30 s, or `backoffMs` if that is longer. */
  readonly maxBackoffMs?: number | undefined
  /** Returns false for an error that no retry can fix, such as invalid JSON. */
  readonly isRetriable?: ((error: unknown) => boolean) | undefined
}

export interface HandlerFailure {
  /** As they were before the handler got them. */
  readonly records: readonly ConsumedRecord[]
  /** Counts from 1. */
  readonly attempt: number
  /** What follows. `split`: the records of the batch come one by one. `stop`: the consumer ends before them. */
  readonly next: 'retry' | 'split' | 'deadLetter' | 'stop'
}

export interface FailureOptions {
  /** Without it, a record gets one attempt. */
  readonly retry?: HandlerRetryOptions | undefined
  /** The topic for a record whose last attempt has failed. Without it, `run` rejects with that error. */
  readonly deadLetter?: string | undefined
  /** Gets each error of the handler, for logs and metrics. The consumer does not wait for it. */
  readonly onFailure?: ((error: unknown, failure: HandlerFailure) => unknown) | undefined
}

const RULES: OptionRules<HandlerRetryOptions> = {
  owner: 'retry',
  kinds: { retries: 'number', backoffMs: 'number', maxBackoffMs: 'number', isRetriable: 'function' },
  foreign: [
    { names: /^initialretrytime$/, write: 'backoffMs' },
    { names: /^maxretrytime$/, write: 'maxBackoffMs' },
  ],
}
const MAX_TIMER_MS = 2 ** 31 - 1

/** What is known about the failures in one partition. It outlives a rebalance, which replaces the reader. */
interface History {
  /** The batch that waits for its retry. `timer` is set until the wait is over. */
  failed?: { offset: number; count: number; attempts: number; timer: NodeJS.Timeout | undefined } | undefined
  /** The offsets whose records come one by one. */
  split?: { readonly from: number; readonly to: number } | undefined
  /** The offsets whose letters were written after the member had lost the partition, so that it could not commit them. */
  letters: number[]
}

export interface ConsumerState {
  isClosing(): boolean
  isLost(): boolean
}

export class Retries {
  readonly #background: Background
  readonly #readers: Readers
  readonly #state: ConsumerState
  readonly #options: FailureOptions
  readonly #retry: HandlerRetryOptions
  readonly #letters: DeadLetters | undefined
  readonly #histories = new Map<string, History>()

  constructor(background: Background, readers: Readers, state: ConsumerState, options: FailureOptions) {
    const { retry = { retries: 0 }, deadLetter } = options
    this.#background = background
    this.#readers = readers
    this.#state = state
    this.#options = options
    this.#retry = checkedOptions(RULES, retry, background.warn)
    this.#letters = deadLetter === undefined ? undefined : new DeadLetters(background, deadLetter)
    void this.#letters?.warnIfUnusable()
  }

  /** How many records the partition's next batch must have, if it begins with a record that has failed. */
  sizeOfRetry(reader: PartitionReader): number | undefined {
    const history = this.#historyOf(reader)
    if (history === undefined) return undefined
    const [{ failed, split, letters }, { position }] = [history, reader]
    if (letters.includes(position) || (split && split.from <= position && position <= split.to)) return 1
    return failed?.offset === position ? failed.count : undefined
  }

  /** Rejects only if the consumer must stop. */
  async attempt(batch: Batch, handler: (records: ConsumedRecord[]) => unknown): Promise<void> {
    const { reader, offset } = batch
    // The handler may change the records and their bytes.
    const records = batch.records.map(copyOf)
    const history = this.#update(batch)
    const failed = history?.failed?.offset === offset ? history.failed : undefined
    if (failed?.timer !== undefined) return this.#pause(batch, records)
    if (batch.count === 1 && history?.letters.includes(offset))
      return this.#background.warn(
        `The record at ${placeOfBatch(batch)} is in topic ${this.#letters!.topic} already. The consumer continues after it.`,
      )
    if (failed !== undefined) history!.failed = undefined
    try {
      await handler(batch.records)
    } catch (error) {
      const attempt = (failed?.attempts ?? 0) + 1
      const next = this.#nextAfter(error, attempt, batch)
      const failure = `The handler has failed at ${placeOfBatch(batch)}, in attempt ${attempt} (${reasonOf(error)}).`
      void this.#tell(error, { records, attempt, next })
      if (next === 'retry') this.#backOff(batch, records, attempt, failure)
      else if (next === 'deadLetter') await this.#giveUp(reader, records[0]!, error, failure)
      else if (next === 'split') {
        this.#open(reader).split = { from: offset, to: records.at(-1)!.offset }
        this.#readers.putBack(batch, records)
        this.#background.warn(`${failure} Its records are now delivered one by one.`)
      } else if (this.#state.isClosing() && (this.#options.retry ?? this.#letters) !== undefined) {
        this.#readers.putBack(batch)
        this.#background.warn(
          `${failure} The consumer closes before that ${batch.count === 1 ? 'record' : 'batch'}.`,
        )
      } else throw error
    }
  }

  async close(): Promise<void> {
    for (const { failed } of this.#histories.values()) clearTimeout(failed?.timer)
    await this.#letters?.close()
  }

  #nextAfter(error: unknown, attempt: number, { count }: Batch): HandlerFailure['next'] {
    const { retries = 5, isRetriable = () => true } = this.#retry
    // A shutdown often makes a handler fail. So while the consumer closes, the records stay for the next start.
    if (this.#state.isClosing()) return 'stop'
    if (attempt <= retries && isRetriable(error)) return 'retry'
    if (this.#letters === undefined) return 'stop'
    return count > 1 ? 'split' : 'deadLetter'
  }

  async #tell(error: unknown, failure: HandlerFailure): Promise<void> {
    try {
      await this.#options.onFailure?.(error, { ...failure, records: failure.records.map(copyOf) })
    } catch (thrown) {
      this.#background.warn(
        `onFailure has failed, which changes nothing for the records: ${reasonOf(thrown)}`,
      )
    }
  }

  #backOff(batch: Batch, records: ConsumedRecord[], attempts: number, failure: string): void {
    const { backoffMs = 1000, maxBackoffMs = Math.max(30_000, backoffMs) } = this.#retry
    const waitMs = Math.min(backoffMs * 2 ** Math.min(attempts - 1, 31), maxBackoffMs, MAX_TIMER_MS)
    const { offset, count, reader: former } = batch
    const history = this.#open(former)
    clearTimeout(history.failed?.timer)
    const timer = setTimeout(() => {
      history.failed!.timer = undefined
      const reader = this.#readers.find(former)
      if (reader === undefined) return
      this.#readers.setPausedBy('retry', reader, false)
      this.#readers.prefer(reader)
    }, waitMs)
    history.failed = { offset, count, attempts, timer }
    this.#pause(batch, records)
    this.#background.warn(`${failure} The ${count === 1 ? 'record' : 'batch'} is retried in ${waitMs} ms.`)
  }

  #pause(batch: Batch, records: ConsumedRecord[]): void {
    this.#readers.putBack(batch, records)
    this.#readers.setPausedBy('retry', batch.reader, true)
  }

  async #giveUp(
    reader: PartitionReader,
    record: ConsumedRecord,
    error: unknown,
    failure: string,
  ): Promise<void> {
    const { topic } = this.#letters!
    if (topic === record.topic)
      throw new Error(
        `${failure} This consumer reads its own dead letters. Take ${topic} out of its subscription.`,
        { cause: error },
      )
    await this.#letters!.write(record, error).catch((cause: unknown) => {
      throw new Error(`${failure} Its dead letter cannot be written to ${topic}: ${reasonOf(cause)}`, {
        cause,
      })
    })
    if (this.#state.isLost()) this.#open(reader).letters.push(record.offset)
    this.#background.warn(`${failure} The record is now in topic ${topic}.`)
  }

  /** Forgets the failures that the partition has left behind. */
  #update({ reader, offset }: Batch): History | undefined {
    const history = this.#historyOf(reader)
    if (history === undefined) return undefined
    if (history.failed !== undefined && history.failed.offset < offset) {
      clearTimeout(history.failed.timer)
      history.failed = undefined
    }
    if (history.split !== undefined && history.split.to < offset) history.split = undefined
    history.letters = history.letters.filter((one) => one >= (reader.committedOffset ?? reader.beganAt!))
    if (history.failed ?? history.split ?? history.letters.length > 0) return history
    this.#histories.delete(keyOf(reader))
    return undefined
  }

  #historyOf(reader: PartitionReader): History | undefined {
    return this.#histories.size === 0 ? undefined : this.#histories.get(keyOf(reader))
  }

  #open(reader: PartitionReader): History {
    const history = this.#historyOf(reader) ?? { letters: [] }
    this.#histories.set(keyOf(reader), history)
    return history
  }
}

/** A topic that is made again has other records at the same offsets. */
function keyOf({ topicId, name }: PartitionReader): string {
  return `${topicId} ${name}`
}
