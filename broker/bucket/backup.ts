/**
 * The continuous backup of one broker (docs/design/bucket.md). It uploads the partitions that the broker leads, while
 * its cluster owns the prefix. Producers and consumers never wait for the bucket.
 */
import { setMaxListeners } from 'node:events'
import { waitAtMost } from '../../common/runtime/clock.ts'
import type { Metrics } from '../../common/runtime/metrics.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { ImageDelta, MetadataImage, TopicImage } from '../metadata/image.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import type { LogManager } from '../storage/directories/log-manager.ts'
import { partitionDirectoryName } from '../storage/file-names.ts'
import type { Files } from '../storage/files.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { Segment } from '../storage/segment/segment.ts'
import { ByteRate } from '../../common/runtime/byte-rate.ts'
import { ChoreQueue, type Problem } from './chore-queue.ts'
import type { Chore, ChoreOptions } from './chore.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { type GroupOffset, manifestsOf } from './deletions.ts'
import { KeptRecords } from './kept-records.ts'
import { TOPICS } from './layout.ts'
import { bytesOf, type Manifest } from './manifest.ts'
import { MetadataBackup, type Seal } from './metadata-backup.ts'
import { BucketConflictError, BucketError } from './object-store.ts'
import { type Owner, readOwner, writeOwner } from './owner.ts'
import { PartitionBackup, type PartitionBackupOptions } from './partition-backup.ts'
import { BackupMemory } from './backup-memory.ts'
import { TRANSACTION_STATE } from './left-out.ts'
import { type Notes, PositionNotes } from './points/note-positions.ts'
import { PointKeeper } from './points/point-keeper.ts'
import { EMPTY } from './points/restore-point.ts'
import type { TakingOptions } from './points/take-point.ts'
import { CANARY_TOPIC } from '../../common/canary.ts'

const LOOK_EVERY_MS = 1_000
const OWNER_EVERY_MS = 5_000
/** How long a broker that stops goes on uploading. */
const LAST_UPLOADS_MS = 3_000
/** How long the files of a deleted topic may stay for their upload. */
export const FINAL_UPLOADS_MS = 300_000
const POLL_MS = 20
/** A broker that stops has one attempt at a restore point. */
const LAST_POINT = { withinMs: 1_000, pauseMs: 300 }
/** Beyond the interval. A broker that has just started needs this long to see whether its uploads work. */
const LATE_MS = 60_000
/** How long the metrics name records that a leader has lacked. */
const LOSS_SHOWN_MS = 24 * 3_600_000

export interface BackupOptions extends Omit<ChoreOptions, 'signal'>, Pick<TakingOptions, 'ask'> {
  readonly metadata: ClusterMetadata
  readonly replicas: ReplicaManager
  readonly logs: LogManager
  readonly files: Files
  readonly metrics: Metrics
  readonly seal?: Seal | undefined
  /** What the groups that this broker coordinates have committed for a topic. */
  readonly offsetsOf: (topic: TopicImage) => GroupOffset[]
  /** See TransactionCoordinator. */
  readonly committing: () => number[]
}

interface Running<C extends Chore = PartitionBackup> {
  readonly chore: C
  end(): void
}

export class Backup {
  readonly positions: PositionNotes
  readonly #points: PointKeeper
  readonly #memory: BackupMemory
  readonly #startedMs: number
  readonly #options: BackupOptions
  readonly #closing = new AbortController()
  readonly #queue: ChoreQueue
  readonly #tieredRate: ByteRate
  readonly #deleted: DeletedTopics
  readonly #led = new Map<string, Running & { readonly partition: Partition }>()
  readonly #followed = new Map<string, Running<KeptRecords>>()
  /** The logs that this broker led when their topic was deleted. */
  readonly #orphans = new WeakMap<PartitionLog, { topic: TopicImage; leaderEpoch: number }>()
  readonly #totals = { uploadedBytes: 0, missedRecords: 0 }
  /** Each ends a timer, a subscription or a chore. */
  readonly #ends = new Set<() => void>()
  #owner: Owner | undefined
  /** Set while the bucket is away, or the prefix is not this cluster's. */
  #problem: Problem | undefined

