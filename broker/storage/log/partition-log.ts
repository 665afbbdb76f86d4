/**
 * The log of one partition: its segments, leader epochs and producer state. This class owns them and orders all
 * changes:
 *
 *   append   checks and stamps at once (log-appends.ts), then waits for the end of the turn of the event loop (log-writer.ts)
 *   logEndOffset  moves with the write, so readers see only what is in the file
 *   flush (log-flusher.ts), truncation and removal (log-bounds.ts)  one at a time in a queue, since they wait for the
 *            disk
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { Backfill } from './backfill.ts'
import { keepTail } from './kept-tail.ts'
import type { EpochEnd, EpochStart, LeaderEpochs } from './leader-epochs.ts'
import { LogAppends } from './log-appends.ts'
import { LogBounds } from './log-bounds.ts'
import { LogCopies } from './log-copies.ts'
import { mustBeIntact, readChecked, readOrLeaveChecked } from './checked-reads.ts'
import { DamagedLogError } from './checked-search.ts'
import { IndexRepairs } from './index-repairs.ts'
import { isInPlace } from './damage.ts'
import type { Journal } from './journal.ts'
import { LogFlusher } from './log-flusher.ts'
import {
  abortedTransactionsIn,
  NO_RECORDS,
  readAhead,
  type LeftRecords,
  readBatches,
  type ReadOptions,
  readOrLeaveBatches,
  sizeOfBatches,
  type ReadResult,
  segmentFor,
} from './log-reader.ts'
import { LogSegments } from './log-segments.ts'
import { LogWriter } from './log-writer.ts'
import { withFilesPutBack } from './lost-start.ts'
import { MissingRanges } from './missing-ranges.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import type { ProducerSnapshots } from './producer-snapshots.ts'
import type { ProducerAppend, ProducerState } from './producer-state.ts'
import { beginLog, type Evidence, loadProducers, type RecoveredLog, recoverLog } from './recovery.ts'
import { RemovalCheckpoint } from './removal-checkpoint.ts'
import { RemovedFiles } from './removed-files.ts'
import { DATA_KEYS_FILE, NO_SEALING, type Sealing, type SealingOf } from './sealing.ts'
import {
  DamagedIndexError,
  enlarged,
  type SegmentLimits,
  segmentLimits,
  Segment,
} from '../segment/segment.ts'
import { type TieredPast, TieredStart } from './tiered-start.ts'
import { findByTimestamp, findMaxTimestamp, type FoundRecord, largestTimestamp } from './timestamp-search.ts'
import type { AbortedTransaction } from '../segment/transaction-index.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import { whenInMemory } from '../cold-reads.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import { type Files, replaceFile } from '../files.ts'
import type { RecentBatches } from './recent-batches.ts'
import { type Outcome, promised } from '../../../common/runtime/outcome.ts'
import { SerialQueue } from '../../../common/runtime/queue.ts'
import { LAST_RATIO, type StateLimits } from '../../config/state-limits.ts'
import { LogGuard } from './log-guard.ts'
import { LogProducers } from './log-producers.ts'
import type { PoolMember, ProducerPool } from './producer-pool.ts'

const MANY_SEGMENTS = 100
const MAX_QUEUED_REWRITES = 10

/** The options for opening a partition's log. */
export interface PartitionLogOptions {
  readonly topic: string
  readonly partition: number
  /** 22 characters of base64url. */
  readonly topicId: string
  /** The directory of this partition. It must exist. */
  readonly directory: string
  readonly topicConfig: TopicConfig
  /** Returns the current `producer.id.expiration.ms`. */
  readonly producerExpirationMs: () => number
  readonly files: Files
  readonly health: DirectoryHealth
  readonly journal: Journal
  /** The log's batches in the journal that the last process has left. Only recovery calls this. */
  readonly journaled: () => readonly Buffer[]
  /** The volume has lost writes, even if the machine has not restarted. With `isLoss`, the log lacks records that it had. */
  readonly onRestore: (isLoss: boolean) => void
  /** Shared by all logs of the broker. */
  readonly recent: RecentBatches
  readonly stateLimits?: StateLimits | undefined
  /** Hears by how many the closed segments of the open log change. */
  readonly onSegments?: (change: number) => void
  /** Bounds the producer state. Without it, producers only expire. */
  readonly producerPool?: ProducerPool | undefined
  readonly sealingOf?: SealingOf | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Returns a number from 0 to 1. */
  readonly random: () => number
  /** From the checkpoints of the log directory, like the next two. 0 if they have no entry. */
  readonly recoveryPoint: number
  readonly logStartOffset: number
  readonly compactedUpTo: number
  readonly stoppedCleanly: boolean
  /** Makes the folder and its `partition.metadata` again, after somebody has removed them. */
  readonly restoreFolder?: () => Promise<void>
  readonly evidence?: Evidence | undefined
  /** Whether the log is being created. A full disk then only refuses it. A log with records must not seem lost. */
  readonly isNew?: boolean | undefined
  /** Makes the recovery points, start offsets and compaction ends of the log directory durable. */
  readonly checkpoint: () => Promise<void>
}

