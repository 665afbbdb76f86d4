/** Keeps one partition in the bucket, for one leadership. Only records below the high watermark go up. */
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { TopicImage } from '../metadata/image.ts'
import { isCompacted } from '../storage/cleaner/log-cleaner.ts'
import { whenInMemory } from '../storage/cold-reads.ts'
import { offsetFileName } from '../storage/file-names.ts'
import type { Files } from '../storage/files.ts'
import { Backlog } from './backlog.ts'
import type { ByteRate } from '../../common/runtime/byte-rate.ts'
import type { Chore, ChoreOptions } from './chore.ts'
import { Claim, type Claimant } from './claim.ts'
import { isLeftOut, keepDeleted } from './kept-records.ts'
import { isWithoutBackup } from './left-out.ts'
import { segmentKey } from './layout.ts'
import { emptyAt, forkOf, withEpochs, withSegment, withStart } from './manifest-changes.ts'
import type { Manifest, TopicDescription } from './manifest.ts'
import { BucketError } from './object-store.ts'
import { DamagedBatchError, SegmentReading } from './segment-reading.ts'
import {
  asWrittenFrom,
  isErasureDue,
  isNewCopyDue,
  MIN_SEGMENT_BYTES,
  nextUpload,
  type Source,
  type Upload,
  uploadFrom,
} from './upload-plan.ts'
import { inheritedSettings } from './given-settings.ts'
import { continued, emptied, fitted, reachingBack } from './fit-manifest.ts'
import {
  asNewEdition,
  editionOf,
  MAX_SET_ASIDE,
  withFormerKeys,
  withinGrace,
  withinLimit,
  withRemoved,
} from './grace.ts'
import { REPAIR_MS, uploadAround } from './lasting-damage.ts'
import { EMPTY, type Position } from './points/restore-point.ts'
import { forkByBytes } from './same-bytes.ts'

/** A new claim compares the manifest with the objects. */
const CLAIM_LASTS_MS = 24 * 3_600_000
/** How long a follower waits for the upload of deleted records that it lacks. */
const HOLD_BACK_MS = 10_000
/** The ids under which compaction knows the bucket's copies. It keeps the tombstones that they still need. */
const [PRESENT_COPY, NEW_COPY] = [-10, -11]

export interface PartitionBackupOptions extends ChoreOptions {
  readonly leaderEpoch: number
  readonly files: Files
  readonly source: () => Source
  readonly topic: () => TopicImage
  /** The topic is deleted, and these are its last uploads. */
  readonly isFinal: boolean
  readonly totals: { uploadedBytes: number; missedRecords: number }
  /** Limits the uploads of tiered topics. */
  readonly tieredRate?: ByteRate
  readonly onDamage: (offset: number) => void
}

export class PartitionBackup implements Chore {
  readonly name: string
  readonly #options: PartitionBackupOptions
  readonly #claimant: Claimant
  readonly #backlog = new Backlog()
  readonly #startedMs: number
  /** When followers were held back, without a long pause in between. */
  readonly #held = { firstMs: 0, lastMs: -Infinity }
  #claim: Claim | undefined
  #claimEndsMs = 0
  /** A copy of the compacted log that replaces all segments at once, when it is complete. */
  #newCopy: Manifest | undefined
  /** The records before this offset must not wait for the interval. */
  #urgentEnd = 0
  #lastLook: readonly unknown[] = []
  /** Compaction has removed the batch that would show whether the bucket has this log's history. A new copy settles that. */
  #isInDoubt = false
  #wasLeftOut = false
  #isPurged = false
  /** Erasure makes one new copy in an interval, and one after each claim. */
  #erasesFromMs = 0
  #damage: { readonly offset: number; readonly sinceMs: number } | undefined

  constructor(options: PartitionBackupOptions) {
    this.#options = options
    const { topic, topicId, partition } = options.source().log
    this.name = `${topic}-${partition}`
    this.#claimant = { topicId, partition, clusterId: options.clusterId, leaderEpoch: options.leaderEpoch }
    // Nobody knows how long these records have waited at the former leader.
    this.hurry(false)
    this.#startedMs = options.clock.monotonicMs()
    this.#keepDeleted()
  }

