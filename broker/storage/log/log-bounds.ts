/**
 * Removes records from a partition's log: truncates its end, raises its start offset, removes segments for retention,
 * and replaces segments for the cleaner.
 *
 * These tasks wait for the disk, so they run one at a time in a queue. Appends continue meanwhile. So each task first
 * writes the staged batches, and writes them again after each wait.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import type { Files } from '../files.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import type { LogCopies } from './log-copies.ts'
import type { LogFlusher } from './log-flusher.ts'
import type { LogSegments } from './log-segments.ts'
import type { LogWriter } from './log-writer.ts'
import { noteLostStart } from './lost-start.ts'
import type { MissingRanges } from './missing-ranges.ts'
import type { ProducerSnapshots } from './producer-snapshots.ts'
import type { ProducerState } from './producer-state.ts'
import type { RemovalCheckpoint } from './removal-checkpoint.ts'
import type { TieredPast, TieredStart } from './tiered-start.ts'
import type { Segment } from '../segment/segment.ts'

export interface LogBoundsOptions {
  readonly files: Files
  readonly directory: string
  readonly health: DirectoryHealth
  readonly segments: LogSegments
  readonly writer: LogWriter
  readonly flusher: LogFlusher
  readonly epochs: LeaderEpochs
  readonly snapshots: ProducerSnapshots
  readonly removals: RemovalCheckpoint
  readonly tiered: TieredStart
  readonly copies: LogCopies
  readonly missing: MissingRanges
  readonly logger: Logger
  /** Builds the producer state from the remaining log. */
  readonly loadProducers: () => ProducerState
  /** Makes the recovery points and start offsets of the log directory durable. */
  readonly checkpoint: () => Promise<void>
  /** Called after the log start offset has changed. */
  readonly startMoved: () => void
}

export class LogBounds {
  /** Segments with records from this offset on stay, even if they are before the log start offset. */
  keptFrom = Infinity
  readonly #options: LogBoundsOptions
  #logStartOffset: number

  constructor(options: LogBoundsOptions, logStartOffset: number) {
    this.#options = options
    this.#logStartOffset = logStartOffset
  }

  get logStartOffset(): number {
    return this.#logStartOffset
  }

