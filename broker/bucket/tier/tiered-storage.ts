/** The tiered storage of one broker (docs/design/tiered-storage.md). It only reads the bucket: the backup writes it. */
import { setMaxListeners } from 'node:events'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { aborted } from '../../../common/runtime/aborted.ts'
import type { Metrics } from '../../../common/runtime/metrics.ts'
import { repeat } from '../../../common/runtime/repeat.ts'
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import type { PartitionFetch } from '../../replication/partition-read.ts'
import type { Partition } from '../../replication/partition.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import type { BucketLoad, TieredRead, TieredRecords } from '../../replication/tiered-records.ts'
import { encodeSnapshot } from '../../storage/log/producer-snapshot.ts'
import { ProducerState } from '../../storage/log/producer-state.ts'
import type { TieredPast } from '../../storage/log/tiered-start.ts'
import type { FoundRecord } from '../../storage/log/timestamp-search.ts'
import type { Backup } from '../backup.ts'
import { ByteRate } from '../../../common/runtime/byte-rate.ts'
import type { ChoreOptions } from '../chore.ts'
import { manifestKey } from '../layout.ts'
import { forkOf } from '../manifest-changes.ts'
import { BucketError } from '../object-store.ts'
import { Manifests } from './manifests.ts'
import { type BucketAccess, LostObjectError } from './segment-objects.ts'
import { hasSnapshot, pastAt, readPast } from './start-from-bucket.ts'
import { TierUpkeep } from './tier-upkeep.ts'
import { TieredReader } from './tiered-reader.ts'
import { tieredEnd } from './tiered-retention.ts'
import { findByTime, findLargest } from './time-search.ts'

const UPKEEP_EVERY_MS = 30_000
const SWEEP_EVERY_MS = 1000
const LOGGED_EVERY_MS = 60_000
/** A consumer may give up at its first error. The alert must outlast that. */
const LOSS_SHOWN_MS = 15 * 60_000

export interface TieredStorageOptions extends Omit<ChoreOptions, 'signal'> {
  readonly metadata: ClusterMetadata
  readonly metrics: Metrics
}

export class TieredStorage implements TieredRecords {
  readonly #options: TieredStorageOptions
  readonly #closing = new AbortController()
  readonly #access: BucketAccess
  readonly #manifests: Manifests
  readonly #reader: TieredReader
  readonly #totals = { readBytes: 0, failedReads: 0 }
  /** When each message was last logged. */
  readonly #logged = new WeakMap<Partition, Map<string, number>>()
  #backup: Backup | undefined
  #lastLoss: { readonly reason: string; readonly atMs: number } | undefined