  /** What this leader wrote last. It has only records of this leader's log. */
  get manifest(): Manifest | undefined {
    return this.#claim?.manifest
  }

  /** Whether the bucket needs nothing more of this deleted topic. */
  get isFinished(): boolean {
    return this.#isPurged || this.manifest?.state === 'final'
  }

  /** Where the log stands now. Undefined until this leader knows the history that the bucket has. */
  get position(): Position | undefined {
    if (this.#isLeftOut) return EMPTY
    const { log } = this.#options.source()
    const { logStartOffset: start, logEndOffset: end } = log
    if (start === end) return [start, end, -1, 0]
    if (this.manifest === undefined || this.#isInDoubt || this.#wasLeftOut) return undefined
    return [start, end, log.epochAt(end - 1), editionOf(this.manifest).history]
  }

  /** Whether records wait that the last restore point may need. */
  get hasUrgentRecords(): boolean {
    const { highWatermark } = this.#options.source().log
    return !this.#isLeftOut && (this.manifest?.endOffset ?? 0) < Math.min(this.#urgentEnd, highWatermark)
  }

  get #isLeftOut(): boolean {
    return isLeftOut(this.#options.source().log)
  }

  get waitingSinceMs(): number {
    if (this.#isLeftOut) return Infinity
    const { log } = this.#options.source()
    const uploaded = this.manifest?.endOffset ?? log.logStartOffset
    this.#backlog.update(uploaded, log.highWatermark, this.#options.clock.monotonicMs())
    return this.#backlog.sinceMs
  }

  get #intervalMs(): number {
    return this.#options.config.get('bucket.backup.interval.ms')
  }

  get #waitedIntervals(): number {
    return (this.#options.clock.monotonicMs() - this.waitingSinceMs) / this.#intervalMs
  }

  get #isTailDue(): boolean {
    return this.#waitedIntervals >= 1 || this.hasUrgentRecords
  }

  hurry(thoroughly: boolean): void {
    this.#urgentEnd = this.#options.source().log.logEndOffset
    if (thoroughly) this.#claimEndsMs = 0
    this.#lastLook = []
  }

  /**
   * A follower that begins at the log start never gets the deleted records, and may be the next leader. So they go up
   * at once. Returns whether the follower should wait for that.
   */
  holdsFollowerBack(): boolean {
    const { logStartOffset, firstSegmentOffset } = this.#options.source().log
    if (this.#isLeftOut || Math.max(this.manifest?.endOffset ?? 0, firstSegmentOffset) >= logStartOffset)
      return false
    const nowMs = this.#options.clock.monotonicMs()
    if (nowMs - this.#held.lastMs > HOLD_BACK_MS) this.#held.firstMs = nowMs
    this.#held.lastMs = nowMs
    this.#urgentEnd = Math.max(this.#urgentEnd, logStartOffset)
    return nowMs - this.#held.firstMs < HOLD_BACK_MS
  }

  #keepDeleted(): void {
    const sinceMs = this.manifest === undefined ? this.#startedMs : this.waitingSinceMs
    keepDeleted(this.#options.source().log, this.manifest?.endOffset ?? 0, sinceMs, this.#options)
  }

  look(): boolean {
    this.#keepDeleted()
    const { log, segments } = this.#options.source()
    const { configs, revision } = this.#options.topic()
    const active = segments.at(-1)!
    const before = this.#lastLook
    this.#lastLook = [
      log.logStartOffset,
      log.localStartOffset,
      log.compactedUpTo,
      log.dataKeys,
      log.missing.end,
      this.#isLeftOut,
      configs,
      revision,
      Math.min(active.baseOffset, log.highWatermark),
      Math.floor((8 * active.sizeBytes) / MIN_SEGMENT_BYTES),
      Math.floor(this.#options.clock.monotonicMs() / this.#intervalMs),
    ]
    return this.#isTailDue || this.#lastLook.some((value, index) => value !== before[index])
  }

  async step(): Promise<boolean> {
    if (this.isFinished) return false
    const claim = await this.#claimed()
    const hasUploaded =
      (await this.#advance(claim)) ||
      (await this.#copyAnew(claim)) ||
      (await this.#mend(claim)) ||
      (await this.#addSnapshot(claim))
    const hasGarbage = await claim.sweep()
    if (hasUploaded || hasGarbage) return true
    if (this.#options.isFinal) await claim.commit({ ...claim.manifest, state: 'final' })
    const lost = claim.manifest.segments.find(({ name }) => claim.broken.has(name))
    if (lost === undefined) return false
    this.#claimEndsMs = 0
    throw new BucketError(
      `the bucket lacks a file of ${segmentKey(claim.manifest, lost.name, '')}, with the offsets ${lost.baseOffset} to ${lost.endOffset - 1}`,
    )
  }

  async #claimed(): Promise<Claim> {
    const { store, clock, signal, isFinal } = this.#options
    const lasts = clock.monotonicMs() < this.#claimEndsMs || this.#newCopy !== undefined
    if (this.#claim?.isLost === false && lasts && this.#wasLeftOut === this.#isLeftOut) return this.#claim
    this.#newCopy = undefined
    // If the bucket has lost records, they do not wait a second time.
    this.#urgentEnd = Math.max(this.#urgentEnd, this.manifest?.endOffset ?? 0)
    const isFirst = this.#claim === undefined
    let formerEnd = Infinity
    const fit = (found: Manifest | undefined) => {
      this.#isPurged = isFinal && (found === undefined ? !isFirst : found.state === 'purged')
      if (this.#isPurged) throw new BucketError('this deleted topic was purged before its last upload')
      formerEnd = found === undefined || isWithoutBackup(found.topic) ? Infinity : found.endOffset
      return this.#plan(() => this.#fit(found))
    }
    this.#claimEndsMs = this.#erasesFromMs = 0
    this.#claim = await Claim.take(
      store,
      this.#claimant,
      fit,
      { signal },
      isFinal ? undefined : this.manifest,
    )
    this.#claimEndsMs = clock.monotonicMs() + CLAIM_LASTS_MS
    // This replica may have given up deleted records as a follower.
    this.#noteGap(formerEnd, this.#claim.manifest.endOffset)
    return this.#claim
  }

  #fit(found: Manifest | undefined): Manifest {
    const { clock, logger } = this.#options
    const source = this.#options.source()
    const nowMs = clock.now()
    const former = reachingBack(continued({ ...(found ?? this.#first(nowMs)), ...this.#claimant }), source)
    this.#wasLeftOut = this.#isLeftOut
    if (this.#wasLeftOut) return this.#stamped(emptied(former, nowMs))
    const byEpochs = forkOf(former, source.log)
    const isOwn = former.sequence === this.manifest?.sequence && !this.#isInDoubt
    const { fork, isSure } = isOwn ? { fork: byEpochs, isSure: true } : forkByBytes(former, source, byEpochs)
    this.#mustHaveRecordsAfter(fork)
    const next = fitted(former, source, { fork, isNew: found === undefined, nowMs })
    this.#isInDoubt = !isSure && !source.log.hasTieredRecords
    if (fork < former.endOffset && former.endOffset > source.log.logStartOffset)
      logger.warn(
        { from: fork, to: former.endOffset },
        'the bucket has records that this leader lacks: they are set aside',
      )
    return this.#stamped(next)
  }

  /** Another replica may still have the records that this log lacks, so the bucket must not go on without them. */
  #mustHaveRecordsAfter(endOffset: number): void {
    const { missing } = this.#options.source().log
    if (missing.end > endOffset && !this.#options.isFinal)
      throw new BucketError(
        `the backup waits for records before offset ${missing.end}, whose files were removed`,
      )
  }

  /** The sequence begins with the time, so that no key comes again after somebody has deleted a manifest. */
  #first(nowMs: number): Manifest {
    const times = { sequence: nowMs, updatedMs: nowMs, copiedMs: nowMs }
    const content = {
      startOffset: 0,
      endOffset: 0,
      epochs: [],
      segments: [],
      removedUpTo: 0,
      maxProducerId: -1,
    }
    return {
      ...this.#claimant,
      ...times,
      ...content,
      topic: this.#description(),
      setAside: [],
      state: 'live',
    }
  }

  #description(former?: Manifest): TopicDescription {
    const { name, partitions, configs } = this.#options.topic()
    const { replicas, removingReplicas } = partitions[0]!
    return {
      name,
      partitions: partitions.length,
      replicationFactor: replicas.length - removingReplicas.length,
      configs: Object.fromEntries(configs),
      inherited: inheritedSettings(this.#options.config),
      dataKeys: withFormerKeys(this.#options.source().log.dataKeys, former),
    }
  }

  #stamped(manifest: Manifest): Manifest {
    const { clock, source, signal } = this.#options
    signal.throwIfAborted()
    // The log may have lost its start during an upload.
    const { epochs, localStartOffset } = source().log
    const next = withEpochs(this.#fromLogStart(manifest), epochs)
    return { ...next, localStartOffset, updatedMs: clock.now(), topic: this.#description(manifest) }
  }

  /** The start passes the bucket's end only if the disk no longer has the records there. */
  #fromLogStart(manifest: Manifest): Manifest {
    const { clock, source } = this.#options
    if (this.#wasLeftOut) return manifest
    const { logStartOffset, firstSegmentOffset } = source().log
    const start = Math.min(logStartOffset, Math.max(manifest.endOffset, firstSegmentOffset))
    return withRemoved(manifest, withStart(manifest, start), clock.now())
  }

  async #commit(claim: Claim, next: Manifest): Promise<void> {
    await claim.commit(this.#stamped(next), next.segments)
    this.#noteGap(next.endOffset, claim.manifest.endOffset)
  }

  #noteGap(from: number, upTo: number): void {
    const missed = upTo - from
    if (missed <= 0) return
    this.#options.totals.missedRecords += missed
    this.#options.logger.warn({ from, missed }, 'records were deleted before their upload')
  }

  /** Follows the log's start, its end, and the topic. Resolves to whether the manifest has changed. */
  async #advance(claim: Claim): Promise<boolean> {
    const { totals, logger } = this.#options
    const { manifest } = claim
    const { trimmed, upload } = await this.#plan(() => {
      const rest = this.#trimmed(manifest)
      return { trimmed: rest, upload: this.#nextUpload(rest) }
    })
    const next = upload === undefined ? trimmed : await this.#upload(claim, trimmed, upload)
    const isSameStart =
      this.#wasLeftOut || manifest.localStartOffset === this.#options.source().log.localStartOffset
    const canWait = upload === undefined && next.endOffset === manifest.endOffset && this.#startCanWait
    const isUpToDate = canWait || (next === manifest && isSameStart)
    if (isUpToDate && isDeepStrictEqual(manifest.topic, this.#description(manifest))) return false
    await this.#commit(claim, next)
    const damaged = upload?.afterDamage === undefined ? 0 : upload.afterDamage - upload.from
    if (damaged > 0)
      logger.error({ from: upload!.from, damaged }, 'the backup goes on without damaged records')
    if (upload !== undefined && next.endOffset > (this.#damage?.offset ?? 0)) this.#damage = undefined
    totals.missedRecords += damaged
    this.#noteGap(manifest.endOffset, trimmed.endOffset)
    return true
  }

  /**
   * Streams deletes records all the time. A new start needs no write of its own if an upload follows within the
   * interval. Tiered storage and new copies depend on the start, so they get it at once.
   */
  get #startCanWait(): boolean {
    const { log } = this.#options.source()
    const isPlain = !log.mayBeTiered && !log.hasTieredRecords && !isCompacted(log)
    return isPlain && this.waitingSinceMs < Infinity && !this.#isTailDue
  }

  #nextUpload(manifest: Manifest): Upload | undefined {
    const { source, clock } = this.#options
    if (this.#wasLeftOut || this.#isInDoubt || !this.#goesOn(PRESENT_COPY, manifest)) return undefined
    this.#mustHaveRecordsAfter(manifest.endOffset)
    const upload = nextUpload(manifest, source(), this.#isTailDue)
    const { offset = 0, sinceMs = Infinity } = this.#damage ?? {}
    const isLasting = clock.monotonicMs() - sinceMs >= REPAIR_MS
    return upload && isLasting ? uploadAround(offset, manifest, source()) : upload
  }

  #trimmed(manifest: Manifest): Manifest {
    const { source, clock, config, logger } = this.#options
    const next = this.#fromLogStart(manifest)
    const wanted = withinGrace(next, source().log.topicConfig, config, clock.timeOfDay().surelyMs)
    const setAside = withinLimit(wanted)
    if (setAside.length < wanted.length)
      logger.warn(
        { limit: MAX_SET_ASIDE },
        'too many segments are set aside, so the oldest lose their grace period; choose a longer interval, or a larger segment.bytes',
      )
    return setAside.length === next.setAside.length ? next : { ...next, setAside }
  }

  /** False if compaction has removed a tombstone or marker that this copy lacks. Its older records would come back. */
  #goesOn(copyId: number, { endOffset, segments }: Manifest): boolean {
    const { copies, removedUpTo } = this.#options.source().log
    return copies.goOn(copyId, endOffset, endOffset >= removedUpTo || segments.length === 0)
  }

  /** Uploads one segment of a new copy, if one is necessary. */
  async #copyAnew(claim: Claim): Promise<boolean> {
    const { source, clock } = this.#options
    const { manifest } = claim
    if (this.#newCopy === undefined && !this.#needsNewCopy(claim)) return false
    const { copy, upload } = await this.#plan(() => {
      const { log } = source()
      const begun = this.#newCopy
      if (log.hasTieredRecords || !log.missing.isEmpty) {
        claim.discard(begun?.segments ?? [])
        this.#newCopy = undefined
        throw new Error('records have left the disk during a new copy')
      }
      if (begun === undefined || begun.endOffset < log.logStartOffset || !this.#goesOn(NEW_COPY, begun)) {
        claim.discard(begun?.segments ?? [])
        this.#newCopy = {
          ...emptyAt(manifest, log.logStartOffset, clock.now()),
          compactedUpTo: log.compactedUpTo,
        }
        this.#goesOn(NEW_COPY, this.#newCopy)
      }
      const { endOffset } = this.#newCopy!
      // Compaction may have removed a record because of any later one outside of the active segment.
      const goal = Math.min(log.highWatermark, Math.max(manifest.endOffset, asWrittenFrom(source())))
      return {
        copy: this.#newCopy!,
        upload: endOffset < goal ? uploadFrom(endOffset, manifest, source()) : undefined,
      }
    })
    if (upload !== undefined) {
      this.#newCopy = await this.#upload(claim, copy, upload)
      return true
    }
    // The high watermark of a new leader can be below the bucket's end for a moment.
    if (copy.endOffset < manifest.endOffset) return false
    const maxProducerId = Math.max(copy.maxProducerId, manifest.maxProducerId)
    const history = this.#isInDoubt ? undefined : editionOf(manifest).history
    await this.#commit(
      claim,
      asNewEdition(manifest, { ...copy, maxProducerId }, 'compacted', clock.now(), history),
    )
    this.#isInDoubt = false
    this.#erasesFromMs = clock.monotonicMs() + this.#intervalMs
    this.#newCopy = undefined
    source().log.copies.caughtUp(NEW_COPY)
    return true
  }

  #needsNewCopy({ manifest, broken }: Claim): boolean {
    const source = this.#options.source()
    const { log } = source
    const { clock } = this.#options
    if (this.#wasLeftOut || !log.missing.isEmpty || log.logStartOffset < log.firstSegmentOffset) return false
    const ageMs = Math.abs(clock.now() - manifest.copiedMs)
    const floor = asWrittenFrom(source)
    return (
      this.#isInDoubt ||
      log.logStartOffset < manifest.startOffset ||
      !this.#goesOn(PRESENT_COPY, manifest) ||
      (clock.monotonicMs() >= this.#erasesFromMs && isErasureDue(manifest, log, ageMs)) ||
      manifest.segments.some(
        ({ name, baseOffset }) => broken.has(name) && Math.max(baseOffset, manifest.startOffset) < floor,
      ) ||
      isNewCopyDue(manifest, log, ageMs / this.#intervalMs)
    )
  }

  /** Uploads a segment again if the bucket has lost one of its files. */
  async #mend(claim: Claim): Promise<boolean> {
    const { manifest, broken } = claim
    const upload = await this.#plan(() => {
      const source = this.#options.source()
      for (const { name, baseOffset, endOffset } of manifest.segments) {
        const from = Math.max(baseOffset, manifest.startOffset)
        if (!broken.has(name) || from < asWrittenFrom(source) || endOffset > source.log.highWatermark)
          continue
        return uploadFrom(from, manifest, source, endOffset)
      }
      return undefined
    })
    if (upload === undefined) return false
    await this.#commit(claim, await this.#upload(claim, manifest, upload))
    this.#options.logger.warn({ from: upload.from }, 'uploaded records again that the bucket had lost')
    return true
  }

  /**
   * The bucket may have had all records of a local segment before it closed. Without a snapshot at their end, an idle
   * tiered partition would keep them on disk.
   */
  async #addSnapshot(claim: Claim): Promise<boolean> {
    const { manifest } = claim
    const last = manifest.segments.at(-1)
    if (last === undefined || last.files['.snapshot'] !== undefined) return false
    const upload = await this.#plan(() => {
      const source = this.#options.source()
      const { topicConfig, highWatermark } = source.log
      const active = source.segments.at(-1)!
      const from = Math.max(last.baseOffset, manifest.startOffset)
      const isDue =
        topicConfig.get('remote.storage.enable') &&
        last.endOffset === active.baseOffset &&
        last.endOffset <= highWatermark &&
        from >= asWrittenFrom(source) &&
        this.#options.files.exists(snapshotPath(active, last.endOffset))
      return isDue ? uploadFrom(from, manifest, source) : undefined
    })
    if (upload !== undefined) await this.#commit(claim, await this.#upload(claim, manifest, upload))
    return upload !== undefined
  }

  #plan<T>(decide: () => T): T | Promise<T> {
    return whenInMemory(() => {
      this.#mustGoOn(this.#options.source())
      return decide()
    })
  }

  #mustGoOn({ log }: Source): void {
    this.#options.signal.throwIfAborted()
    if (!log.isUsable && !this.#options.isFinal) throw new Error(`the log in ${log.directory} is closed`)
  }

  /** Resolves to `manifest` with the uploaded segment. */
  async #upload(claim: Claim, manifest: Manifest, upload: Upload): Promise<Manifest> {
    const { files, totals, clock } = this.#options
    const source = this.#options.source()
    const { latestEpoch, removedUpTo } = source.log
    const { from, afterDamage } = upload
    const skip = afterDamage !== undefined && { from: afterDamage, isAfterDamage: true }
    const stretch = {
      ...upload,
      ...skip,
      latestEpoch,
      log: source.log,
      mustGoOn: () => this.#mustGoOn(source),
    }
    const reading = await SegmentReading.of(stretch).catch((error: unknown) => {
      if (error instanceof DamagedBatchError) this.#damaged(error.offset)
      throw error
    })
    const { endOffset } = reading
    // Even a marker in the active segment lets compaction remove an earlier record.
    const compactedBy = reading.records < endOffset - (afterDamage ?? from) && source.log.logEndOffset
    const path = snapshotPath(upload.segment, endOffset)
    const snapshot = endOffset === upload.segmentEnd && !upload.isTail ? files.readFile(path) : undefined
    const others = upload.isTail ? {} : { ...reading.indexes, ...(snapshot && { '.snapshot': snapshot }) }
    if (source.log.topicConfig.get('remote.storage.enable'))
      await this.#options.tieredRate?.take(reading.sizeBytes, this.#options.signal)
    const segment = { ...(await claim.upload(from, reading, others)), ...(compactedBy && { compactedBy }) }
    totals.uploadedBytes += reading.sizeBytes
    const next = withRemoved(manifest, withSegment(manifest, segment), clock.now())
    return {
      // The log has forgotten the epochs before its start.
      ...(from < source.log.logStartOffset ? withEpochs(next, reading.epochs) : next),
      maxProducerId: Math.max(manifest.maxProducerId, reading.maxProducerId),
      removedUpTo: upload.from < removedUpTo ? Math.min(removedUpTo, endOffset) : manifest.removedUpTo,
    }
  }

  #damaged(offset: number): void {
    if (offset !== this.#damage?.offset) this.#damage = { offset, sinceMs: this.#options.clock.monotonicMs() }
    this.#options.onDamage(offset)
  }
}

function snapshotPath(neighbour: Upload['segment'], offset: number): string {
  return `${dirname(neighbour.path)}/${offsetFileName(offset, '.snapshot')}`
}
