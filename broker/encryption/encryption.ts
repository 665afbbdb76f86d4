/**
 * Topic keys: the part of a broker behind `encryption.key` (docs/design/security.md).
 *
 *   master key   in a file or a key service (master-keys.ts); wraps the data keys
 *   data key     belongs to one topic (key-ring.ts); lies wrapped in the tree and beside each log (stored-keys.ts)
 *   batch        is sealed by the leader, and opened for consumers (log-sealing.ts, data-key.ts)
 *
 * This file follows the tree, and keeps all copies of the wrapped keys up to date. The controller also wraps them again
 * after a master key was rotated. Each broker checks that it can use its master keys (key-watch.ts). A broker without such topics starts no timer.
 */
import { randomBytes as secureBytes } from 'node:crypto'
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { ImageDelta, MetadataImage, TopicImage } from '../metadata/image.ts'
import { meaningOf } from '../metadata/keys.ts'
import { isInternalTopic } from '../../common/protocol/internal-topics.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { Turns } from '../../common/runtime/event-loop.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { type Files, nodeFiles } from '../storage/files.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { SealingOf } from '../storage/log/sealing.ts'
import type { RandomBytes } from './data-key.ts'
import { masterIn } from './kept-setting.ts'
import { KeyRing, type KeyRingOptions } from './key-ring.ts'
import { KeyWatch } from './key-watch.ts'
import { type KeyRings, LogSealing } from './log-sealing.ts'
import { MasterKeys } from './master-keys.ts'

/** Most topics that wait to have their newest key unwrapped ahead of time. */
const MAX_PREFETCHES = 10_000

export interface EncryptionOptions {
  readonly config: Config
  readonly metadata: ClusterMetadata
  readonly clock: Clock
  readonly logger: Logger
  /** Default: the machine's. */
  readonly files?: Files | undefined
  /** Default: the machine's. */
  readonly randomBytes?: RandomBytes | undefined
}

export class Encryption {
  readonly watch: KeyWatch
  readonly #options: KeyRingOptions
  readonly #stop = new AbortController()
  readonly #unsubscribe: () => void
  readonly #byTopicId = new Map<string, KeyRing>()
  readonly #rings: KeyRings = { has: (id) => this.#byTopicId.has(id), of: (id) => this.#ringOf(id) }
  readonly #prefetches = new SerialQueue(MAX_PREFETCHES)
  #logs: (() => Iterable<PartitionLog>) | undefined
  #stopChecks: (() => void) | undefined
  /** The round of copying that has not begun yet, and the last one that was asked for. */
  #nextRound: Promise<void> | undefined
  #lastRound = Promise.resolve()

