/**
 * Makes a partition's log survive a crash of the machine: on request, after each new segment, and according to
 * `flush.messages` and `flush.ms`.
 *
 * Everything before the recovery point is flushed, with its indexes, leader epochs and producer snapshot. Before
 * records below the recovery point are removed, it is lowered, and the lower value is made durable.
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import type { LogSegments } from './log-segments.ts'
import type { LogWriter } from './log-writer.ts'
import type { PartitionLogOptions } from './partition-log.ts'
import type { ProducerSnapshots } from './producer-snapshots.ts'

export interface LogFlusherOptions extends Pick<
  PartitionLogOptions,
  'directory' | 'clock' | 'logger' | 'checkpoint' | 'health'
> {
  readonly epochs: LeaderEpochs
  readonly snapshots: ProducerSnapshots
  readonly segments: LogSegments
  readonly writer: LogWriter
  /** Runs a task in the queue of tasks that wait for the disk. */
  readonly exclusive: (task: () => Promise<void>) => Promise<void>
}

export class LogFlusher {
  readonly #options: LogFlusherOptions
  #recoveryPoint: number
  #queued: Promise<void> | undefined
  #cancelTimed: (() => void) | undefined
  #isStopped = false

  /** `recoveryPoint` is the offset up to which the log is known to be flushed when it is opened. */
  constructor(options: LogFlusherOptions, recoveryPoint: number) {
    this.#options = options
    this.#recoveryPoint = recoveryPoint
  }

  get recoveryPoint(): number {
    return this.#recoveryPoint
  }

  /** Call this inside a task, before records from `offset` on are removed. */
  async lowerTo(offset: number): Promise<void> {
    const before = this.#recoveryPoint
    if (before <= offset) return
    this.#recoveryPoint = offset
    try {
      await this.#options.checkpoint()
    } catch (error) {
      // The disk may still have the higher value, so the next call must write again.
      this.#recoveryPoint = before
      throw error
    }
  }

  /** Flushes everything that was appended so far. Calls that arrive before the flush begins share it. */
  flush(): Promise<void> {
    this.#queued ??= this.#options.exclusive(() => {
      this.#queued = undefined
      // If there was no space for an index or a checkpoint, the next flush writes it.
      return this.#options.health.repeatable(this.#options.directory, () => this.flushNow())
    })
    return this.#queued
  }

  flushInBackground(): void {
    this.flush().catch((error: unknown) => {
      this.#options.logger.error(
        { directory: this.#options.directory, err: error },
        'background flush failed',
      )
    })
  }

  /**
   * Call this only inside a task, or before the log is in use. It does not cover records that are appended meanwhile.
   */
  async flushNow(): Promise<void> {
    this.#options.writer.write()
    const end = this.#options.writer.logEndOffset
    for (const segment of this.#options.segments.all.filter(({ isDirty }) => isDirty)) await segment.flush()
    await this.#options.snapshots.flush()
    await this.#options.segments.syncNames()
    await this.#options.epochs.flush(end)
    this.#recoveryPoint = Math.max(this.#recoveryPoint, end)
  }

  /** Call this after an append. Flushes immediately or starts a timer, according to the topic's configuration. */
  flushIfDue(topicConfig: TopicConfig): Promise<void> | undefined {
    const unflushed = this.#options.writer.logEndOffset - this.#recoveryPoint
    if (unflushed >= topicConfig.get('flush.messages')) return this.flush()
    const flushMs = topicConfig.get('flush.ms')
    const isTimed = flushMs < Number.MAX_SAFE_INTEGER && this.#cancelTimed === undefined
    if (!isTimed || this.#isStopped) return undefined
    this.#cancelTimed = this.#options.clock.after(flushMs, () => {
      this.#cancelTimed = undefined
      this.flushInBackground()
    })
    return undefined
  }

  /** Stops the timer. No other timer starts after that. */
  stop(): void {
    this.#isStopped = true
    this.#cancelTimed?.()
  }
}
