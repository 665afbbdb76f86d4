/**
 * The work of a process from one failure to the next: a producer, and the tasks with their open files. A shift commits in this order:
 *
 *   held updates and changelogs ──> Kafka, with the input offsets ──> now and then, the files
 *
 * After any failure the worker drops the whole shift, as a crash would. So recovery has only one path.
 */
import {
  type ConsumedRecord,
  type Consumer,
  deleteRecords,
  listOffsets,
  type PartitionOffset,
} from '../../client/api.ts'
import { nameOf } from './restorer.ts'
import type { StreamsContext } from './context.ts'
import { TaskSet } from './task-set.ts'
import { Writer } from './writer.ts'
import { Watermarks } from './watermarks.ts'

/** After so much processing, the event loop turns, for heartbeats and for the rest of the application. */
const TURN_MS = 10
const MAX_WAIT_MS = 100
/** A crash costs the changelog of this time. */
const CHECKPOINT_MS = 5000
const MAX_STRIDE_RECORDS = 32

export class Shift {
  readonly tasks: TaskSet
  readonly writer: Writer
  /** Whether it has committed a record. */
  hasProgressed = false
  /** The records whose effects queries see. */
  processed = 0
  readonly #context: StreamsContext
  readonly #consumer: Consumer
  readonly #watermarks: Watermarks
  #bell = new AbortController()
  #failure: { readonly error: unknown } | undefined
  #committed: readonly PartitionOffset[] = []
  #hasProcessed = false
  #uncommitted = 0
  #commitAtMs = 0
  #checkpointAtMs = performance.now() + CHECKPOINT_MS
  #purgeAtMs: number
  #turn = 0
  /** A commit is due, and waits for the calls of `mapAsync`. */
  #isSettling = false

  constructor(context: StreamsContext, consumer: Consumer) {
    this.#context = context
    this.#consumer = consumer
    this.#purgeAtMs = performance.now() + context.settings.purgeIntervalMs
    this.#watermarks = new Watermarks(context, this.wake)
    this.writer = new Writer(context)
    this.tasks = new TaskSet(context, consumer, this.writer, this)
  }

  readonly wake = (): void => this.#bell.abort(null)

  readonly fail = (error: unknown): void => {
    this.#failure ??= { error }
    this.wake()
  }

