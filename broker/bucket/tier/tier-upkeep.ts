/**
 * Moves the two starts of tiered logs. Every replica raises its own local start. The leader raises the log start
 * offset, and the followers and the uploader follow it.
 */
import { atOnce } from '../../../common/runtime/at-once.ts'
import type { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { Turns } from '../../../common/runtime/event-loop.ts'
import type { Config } from '../../config/config.ts'
import type { ImageDelta, MetadataImage, TopicImage } from '../../metadata/image.ts'
import type { Partition } from '../../replication/partition.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import { isCompacted } from '../../storage/cleaner/log-cleaner.ts'
import { whenInMemory } from '../../storage/cold-reads.ts'
import type { PartitionLog } from '../../storage/log/partition-log.ts'
import type { Backup } from '../backup.ts'
import type { Manifests } from './manifests.ts'
import { type BucketAccess, LostObjectError, SegmentObjects } from './segment-objects.ts'
import { expired, localExpiry, tieredEnd } from './tiered-retention.ts'
import { compare } from '../same-bytes.ts'
import { bringBack } from './bring-back.ts'

const PARTITIONS_AT_ONCE = 8
const NOT_ENABLED =
  'the first records are only in the bucket, but the topic lacks remote.storage.enable=true. They do not expire. Set it again with its retention, or set remote.log.download.on.disable=true'

export interface TierUpkeepOptions extends BucketAccess {
  readonly config: Config
  readonly clock: BrokerClock
  readonly replicas: ReplicaManager
  readonly backup: Backup
  readonly manifests: Manifests
  readonly onFailure: (partition: Partition, error: Error) => void
}

export class TierUpkeep {
  readonly #options: TierUpkeepOptions
  /** This broker saw a user turn their tiering off. Settings that merely say so may come from a restored quorum. */
  readonly #turnedOff = new WeakSet<Partition>()
  #isDownloading = false

  constructor(options: TierUpkeepOptions) {
    this.#options = options
  }

  onImage(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    for (const name of delta.topics) {
      const [topic, before] = [image.topics.get(name), previous.topics.get(name)]
      if (topic === undefined || before?.id !== topic.id) continue
      if (topic.configs === before.configs || this.#deletes(topic) === this.#deletes(before)) continue
      for (const { index } of topic.partitions) {
        const partition = this.#options.replicas.partition(name, index)
        if (partition?.topicId !== topic.id) continue
        this.#turnedOff.delete(partition)
        if (delta.rewound || !this.#deletes(topic)) continue
        this.#turnedOff.add(partition)
        void this.#tend(partition)
      }
    }
  }

  #deletes({ configs }: TopicImage): boolean {
    const topicConfig = this.#options.config.topic(configs)
    return (
      !topicConfig.get('remote.storage.enable') &&
      topicConfig.get('remote.log.delete.on.disable') &&
      !downloads({ topicConfig })
    )
  }

  /** Looks at each tiered partition once. Never rejects. */
  round(): Promise<void> {
    const { replicas, clock } = this.#options
    const turns = new Turns(clock)
    const tiered = [...replicas.partitions()].filter(({ log }) => isEnabled(log) || log.hasTieredRecords)
    if (!this.#isDownloading) void this.#download(tiered)
    return atOnce(PARTITIONS_AT_ONCE, tiered, async (partition) => {
      if (turns.isOver()) await turns.next()
      await this.#tend(partition)
    })
  }

  async #tend(partition: Partition): Promise<void> {
    const { log } = partition
    try {
      this.#options.signal?.throwIfAborted()
      if (this.#turnedOff.has(partition)) return await log.raiseLogStartOffset(log.localStartOffset)
      await this.#expire(partition)
      if (downloads(log)) return
      if (mayOffload(log)) await this.#offload(partition)
      if (partition.isLeader && log.hasTieredRecords && !isEnabled(log)) throw new Error(NOT_ENABLED)
    } catch (error) {
      if (error instanceof LostObjectError) this.#options.backup.recheck(partition)
      if (log.isUsable) this.#options.onFailure(partition, error as Error)
    }
  }

  /** Takes one log at a time, so that each sees the room that the others have left. The rounds go on meanwhile. */
  async #download(partitions: readonly Partition[]): Promise<void> {
    const { manifests, onFailure } = this.#options
    this.#isDownloading = true
    for (const partition of partitions) {
      const { log } = partition
      try {
        for (let start = Infinity; downloads(log) && log.hasTieredRecords && log.localStartOffset < start;) {
          start = log.localStartOffset
          await manifests.use(partition, (manifest) =>
            log.rewrites.run(() => bringBack(this.#options, log, manifest)),
          )
        }
      } catch (error) {
        if (log.isUsable) onFailure(partition, error as Error)
      }
    }
    this.#isDownloading = false
  }

  /** While the disk has all records, ordinary retention does this. */
  async #expire(partition: Partition): Promise<unknown> {
    const { backup, clock } = this.#options
    const { log } = partition
    const manifest = backup.manifestOf(partition)
    if (manifest === undefined || !partition.isLeader || !log.isUsable) return undefined
    const start = Math.min(manifest.startOffset, log.localStartOffset, log.highWatermark)
    if (start > log.logStartOffset) return log.removeSegmentsBefore(start, 'the bucket begins here')
    const time = clock.timeOfDay()
    const due = await whenInMemory(() => {
      const isTiered = log.isUsable && log.hasTieredRecords && isEnabled(log)
      return (
        isTiered &&
        partition.isLeader &&
        manifest.endOffset >= log.localStartOffset &&
        expired(log, manifest, time)
      )
    })
    return due && log.removeSegmentsBefore(due.beforeOffset, due.reason)
  }

  /** Removes the segments that local retention no longer keeps, if the bucket has their records now. */
  async #offload(partition: Partition): Promise<void> {
    const { manifests, clock } = this.#options
    const { log } = partition
    const expiry = await whenInMemory(() => (log.isUsable ? localExpiry(log, clock.timeOfDay()) : undefined))
    if (expiry === undefined) return
    // A full disk refuses a new segment, and must still get rid of the closed ones.
    await log.rollAt(expiry).catch(() => {})
    const manifest = await manifests.read(partition)
    if (manifest === undefined || manifest.startOffset > log.localStartOffset) return
    const upTo = Math.min(expiry, tieredEnd(log, manifest) ?? 0)
    const kept = log.segments().findLast(({ baseOffset }) => baseOffset <= upTo)
    // A replica that began before `removedUpTo` would be told to copy the whole log again.
    if (kept === undefined || kept.baseOffset <= log.localStartOffset || kept.baseOffset < log.removedUpTo)
      return
    for (const segment of manifest.segments) {
      if (segment.endOffset <= log.localStartOffset || segment.baseOffset >= kept.baseOffset) continue
      await new SegmentObjects(this.#options, manifest, segment).mustExist()
      if ((await whenInMemory(() => compare(segment, { log, segments: log.segments() }))) === 'other')
        throw new LostObjectError(
          `the records in the bucket differ from this replica before offset ${segment.endOffset}`,
        )
    }
    if (mayOffload(log)) await log.removeLocallyBefore(kept)
  }
}

function isEnabled({ topicConfig }: PartitionLog): boolean {
  return topicConfig.get('remote.storage.enable')
}

function downloads({ topicConfig }: Pick<PartitionLog, 'topicConfig'>): boolean {
  return !topicConfig.get('remote.storage.enable') && topicConfig.get('remote.log.download.on.disable')
}

/** A tiered log that has lost its settings has no retention. Its disk would fill up without this. */
function mayOffload(log: PartitionLog): boolean {
  const { topicConfig, hasTieredRecords } = log
  if (isCompacted(log) || topicConfig.get('remote.log.copy.disable')) return false
  return isEnabled(log) || hasTieredRecords
}