  constructor(options: TieredStorageOptions) {
    const { store, clock, config, clusterId } = options
    const { signal } = this.#closing
    setMaxListeners(0, signal)
    const rate = new ByteRate(clock, () => config.get('remote.log.manager.fetch.max.bytes.per.second'))
    const pace = async (bytes: number): Promise<void> => {
      await rate.take(bytes, signal)
      this.#totals.readBytes += bytes
    }
    this.#options = { ...options, logger: options.logger.child({ part: 'bucket' }) }
    this.#access = { store, signal, pace }
    this.#manifests = new Manifests({
      ...this.#access,
      clusterId,
      written: (partition) => this.#backup?.manifestOf(partition),
    })
    this.#reader = new TieredReader({
      ...this.#access,
      clock,
      manifests: this.#manifests,
      onFailure: (partition, error) => this.#readFailed(partition, error),
    })
  }

  /** Returns a function that stops it. */
  start(replicas: ReplicaManager, backup: Backup): () => void {
    const { clock, config, metadata, metrics } = this.#options
    this.#backup = backup
    const upkeep = new TierUpkeep({
      ...this.#options,
      ...this.#access,
      replicas,
      backup,
      manifests: this.#manifests,
      onFailure: (partition, error) =>
        this.#log('warn', partition, error, 'retention of a tiered partition waits'),
    })
    const upkeepEveryMs = (): number =>
      Math.min(UPKEEP_EVERY_MS, config.get('log.retention.check.interval.ms'))
    const ends = [
      metadata.subscribe((image, delta, previous) => upkeep.onImage(image, delta, previous)),
      repeat(clock, upkeepEveryMs, () => upkeep.round()),
      repeat(
        clock,
        () => SWEEP_EVERY_MS,
        () => this.#reader.cache.sweep(),
      ),
    ]
    metrics.watch(
      'kafka_bucket_tiered_replicas',
      () => [...replicas.partitions()].filter(({ log }) => log.hasTieredRecords).length,
    )
    metrics.watch('kafka_bucket_read_bytes_total', () => this.#totals.readBytes)
    metrics.watch('kafka_bucket_failed_reads_total', () => this.#totals.failedReads)
    metrics.watch('kafka_bucket_lost_read_seconds', () => {
      const { reason = '', atMs = -Infinity } = this.#lastLoss ?? {}
      const agoMs = clock.monotonicMs() - atMs
      return agoMs < LOSS_SHOWN_MS ? [[reason, Math.round(agoMs / 1000)]] : []
    })
    metrics.watch('kafka_bucket_cache_bytes', () => this.#reader.cache.heldBytes)
    return () => {
      for (const end of ends) end()
      this.#closing.abort()
    }
  }

  read(partition: Partition, request: PartitionFetch, upTo: number): TieredRead | BucketLoad {
    return this.#reader.read(partition, request, upTo)
  }

  async find(
    partition: Partition,
    timestamp: number | 'largest',
    timeoutMs: number,
  ): Promise<FoundRecord | undefined> {
    const late = new AbortController()
    const cancel = this.#options.clock.after(timeoutMs, () => late.abort())
    const signal = AbortSignal.any([late.signal, this.#closing.signal])
    const searching = this.#manifests.use(partition, (manifest) => {
      const search = { ...this.#access, signal, partition, manifest, reader: this.#reader }
      return timestamp === 'largest' ? findLargest(search) : findByTime(search, timestamp)
    })
    try {
      return await Promise.race([searching, aborted(late.signal).then(() => Promise.reject(signal.reason))])
    } catch (error) {
      if (signal.aborted)
        throw new KafkaError('REQUEST_TIMED_OUT', `the bucket took more than ${timeoutMs} ms`)
      if (!(error instanceof BucketError)) throw error
      this.#readFailed(partition, error)
      throw new KafkaError(
        error instanceof LostObjectError ? 'CORRUPT_MESSAGE' : 'KAFKA_STORAGE_ERROR',
        error.message,
      )
    } finally {
      cancel()
    }
  }

  tieredEnd(partition: Partition): number | undefined {
    const manifest = this.#backup?.manifestOf(partition)
    return manifest && tieredEnd(partition.log, manifest)
  }

  async uploadedEnd(partition: Partition): Promise<number> {
    const { log } = partition
    const manifest = await this.#manifests.read(partition)
    if (manifest === undefined || manifest.startOffset > log.localStartOffset) return 0
    log.restoreEpochs(manifest.epochs)
    return log.latestEpoch < 0 ? manifest.endOffset : forkOf(manifest, log)
  }

  async pastOf(partition: Partition, atOrAfter: number): Promise<TieredPast> {
    const { leaderEpoch, log } = partition
    const manifest = await this.#manifests.read(partition)
    // An earlier leader's manifest may have records that the present leader lacks.
    if (manifest?.leaderEpoch !== leaderEpoch) {
      throw new BucketError(`the leader of epoch ${leaderEpoch} has not written ${manifestKey(log)} yet`)
    }
    const past = await readPast(this.#access, manifest, atOrAfter)
    if (past !== undefined) return past
    // The leader's files were removed before a snapshot was uploaded. The next one needs writes, and they may need this replica.
    if (manifest.endOffset === atOrAfter && !manifest.segments.slice(-1).every(hasSnapshot))
      return pastAt(manifest, atOrAfter, encodeSnapshot(new ProducerState()))
    throw new BucketError(`the bucket has no producer snapshot from offset ${atOrAfter} on`)
  }

  #readFailed(partition: Partition, error: Error): void {
    this.#totals.failedReads += 1
    if (error instanceof LostObjectError) {
      const reason = `${partition.topic}-${partition.index}: ${error.message}`
      this.#lastLoss = { reason, atMs: this.#options.clock.monotonicMs() }
      const message = 'the bucket has lost tiered records: see docs/runbooks/bucket.md, and delete no object'
      this.#log('error', partition, error, message)
    } else this.#log('warn', partition, error, 'cannot read tiered records, so their consumers wait')
  }

  #log(level: 'warn' | 'error', partition: Partition, error: Error, message: string): void {
    const { clock, logger } = this.#options
    const logged = this.#logged.get(partition) ?? new Map<string, number>()
    const isRecent = clock.monotonicMs() - (logged.get(message) ?? -Infinity) < LOGGED_EVERY_MS
    if (isRecent || this.#closing.signal.aborted) return
    this.#logged.set(partition, logged.set(message, clock.monotonicMs()))
    logger[level]({ topic: partition.topic, partition: partition.index, reason: error.message }, message)
  }
}