/** The result of an append to a partition's log. */
export interface AppendInfo {
  readonly baseOffset: number
  readonly lastOffset: number
  /** -1 if the records keep the timestamps of the producer. */
  readonly logAppendTimeMs: number
  readonly logStartOffset: number
  /** The producer has sent this batch before. The offsets are those of the first time. */
  readonly duplicate: boolean
  readonly sizeBytes: number
  /** Only for copied batches, whose offsets may have gaps. */
  readonly recordCount?: number
}

export interface AppendOutcome extends Outcome<AppendInfo> {
  /** Called if the batch is in the file, and the append now waits for the disk. */
  syncing?(info: AppendInfo): void
}

export class PartitionLog {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  readonly directory: string
  readonly producers: LogProducers
  /** The replicas that fetch this log from this broker, its leader. */
  readonly copies: LogCopies
  readonly sealing: Sealing
  /** Leader epochs of intact batches that the checkpoint lacks, as after a restore of the quorum. */
  readonly acceptedEpochs = new Set<number>()
  readonly missing = new MissingRanges()
  readonly backfill: Backfill
  readonly removedFiles: RemovedFiles
  /** The tasks that write `.cleaned` segments. The next start could not tell the files of two apart. */
  readonly rewrites = new SerialQueue(MAX_QUEUED_REWRITES)
  /** The log ended here before its last records were removed or damaged. It is 0 once a follower has copied them again. */
  formerEnd: number
  /** The quorum or a machine may have gone back, so the leader may have other records in the same epochs. */
  mayShareEpochs = false
  /** The log was opened without the leader epochs of its missing records. */
  readonly hasLostEpochs: boolean
  readonly #options: PartitionLogOptions
  readonly #epochs: LeaderEpochs
  readonly #snapshots: ProducerSnapshots
  readonly #removals: RemovalCheckpoint
  readonly #segments: LogSegments
  readonly #writer: LogWriter
  readonly #flusher: LogFlusher
  readonly #bounds: LogBounds
  readonly #guard: LogGuard
  readonly #appends: LogAppends
  /** The log was opened without its `tiered-start-checkpoint`, so its start may be too low. */
  readonly hasLostStart: boolean
  #topicConfig: TopicConfig
  #limits: SegmentLimits
  #highWatermark = 0
  /** No checkpoint has a higher one. */
  #highestWatermark: number
  #startMoved: (() => void) | undefined
  #compactedUpTo: number
  #dataKeys: string | undefined
  readonly indexRepairs: IndexRepairs
  /** The copy of this log in another log directory, while it can continue (see `goesOnIn`). */
  #copy: PartitionLog | undefined

  /** Opens the log in the directory, and recovers it if necessary. An empty directory becomes an empty log. */
  static async open(options: PartitionLogOptions): Promise<PartitionLog> {
    const pool = options.producerPool?.join(options.topic)
    try {
      const log = new PartitionLog(await recoverLog(withFilesPutBack(options)), pool)
      if (log.hasLostStart) await log.#bounds.saveTieredStart()
      await log.#flusher.flushNow()
      log.#segments.reportTo(options.onSegments)
      return log
    } catch (error) {
      pool?.leave()
      const { health, directory, isNew = false } = options
      throw isNew ? health.failedWrite(directory, error) : health.failure(directory, error)
    }
  }

