/**
 * Applies retention to all logs that are not compacted, every `log.retention.check.interval.ms`. For compacted logs
 * the log cleaner does this (log-cleaner.ts), so that a log is never compacted and shortened at the same time.
 */
import type { Config } from '../../config/config.ts'
import type { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { Turns } from '../../../common/runtime/event-loop.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { applyRetention } from './retention.ts'
import { isCompacted } from './log-cleaner.ts'

export interface LogRetentionOptions {
  readonly logs: () => Iterable<PartitionLog>
  readonly config: Config
  readonly clock: BrokerClock
  readonly logger: Logger
}

export class LogRetention {
  readonly #options: LogRetentionOptions
  readonly #logger: Logger
  #cancel: (() => void) | undefined
  #running: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(options: LogRetentionOptions) {
    this.#options = options
    this.#logger = options.logger.child({ part: 'storage' })
  }

  start(): void {
    this.#schedule(this.#options.config.get('log.initial.task.delay.ms'))
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed) return
    this.#cancel = this.#options.clock.after(delayMs, () => {
      this.#running = this.check().finally(() =>
        this.#schedule(this.#options.config.get('log.retention.check.interval.ms')),
      )
    })
  }

  /** Checks all logs once. Never rejects: a log that fails is checked again in the next round. */
  async check(): Promise<void> {
    const turns = new Turns(this.#options.clock)
    for (const log of [...this.#options.logs()].filter((candidate) => !isCompacted(candidate))) {
      if (this.#isClosed) return
      if (turns.isOver()) await turns.next()
      await this.#checkLog(log)
    }
  }

  async #checkLog(log: PartitionLog): Promise<void> {
    if (!log.isUsable) return
    try {
      await applyRetention(log, this.#options.clock.timeOfDay())
    } catch (error) {
      const { topic, partition } = log
      if (log.isUsable) this.#logger.error({ topic, partition, err: error }, 'retention failed')
    }
  }

  /** Starts no more checks. Resolves when the current one has ended. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancel?.()
    await this.#running
  }
}
