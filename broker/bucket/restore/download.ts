/**
 * Downloads one replica into a staging folder, which a broker adopts later (docs/design/restore.md). The batches depend
 * only on the manifest, so all replicas get the same. A download goes on where an interrupted one has stopped.
 */
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { encodeEndMarker } from '../../../common/protocol/control-records.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { type BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import type { Config } from '../../config/config.ts'
import { writePartitionMetadata } from '../../storage/directories/partition-metadata.ts'
import {
  PROGRESS_FILE,
  readNote,
  STAGED_FILE,
  type StagedLog,
  stagedPath,
} from '../../storage/directories/staged-logs.ts'
import { DirectoryHealth } from '../../storage/directory-health.ts'
import { type Files, replaceFile } from '../../storage/files.ts'
import { Journal } from '../../storage/log/journal.ts'
import { PartitionLog } from '../../storage/log/partition-log.ts'
import { RecentBatches } from '../../storage/log/recent-batches.ts'
import { type BucketSegment, bytesOf, isTiered, type Manifest } from '../manifest.ts'
import type { CallOptions, ObjectStore } from '../object-store.ts'
import { hasSnapshot, startFromBucket } from '../tier/start-from-bucket.ts'
import { emptyBatches, epochAt } from './empty-batches.ts'
import { type LogEnds, type LoweredOffset, offsetsBeyond } from './group-offsets.ts'
import { LostSegmentError, ObjectReader } from '../object-reader.ts'
import type { BatchCopier } from './batch-copier.ts'
import { ProducerPool } from '../../storage/log/producer-pool.ts'

/** An interruption loses about this much of a download. */
const SAVE_EVERY_BYTES = 256 * 1024 * 1024
const SNAPSHOTS_TRIED = 10
/** A restored partition remembers the producers that wrote last: over 10,000 of them. */
const PRODUCER_STATE_BYTES = 8 * 1024 * 1024

export interface DownloadOptions extends CallOptions {
  readonly store: ObjectStore
  /** As `takeManifest` has left it. What the restore appends has its epoch and its time. */
  readonly manifest: Manifest
  /** One of the broker's log directories. */
  readonly logDirectory: string
  readonly config: Pick<Config, 'topic'>
  readonly files: Files
  readonly clock: Clock
  /** The topic's name from now on. Default: the one in the manifest. */
  readonly name?: string
  /** Only for `__consumer_offsets`: committed offsets beyond these ends are lowered. */
  readonly ends?: LogEnds | undefined
  /** Only for the copy of a topic. The manifest then has the id of the copy. */
  readonly copier?: BatchCopier | undefined
  /** Open transactions stay open, because the next offsets belong to the mirror's source. */
  readonly isMirrored?: boolean | undefined
  /** Hears of each further part of `downloadBytes`. */
  readonly onBytes?: (bytes: number) => void
  readonly saveEveryBytes?: number
}

export interface OpenTransaction {
  readonly producerId: number
  readonly firstOffset: number
}

export interface Downloaded extends StagedLog {
  /** Identifies all that the content depends on. */
  readonly source: string
  readonly aborted: readonly OpenTransaction[]
  readonly lowered: readonly LoweredOffset[]
}

/** The batches before `offset` are checked and on the disk. */
interface Progress {
  readonly source: string
  readonly offset: number
}

export function downloadBytes(manifest: Manifest): number {
  return bytesOf(segmentsFrom(manifest, localStartOf(manifest)))
}

/** Resolves when the replica survives a power cut. Rejects with LostSegmentError, BucketError or an error of the disk. */
export async function downloadReplica(options: DownloadOptions): Promise<Downloaded> {
  const { manifest, files, logDirectory, name = manifest.topic.name, ends, onBytes } = options
  const directory = stagedPath(logDirectory, manifest)
  const source = digestOf([manifest, name, ends, ...(options.isMirrored ? ['mirrored'] : [])])
  const staged = readNote(files, `${directory}/${STAGED_FILE}`) as Downloaded | undefined
  if (staged?.source === source) {
    onBytes?.(downloadBytes(manifest))
    await files.syncDirectory(directory)
    return staged
  }
  const done = await prepare(directory, options)
  const log = await openLog(directory, done, options)
  try {
    if (done !== undefined) await log.truncateTo(done)
    await copySegments(log, done ?? (await begin(log, options)), options)
    const added = await complete(log, options)
    // A truncation reads the active segment again, and would find the producers there.
    if (options.copier) await log.rollAt(log.logEndOffset)
    await log.close()
    const { topicId, partition, logStartOffset: startOffset, logEndOffset: endOffset } = log
    const downloaded = { topic: name, topicId, partition, startOffset, endOffset, source, ...added }
    await replaceFile(files, `${directory}/${STAGED_FILE}`, JSON.stringify(downloaded))
    return downloaded
  } finally {
    await log.settle()
    log.abandon()
  }
}