  private constructor(recovery: RecoveredLog, pool: PoolMember | undefined) {
    const { options, epochs, snapshots } = recovery
    const { topicConfig, files, directory, clock, checkpoint } = options
    this.#options = options
    this.#guard = new LogGuard(options.health, options.directory)
    this.topic = options.topic
    this.partition = options.partition
    this.topicId = options.topicId
    this.directory = directory
    this.#topicConfig = topicConfig
    this.#limits = segmentLimits(topicConfig)
    this.#epochs = epochs
    this.#snapshots = snapshots
    this.copies = new LogCopies(clock)
    this.#dataKeys = files.readFile(`${directory}/${DATA_KEYS_FILE}`)?.toString()
    this.sealing = options.sealingOf?.(this, this.#dataKeys) ?? NO_SEALING
    const deleteDelayMs = (): number => this.#topicConfig.get('file.delete.delay.ms')
    this.#segments = new LogSegments({ ...options, deleteDelayMs }, recovery.found.segments)
    const parts = { epochs, snapshots, tiered: new TieredStart(files, directory), missing: this.missing }
    const begun = beginLog(recovery, { ...parts, segments: this.#segments }, this.mayBeTiered)
    this.formerEnd = recovery.found.formerEnd
    this.hasLostEpochs = recovery.hasLostEpochs
    this.#highestWatermark = options.evidence?.endOffset ?? 0
    this.hasLostStart = begun.hasLostStart
    this.#compactedUpTo = begun.compactedUpTo
    const { endOffset } = this.#segments.active
    const compactedUpTo = Math.min(options.compactedUpTo, endOffset)
    this.#removals = new RemovalCheckpoint({ ...options, compactedUpTo })
    this.producers = new LogProducers({
      pool,
      state: () => this.#writer.producers,
      clock,
      expirationMs: options.producerExpirationMs,
    })
    this.#writer = new LogWriter(
      {
        ...options,
        ...parts,
        segments: this.#segments,
        limits: () => this.#rollLimits,
        mustBeUsable: () => this.#guard.mustBeUsable(),
        loadProducers: () => this.#loadProducers(),
        onRoll: () => this.#flusher.flushInBackground(),
        onUndo: () => this.#flusher.noteCut(),
      },
      endOffset,
      this.#loadProducers(),
    )
    const exclusive = (task: () => Promise<void>): Promise<void> => this.#guard.exclusive(task)
    const tail = { ...options, ...parts, segments: this.#segments, writer: this.#writer }
    const highWatermark = (): number => this.#highWatermark
    this.#flusher = new LogFlusher({ ...tail, exclusive, highWatermark }, begun.recoveryPoint)
    this.indexRepairs = new IndexRepairs(this, { ...tail, guard: this.#guard })
    const bounds = {
      ...tail,
      flusher: this.#flusher,
      removals: this.#removals,
      copies: this.copies,
      loadProducers: () => this.#loadProducers(),
      checkpoint,
      startMoved: () => this.#startMoved?.(),
    }
    this.#bounds = new LogBounds(bounds, begun.startOffset)
    const all = Object.assign(bounds, { guard: this.#guard, bounds: this.#bounds })
    this.#appends = new LogAppends(this, all)
    this.backfill = new Backfill(this, all)
    this.removedFiles = new RemovedFiles(this, all)
  }

  /** Builds the producer state again, from the snapshot at the start of the active segment. */
  reloadProducers(): Promise<void> {
    return this.#guard.exclusive(async () => {
      await this.#readAheadOfCut(this.logEndOffset)
      this.#writer.write()
      this.#snapshots.removeAfter(this.#segments.active.baseOffset)
      this.#writer.restartAt(this.logEndOffset, this.#loadProducers())
    })
  }

  #loadProducers(): ProducerState {
    const { all, active } = this.#segments
    const state = loadProducers(all, this.#snapshots, active.endOffset, this.producers.changed)
    this.producers.changed(state)
    state.highWatermarkMoved(this.#highWatermark)
    return state
  }

  get logStartOffset(): number {
    return this.#bounds.logStartOffset
  }

  /** The records from the log start offset up to this one are only in the bucket. */
  get localStartOffset(): number {
    return this.#bounds.localStartOffset
  }

  /** If so, its first segment says nothing about the log start offset. */
  get mayBeTiered(): boolean {
    return (
      this.#topicConfig.get('remote.storage.enable') ||
      this.#topicConfig.get('remote.log.download.on.disable')
    )
  }

  get hasTieredRecords(): boolean {
    return this.logStartOffset < this.localStartOffset
  }

  /** Calls `listener` whenever the log start offset changes. Replaces the previous listener. */
  onStartMoved(listener: (() => void) | undefined): void {
    this.#startMoved = listener
  }

  /** One past the last record in the file. */
  get logEndOffset(): number {
    return this.#writer.logEndOffset
  }

  /** All in-sync replicas have the records before this offset. 0 until the partition sets it. */
  get highWatermark(): number {
    return this.#highWatermark
  }

  get recoveryPoint(): number {
    return this.#flusher.recoveryPoint
  }

  /** The records before this offset survive a power cut. */
  get durableOffset(): number {
    return this.#flusher.durableOffset
  }

  /** The end of the records that this replica may confirm. With `flush.messages=1` they must be durable. */
  get confirmableOffset(): number {
    return this.#topicConfig.isSynced ? this.durableOffset : this.logEndOffset
  }

  /** -1 if no epoch is known. */
  get latestEpoch(): number {
    return this.#epochs.latest
  }

  /** Size of all batches on disk. */
  get sizeBytes(): number {
    return this.#segments.sizeBytes
  }

  /** The base offset of the first segment. A higher log start offset has to be in the checkpoint. */
  get firstSegmentOffset(): number {
    return this.#segments.all[0]!.baseOffset
  }

  get topicConfig(): TopicConfig {
    return this.#topicConfig
  }

  get limits(): SegmentLimits {
    return this.#limits
  }

  /** A follower cannot refuse records. So a broker with too many segments makes large segments instead. */
  get #rollLimits(): SegmentLimits {
    const limit = this.#segments.all.length >= MANY_SEGMENTS ? 1 : LAST_RATIO
    return (this.#options.stateLimits?.ratio('segments') ?? 0) < limit ? this.#limits : enlarged(this.#limits)
  }

  updateConfig(topicConfig: TopicConfig): void {
    const isSyncedNow = topicConfig.get('flush.messages') < this.#topicConfig.get('flush.messages')
    if (isSyncedNow && this.durableOffset < this.logEndOffset) this.#flusher.flushInBackground()
    this.#topicConfig = topicConfig
    this.#limits = segmentLimits(topicConfig)
  }

  // Appending: see LogAppends

  beginAppend(records: Buffer, leaderEpoch: number, append: ProducerAppend, outcome: AppendOutcome): void {
    this.#appends.beginAppend(records, leaderEpoch, append, outcome)
  }

  /** Like `beginAppend`, with a promise. */
  appendAsLeader(records: Buffer, leaderEpoch: number, append: ProducerAppend = {}): Promise<AppendInfo> {
    return promised((outcome) => this.beginAppend(records, leaderEpoch, append, outcome))
  }

  appendAsFollower(records: Buffer, writtenMs?: number): Promise<void> {
    return this.#appends.appendAsFollower(records, writtenMs)
  }

  appendCopied(records: Buffer, leaderEpoch: number, state: string, end?: number): Promise<AppendInfo> {
    return this.#appends.appendCopied(records, leaderEpoch, state, end)
  }

  /** When the newest record of the segment with this offset arrived. */
  writtenMsAt(offset: number): number {
    return this.#guard.run(() => segmentFor(this.#segments.all, offset).writtenMs)
  }

  async writeDataKeys(text: string): Promise<void> {
    const { files, health } = this.#options
    const path = `${this.directory}/${DATA_KEYS_FILE}`
    this.#guard.mustBeUsable()
    await this.#guard.exclusive(() =>
      health.repeatable(path, () => replaceFile(files, path, text, { mode: 0o600 })),
    )
    this.#dataKeys = text
  }

  /** The wrapped keys of all sealed batches, as `writeDataKeys` got them. */
  get dataKeys(): string {
    return this.#dataKeys ?? ''
  }

  // Reading

  /**
   * Returns whole batches, beginning with the batch that holds `offset`. All are below `upTo`, and together they have
   * at most `maxBytes`. With `minOneBatch`, returns the first batch even if it is larger.
   *
   * `lend` supplies the buffer for the records, so they are only valid until the buffer is returned. Throws
   * OFFSET_OUT_OF_RANGE or KAFKA_STORAGE_ERROR. Ends before a damaged batch, and throws DamagedLogError at one.
   */
  read(offset: number, maxBytes: number, options: ReadOptions): ReadResult {
    const end = this.#readableTo(offset, options.upTo)
    if (offset >= end) return NO_RECORDS
    const recent = end === this.logEndOffset ? this.#options.recent.find(this, offset, end) : undefined
    if (recent !== undefined && recent.sizeBytes <= maxBytes) {
      return { records: recent.bytes, sizeBytes: recent.sizeBytes }
    }
    const { minOneBatch, lend } = options
    const bounds = { offset, end, maxBytes, minOneBatch, lend }
    try {
      if (!this.#segments.active.isFresh(offset)) return this.checking(() => readChecked(this, bounds))
    } catch (error) {
      if (!(error instanceof DamagedLogError) || options.acceptsDamage !== true) throw error
    }
    return this.#guard.run(() => readBatches(this.#segments.all, bounds))
  }

  /**
   * Like `read`, but large results stay in the log and are read while the response is sent. That later read throws
   * OFFSET_OUT_OF_RANGE if the log was truncated, compacted or moved meanwhile, or KAFKA_STORAGE_ERROR.
   */
  readOrLeave(offset: number, maxBytes: number, options: ReadOptions): ReadResult | LeftRecords {
    const end = this.#readableTo(offset, options.upTo)
    if (offset >= end) return NO_RECORDS
    const { minOneBatch, lend } = options
    const bounds = { offset, end, maxBytes, minOneBatch, lend }
    const { all, active } = this.#segments
    const { records, sizeBytes } = this.checking(() =>
      active.isFresh(offset) ? readOrLeaveBatches(all, bounds) : readOrLeaveChecked(this, bounds),
    )
    if (Buffer.isBuffer(records)) return { records, sizeBytes }
    const later = <T>(use: () => T): T => {
      this.#guard.mustBeUsable()
      return this.#guard.run(use)
    }
    return {
      sizeBytes,
      records: {
        ...records,
        load: (from, bytes) => later(() => records.load(from, bytes)),
        read: (target, from) => later(() => records.read(target, from)),
        placeOf: (from) => later(() => records.placeOf(from)),
      },
    }
  }

  /** Loads from disk into memory what `read` needs. Returns undefined if that is not necessary. */
  readAhead(offset: number, maxBytes: number): Promise<void> | undefined {
    if (offset >= this.logEndOffset || offset < this.localStartOffset || !this.isUsable) return undefined
    return readAhead(this.#segments.all, offset, maxBytes, () => this.#guard.mustBeUsable())
  }

  /** Returns how many bytes `read` would find without a limit. Throws the same errors. */
  readableBytes(offset: number, upTo: number): number {
    const end = this.#readableTo(offset, upTo)
    return offset >= end ? 0 : this.#guard.run(() => sizeOfBatches(this.#segments.all, offset, end))
  }

  #readableTo(offset: number, upTo: number): number {
    this.#guard.mustBeUsable()
    this.missing.mustHave(offset)
    if (offset >= this.localStartOffset && offset <= this.logEndOffset)
      return Math.min(upTo, this.logEndOffset)
    throw new KafkaError(
      'OFFSET_OUT_OF_RANGE',
      `${this.topic}-${this.partition}: offset ${offset}; the log has ${this.localStartOffset} to ${this.logEndOffset}`,
    )
  }

  /** Returns the first record below `upTo` with this timestamp or a later one. */
  offsetForTimestamp(timestampMs: number, upTo: number): FoundRecord | undefined {
    this.#guard.mustBeUsable()
    const range = { startOffset: this.logStartOffset, endOffset: Math.min(upTo, this.logEndOffset) }
    const found = this.checking(() => findByTimestamp(this, timestampMs, range))
    // Missing records right before it may be late enough, too.
    this.missing.mustHave((found?.offset ?? range.endOffset) - 1)
    return found
  }

  /** Returns the first record with the largest timestamp, or undefined if the log is empty. */
  maxTimestampOffset(): FoundRecord | undefined {
    this.#guard.mustBeUsable()
    const range = { startOffset: this.logStartOffset, endOffset: this.logEndOffset }
    return this.checking(() => findMaxTimestamp(this, range))
  }

  /** -1 if no record on disk has a timestamp. */
  maxLocalTimestamp(): number {
    this.#guard.mustBeUsable()
    return this.#guard.run(() => largestTimestamp(this, this.logStartOffset))
  }

  // Damage

  /** The entry of `log.dirs` that holds the log. */
  get logDirectory(): string {
    return this.#options.health.path
  }

  /** Has the batches from `offset` on checked, and repaired if they are damaged. */
  suspectDamage(offset: number): void {
    this.#options.health.onDamage(this.topic, this.partition, Math.max(offset, this.logStartOffset))
  }

  /** Throws DamagedLogError if a batch with these offsets is damaged, as far as one read gets. */
  mustBeIntact(from: number, to: number): void {
    this.checking(() => mustBeIntact(this, from, to))
  }

  /** Runs `read`, and starts the repair of the damage that it throws. */
  checking<T>(read: () => T): T {
    try {
      return this.#guard.run(read)
    } catch (error) {
      if (error instanceof DamagedLogError) this.suspectDamage(error.offset)
      if (error instanceof DamagedIndexError) void this.indexRepairs.rebuildForReader(error.segment)
      throw error
    }
  }

  /** Reports a problem of a segment that the broker cannot repair. */
  reportSegment(segment: Segment, problem: string): void {
    this.#options.health.onSegmentDamage(this.topic, this.partition, segment.path, problem)
  }

  // Producers and transactions

  /** All in-sync replicas have the records before `offset`. Transaction markers before it are final. */
  updateHighWatermark(offset: number): void {
    this.#highWatermark = offset
    this.#highestWatermark = Math.max(this.#highestWatermark, offset)
    this.#options.recent.replicated(this, offset)
    this.#writer.producers.highWatermarkMoved(offset)
  }

  /** The start of the earliest transaction that is open, or whose marker is not below the high watermark yet. */
  get firstUnstableOffset(): number | undefined {
    const first = this.#writer.producers.firstUnstableOffset
    return first === undefined ? undefined : Math.max(first, this.logStartOffset)
  }

  /** The end for read_committed consumers: the high watermark, or the start of an earlier undecided transaction. */
  get lastStableOffset(): number {
    return Math.min(this.#highWatermark, this.firstUnstableOffset ?? Infinity)
  }

  /** Returns the aborted transactions with records from `from` on and below `upTo`, in the order of their markers. */
  abortedTransactions(from: number, upTo: number): AbortedTransaction[] {
    this.#guard.mustBeUsable()
    return this.checking(() => abortedTransactionsIn(this.#segments.all, from, upTo, this.indexRepairs))
  }

  // Leader epochs

  get epochs(): readonly EpochStart[] {
    return this.#epochs.all
  }

  /**
   * Returns the end of `epoch`, or of the largest known epoch before it. Returns (-1, -1) if that is not known
   * (KIP-279).
   */
  endOffsetForEpoch(epoch: number): EpochEnd {
    return this.#epochs.endOf(epoch, this.logEndOffset)
  }

  /** For readers that find a gap before a batch: compaction leaves gaps, but so does a damaged offset. */
  isInPlace(offset: number): boolean {
    return this.#guard.run(() => isInPlace(this, offset))
  }

  /** Returns the epoch of the record at `offset`, or -1 if it is not known. */
  epochAt(offset: number): number {
    return this.#epochs.epochAt(offset)
  }

  /** Takes those epochs of the bucket that begin in missing records, if the log has lost them. */
  restoreEpochs(epochs: readonly EpochStart[]): void {
    if (this.hasLostEpochs)
      this.#epochs.merge(epochs.filter(({ startOffset }) => this.missing.at(startOffset)))
  }

  /** A leader with this epoch begins to write at `startOffset`. */
  assignEpoch(epoch: number, startOffset: number): void {
    this.#epochs.assign(epoch, startOffset)
    this.#removals.lowerTo(startOffset)
    this.copies.forgetAll()
  }

  // Flushing, truncation, segments

  /** Makes everything that was appended so far survive a crash of the machine. */
  flush(): Promise<void> {
    return this.#flusher.flush()
  }

  /** Raises the durable offset to the log end. Cheaper than `flush`, because many logs share one sync. */
  sync(): Promise<void> {
    return this.#flusher.sync()
  }

  /**
   * Removes all records from `offset` on. If `offset` is inside a batch, the whole batch goes, so the log may end
   * before `offset`.
   */
  truncateTo(offset: number): Promise<void> {
    return this.#cut(async () => {
      if (offset > this.logStartOffset && offset < this.logEndOffset) await this.#readAheadOfCut(offset)
      await this.#bounds
        .truncateTo(offset, this.#highestWatermark)
        .finally(() => this.#removals.lowerTo(this.logEndOffset))
    })
  }

  /** Copies the records from `offset` on to files that the broker does not read. Resolves to their paths. */
  keepTail(offset: number): Promise<string[]> {
    return this.#guard.exclusive(() =>
      keepTail(this.#options.files, this.directory, this.#segments.all, offset),
    )
  }

  /** A truncation builds the producer state again, from the start of the segment that it leaves active. */
  async #readAheadOfCut(offset: number): Promise<void> {
    const segment = this.#segments.all.findLast(({ baseOffset }) => baseOffset < offset)
    const touch = (): void => {
      segment?.indexesMustBeInMemory()
      segment?.mustBeInMemory(0, segment.positionOf(offset))
    }
    await this.#snapshots.readAhead(offset)
    await whenInMemory(touch, () => this.#guard.mustBeUsable())
  }

  /** See `LogBounds.skipTo`. */
  skipTo(offset: number, epoch: number, isProven: boolean): Promise<void> {
    return this.#guard.exclusive(async () => this.#bounds.skipTo(offset, epoch, isProven))
  }

  /** Removes all records. The next record gets `offset`. */
  truncateFullyAndStartAt(offset: number): Promise<void> {
    return this.#cut(() => this.#bounds.restartAt(offset))
  }

  /** Removes all records. The log then has the tiered records of `past`, and goes on after them. */
  async startAfter(past: TieredPast): Promise<void> {
    const keys = new Set([...this.dataKeys.split('\n'), ...past.dataKeys.split('\n')].filter(Boolean))
    if (keys.size > 0) await this.writeDataKeys(`${[...keys].sort().join('\n')}\n`)
    await this.#cut(() => this.#bounds.startAfter(past))
    this.updateHighWatermark(past.localStartOffset)
  }

  /** Removes all records of `copy`, and makes it begin where this log begins on disk. */
  restartCopy(copy: PartitionLog): Promise<void> {
    const { logStartOffset, localStartOffset, epochs, dataKeys } = this
    if (!this.hasTieredRecords) return copy.truncateFullyAndStartAt(logStartOffset)
    const snapshot = encodeSnapshot(
      this.#guard.run(() => loadProducers([], this.#snapshots, localStartOffset)),
    )
    return copy.startAfter({ logStartOffset, localStartOffset, epochs, dataKeys, snapshot })
  }

  /** The records may be gone even if the task fails, because a full disk can refuse a checkpoint afterwards. */
  #cut(task: () => Promise<void>): Promise<void> {
    return this.#guard.exclusive(() =>
      task().finally(() => {
        this.#options.recent.forget(this)
        this.#compactedUpTo = Math.min(this.#compactedUpTo, this.logEndOffset)
        if (this.sizeBytes === 0) this.#copy = undefined
        this.updateHighWatermark(Math.min(this.#highWatermark, this.logEndOffset))
      }),
    )
  }

  /** Makes the records before `offset` unreadable, and removes the segments that hold no others. */
  raiseLogStartOffset(offset: number): Promise<void> {
    return this.#guard.exclusive(() => this.#bounds.raiseStartTo(offset))
  }

  /**
   * Keeps the segments with records from `offset` on for the backup, even after retention or DeleteRecords has made
   * them unreadable. Infinity keeps none. `removeReleasedSegments` or the next check of retention removes the others.
   */
  keepSegmentsFrom(offset: number): void {
    this.#bounds.keptFrom = offset
  }

  async removeReleasedSegments(): Promise<void> {
    const firstEnd = this.#segments.all[1]?.baseOffset ?? Infinity
    if (this.isUsable && firstEnd <= Math.min(this.logStartOffset, this.#bounds.keptFrom))
      await this.#guard.exclusive(() =>
        this.#bounds.removeSegmentsBefore(this.logStartOffset, 'before the log start offset'),
      )
  }

  /** The segments, oldest first. The last one is active. */
  segments(): readonly Segment[] {
    return this.#segments.all
  }

  get closedSegments(): number {
    return this.#segments.all.length - 1
  }

  /** Closes the active segment if it is older than `segment.ms`. Resolves to whether it was. */
  rollIfDue(nowMs: number): Promise<boolean> {
    return this.#guard.exclusive(async () => {
      this.#writer.write()
      if (!this.#segments.active.isDue(nowMs, this.#rollLimits)) return false
      this.#writer.roll()
      return true
    })
  }

  /** Closes the active segment if it has records, and ends at `offset`. */
  rollAt(offset: number): Promise<void> {
    return this.#guard.exclusive(async () => {
      this.#writer.write()
      if (offset === this.logEndOffset && this.#segments.active.sizeBytes > 0) this.#writer.roll()
    })
  }

  /** Raises the local start offset to `kept`. The bucket must have the records before `uploadedEnd`, and all later ones before `kept` must be missing. */
  removeLocallyBefore(kept: Segment, uploadedEnd?: number): Promise<void> {
    return this.#guard.exclusive(() => this.#bounds.removeLocallyBefore(kept, uploadedEnd))
  }

  /** Puts a segment from `newCleanedSegment` before `next`. `snapshot` has the producers at its start. */
  prepend(segment: Segment, next: Segment, snapshot?: Buffer): Promise<void> {
    return this.#guard.exclusive(() => this.#bounds.prepend(segment, next, snapshot))
  }

  /** The free space that the disk can give away, and still stay well above its reserve. */
  get spareBytes(): number {
    const { usableBytes = Infinity, reserveBytes = 0 } = this.#options.health.space ?? {}
    return usableBytes - 2 * reserveBytes
  }

  /**
   * Raises the log start offset and removes the segments before it. Also removes the active segment if `offset` is
   * the end of the log. Resolves to the number of removed segments. Their files are removed after
   * `file.delete.delay.ms`.
   */
  removeSegmentsBefore(offset: number, reason: string): Promise<number> {
    return this.#guard.exclusive(() => this.#bounds.removeSegmentsBefore(offset, reason))
  }

  /** Creates an empty segment for `replaceSegments`. Readers do not see it. */
  newCleanedSegment(baseOffset: number): Segment {
    this.#guard.mustBeUsable()
    try {
      return this.#segments.newCleaned(baseOffset)
    } catch (error) {
      throw this.#options.health.failedWrite(this.directory, error)
    }
  }

  /**
   * Replaces the consecutive segments `old` by `cleaned`, which come from `newCleanedSegment`. `old` must not include
   * the active segment. After a crash, the log has either the old or the new segments. The new ones lack tombstones
   * or transaction markers below `removedUpTo`.
   *
   * If `old` has changed meanwhile, removes the new segments and rejects with SegmentsChangedError.
   */
  replaceSegments(old: readonly Segment[], cleaned: readonly Segment[], removedUpTo = 0): Promise<void> {
    return this.#guard.exclusive(() => this.#bounds.replace(old, cleaned, removedUpTo))
  }

  /** Compaction has removed tombstones or transaction markers below this offset. 0 if it has removed none. */
  get removedUpTo(): number {
    return this.#removals.offset
  }

  /**
   * Whether `copy`, an unfinished copy in another log directory, may continue. If it has not reached `removedUpTo`,
   * it may only continue if it could before and this log was not emptied since. Otherwise it may have records whose
   * tombstones are gone, and must start again.
   */
  goesOnIn(copy: PartitionLog): boolean {
    if (copy.sizeBytes === 0 || copy.logEndOffset >= this.removedUpTo) this.#copy = copy
    return this.#copy === copy
  }

  /** Call this before copying records that lack tombstones or markers below `offset`. Resolves when that is on disk. */
  async lacksRemoved(offset: number): Promise<void> {
    this.#removals.raiseTo(offset)
    if (!this.#removals.isSaved) await this.#guard.exclusive(() => this.#removals.save())
  }

  /**
   * Everything before this offset was compacted. 0 if nothing was. Records that were written again after a truncation
   * do not count.
   */
  get compactedUpTo(): number {
    return this.#compactedUpTo
  }

  /** Resolves when the new value is on disk. */
  async markCompacted(upTo: number): Promise<void> {
    this.#compactedUpTo = Math.min(upTo, this.logEndOffset)
    await this.#options.checkpoint()
  }

  // Closing

  /** False if the log is closed or its directory is offline. */
  get isUsable(): boolean {
    return !this.#guard.isClosed && this.#options.health.isOnline
  }

  /**
   * Returns what to throw after `error` occurred while a file of the log was in use. An unexpected error takes the
   * directory offline.
   */
  failure(error: unknown): Error {
    return this.#options.health.failure(this.directory, error)
  }

  /** Flushes the log, writes a producer snapshot at its end, and closes the files. */
  async close(): Promise<void> {
    if (this.#guard.isClosed) return
    await this.#guard
      .exclusive(() => this.#options.health.repeatable(this.directory, () => this.#writeAll()))
      .finally(() => this.abandon())
  }

  async #writeAll(): Promise<void> {
    this.#writer.write()
    this.#segments.active.seal()
    this.#snapshots.write(this.logEndOffset, encodeSnapshot(this.#writer.producers))
    await this.#flusher.flushNow()
  }

  /** Closes the files without writing anything, because the log was deleted or has failed. */
  abandon(): void {
    if (this.#guard.isClosed) return
    this.#guard.isClosed = true
    this.#options.recent.forget(this)
    this.producers.close()
    this.#flusher.stop()
    this.#segments.close()
  }

  /** Opens the segments of an abandoned log, whose directory was renamed, for reading. The caller closes them. */
  remainsIn(directory: string): Segment[] {
    const { files } = this.#options
    return this.#segments.all.map(({ baseOffset }) => Segment.open({ files, directory, baseOffset }))
  }

  /** Accepts no more tasks. Resolves when the queued ones have ended and the staged batches are written. */
  async settle(): Promise<void> {
    await this.#guard.settle()
    this.#writer.write()
  }
}