  get localStartOffset(): number {
    const { tiered, segments } = this.#options
    if (tiered.offset === undefined) return this.#logStartOffset
    return Math.max(this.#logStartOffset, segments.all[0]?.baseOffset ?? 0)
  }

  /**
   * Removes all records from `offset` on. If `offset` is inside a batch, the whole batch goes, so the log may end
   * before `offset`. No checkpoint has a high watermark above `highestWatermark`.
   */
  async truncateTo(offset: number, highestWatermark: number): Promise<void> {
    const { segments, writer, flusher, epochs } = this.#options
    writer.write()
    if (offset >= writer.logEndOffset) {
      // Remove an epoch in which this broker led without writing a record. Otherwise this log would always seem to
      // differ from the others.
      return epochs.truncateEnd(writer.logEndOffset)
    }
    const keepsDeleted = Math.max(this.keptFrom, segments.all[0]!.baseOffset) < offset
    // The disk does not know the producers at a tiered offset. So the replica begins again, with the same start.
    if (offset < this.localStartOffset || (offset === this.#logStartOffset && !keepsDeleted)) {
      return this.restartAt(Math.min(offset, this.#logStartOffset))
    }
    const { baseOffset } = segments.active
    const isInTail = offset > baseOffset && baseOffset >= this.#logStartOffset
    if (isInTail && offset >= Math.max(flusher.recoveryPoint, highestWatermark)) {
      await flusher.giveUpTail()
      // Recovery takes the leader epochs after the recovery point from the batches.
      return this.#cut(() => segments.cutTo(offset))
    }
    // Lower the recovery point to the start of the segment, not just to `offset`. A batch that spans `offset` is
    // removed, too, and the records that replace it are not flushed.
    await flusher.lowerTo(segments.baseBelow(offset))
    await this.#cut(() => {
      if (offset < segments.all[0]!.baseOffset) segments.restartAt(offset)
      segments.cutTo(offset)
      // An in-sync replica must not end before committed records, even if it lacks them.
      if (this.#options.missing.at(offset - 1) && segments.active.endOffset < offset) segments.add(offset)
      // The log may have begun inside the batch that was removed.
      if (segments.active.endOffset < this.#logStartOffset) this.#emptyAt(this.#logStartOffset)
    })
    return this.#flushEpochs()
  }

  /** Removes all records. The next record gets `offset`. */
  async restartAt(offset: number): Promise<void> {
    const { writer, flusher } = this.#options
    writer.write()
    await flusher.lowerTo(Math.min(offset, this.#logStartOffset))
    await this.#cut(() => this.#emptyAt(offset))
    this.#options.startMoved()
    await this.#flushEpochs()
    await this.#options.checkpoint()
  }

  /** Removes all records, and goes on after tiered ones. After a crash in between, the log is empty at their start. */
  async startAfter({ logStartOffset, localStartOffset, ...past }: TieredPast): Promise<void> {
    const { segments, epochs, snapshots, tiered, health, directory } = this.#options
    await this.restartAt(logStartOffset)
    try {
      for (const { epoch, startOffset } of past.epochs) epochs.assign(epoch, startOffset)
      epochs.truncateStart(logStartOffset)
      epochs.truncateEnd(localStartOffset)
      await epochs.flush(localStartOffset)
      snapshots.write(localStartOffset, past.snapshot)
      await snapshots.flush()
      await tiered.save(logStartOffset)
    } catch (error) {
      throw health.failedWrite(directory, error, () => {
        epochs.truncateEnd(0)
        snapshots.removeAll()
        tiered.remove()
      })
    }
    await this.#cut(() => segments.restartAt(localStartOffset))
    await health.repeatable(directory, () => this.#options.flusher.flushNow())
  }

  #emptyAt(offset: number): void {
    const { segments, epochs, snapshots, tiered } = this.#options
    // If the file went first, a crash would make the local start the log start.
    if (tiered.offset !== undefined) segments.restartAt(this.#logStartOffset)
    tiered.remove()
    segments.restartAt(offset)
    snapshots.removeAll()
    this.#logStartOffset = offset
    this.#options.missing.remove(0, Infinity)
    epochs.truncateEnd(0)
  }

  /**
   * Removes the end of the segments with `remove`, and makes the rest of the log end there, too. If this stops halfway,
   * the log disagrees with its files. So every error takes the directory offline, and the next start recovers the log.
   */
  async #cut(remove: () => void): Promise<void> {
    const { segments, writer, epochs, snapshots, health, directory } = this.#options
    writer.write()
    try {
      remove()
      const end = segments.active.endOffset
      this.#options.missing.remove(end, Infinity)
      epochs.truncateEnd(end)
      snapshots.removeAfter(end)
      writer.restartAt(end, this.#options.loadProducers())
      await Promise.all([segments.active.flush(), segments.syncNames()])
    } catch (error) {
      throw health.broken(directory, error)
    }
  }

  #flushEpochs(): Promise<void> {
    const { epochs, writer, health, directory } = this.#options
    return health.repeatable(directory, () => epochs.flush(writer.logEndOffset))
  }

  /** Makes the records before `offset` unreadable, and removes the segments that hold no others. */
  async raiseStartTo(offset: number): Promise<void> {
    const { writer, epochs, missing, files, directory } = this.#options
    writer.write()
    if (offset <= this.#logStartOffset) return this.saveTieredStart()
    if (offset > writer.logEndOffset) {
      throw new KafkaError('OFFSET_OUT_OF_RANGE', `the log ends at ${writer.logEndOffset}, before ${offset}`)
    }
    const lost = missing.at(offset - 1)
    // A full disk must not keep the start from rising.
    if (lost !== undefined) await noteLostStart(files, directory, lost.from, offset).catch(() => {})
    this.#logStartOffset = offset
    missing.remove(0, offset)
    epochs.truncateStart(offset)
    this.#options.startMoved()
    await this.#options.checkpoint()
    await this.saveTieredStart()
    this.#removeSegmentsBelow(offset)
    await this.#flushEpochs()
  }

  async saveTieredStart(): Promise<void> {
    const { tiered, segments, health, directory } = this.#options
    if (tiered.offset === undefined) return
    await health.repeatable(directory, () => {
      if (this.#logStartOffset < this.localStartOffset) return tiered.save(this.#logStartOffset)
      tiered.remove()
      segments.namesChanged()
      return segments.syncNames()
    })
  }

  /**
   * Removes the segments before `kept`, and leaves the log start offset. Does nothing if `kept` is gone. The bucket has
   * the records before `uploadedEnd`.
   */
  async removeLocallyBefore(kept: Segment, uploadedEnd = kept.baseOffset): Promise<void> {
    const { segments, tiered, flusher, missing, health, directory, logger } = this.#options
    if (!segments.all.includes(kept)) return
    if (kept.baseOffset <= this.localStartOffset) return missing.remove(0, uploadedEnd)
    await health.repeatable(directory, async () => {
      // Recovery can no longer find the epochs and the producers in these segments.
      if (flusher.recoveryPoint <= kept.baseOffset) await flusher.flushNow()
      if (!tiered.isSaved) await tiered.save(this.#logStartOffset)
    })
    const { sizeBytes } = segments
    const removed = this.#removeSegmentsBelow(kept.baseOffset)
    missing.remove(0, uploadedEnd)
    logger.info(
      { segments: removed, localStartOffset: kept.baseOffset, freedBytes: sizeBytes - segments.sizeBytes },
      'segments removed from the disk; the bucket has their records',
    )
  }

  /** Lowers the local start offset. Does nothing unless `next` is still the first segment. */
  async prepend(segment: Segment, next: Segment, snapshot: Buffer | undefined): Promise<void> {
    const { segments, snapshots, flusher, health, directory, logger } = this.#options
    if (segments.all[0] !== next) return
    await health.repeatable(directory, async () => {
      segment.seal()
      await segment.flush()
      if (snapshot?.length) snapshots.write(segment.baseOffset, snapshot)
      await flusher.flushNow()
    })
    await segments.prepend(segment)
    // The log start offset may lie inside of the new segment.
    await this.#options.checkpoint()
    await this.saveTieredStart()
    const { logStartOffset, localStartOffset } = this
    logger.info({ logStartOffset, localStartOffset }, 'a tiered segment is back on the disk')
  }

  /** Makes the log go on at `offset`. The offsets before it are missing, and the last of them has `epoch`. */
  skipTo(offset: number, epoch: number, isProven: boolean): void {
    const { writer, epochs, missing } = this.#options
    writer.write()
    const from = writer.logEndOffset
    if (offset <= from) return
    // Their last sequence numbers may be among the missing records. Open transactions stay.
    writer.producers.expire(Number.MAX_SAFE_INTEGER, 0)
    writer.roll(offset)
    writer.restartAt(offset, writer.producers)
    if (epoch > epochs.latest) epochs.assign(epoch, offset - 1)
    missing.add({ from, to: offset, isProven })
  }

  /** Takes a closed segment whose file was removed out of the log. */
  drop(segment: Segment): void {
    const { segments, missing } = this.#options
    const next = segments.all[segments.all.indexOf(segment) + 1]
    if (next === undefined || !segments.all.includes(segment)) return
    const from = Math.max(segment.baseOffset, this.#logStartOffset)
    missing.add({ from, to: next.baseOffset, isProven: true })
    segments.drop(segment)
  }

  /** Puts the segments of a backfill in the place of `old`, which may be none. `snapshot` has the producers at their end. */
  async insert(old: readonly Segment[], written: readonly Segment[], snapshot: Buffer): Promise<void> {
    const { snapshots, missing, removals, copies, health, directory } = this.#options
    const { endOffset } = written.at(-1)!
    await health.repeatable(directory, async () => snapshots.write(endOffset, snapshot))
    await this.#swap(old, written, 0, () => {
      missing.remove(written[0]!.baseOffset, endOffset)
      copies.removedBelow(removals.offset)
    })
    await this.saveTieredStart()
  }

  /**
   * Like `raiseStartTo`, but also removes the active segment if it ends at `offset`. Returns the number of removed
   * segments.
   */
  async removeSegmentsBefore(offset: number, reason: string): Promise<number> {
    const { segments, writer, logger } = this.#options
    writer.write()
    if (offset >= writer.logEndOffset && segments.active.sizeBytes > 0) writer.roll()
    const before = segments.all.length
    const sizeBytes = segments.sizeBytes
    await this.raiseStartTo(offset)
    const removed = before - segments.all.length + this.#removeSegmentsBelow(offset)
    if (removed > 0) {
      const freedBytes = sizeBytes - segments.sizeBytes
      logger.info(
        { segments: removed, logStartOffset: this.#logStartOffset, freedBytes, reason },
        'segments removed',
      )
      // A full disk may have kept `raiseStartTo` from this. An outdated file would make these segments look lost.
      await this.#options.checkpoint().catch(() => {})
    }
    return removed
  }

  #removeSegmentsBelow(wanted: number): number {
    const { segments, snapshots } = this.#options
    const offset = wanted > this.#logStartOffset ? wanted : Math.min(wanted, this.keptFrom)
    const kept = segments.all.findIndex(
      (_, index) => (segments.all[index + 1]?.baseOffset ?? Infinity) > offset,
    )
    const removed = segments.removeFirst(kept)
    for (const { baseOffset } of removed) snapshots.remove(baseOffset)
    return removed.length
  }

  /**
   * Replaces the consecutive segments `old` by `cleaned`. `old` must not include the active segment. The new segments
   * lack tombstones or transaction markers below `removedUpTo`. If `old` has changed meanwhile, removes the new
   * segments and rejects with SegmentsChangedError.
   */
  async replace(old: readonly Segment[], cleaned: readonly Segment[], removedUpTo: number): Promise<void> {
    const { segments, copies, missing } = this.#options
    const position = segments.all.indexOf(old[0]!)
    const isRun = position >= 0 && old.every((segment, index) => segments.all[position + index] === segment)
    if (!isRun || position + old.length >= segments.all.length || cleaned.length === 0 || !missing.isEmpty) {
      for (const segment of cleaned) segment.remove()
      throw new SegmentsChangedError(
        `${old.length} segments from ${old[0]?.path} on are missing, so they cannot be replaced`,
      )
    }
    return this.#swap(old, cleaned, removedUpTo, () => copies.removedBelow(removedUpTo))
  }

  async #swap(
    old: readonly Segment[],
    cleaned: readonly Segment[],
    removedUpTo: number,
    replaced: () => void,
  ): Promise<void> {
    const { segments, snapshots, flusher, removals, health, directory } = this.#options
    await health.repeatable(directory, async () => {
      for (const segment of cleaned) {
        segment.seal()
        await segment.flush()
      }
      // First make a higher recovery point durable. A cleaned segment may end before the next one begins, and recovery
      // would take that gap for a loss.
      await flusher.flushNow()
    })
    await this.#options.checkpoint()
    removals.raiseTo(removedUpTo)
    await removals.save()
    await segments.replace(old, cleaned, replaced)
    const kept = new Set(cleaned.map(({ baseOffset }) => baseOffset))
    for (const { baseOffset } of old) if (!kept.has(baseOffset)) snapshots.remove(baseOffset)
  }
}

/** The segments to replace were truncated or removed meanwhile. */
export class SegmentsChangedError extends Error {
  override readonly name = 'SegmentsChangedError'
}