/** The records before this offset stay in the bucket. */
export function localStartOf(manifest: Manifest): number {
  return tieredStarts(manifest)[0] ?? manifest.startOffset
}

/** The offsets at which the log of a tiered topic can begin on the disk, the latest first. The disk gets what the leader's had. */
function tieredStarts({ topic, segments, localStartOffset = Infinity }: Manifest): number[] {
  if (!isTiered(topic)) return []
  return segments
    .flatMap((segment) =>
      hasSnapshot(segment) && segment.endOffset <= localStartOffset ? segment.endOffset : [],
    )
    .reverse()
}

/** Resolves to the first offset to download. A lost snapshot makes the download longer. */
async function begin(log: PartitionLog, { store, manifest, signal }: DownloadOptions): Promise<number> {
  for (const offset of tieredStarts(manifest).slice(0, SNAPSHOTS_TRIED)) {
    const start = await startFromBucket(log, store, manifest, offset, { signal })
    if (start !== undefined) return start
  }
  return manifest.startOffset
}

function segmentsFrom({ segments }: Manifest, offset: number): BucketSegment[] {
  return segments.filter(({ endOffset }) => endOffset > offset)
}

function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex')
}

function progressAt(manifest: Manifest, offset: number): Progress {
  const copied = manifest.segments.filter(({ baseOffset }) => baseOffset < offset)
  return { source: digestOf([manifest.startOffset, localStartOf(manifest), copied]), offset }
}

/** Resolves to the offset up to which an earlier download can be used. Without one, the folder is empty afterwards. */
async function prepare(directory: string, options: DownloadOptions): Promise<number | undefined> {
  const { manifest, files, logDirectory } = options
  const found = readNote(files, `${directory}/${PROGRESS_FILE}`) as Progress | undefined
  const fits = found !== undefined && found.source === progressAt(manifest, found.offset).source
  if (files.exists(directory)) {
    files.remove(`${directory}/${STAGED_FILE}`)
    if (!fits) files.remove(`${directory}/${PROGRESS_FILE}`)
    await files.syncDirectory(directory)
    if (fits) return found.offset
    await files.removeAside(directory)
  }
  for (const folder of [dirname(directory), directory]) files.makeDirectory(folder)
  for (const parent of [logDirectory, dirname(directory)]) await files.syncDirectory(parent)
  await writePartitionMetadata(files, directory, manifest.topicId)
  return undefined
}

function openLog(
  directory: string,
  done: number | undefined,
  options: DownloadOptions,
): Promise<PartitionLog> {
  const { manifest, files, clock, config } = options
  const parts = { files, clock, logger: silentLogger, health: new DirectoryHealth(directory, silentLogger) }
  const never = String(Number.MAX_SAFE_INTEGER)
  const settings = { ...manifest.topic.configs, 'flush.messages': never, 'flush.ms': never }
  return PartitionLog.open({
    ...parts,
    topic: manifest.topic.name,
    topicId: manifest.topicId,
    partition: manifest.partition,
    directory,
    topicConfig: config.topic(new Map(Object.entries(settings))),
    producerExpirationMs: () => Infinity,
    // No client has a producer id of a copy, so only its open transactions count.
    producerPool: new ProducerPool({
      ...parts,
      limitBytes: () => (options.copier ? 0 : PRODUCER_STATE_BYTES),
    }),
    journal: new Journal(parts, async () => {}),
    journaled: () => [],
    onRestore() {},
    recent: new RecentBatches(),
    random: () => 0,
    recoveryPoint: done ?? 0,
    logStartOffset: manifest.startOffset,
    compactedUpTo: 0,
    stoppedCleanly: false,
    checkpoint: () => Promise.resolve(),
  })
}

