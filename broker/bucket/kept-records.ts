/** Every replica keeps deleted records on its disk until the bucket has them, because it may be the one that uploads them. */
import type { Partition } from '../replication/partition.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import { Backlog } from './backlog.ts'
import type { Chore, ChoreOptions } from './chore.ts'
import { readManifest } from './manifest.ts'

/** How long an upload may be overdue before the disk gives up the deleted records that wait for it. */
const KEEP_DELETED_MS = 3_600_000
const READS_PER_INTERVAL = 4

export function isLeftOut({ topicConfig, hasTieredRecords }: PartitionLog): boolean {
  return !topicConfig.get('backup.enable') && !hasTieredRecords
}

/** Keeps the deleted records from `uploaded` on, unless space is short or they have waited too long since `sinceMs`. */
export function keepDeleted(
  log: PartitionLog,
  uploaded: number,
  sinceMs: number,
  { clock, config, logger }: ChoreOptions,
): void {
  const overdueMs = clock.monotonicMs() - sinceMs - config.get('bucket.backup.interval.ms')
  const keeps = !isLeftOut(log) && log.spareBytes > 0 && overdueMs < KEEP_DELETED_MS
  log.keepSegmentsFrom(keeps ? uploaded : Infinity)
  log
    .removeReleasedSegments()
    .catch((error: unknown) => logger.debug({ error }, 'deleted segments stay for now'))
}

/** A follower's part, for one leader epoch. It reads the manifest only while a whole segment waits for its removal. */
export class KeptRecords implements Chore {
  readonly name: string
  /** The leader reports how far the backup is behind. */
  readonly waitingSinceMs = Infinity
  readonly #partition: Pick<Partition, 'log' | 'leaderEpoch'>
  readonly #options: ChoreOptions
  readonly #backlog = new Backlog()
  #uploaded = 0
  #nextReadMs = 0

  constructor(partition: Pick<Partition, 'log' | 'leaderEpoch'>, options: ChoreOptions) {
    this.name = `${partition.log.topic}-${partition.log.partition}`
    this.#partition = partition
    this.#options = options
    this.look()
  }

  look(): boolean {
    const { log } = this.#partition
    const nowMs = this.#options.clock.monotonicMs()
    const first = log.segments().findLast(({ baseOffset }) => baseOffset <= log.logStartOffset)
    const deletedEnd = first === undefined || isLeftOut(log) ? 0 : first.baseOffset
    const uploaded = this.#uploaded < deletedEnd ? this.#uploaded : Infinity
    this.#backlog.update(uploaded, deletedEnd > log.firstSegmentOffset ? deletedEnd : 0, nowMs)
    keepDeleted(log, this.#uploaded, this.#backlog.sinceMs, this.#options)
    return this.#backlog.sinceMs < Infinity && nowMs >= this.#nextReadMs
  }

  hurry(): void {}

  async step(): Promise<boolean> {
    if (!this.look()) return false
    const { store, signal, clusterId, clock, config } = this.#options
    const found = (await readManifest(store, this.#partition.log, { signal }))?.value
    this.#nextReadMs = clock.monotonicMs() + config.get('bucket.backup.interval.ms') / READS_PER_INTERVAL
    // Until the present leader has claimed it, the manifest may have another history at these offsets.
    if (found?.clusterId === clusterId && found.leaderEpoch === this.#partition.leaderEpoch)
      this.#uploaded = found.endOffset
    return false
  }
}