  /** Polls, processes for a while, and commits if that is due. */
  async step(): Promise<void> {
    const records = await this.#consumer.poll({ timeoutMs: this.#waitMs(), signal: this.#bell.signal })
    this.#answerBell()
    const admitted = this.#context.schemas.admit(this.#consumer, records)
    this.#hand(admitted)
    this.#noteLags()
    if (admitted !== records) await this.#context.schemas.pause()
    const count = this.tasks.running.length
    this.tasks.startRestored()
    // A start at the latest offset must be committed, or a crash would skip the records since then.
    if (this.tasks.running.length > count) await this.commit()
    this.#learn()
    const mayProcess = this.tasks.globals !== undefined && !this.#isSettling
    const processed = mayProcess ? this.tasks.inTransaction(() => this.#process()) : 0
    this.#hasProcessed ||= processed > 0
    if (this.#context.settings.isExactlyOnce) this.#uncommitted += processed
    else this.processed += processed
    for (const running of this.tasks.running) running.regulate()
    if (!this.writer.hasRoom) await this.writer.room()
    if (performance.now() >= this.#commitAtMs || this.writer.isFull || this.tasks.isFull) {
      // The consumer must go on polling, however long the calls take.
      this.#isSettling = !this.#trySettling()
      if (!this.#isSettling) await this.commit()
    }
    this.#noteLags()
  }

  async commit({ withFiles = false } = {}): Promise<void> {
    const { tasks, writer } = this
    await this.#settle()
    this.#context.schemas.checkNoneMissed()
    this.#isSettling = false
    // A position is unknown while auto.offset.reset moves it.
    if (writer.hasWritten && this.#offsets().flat().length === 0)
      await this.#consumer.position(tasks.running[0]!.task.inputs[0]!)
    const ofTasks = this.#offsets()
    const offsets = ofTasks.flat()
    if (
      writer.hasWritten ||
      (offsets.length > 0 && JSON.stringify(offsets) !== JSON.stringify(this.#committed))
    ) {
      const hasWork = writer.hasWritten || this.#hasProcessed
      await writer.commit(
        offsets,
        this.#consumer,
        tasks.running.flatMap(({ committed }) => committed),
      )
      for (const [index, running] of tasks.running.entries()) running.committed = ofTasks[index]!
      this.#committed = offsets
      this.hasProgressed ||= hasWork
    }
    tasks.markCommitted()
    this.processed += this.#uncommitted
    this.#uncommitted = 0
    this.#throwFailure()
    if (withFiles || performance.now() >= this.#checkpointAtMs) {
      tasks.checkpoint()
      this.#checkpointAtMs = performance.now() + CHECKPOINT_MS
    }
    if (performance.now() >= this.#purgeAtMs) this.#purge(offsets)
    this.#commitAtMs = performance.now() + this.#context.settings.commitIntervalMs
  }

  #waitMs(): number {
    const { running, globals } = this.tasks
    if (globals === undefined || this.#isSettling) return MAX_WAIT_MS
    if (running.some(({ isReady, task }) => isReady || task.hasDeferred)) return 0
    const dueMs = Math.min(...running.map(({ task }) => task.dueMs)) - Date.now()
    return Math.min(MAX_WAIT_MS, dueMs, Math.max(TURN_MS, this.#commitAtMs - performance.now()))
  }

  #hand(records: readonly ConsumedRecord[]): void {
    let [last, receive]: [ConsumedRecord?, ((record: ConsumedRecord) => void)?] = []
    for (const record of records) {
      if (last?.topic !== record.topic || last.partition !== record.partition)
        receive = this.tasks.receiverOf((last = record))
      receive!(record)
    }
  }

  /** A poll moves the positions before the tasks get its records, and the application may ask for the lag in between. */
  #noteLags(): void {
    for (const running of this.tasks.running) running.noteLag()
  }

  #learn(): void {
    const tasks = this.tasks.running.filter(({ needsWatermarks }) => needsWatermarks)
    if (tasks.length === 0) return
    this.#watermarks.refresh(() => tasks.some(({ awaitsWatermarks }) => awaitsWatermarks))
    const [snapshot, positions] = [this.#watermarks.current, this.#positions()]
    if (snapshot !== undefined) for (const running of tasks) running.learn(snapshot, positions)
  }

  /** Tasks take turns. The clock costs as much as a fast record, so the strides between two looks at it grow. */
  #process(): number {
    const { running } = this.tasks
    const endMs = performance.now() + TURN_MS
    for (const { task } of running) {
      task.takeResults()
      task.runDeferred()
      if (task.dueMs <= Date.now()) task.runWallClock()
    }
    for (const one of running) one.closeWindows()
    let processed = 0
    for (let left = running.length; left > 0; left--) {
      const next = running[(this.#turn = (this.#turn + 1) % running.length)]!
      for (let stride = 1; next.isReady; stride = Math.min(2 * stride, MAX_STRIDE_RECORDS)) {
        for (let count = 0; count < stride && next.processNext(); count++) {
          processed += 1
          if (this.#context.memory.isFull) this.#makeRoom()
        }
        if (!this.writer.hasRoom || performance.now() > endMs) return processed
      }
    }
    return processed
  }

  #makeRoom(): void {
    for (const { task } of this.tasks.running) task.flush()
    this.#context.memory.shed()
  }

  /** Waits for the calls of `mapAsync`. A flush may cause further calls, and a result further updates. */
  async #settle(): Promise<void> {
    for (;;) {
      this.#answerBell()
      if (this.#trySettling()) return
      const { signal } = this.#bell
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
  }

  #trySettling(): boolean {
    this.tasks.inTransaction(() => {
      for (const { task } of this.tasks.running) {
        task.takeResults()
        task.flush()
      }
    })
    return this.tasks.running.every(({ task }) => task.isSettled)
  }

  #positions(): Map<string, number> {
    return new Map(this.#consumer.positions().map((position) => [nameOf(position), position.offset]))
  }

  /** Returns the offsets of each running task. */
  #offsets(): PartitionOffset[][] {
    const positions = this.#positions()
    const marks = this.#context.settings.formerMarks.map((name) => [name, 1] as const)
    return this.tasks.running.map((running) => running.offsets(positions, marks))
  }

  /** Repartition topics and the changelogs of windows have no retention, so only this call frees their space. */
  #purge(committed: readonly PartitionOffset[]): void {
    const { cluster, topics, settings } = this.#context
    const read = committed.filter(({ topic }) => topics.repartitions.includes(topic))
    const expired = this.tasks.expired().filter(({ topic }) => topics.isPurged(topic))
    if (read.length + expired.length === 0) return
    this.#purgeAtMs = Infinity
    void listOffsets(cluster, expired)
      .then((found) =>
        deleteRecords(cluster, [
          ...read,
          ...found.flatMap((one) => (one.error === undefined && one.offset > 0 ? one : [])),
        ]),
      )
      .catch(() => [])
      .then((results) => {
        const refused = results.find(({ error }) => error?.retriable === false)
        if (refused)
          settings.warn(
            `Topic ${refused.topic} grows, because its processed records cannot be deleted: ${refused.error!.message}`,
          )
        this.#purgeAtMs = performance.now() + settings.purgeIntervalMs
      })
  }

  #answerBell(): void {
    if (this.#bell.signal.aborted) this.#bell = new AbortController()
    this.#throwFailure()
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.error
  }
}
