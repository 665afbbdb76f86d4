/**
 * Rebuilds the damaged indexes of one log. A transaction index without a checksum is compared with its segment when it is first
 * used. Readers do not wait for that, because it would stop all read_committed consumers for minutes after an upgrade.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { TaskPool } from '../../../common/runtime/event-loop.ts'
import { fromDisk, whenInMemory } from '../cold-reads.ts'
import { BatchCheck } from '../segment/batch-check.ts'
import type { IndexCheck } from '../segment/index-check.ts'
import type { Segment } from '../segment/segment.ts'
import { DamagedLogError, wholeSegment } from './checked-search.ts'
import { IndexRebuild, STEP_BYTES } from './index-rebuild.ts'
import type { LogGuard } from './log-guard.ts'
import type { LogSegments } from './log-segments.ts'
import type { LogWriter } from './log-writer.ts'
import type { PartitionLog, PartitionLogOptions } from './partition-log.ts'
import type { ProducerSnapshots } from './producer-snapshots.ts'

/** The pause after a failed rebuild or comparison. */
const RETRY_MS = 10_000
/** A comparison reads at most 20 MB a second. */
const STEP_PAUSE_MS = 50
/** Each log directory has one comparison at a time. */
const comparisons = new WeakMap<object, TaskPool>()

interface IndexRepairsOptions extends Pick<PartitionLogOptions, 'clock' | 'health' | 'logger'> {
  readonly guard: LogGuard
  readonly segments: LogSegments
  readonly snapshots: ProducerSnapshots
  readonly writer: LogWriter
}

export class IndexRepairs {
  readonly #log: PartitionLog
  readonly #options: IndexRepairsOptions
  #nextRebuildMs = -Infinity
  /** The segments whose comparison is queued, runs, or has just failed. */
  #compared: Set<Segment> | undefined

  constructor(log: PartitionLog, options: IndexRepairsOptions) {
    this.#log = log
    this.#options = options
  }

  /** Never rejects. */
  async rebuildForReader(segment: Segment): Promise<void> {
    const { clock, health, logger } = this.#options
    const { topic, partition } = this.#log
    if (clock.monotonicMs() < this.#nextRebuildMs) return
    this.#nextRebuildMs = Infinity
    try {
      if (await this.rebuild(segment)) health.onSegmentDamage(topic, partition, segment.path)
      this.#nextRebuildMs = -Infinity
    } catch (error) {
      this.#nextRebuildMs = clock.monotonicMs() + RETRY_MS
      logger.error(
        { file: segment.path, error },
        'cannot rebuild a damaged index, so read_committed consumers and searches by time wait. See docs/runbooks/damaged-records.md',
      )
    }
  }

  /** Resolves to false if the segment was truncated or removed meanwhile. */
  async rebuild(segment: Segment): Promise<boolean> {
    const { health, guard, segments, snapshots, writer } = this.#options
    const rebuild = new IndexRebuild(this.#log, segment, snapshots)
    await snapshots.readAhead(segment.baseOffset)
    do await nextTurn()
    while (!(await this.#read(() => rebuild.step())))
    if (rebuild.isObsolete) return false
    const finish = (): boolean | Promise<boolean> => {
      // The old index already has the abort markers that wait to be written.
      fromDisk(() => writer.write())
      health.mustHaveSpace()
      if (rebuild.isObsolete) return false
      rebuild.step(Infinity)
      segments.namesChanged()
      const replace = (): Promise<void> => segment.replaceIndexes(rebuild, rebuild.endOffset)
      return fromDisk(() => health.repeatable(segment.path, replace)).then(() => true)
    }
    return guard.exclusive(async () => whenInMemory(finish))
  }

  /** Call this when a reader uses the transaction index of the segment. */
  transactionsUsed(segment: Segment): void {
    if (!segment.hasUncheckedTransactions || this.#compared?.has(segment)) return
    const { clock, health, logger } = this.#options
    const compared = (this.#compared ??= new Set()).add(segment)
    const pool = comparisons.get(health) ?? new TaskPool(clock, 1)
    comparisons.set(health, pool)
    void pool
      .run(() => this.#compare(segment))
      .catch((error: unknown) => {
        logger.debug({ file: segment.path, error }, 'cannot check a transaction index now')
        return this.#log.isUsable ? clock.sleep(RETRY_MS) : undefined
      })
      .then(() => compared.delete(segment))
  }

  async #compare(segment: Segment): Promise<void> {
    const log = this.#log
    const { truncations } = segment
    const read = <T>(action: () => T): T | Promise<T> =>
      this.#read(() => {
        if (log.isUsable && segment.truncations === truncations && log.segments().includes(segment))
          return action()
        throw new KafkaError('OFFSET_OUT_OF_RANGE', `${segment.path} was truncated or removed meanwhile`)
      })
    if (!segment.hasUncheckedTransactions) return
    const { part, index } = await read(() => ({
      part: wholeSegment(log, log.segments().indexOf(segment)),
      index: segment.transactionCheck(),
    }))
    const check = new BatchCheck({ ...part, hasRightEpoch: undefined })
    while (check.position < part.end.position) {
      if (check.position > 0) await this.#options.clock.sleep(STEP_PAUSE_MS)
      const end = Math.min(check.position + STEP_BYTES, part.end.position)
      await read(() => {
        while (check.position < end) {
          const batch = check.next()
          if (batch === undefined) throw new DamagedLogError(segment, check, check.offset)
          index.take(batch, check.position - batch.sizeBytes)
        }
      })
    }
    if (!(await read(() => this.confirmTransactions(segment, index)))) await this.rebuildForReader(segment)
  }

  /** Takes a finished check, and returns whether the index is right. Readers refuse a wrong one from now on. */
  confirmTransactions(segment: Segment, { hasRightTransactions }: IndexCheck): boolean {
    const { baseOffset, endOffset, path: file } = segment
    const { topic, partition } = this.#log
    if (segment.confirmTransactions(hasRightTransactions) && !hasRightTransactions)
      this.#options.logger.error(
        { topic, partition, baseOffset, endOffset, file },
        'a damaged transaction index had no checksum, so read_committed consumers may have missed committed records or read aborted ones. See docs/runbooks/damaged-records.md',
      )
    return hasRightTransactions
  }

  #read<T>(read: () => T): T | Promise<T> {
    return whenInMemory(() => this.#log.checking(read))
  }
}