  constructor(options: BackupOptions) {
    this.#options = { ...options, logger: options.logger.child({ part: 'bucket' }) }
    const { signal } = this.#closing
    setMaxListeners(0, signal)
    this.#queue = new ChoreQueue({ ...this.#options, mayRun: () => this.#mayRun })
    this.#memory = new BackupMemory(this.#options)
    this.#startedMs = options.clock.monotonicMs()
    const shared = { ...this.#options, signal, mustOwn: () => this.#mustOwn() }
    this.#tieredRate = new ByteRate(options.clock, () =>
      options.config.get('remote.log.manager.copy.max.bytes.per.second'),
    )
    this.#deleted = new DeletedTopics({ ...shared, unmarked: this.#memory.unmarked })
    this.#queue.add(new MetadataBackup(shared))
    this.#queue.add(this.#deleted)
    this.#points = new PointKeeper(shared)
    this.positions = new PositionNotes({
      clock: options.clock,
      pause: options.replicas.pause,
      note: () => this.#note(),
      onNoted: () => this.#led.forEach(({ chore }) => chore.hurry(false)),
    })
  }

  get #mayRun(): boolean {
    return this.#owner !== undefined && this.#problem === undefined && !this.#closing.signal.aborted
  }

  /** Call this before the replicas and the groups start, so that it sees a deletion before they do. */
  start(): void {
    const { metadata, replicas, logs, clock, config } = this.#options
    const intervalMs = config.get('bucket.backup.interval.ms')
    const ownerEveryMs = (): number =>
      (this.#owner ?? this.#problem) ? Math.min(OWNER_EVERY_MS, intervalMs) : 1
    const lookEveryMs = (): number => Math.min(LOOK_EVERY_MS, intervalMs / 4)
    const untilPointMs = (): number => {
      const leftMs = Math.ceil(this.#points.dueMs - clock.monotonicMs())
      return leftMs > 0 ? Math.min(leftMs, lookEveryMs()) : lookEveryMs()
    }
    // The last process may have kept deleted records for their upload. They stay until the partition has a chore.
    for (const log of logs.logs()) {
      const hasDeleted = (log.segments()[1]?.baseOffset ?? Infinity) <= log.logStartOffset
      if (hasDeleted && log.spareBytes > 0) log.keepSegmentsFrom(0)
    }
    logs.onDelete((log, remains) => this.#uploadRemains(log, remains))
    const ends = [
      replicas.onLeadership(({ topic, index }) => this.#follow(topic, index)),
      metadata.subscribe((_image, delta, previous) => this.#noteDeletions(delta, previous)),
      repeat(clock, ownerEveryMs, () => this.#watchOwner()),
      repeat(clock, lookEveryMs, () => this.#queue.look()),
      repeat(clock, lookEveryMs, () => this.#remember()),
      repeat(clock, untilPointMs, () => (this.#mayRun ? this.#points.look() : undefined)),
    ]
    for (const end of ends) this.#ends.add(end)
    this.#registerMetrics()
  }

  /** What the bucket has of a partition that this broker leads. Undefined until this leader has written the manifest. */
  manifestOf(partition: Partition): Manifest | undefined {
    const led = this.#led.get(partitionDirectoryName(partition.topic, partition.index))
    return led?.partition === partition ? led.chore.manifest : undefined
  }

  /** If this broker leads the partition, it compares the manifest with the objects, and uploads what is missing. */
  recheck({ topic, index }: Partition): void {
    this.#led.get(partitionDirectoryName(topic, index))?.chore.hurry(true)
  }

  /** Call this before the broker hands over its partitions. The whole cluster may be stopping. */
  async takeLastPoint(): Promise<void> {
    if (!this.#mayRun) return
    await waitAtMost(this.#options.clock, LAST_POINT.withinMs, this.#points.takeLast(LAST_POINT.pauseMs))
  }

  #note(): Notes {
    const { metadata, replicas, committing } = this.#options
    const coordinators = (metadata.image.topics.get(TRANSACTION_STATE)?.partitions ?? [])
      .flatMap(({ index }) => replicas.partition(TRANSACTION_STATE, index) ?? [])
      .map((partition) => ({ partition, chore: { position: EMPTY } }))
    const partitions = [...this.#led.values(), ...coordinators].flatMap(
      ({ partition, chore: { position } }) => {
        const { topicId, index, leaderEpoch, isLeader } = partition
        return isLeader && position !== undefined ? { topicId, index, leaderEpoch, position } : []
      },
    )
    return { committing: committing(), partitions }
  }

  async close(): Promise<void> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + LAST_UPLOADS_MS
    this.#queue.hurry(false)
    await this.#queue.look()
    while (!this.#queue.isIdle && clock.monotonicMs() < deadlineMs) await clock.sleep(POLL_MS)
    for (const end of this.#ends) end()
    this.#closing.abort()
    await this.#memory.save()
  }

  async #watchOwner(): Promise<void> {
    const { logger, clock } = this.#options
    try {
      await this.#mustOwn()
      if (this.#problem === undefined) return
      this.#problem = undefined
      this.#queue.hurry(false)
      logger.info({}, 'the bucket can be used again')
    } catch (error) {
      if (this.#closing.signal.aborted) return
      const reason = (error as Error).message
      if (reason !== this.#problem?.reason)
        logger.warn({ reason }, 'cannot use the bucket, so the backup waits')
      this.#problem = { reason, sinceMs: this.#problem?.sinceMs ?? clock.monotonicMs() }
    }
  }

  async #mustOwn(): Promise<void> {
    const { store, clusterId, config } = this.#options
    const owner =
      (await readOwner(store, { signal: this.#closing.signal }))?.value ?? (await this.#takePrefix())
    const url = config.get('bucket.url')
    if (owner.isRestoring) throw new BucketError(`a restore from ${url} has begun and is not finished`)
    if (owner.clusterId !== clusterId) {
      throw new BucketError(
        `${url} belongs to the cluster ${owner.clusterId}, and this is ${clusterId}. If a restore has taken it by mistake: npm run provision -- restore --take-back`,
      )
    }
    if (this.#owner !== undefined && owner.requests !== this.#owner.requests) {
      this.#queue.hurry(true)
      this.#points.hurry()
    }
    this.#owner = owner
  }

  /** Somebody may have deleted `owner.json`. A manifest then shows whose prefix it is. */
  async #takePrefix(): Promise<Owner> {
    const { store, clusterId, clock } = this.#options
    const { signal } = this.#closing
    // The new number of requests makes all leaders check what else is gone.
    const owner = { clusterId, isRestoring: false, requests: clock.now() }
    for await (const topicId of store.folders(TOPICS, { signal })) {
      const [first] = await manifestsOf(store, topicId, { signal })
      if (first?.value.clusterId === clusterId) break
      if (first !== undefined) return { ...owner, clusterId: first.value.clusterId }
    }
    try {
      await writeOwner(store, owner, { ifTag: null, signal })
      return owner
    } catch (error) {
      const faster = error instanceof BucketConflictError ? await readOwner(store, { signal }) : undefined
      if (faster === undefined) throw error
      return faster.value
    }
  }

  #follow(name: string, index: number): void {
    const { replicas, metadata } = this.#options
    const key = partitionDirectoryName(name, index)
    for (const chores of [this.#led, this.#followed]) {
      chores.get(key)?.end()
      chores.delete(key)
    }
    const partition = replicas.partition(name, index)
    if (partition === undefined) return
    if (name === TRANSACTION_STATE || name === CANARY_TOPIC) return partition.log.keepSegmentsFrom(Infinity)
    const first = metadata.image.topics.get(name)
    if (!partition.isLeader || first?.id !== partition.topicId) {
      const keeping = this.#run(partition.log, (options) => new KeptRecords(partition, options))
      return void this.#followed.set(key, keeping)
    }
    let topic = first
    const running = this.#upload({
      leaderEpoch: partition.leaderEpoch,
      source: () => ({ log: partition.log, segments: partition.log.segments() }),
      topic() {
        const latest = metadata.image.topics.get(name)
        if (latest?.id === topic.id) topic = latest
        return topic
      },
      isFinal: false,
      onDamage: (offset) => void replicas.repairs.suspect(partition, offset),
    })
    this.#led.set(key, { ...running, partition })
    partition.holdsFollowerBack = () => this.#led.get(key)?.chore.holdsFollowerBack() === true
  }

  #upload(own: Omit<PartitionBackupOptions, keyof BackupOptions | 'signal' | 'totals'>): Running {
    const shared = { files: this.#options.files, totals: this.#totals, tieredRate: this.#tieredRate }
    return this.#run(own.source().log, (options) => new PartitionBackup({ ...options, ...shared, ...own }))
  }

  #run<C extends Chore>({ topic, partition }: PartitionLog, make: (options: ChoreOptions) => C): Running<C> {
    const ending = new AbortController()
    const logger = this.#options.logger.child({ topic, partition })
    const chore = make({ ...this.#options, logger, signal: ending.signal })
    const end = (): void => {
      this.#ends.delete(end)
      this.#queue.remove(chore)
      ending.abort()
    }
    this.#ends.add(end)
    this.#queue.add(chore)
    return { chore, end }
  }

  #noteDeletions({ deletedTopics }: ImageDelta, previous: MetadataImage): void {
    const { clock, offsetsOf, replicas } = this.#options
    for (const [topicId, name] of deletedTopics ?? []) {
      const topic = previous.topics.get(name)
      if (topic?.id !== topicId || name === CANARY_TOPIC) continue
      this.#deleted.add({ topicId, name, deletedMs: clock.now(), offsets: offsetsOf(topic) })
      for (const { index } of topic.partitions) {
        const partition = replicas.partition(name, index)
        if (partition?.isLeader !== true || partition.topicId !== topicId) continue
        this.#orphans.set(partition.log, { topic, leaderEpoch: partition.leaderEpoch })
      }
    }
  }

  /** Uploads the last records of a deleted topic, so that a restore brings all of them back. */
  async #uploadRemains(log: PartitionLog, remains: () => Segment[]): Promise<void> {
    const { clock, logger } = this.#options
    const { signal } = this.#closing
    const orphan = this.#orphans.get(log)
    if (orphan === undefined || signal.aborted) return
    const source = { log, segments: remains() }
    const { topic, leaderEpoch } = orphan
    const running = this.#upload({
      leaderEpoch,
      source: () => source,
      topic: () => topic,
      isFinal: true,
      onDamage() {},
    })
    const isDone = (): boolean => running.chore.isFinished
    for (let leftMs = FINAL_UPLOADS_MS; leftMs > 0 && !isDone() && !signal.aborted; leftMs -= LOOK_EVERY_MS) {
      await clock.sleep(LOOK_EVERY_MS, signal).catch(() => {})
    }
    running.end()
    for (const segment of source.segments) segment.close()
    if (isDone()) return
    logger.warn(
      { topic: log.topic, partition: log.partition },
      'the bucket may lack the last records of this deleted topic',
    )
  }

  get #oldestProblem(): Problem | undefined {
    return this.#problem ?? this.#queue.oldestProblem ?? this.#points.problem
  }

  /** How long records have waited since this broker has started. `isUnwell`: they are late, or their upload fails. */
  #lag(): { behindMs: number; isUnwell: boolean } {
    const { clock, config } = this.#options
    const sinceMs = Math.min(this.#queue.waitingSinceMs, this.#points.waitingSinceMs)
    const behindMs = Math.max(0, clock.monotonicMs() - sinceMs)
    const isLate = behindMs > config.get('bucket.backup.interval.ms') + LATE_MS
    return { behindMs, isUnwell: isLate || (behindMs > 0 && this.#oldestProblem !== undefined) }
  }

  #remember(): Promise<void> {
    const { clock } = this.#options
    const { behindMs, isUnwell } = this.#lag()
    if (isUnwell) this.#memory.behindSinceMs ??= Math.round(clock.now() - behindMs)
    else if (this.#mayRun && clock.monotonicMs() - this.#startedMs > LATE_MS)
      this.#memory.behindSinceMs = undefined
    return this.#memory.save()
  }

  /** The partition whose leader has lacked records of the bucket last, with the seconds since then. */
  #lastLoss(): [string, number][] {
    const nowMs = this.#options.clock.now()
    const losses = [...this.#led.values()].flatMap(({ chore: { name, manifest } }): [string, number][] => {
      const agoMs = nowMs - (manifest?.setAside.findLast(({ ended }) => ended?.why === 'lost')?.sinceMs ?? 0)
      return agoMs < LOSS_SHOWN_MS ? [[name, Math.round(agoMs / 1000)]] : []
    })
    return losses.sort(([, a], [, b]) => a - b).slice(0, 1)
  }

  #registerMetrics(): void {
    const { metrics, clock, config } = this.#options
    const secondsSince = (sinceMs: number): number =>
      Math.max(0, Math.round(clock.monotonicMs() - sinceMs)) / 1000
    metrics.watch('kafka_bucket_behind_seconds', () => {
      const { behindMs, isUnwell } = this.#lag()
      const rememberedMs = isUnwell ? clock.now() - (this.#memory.behindSinceMs ?? Infinity) : 0
      return Math.round(Math.max(behindMs, rememberedMs)) / 1000
    })
    metrics.watch('kafka_bucket_set_aside_seconds', () => this.#lastLoss())
    metrics.watch('kafka_bucket_interval_seconds', () => config.get('bucket.backup.interval.ms') / 1000)
    metrics.watch('kafka_bucket_failing_seconds', () => {
      const problem = this.#oldestProblem
      return problem === undefined ? [] : [[problem.reason, secondsSince(problem.sinceMs)]]
    })
    metrics.watch('kafka_bucket_stored_bytes', () =>
      this.#led.values().reduce((sum, { chore }) => sum + bytesOf(chore.manifest?.segments ?? []), 0),
    )
    metrics.watch('kafka_bucket_uploaded_bytes_total', () => this.#totals.uploadedBytes)
    metrics.watch('kafka_bucket_missed_records_total', () => this.#totals.missedRecords)
  }
}
