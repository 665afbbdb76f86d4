/** The loop of `ShareConsumer.work`: it runs a handler for several records at once, renews their locks, and acknowledges each outcome. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { inspect } from 'node:util'

import { KafkaError } from '../../common/protocol/errors.ts'
import type { Background } from '../consumer/background.ts'
import { placeOf } from '../consumer/partition-reader.ts'
import type { ShareRecord } from './acquired.ts'
import type { AcknowledgeType, ShareFetcher } from './fetcher.ts'
import type { RecordLock } from './locks.ts'

/**
 * Returning accepts the record, and throwing releases it for another delivery. `signal` is aborted when the record's lock is lost, or
 * its time is up. The outcome then no longer counts.
 */
export type WorkHandler = (record: ShareRecord, context: { readonly signal: AbortSignal }) => unknown

/** A handler of `work` throws it for a record that no later delivery can help. It becomes a dead letter, if the group has a topic for them. */
export class Reject extends Error {
  override readonly name = 'Reject'
}

interface Job {
  readonly lock: RecordLock
  readonly stop: AbortController
  readonly endsMs: number
}

/** How often it looks for locks to renew. A lock lasts at least a second. */
const CHECK_MS = 50

export class Workers {
  /** What has ended the loop, other than `stop`. */
  failure: { readonly error: unknown } | undefined
  /** Resolves when no more records are started. Never rejects. */
  readonly stopped: Promise<void>
  /** Resolves when the handlers have ended too. */
  readonly ended: Promise<void>
  readonly #background: Background
  readonly #fetcher: ShareFetcher
  readonly #handler: WorkHandler
  readonly #maxWorkMs: number
  /** The key is the job's number. The async context holds only that number, because a handler's timers and sockets keep the context alive. */
  readonly #jobs = new Map<number, Job>()
  readonly #context = new AsyncLocalStorage<number>()
  #count = 0
  #isStopping = false

  constructor(
    background: Background,
    fetcher: ShareFetcher,
    handler: WorkHandler,
    { concurrency, maxWorkMs }: { concurrency: number; maxWorkMs: number },
  ) {
    this.#background = background
    this.#fetcher = fetcher
    this.#handler = handler
    this.#maxWorkMs = maxWorkMs
    const check = setInterval(() => this.#check(performance.now()), CHECK_MS)
    this.stopped = this.#run(concurrency)
    this.ended = this.stopped.then(async () => {
      while (this.#jobs.size > 0 && !background.signal.aborted) await background.pollBell.wait()
      clearInterval(check)
      this.#context.disable()
    })
  }

  /** Whether the running code belongs to a handler, which must not wait for its own end. */
  get isCaller(): boolean {
    return this.#jobs.has(this.#context.getStore() ?? 0)
  }

  stop(): void {
    this.#isStopping = true
    this.#fetcher.demand = undefined
    this.#background.pollBell.ring()
  }

  /** Aborts the handlers that still run, and returns their records. */
  abandon(reason: unknown): ShareRecord[] {
    const jobs = [...this.#jobs.values()]
    this.#jobs.clear()
    for (const { stop } of jobs) stop.abort(reason)
    return jobs.map(({ lock }) => lock.record)
  }

  async #run(concurrency: number): Promise<void> {
    const [background, fetcher] = [this.#background, this.#fetcher]
    fetcher.demand = {
      acquireMode: 'record_limit',
      records: (waiting) => concurrency - this.#jobs.size - waiting,
    }
    fetcher.planSoon()
    try {
      for (await background.pollBell.wait(0); !this.#isStopping; await background.pollBell.wait()) {
        background.throwFailure()
        background.signal.throwIfAborted()
        for (const lock of fetcher.take(concurrency - this.#jobs.size))
          if (!this.#isStopping) void this.#work(lock)
      }
    } catch (error) {
      this.failure = { error }
      this.stop()
    }
  }

  async #work(lock: RecordLock): Promise<void> {
    const [number, stop] = [(this.#count += 1), new AbortController()]
    const { record } = lock
    this.#jobs.set(number, { lock, stop, endsMs: performance.now() + this.#maxWorkMs })
    lock.onLoss = (loss) => stop.abort(loss)
    let outcome: AcknowledgeType = 'accept'
    let problem: string | undefined
    try {
      await this.#context.run(number, this.#handler, record, { signal: stop.signal })
    } catch (error) {
      outcome = error instanceof Reject ? 'reject' : 'release'
      problem =
        error instanceof Reject
          ? `The handler has rejected ${placeOf(record)}.${error.message && ` ${error.message}`}`
          : `The handler has failed at ${placeOf(record)}, in delivery ${record.deliveryCount}. The record is released. ${error instanceof Error ? String(error) : inspect(error)}`
    }
    lock.onLoss = undefined
    if (!this.#jobs.delete(number)) return
    // A handler may return early because of the signal, so that is no success.
    this.#fetcher.acknowledge(lock, stop.signal.aborted ? 'release' : outcome)
    this.#background.pollBell.ring()
    if (problem !== undefined && !stop.signal.aborted) this.#background.warn(problem)
  }

  #check(nowMs: number): void {
    for (const { lock, stop, endsMs } of this.#jobs.values()) {
      if (stop.signal.aborted) continue
      if (nowMs >= endsMs) {
        const problem = `The handler of ${placeOf(lock.record)} has not ended within ${this.#maxWorkMs} ms. Its signal is aborted, and the delivery counts as failed. If the work needs longer, raise maxWorkMs.`
        stop.abort(new KafkaError('REQUEST_TIMED_OUT', problem))
        this.#background.warn(problem)
      } else if (nowMs >= lock.renewAtMs) this.#fetcher.acknowledge(lock, 'renew')
    }
  }
}
