/**
 * Takes records from a queue: a member of a share group (KIP-932). Many members read one partition, and acknowledge each record.
 *
 *   const queue = new ShareConsumer(cluster, { groupId: 'mail' })
 *   await queue.work(['jobs'], { concurrency: 20 }, ({ value }, { signal }) => send(value, signal))
 *
 * Brokers that go away cause no error: the consumer waits for the next leader or coordinator, and the group delivers unfinished records
 * again. `work` and `poll` throw only what needs a person, such as a missing right.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import { aborted } from '../../common/runtime/aborted.ts'
import { checkCluster, type Cluster } from '../cluster.ts'
import { Background } from '../consumer/background.ts'
import type { PollOptions } from '../consumer/consumer.ts'
import { placeOf } from '../consumer/partition-reader.ts'
import { ClosedError } from '../errors.ts'
import { checkedOptions, kindOf, type OptionRules } from '../option-check.ts'
import { STOP_KINDS, STOP_TIMEOUT_MS, type StopOptions, withStop } from '../stop-signal.ts'
import type { ShareRecord } from './acquired.ts'
import { type AcknowledgeType, lossOf, ShareFetcher } from './fetcher.ts'
import type { Failure, RecordLock } from './locks.ts'
import {
  type Acknowledged,
  settingsOf,
  type ShareConsumerOptions,
  type ShareConsumerSettings,
} from './options.ts'
import { failureOf } from './outcomes.ts'
import { Workers, type WorkHandler } from './workers.ts'

export interface WorkOptions extends StopOptions {
  /** How many handlers run at once. Default: 1. */
  readonly concurrency?: number | undefined
  /** The time for one record. After it, the handler's signal is aborted. Default: 5 minutes. */
  readonly maxWorkMs?: number | undefined
}

const WORK_RULES: OptionRules<WorkOptions> = {
  owner: 'work',
  kinds: { concurrency: 'number', maxWorkMs: 'number', ...STOP_KINDS },
  foreign: [
    {
      names: /^(retry|retries|attempts|backoff|deadletters?)$/,
      write: 'retries and dead letters as settings of the group (docs/queues.md)',
      harms: (value) => typeof value === 'string',
    },
  ],
}
const TYPES: readonly AcknowledgeType[] = ['accept', 'release', 'reject', 'renew']
const MAX_INT32 = 2 ** 31 - 1
const MAX_WORK_MS = 300_000
/** Handlers may use up the time of `close`. The last requests still get this much. */
const LAST_REQUESTS_MS = 2000
const ONE_READER = 'Another poll of this consumer is under way, or a call of work. Wait for it first.'

export class ShareConsumer {
  readonly settings: ShareConsumerSettings
  readonly #background: Background
  readonly #fetcher: ShareFetcher
  #topics: readonly string[] | undefined
  /** The records of the last poll whose acknowledgements are not sent yet. */
  readonly #inHand = new Map<
    ShareRecord,
    { readonly lock: RecordLock; type?: AcknowledgeType; failure?: Failure | undefined }
  >()
  /** The next poll returns them again. */
  #renewed: RecordLock[] = []
  /** The calls that wait for acknowledgements, each with the first failure. */
  readonly #commits = new Set<{ failure?: KafkaError }>()
  #workers: Workers | undefined
  #isPolling = false
  #idleTimer: NodeJS.Timeout | undefined
  #closing: Promise<void> | undefined

  /** Connects only at the first poll. Throws a RangeError if an option is wrong. */
  constructor(cluster: Cluster, options: ShareConsumerOptions) {
    checkCluster(cluster, 'new ShareConsumer')
    const settings = (this.settings = settingsOf(options, cluster.settings.onWarning))
    this.#background = new Background(cluster, settings)
    this.#fetcher = new ShareFetcher(this.#background, (outcome) => this.#onAcknowledged(outcome))
  }

