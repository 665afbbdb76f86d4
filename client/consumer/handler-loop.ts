/**
 * The loop of `run` and `runBatch`. A partition has at most one call of the handler at a time, and that call's records are in hand until
 * it has ended well. No call starts while a rebalance is due, and the rebalance waits for all running calls.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'

import { type Background, TURN_MS } from './background.ts'
import type { Batches } from './batches.ts'
import type { Commits } from './commits.ts'
import type { Ownership } from './group/ownership.ts'
import type { PartitionReader } from './partition-reader.ts'
import { placeOfBatch, type Batch, type Readers } from './readers.ts'

export interface LoopParts {
  readonly background: Background
  readonly readers: Readers
  readonly ownership: Ownership
  readonly commits: Commits
  readonly batches: Batches
  readonly concurrency: number
  readonly handle: (batch: Batch) => unknown
  /** Throws what a poll would throw, and starts an auto commit that is due. */
  readonly check: () => void
  readonly isClosing: () => boolean
}

export interface Call {
  readonly id: number
  readonly batch: Batch
  readonly sinceMs: number
}

export class HandlerLoop {
  /** The first error of the handler, or of the consumer. */
  failure: { readonly error: unknown } | undefined
  /** Resolves when no further call will start. */
  readonly stopped: Promise<void>
  /** Resolves when all calls have ended too. */
  readonly ended: Promise<void>
  readonly #parts: LoopParts
  /** The key is the partition's name. The oldest call comes first. */
  readonly #running = new Map<string, Call>()
  /** Has the id of the call. A record there would keep its whole response alive in each timer and socket. */
  readonly #context = new AsyncLocalStorage<number>()
  #calls = 0
  #turnEndsMs = 0

  constructor(parts: LoopParts) {
    this.#parts = parts
    this.stopped = this.#run().catch((error: unknown) => void (this.failure ??= { error }))
    this.ended = this.stopped.then(() => this.#drain())
  }

  /** The oldest first. */
  get running(): Call[] {
    return [...this.#running.values()]
  }

  /** The call to which the running code belongs. */
  get caller(): Call | undefined {
    const id = this.#context.getStore()
    return this.running.find((call) => call.id === id)
  }

  get #isOver(): boolean {
    return this.failure !== undefined || this.#parts.isClosing()
  }

  get #mayStart(): boolean {
    return this.#running.size < this.#parts.concurrency && !this.#isOver && !this.#parts.ownership.hasChanges
  }

  async #run(): Promise<void> {
    const { background, ownership, commits, check } = this.#parts
    for (;;) {
      await nextTurn()
      while (!this.#isOver && this.#running.size === 0 && ownership.hasChanges) await ownership.runChanges()
      if (this.#isOver) return
      let waitMs = Infinity
      if (this.#mayStart) {
        check()
        this.#turnEndsMs = performance.now() + TURN_MS
        this.#startCalls()
        waitMs = Math.max(TURN_MS, commits.dueMs - performance.now())
      }
      await background.pollBell.wait(waitMs)
    }
  }

  async #drain(): Promise<void> {
    this.#parts.batches.close()
    while (this.#running.size > 0) await this.#parts.background.pollBell.wait()
    this.#context.disable()
  }

  #startCalls(): void {
    const { background, readers } = this.#parts
    while (this.#mayStart) {
      const nowMs = performance.now()
      if (nowMs >= this.#turnEndsMs || background.hasFailure) return background.pollBell.ring()
      const reader = readers.nextInTurn()
      if (reader === undefined) return
      if (!this.#running.has(reader.name)) this.#start(reader, nowMs)
    }
  }

  #start(reader: PartitionReader, sinceMs: number): void {
    const batch = this.#parts.batches.take(reader)
    if (batch === undefined) return
    const id = (this.#calls += 1)
    this.#running.set(reader.name, { id, batch, sinceMs })
    try {
      const result = this.#context.run(id, this.#parts.handle, batch)
      if (result === undefined) return this.#end(batch)
      Promise.resolve(result).then(
        () => this.#goOn(batch),
        (error: unknown) => this.#fail(batch, error),
      )
    } catch (error) {
      this.#fail(batch, error)
    }
  }

  /** Starts the next call without a turn of `#run`, which would cost more than a quick handler. */
  #goOn(batch: Batch): void {
    this.#end(batch)
    this.#startCalls()
    if (this.#running.size < this.#parts.concurrency) this.#parts.background.pollBell.ring()
  }

  #fail(batch: Batch, error: unknown): void {
    const { background, readers } = this.#parts
    this.failure ??= { error }
    readers.putBack(batch)
    this.#end(batch)
    background.pollBell.ring()
    background.warn(
      `The handler has failed at ${placeOfBatch(batch)}. The consumer stops before that ${batch.count === 1 ? 'record' : 'batch'}.`,
    )
  }

  #end(batch: Batch): void {
    this.#running.delete(batch.reader.name)
    this.#parts.readers.finish(batch)
    // Another call may use up the time of the shutdown.
    if (this.#running.size > 0 && this.#isOver) void this.#parts.commits.autoCommit()
  }
}
