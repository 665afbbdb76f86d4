/** The retries and dead letters of `Consumer.run`. A failed record goes back into its partition, which pauses. The others go on. */
import { inspect } from 'node:util'

import { partitionName } from '../admin/leaders.ts'
import { deadLetterOf } from '../dead-letter.ts'
import { checkedOptions, type OptionRules } from '../option-check.ts'
import { Producer } from '../producer/producer.ts'
import type { Background } from './background.ts'
import type { RecordHandler } from './handler-loop.ts'
import { type ConsumedRecord, placeOf } from './partition-reader.ts'
import type { Readers } from './readers.ts'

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

export interface FailureOptions {
  /** Without it, a record gets one attempt. */
  readonly retry?: HandlerRetryOptions | undefined
  /** The topic for a record whose last attempt has failed. Without it, `run` rejects with that error. */
  readonly deadLetter?: string | undefined
}

const RULES: OptionRules<HandlerRetryOptions> = {
  owner: 'retry',
  kinds: { retries: 'number', backoffMs: 'number', maxBackoffMs: 'number', isRetriable: 'function' },
  foreign: [
    { names: /^initialretrytime$/, write: 'backoffMs' },
    { names: /^maxretrytime$/, write: 'maxBackoffMs' },
  ],
}
const MAX_MESSAGE_CHARS = 1000
const MAX_TIMER_MS = 2 ** 31 - 1
/** So the topic's max.message.bytes decides whether a dead letter fits. */
const MAX_LETTER_BYTES = 100 * 2 ** 20

export class Retries {
  readonly #background: Background
  readonly #readers: Readers
  readonly #retry: HandlerRetryOptions
  readonly #topic: string | undefined
  /** The key is the partition's name, so a rebalance does not reset the number of attempts. */
  readonly #failed = new Map<
    string,
    { readonly offset: number; readonly attempts: number; readonly timer: NodeJS.Timeout }
  >()
  #producer: Producer | undefined

  constructor(background: Background, readers: Readers, { retry, deadLetter }: FailureOptions) {
    if (deadLetter !== undefined && !/^[\w.-]{1,249}$/.test(deadLetter))
      throw new RangeError(
        `The option deadLetter of run is ${inspect(deadLetter)}. It must be the name of a topic.`,
      )
    this.#background = background
    this.#readers = readers
    this.#retry = checkedOptions(RULES, retry ?? { retries: 0 }, background.warn)
    this.#topic = deadLetter
  }

  /** A shutdown often makes a handler fail. So while the consumer closes, a failed record stays for the next start. */
  around(handler: RecordHandler, isClosing: () => boolean): RecordHandler {
    return async (given) => {
      // The handler may assign to the record's fields.
      const record = { ...given }
      const attempt = this.#takeAttempts(record) + 1
      try {
        await handler(given)
      } catch (error) {
        const { retries = 5, isRetriable = () => true } = this.#retry
        const failure = `The handler has failed at ${placeOf(record)}, in attempt ${attempt} (${messageOf(error)}).`
        if (isClosing()) {
          this.#readers.putBack(record)
          this.#background.warn(`${failure} The consumer closes before that record.`)
        } else if (attempt <= retries && isRetriable(error)) this.#backOff(record, attempt, failure)
        else await this.#giveUp(record, error, failure)
      }
    }
  }

  async close(): Promise<void> {
    for (const { timer } of this.#failed.values()) clearTimeout(timer)
    // A letter that is still on its way belongs to an uncommitted record.
    await this.#producer?.close({ timeoutMs: 0 }).catch(() => {})
  }

  #takeAttempts(record: ConsumedRecord): number {
    const failed = this.#failed.size === 0 ? undefined : this.#failed.get(partitionName(record))
    if (failed === undefined) return 0
    clearTimeout(failed.timer)
    this.#failed.delete(partitionName(record))
    return failed.offset === record.offset ? failed.attempts : 0
  }

  #backOff(record: ConsumedRecord, attempts: number, failure: string): void {
    const { backoffMs = 1000, maxBackoffMs = Math.max(30_000, backoffMs) } = this.#retry
    const waitMs = Math.min(backoffMs * 2 ** Math.min(attempts - 1, 31), maxBackoffMs, MAX_TIMER_MS)
    const reader = this.#readers.putBack(record)
    if (reader === undefined) return
    this.#readers.setPausedBy('retry', reader, true)
    const timer = setTimeout(() => this.#readers.setPausedBy('retry', reader, false), waitMs)
    this.#failed.set(reader.name, { offset: record.offset, attempts, timer })
    this.#background.warn(`${failure} The record comes again in ${waitMs} ms.`)
  }

  async #giveUp(record: ConsumedRecord, error: unknown, failure: string): Promise<void> {
    const [topic, { cluster, warn }] = [this.#topic, this.#background]
    if (topic === undefined) throw error
    if (topic === record.topic)
      throw new Error(
        `${failure} This consumer reads its own dead letters. Take ${topic} out of its subscription.`,
        { cause: error },
      )
    const name = (error as Error | undefined)?.name ?? 'Error'
    try {
      this.#producer ??= new Producer(cluster, {
        // The record may have passed its topic's size limit only because it was compressed.
        compression: 'gzip',
        maxRequestBytes: MAX_LETTER_BYTES,
        bufferBytes: MAX_LETTER_BYTES,
      })
      await this.#producer.send(
        deadLetterOf(topic, name, messageOf(error), { place: record, content: record }),
      )
    } catch (cause) {
      throw new Error(`${failure} Its dead letter cannot be written to ${topic}: ${messageOf(cause)}`, {
        cause,
      })
    }
    warn(`${failure} The record is now in topic ${topic}.`)
  }
}

function messageOf(error: unknown): string {
  const message = (error as { message?: unknown } | undefined)?.message ?? error
  return (typeof message === 'string' ? message : inspect(message)).slice(0, MAX_MESSAGE_CHARS)
}