async function copySegments(log: PartitionLog, from: number, options: DownloadOptions): Promise<void> {
  const { store, manifest, files, copier, onBytes, saveEveryBytes = SAVE_EVERY_BYTES } = options
  const segments = segmentsFrom(manifest, from)
  onBytes?.(Math.max(0, downloadBytes(manifest) - bytesOf(segments)))
  const source = { ...manifest, topicId: copier?.sourceId ?? manifest.topicId }
  const reader = new ObjectReader(store, source, segments, options)
  let unsavedBytes = 0
  for (const segment of segments) {
    for await (const batches of reader.read(segment)) {
      if (copier && !batches.every((batch) => copier.convert(batch, manifest.partition)))
        throw new LostSegmentError(source, segment.name, 'has changed')
      await append(log, batches, segment, source)
      onBytes?.(spanOf(batches).length)
    }
    unsavedBytes += bytesOf([segment])
    if (unsavedBytes < saveEveryBytes && segment !== segments.at(-1)) continue
    unsavedBytes = 0
    await log.flush()
    const progress = progressAt(manifest, segment.endOffset)
    await replaceFile(files, `${log.directory}/${PROGRESS_FILE}`, JSON.stringify(progress))
  }
}

async function append(
  log: PartitionLog,
  batches: readonly BatchView[],
  { name, baseOffset, endOffset }: BucketSegment,
  manifest: Manifest,
): Promise<void> {
  const from = Math.max(baseOffset, manifest.startOffset)
  const wanted = batches.filter(({ lastOffset }) => lastOffset >= from && lastOffset < endOffset)
  if (wanted.length === 0) return
  for (const batch of wanted) {
    // No checksum covered the epoch on the leader's disk. With a wrong one, the next leader would set the backup aside.
    const epoch = epochAt(manifest, batch.lastOffset) ?? batch.leaderEpoch
    if (epoch !== batch.leaderEpoch) stampBatch(batch.buffer, batch.position, batch.baseOffset, epoch)
  }
  await log.appendAsFollower(spanOf(wanted)).catch((error: unknown) => {
    const isDamage = error instanceof KafkaError && error.error === 'CORRUPT_MESSAGE'
    throw isDamage ? new LostSegmentError(manifest, name, 'has changed') : error
  })
}

function spanOf(batches: readonly BatchView[]): Buffer {
  const [first, last] = [batches[0]!, batches.at(-1)!]
  return first.buffer.subarray(first.position, last.position + last.sizeBytes)
}

/** Gives the log the bounds and keys of the manifest, ends its open transactions, and lowers group offsets. */
async function complete(
  log: PartitionLog,
  { manifest, ends, clock, isMirrored }: DownloadOptions,
): Promise<Pick<Downloaded, 'aborted' | 'lowered'>> {
  const { startOffset, endOffset, leaderEpoch, updatedMs: timestamp } = manifest
  // Compaction may have removed the last batches.
  await log.appendAsFollower(emptyBatches(manifest, log.logEndOffset, endOffset))
  await log.raiseLogStartOffset(startOffset)
  await log.lacksRemoved(manifest.removedUpTo)
  if (manifest.topic.dataKeys !== '') await log.writeDataKeys(manifest.topic.dataKeys)
  const add = (batch: Buffer): Promise<void> => {
    stampBatch(batch, 0, log.logEndOffset, leaderEpoch)
    return log.appendAsFollower(batch)
  }
  const open = log.producers
    .active()
    .filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0 && !isMirrored)
    .sort((a, b) => a.producerId - b.producerId)
  const committing = new Set(manifest.rewound?.committing)
  for (const { producerId, producerEpoch } of open)
    await add(
      encodeEndMarker({
        producerId,
        producerEpoch,
        coordinatorEpoch: 0,
        isAborted: !committing.has(producerId),
        timestamp,
      }),
    )
  const beyond = ends === undefined ? [] : await offsetsBeyond(log, ends, clock)
  for (const { correction } of beyond) await add(correction.finish(timestamp))
  return {
    aborted: open
      .filter(({ producerId }) => !committing.has(producerId))
      .map(({ producerId, currentTxnStartOffset: firstOffset }) => ({ producerId, firstOffset })),
    lowered: beyond.map(({ lowered }) => lowered),
  }
}