  /** Joins the group at the next poll. Another call replaces the topics. */
  subscribe(topics: string | readonly string[]): void {
    this.#needOpen()
    if (this.#workers !== undefined) throw new RangeError('The topics cannot change while work runs.')
    const names: unknown = typeof topics === 'string' ? [topics] : topics
    if (
      !Array.isArray(names) ||
      names.length === 0 ||
      names.some((name) => !name || typeof name !== 'string')
    )
      throw new RangeError(
        `A share consumer needs the name of a topic or an array of names, not ${Array.isArray(names) ? JSON.stringify(topics) : kindOf(topics)}.`,
      )
    this.#topics = [...new Set<string>(names)]
    if (this.#isPolling) this.#fetcher.join(this.#topics)
  }

  /**
   * Gives each record to `handler`, up to `concurrency` at once, and acquires records only for handlers that can start. At SIGTERM, SIGINT
   * or `close`, it finishes the records in hand, and resolves. The consumer is closed afterwards.
   */
  work(topics: string | readonly string[], handler: WorkHandler): Promise<void>
  work(topics: string | readonly string[], options: WorkOptions, handler: WorkHandler): Promise<void>
  async work(
    topics: string | readonly string[],
    ...rest: [WorkHandler] | [WorkOptions, WorkHandler]
  ): Promise<void> {
    const [options, handler] = rest.length === 1 ? [{}, rest[0]] : rest
    if (typeof handler !== 'function')
      throw new TypeError(
        `The last argument of work must be a function, not ${kindOf(handler)}. Write work(topics, { concurrency }, async (record) => { … }).`,
      )
    const {
      concurrency = 1,
      maxWorkMs = MAX_WORK_MS,
      signal,
      stopTimeoutMs: timeoutMs = STOP_TIMEOUT_MS,
    } = checkedOptions<WorkOptions>(WORK_RULES, options, this.#background.warn)
    checkCount('concurrency', concurrency)
    if (maxWorkMs < 1) throw new RangeError(`maxWorkMs is ${maxWorkMs}. It must be at least 1, or Infinity.`)
    if (this.#workers !== undefined || this.#isPolling) throw new RangeError(ONE_READER)
    if (this.#inHand.size + this.#renewed.length > 0)
      throw new RangeError('This consumer still has records of a poll. Finish and commit them before work.')
    this.subscribe(topics)
    clearTimeout(this.#idleTimer)
    this.#fetcher.join(this.#topics!)
    const workers = new Workers(this.#background, this.#fetcher, handler, {
      concurrency,
      maxWorkMs,
      stopTimeoutMs: timeoutMs,
    })
    this.#workers = workers
    await withStop(
      signal,
      () => void this.close({ timeoutMs }),
      async () => {
        await workers.stopped
        await this.close({ timeoutMs }).catch((error: unknown) => (workers.failure ??= { error }))
        if (workers.failure !== undefined) throw workers.failure.error
      },
    )
  }

  /**
   * Sends the acknowledgements of the last poll, and waits for records. It returns none if the time is up, or if the consumer is closed
   * meanwhile. After renewals it returns just the renewed records again.
   */
  async poll(options: PollOptions = {}): Promise<ShareRecord[]> {
    // People who know Java's consumer pass the timeout alone.
    const given: PollOptions = typeof options === 'number' ? { timeoutMs: options } : options
    const { timeoutMs = Infinity, signal, maxRecords = this.settings.maxPollRecords } = given
    const { pollBell } = this.#background
    this.#needOpen()
    if (this.#workers !== undefined || this.#isPolling) throw new RangeError(ONE_READER)
    if (this.#topics === undefined)
      throw new RangeError('This consumer has no topics. Call subscribe before poll.')
    checkCount('maxRecords', maxRecords)
    // A loop that an abort has cut short may come here once more. That accepts nothing.
    if (signal?.aborted) return []
    const { acknowledgement } = this.settings
    if (acknowledgement !== undefined) this.#sendAcknowledgements()
    const [open] = this.#inHand.keys()
    if (open !== undefined)
      throw new RangeError(
        acknowledgement === undefined
          ? `The last poll, from ${placeOf(open)} on, is not accepted. Call "await queue.commit()" when its jobs are finished. To release jobs that fail, use work, or pass acknowledgement: 'explicit'. Pass acknowledgement: 'implicit' only if no poll ever follows an unfinished job.`
          : `Call acknowledge for each record before the next poll. It is missing for ${placeOf(open)}.`,
      )

    const deadlineMs = performance.now() + timeoutMs
    clearTimeout(this.#idleTimer)
    this.#isPolling = true
    this.#fetcher.join(this.#topics)
    this.#fetcher.demand = {
      acquireMode: this.settings.acquireMode,
      records: (waiting) => (waiting + this.#renewed.length > 0 ? 0 : maxRecords),
    }
    signal?.addEventListener('abort', pollBell.ring)
    const isEnded = (): boolean => this.#closing !== undefined || signal?.aborted === true
    try {
      for (let isLast = false; !isEnded();) {
        const locks = this.#take(maxRecords)
        for (const lock of locks) this.#inHand.set(lock.record, { lock })
        if (locks.length > 0 || isLast) return locks.map(({ record }) => record)
        this.#fetcher.planSoon()
        await pollBell.wait(deadlineMs - performance.now())
        isLast = !(performance.now() < deadlineMs)
      }
      return []
    } finally {
      signal?.removeEventListener('abort', pollBell.ring)
      this.#fetcher.demand = undefined
      this.#isPolling = false
      if (this.#closing === undefined)
        this.#idleTimer = setTimeout(() => this.#leaveAsIdle(), this.settings.maxPollIntervalMs).unref()
    }
  }

  /**
   * Notes the outcome of a record of the last poll. The next poll, `commit` or `close` sends it. It needs `acknowledgement: 'explicit'`.
   * The `error` of a release or reject goes into the dead letter. A `Retry` also sets the time of the next delivery.
   */
  acknowledge(record: ShareRecord, type: AcknowledgeType = 'accept', error?: unknown): void {
    this.#needOpen()
    if (this.#workers !== undefined)
      throw new RangeError(
        'work acknowledges by itself. Return to accept, throw to release, or throw new Reject().',
      )
    if (this.settings.acknowledgement !== 'explicit')
      throw new RangeError(
        "acknowledge needs the option acknowledgement: 'explicit' (share.acknowledgement.mode).",
      )
    if (!TYPES.includes(type))
      throw new RangeError(`The type is ${type}. It must be one of ${TYPES.join(', ')}.`)
    const entry = this.#inHand.get(record)
    if (entry === undefined)
      throw new RangeError(
        'acknowledge needs a record that the last poll has returned, and whose acknowledgement is not sent yet.',
      )
    entry.type = type
    entry.failure = error === undefined ? undefined : failureOf(error)
  }

  /** Sends the acknowledgements, and waits for the brokers. It rejects if one fails. The group may then deliver those records again. */
  async commit(): Promise<void> {
    this.#needOpen()
    await this.#confirmed(() => {
      this.#sendAcknowledgements()
      return this.#fetcher.settled()
    })
    this.#background.signal.throwIfAborted()
  }

  /**
   * Waits for the handlers of `work`, sends the acknowledgements, releases all other records, and leaves the group. As in Java, it does not
   * accept the last poll implicitly, so call `commit` first. The cluster stays open. Inside a handler, it resolves at once.
   */
  close({ timeoutMs = STOP_TIMEOUT_MS }: { readonly timeoutMs?: number | undefined } = {}): Promise<void> {
    this.#workers?.stop()
    this.#closing ??= Promise.resolve().then(() => this.#close(Math.min(timeoutMs, MAX_INT32)))
    if (this.#workers !== undefined) this.#closing.catch(() => {})
    this.#background.pollBell.ring()
    return this.#workers?.isCaller ? Promise.resolve() : this.#closing
  }

  async #close(timeoutMs: number): Promise<void> {
    const [background, fetcher, workers] = [this.#background, this.#fetcher, this.#workers]
    const endMs = performance.now() + timeoutMs
    clearTimeout(this.#idleTimer)
    if (workers !== undefined) await this.#within(timeoutMs, workers.ended)
    const [unfinished, ...others] = workers?.abandon(new ClosedError()) ?? []
    const finish = async (): Promise<void> => {
      if (this.settings.acknowledgement === 'explicit') this.#sendAcknowledgements()
      await this.#within(Math.max(LAST_REQUESTS_MS, endMs - performance.now()), fetcher.close())
      const { isSettled } = fetcher
      background.stop()
      if (!isSettled)
        throw new KafkaError(
          'REQUEST_TIMED_OUT',
          'The consumer is closed, but no broker has confirmed its last acknowledgements. The group may deliver those records again.',
        )
    }
    // For `work`, a lost lock is a warning at any time.
    await (workers === undefined ? this.#confirmed(finish) : finish())
    if (unfinished !== undefined)
      throw new KafkaError(
        'REQUEST_TIMED_OUT',
        `The consumer is closed, but the handler of ${placeOf(unfinished)}${others.length > 0 ? ` and of ${others.length} more` : ''} has not ended within ${timeoutMs} ms. The group will deliver that work again.`,
      )
  }

  async #within(timeoutMs: number, work: Promise<void>): Promise<void> {
    const late = Promise.withResolvers<void>()
    const timer = setTimeout(late.resolve, timeoutMs)
    await Promise.race([work, late.promise, aborted(this.#background.signal)])
    clearTimeout(timer)
  }

  /** Throws the first acknowledgement that fails during `send`. */
  async #confirmed(send: () => Promise<void>): Promise<void> {
    const commit: { failure?: KafkaError } = {}
    this.#commits.add(commit)
    await send().finally(() => this.#commits.delete(commit))
    if (commit.failure !== undefined) throw commit.failure
  }

  #onAcknowledged(outcome: Acknowledged): void {
    const { error } = outcome
    if (error !== undefined)
      for (const commit of this.#commits) commit.failure ??= lossOf({ ...outcome, error })
    try {
      this.settings.onAcknowledged?.(outcome)
    } catch (thrown) {
      this.#background.fail(thrown)
    }
  }

  #sendAcknowledgements(): void {
    const usual = this.settings.acknowledgement === 'explicit' ? undefined : 'accept'
    for (const [record, { lock, type = usual, failure }] of this.#inHand) {
      if (type === undefined) continue
      this.#inHand.delete(record)
      this.#fetcher.acknowledge(lock, type, failure)
      if (type === 'renew') this.#renewed.push(lock)
    }
  }

  #take(maxRecords: number): RecordLock[] {
    this.#background.throwFailure()
    this.#background.signal.throwIfAborted()
    if (this.#renewed.length > 0) {
      if (!this.#fetcher.isSettled) return []
      const held = this.#renewed.splice(0).filter(({ loss }) => loss === undefined)
      if (held.length > 0) return held
    }
    return this.#fetcher.take(this.settings.acquireMode === 'record_limit' ? maxRecords : Infinity)
  }

  /** The coordinator may have given a partition to this member alone. */
  #leaveAsIdle(): void {
    if (this.#background.signal.aborted) return
    const { groupId, maxPollIntervalMs } = this.settings
    this.#background.warn(
      `Leaving group ${groupId} until the next poll, because the application has not polled for ${maxPollIntervalMs} ms.`,
    )
    void this.#fetcher.member.leave()
  }

  #needOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError()
  }
}

function checkCount(name: string, value: number): void {
  if (!(Number.isInteger(value) && value >= 1 && value <= MAX_INT32))
    throw new RangeError(`${name} is ${value}. It must be a whole number from 1 to ${MAX_INT32}.`)
}