  /** The metadata must be open. */
  constructor({
    config,
    metadata,
    clock,
    logger,
    files = nodeFiles,
    randomBytes = secureBytes,
  }: EncryptionOptions) {
    const common = { config, clock, randomBytes, signal: this.#stop.signal }
    const masters = new MasterKeys({ ...common, files, environment: process.env })
    this.#options = { ...common, masters, metadata, logger: logger.child({ part: 'encryption' }) }
    this.watch = new KeyWatch(this.#options, () => this.#ringsWithLogs())
    for (const { key } of metadata.settings()) this.#readTree(key)
    this.#unsubscribe = metadata.subscribe((image, delta, previous) => this.#changed(image, delta, previous))
  }

  readonly sealingOf: SealingOf = (log, dataKeys) => new LogSealing(log, this.#rings, dataKeys)

  /** Call this when the logs are open. */
  start(logs: () => Iterable<PartitionLog>): void {
    this.#logs = logs
    if (this.#byTopicId.size === 0) return
    void this.#copyKeys()
    void this.watch.check()
  }

  /** Calls that are under way end by themselves. */
  close(): void {
    this.#unsubscribe()
    this.#stopChecks?.()
    this.watch.close()
    this.#stop.abort(new Error('the broker is stopping'))
  }

  /** Rejects with INVALID_CONFIG if `settings` give the topic a master key that cannot be used. */
  async check(topic: string, settings: ReadonlyMap<string, string>): Promise<void> {
    const { config, masters, metadata } = this.#options
    const master = masterIn(settings)
    if (master === undefined || master === masterIn(metadata.image.topics.get(topic)?.configs)) return
    const refusal = (reason: string): KafkaError =>
      new KafkaError('INVALID_CONFIG', `encryption.key=${master}: ${reason}`)
    if (isInternalTopic(topic)) {
      throw refusal(
        `${topic} cannot have a key, because groups and transactions must work without a key service`,
      )
    }
    await masters.versionOf(master).catch((error: Error) => {
      throw refusal(`broker ${config.brokerId} cannot use this master key: ${error.message}`)
    })
  }

  #ringOf(topicId: string): KeyRing {
    const known = this.#byTopicId.get(topicId)
    if (known !== undefined) return known
    const { clock, config, logger, metadata, signal } = this.#options
    const topic = metadata.image.topicNames.get(topicId)
    const ring = new KeyRing(topicId, { ...this.#options, logger: logger.child({ topic, topicId }) })
    this.#byTopicId.set(topicId, ring)
    const intervalMs = (): number => config.get('encryption.check.interval.ms')
    if (!signal.aborted) this.#stopChecks ??= repeat(clock, intervalMs, () => this.#checkAll())
    return ring
  }

  #readTree(key: string): void {
    const meaning = meaningOf(key)
    const { metadata } = this.#options
    if (meaning?.kind === 'config') this.#follow(metadata.image.topics.get(meaning.topic))
    if (meaning?.kind !== 'dataKey') return
    this.#ringOf(meaning.topicId).stored.readTree(meaning.id, metadata.entry(key)?.value)
  }

  /** A topic with the setting has a ring even before its first record, so that its master key is checked. */
  #follow(topic: TopicImage | undefined): void {
    if (topic !== undefined && masterIn(topic.configs) !== undefined) this.#ringOf(topic.id)
  }

  #ringsWithLogs(): KeyRing[] {
    const { topicNames } = this.#options.metadata.image
    const ids = new Set(Array.from(this.#logs?.() ?? [], ({ topicId }) => topicId))
    return [...this.#byTopicId.values()].filter(({ topicId }) => ids.has(topicId) && topicNames.has(topicId))
  }

  #changed(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    const { dataKeys, rewound } = delta
    for (const name of delta.topics.keys()) this.#follow(image.topics.get(name))
    for (const key of dataKeys ?? []) this.#readTree(key)
    if (this.#byTopicId.size === 0) return
    if (rewound) this.#keepSettings(previous, image)
    if (dataKeys !== undefined || rewound) void this.#copyKeys()
  }

  #keepSettings(previous: MetadataImage, restored: MetadataImage): void {
    for (const [topicId, { setting }] of this.#byTopicId) {
      const topic = restored.topicNames.get(topicId)
      if (topic === undefined || !setting.remember(previous, restored)) continue
      this.#options.logger.warn(
        { topic, master: setting.master },
        'the restored metadata have no encryption.key for the topic, or a former one. The present one stays',
      )
    }
  }

  /** Brings the copies up to date, after the round that is under way. Never rejects. */
  #copyKeys(): Promise<void> {
    this.#nextRound ??= this.#lastRound.then(async () => {
      this.#nextRound = undefined
      const logs = this.#logs?.()
      if (logs !== undefined) await this.#copyRound([...logs])
    })
    return (this.#lastRound = this.#nextRound)
  }

  async #copyRound(logs: readonly PartitionLog[]): Promise<void> {
    const logsOf = Map.groupBy(logs, ({ topicId }) => topicId)
    await this.#forEachRing('cannot write data keys back into the metadata quorum yet', (ring) =>
      ring.setting.writeBack(),
    )
    await this.#forEachRing(
      'cannot keep a copy of the data keys beside the logs yet',
      async ({ topicId }) => {
        for (const { sealing } of logsOf.get(topicId) ?? [])
          if (sealing instanceof LogSealing) await sealing.keep()
      },
    )
    const { image } = this.#options.metadata
    for (const [topicId, ring] of this.#byTopicId) {
      const { master } = ring.setting
      if (master !== undefined && logsOf.has(topicId)) {
        ring.renewIfRotated(master)
        // The watch reports a failure.
        this.#prefetches.run(() => ring.prefetch(master)).catch(() => {})
      }
      const isGone =
        !image.topicNames.has(topicId) && !logsOf.has(topicId) && ring.stored.inTree().length === 0
      if (isGone) this.#byTopicId.delete(topicId)
    }
  }

  async #checkAll(): Promise<void> {
    void this.watch.check()
    await this.#copyKeys()
    const { config, masters, metadata } = this.#options
    if (metadata.image.controller?.brokerId !== config.brokerId) return
    const versions = new Map<string, Promise<string>>()
    const versionOf = (master: string): Promise<string> => {
      if (!versions.has(master)) versions.set(master, masters.versionOf(master))
      return versions.get(master)!
    }
    await this.#forEachRing('cannot wrap the data keys with the latest master key', (ring) =>
      ring.rewrap(ring.setting.master, versionOf),
    )
  }

  /** Logs failures, and goes on with the next topic. The next check tries again. */
  async #forEachRing(failure: string, work: (ring: KeyRing) => Promise<void>): Promise<void> {
    const { clock, logger, metadata, signal } = this.#options
    const turns = new Turns(clock)
    for (const [topicId, ring] of this.#byTopicId) {
      if (turns.isOver()) await turns.next()
      if (signal.aborted) return
      await work(ring).catch(({ message: reason }: Error) => {
        const topic = metadata.image.topicNames.get(topicId)
        if (topic !== undefined && !signal.aborted) logger.warn({ topic, reason }, failure)
      })
    }
  }
}
