/** One of the three compacted topics that distributed workers share. */
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import { describeConfigs } from '../../client/admin/configs.ts'
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import type { NewTopic } from '../../client/admin/topic-changes.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { placeOf } from '../../client/consumer/partition-reader.ts'
import { Producer } from '../../client/producer/producer.ts'
import { STATE_KEY } from '../../common/mirror.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { ensureTopic } from './ensure-topic.ts'
import type { Entry, Log, Reader } from './log.ts'

const WRITE_TIMEOUT_MS = 30_000
/** Without any progress. It is longer than the time after which the coordinator aborts the transaction of a dead task. */
const READ_TIMEOUT_MS = 90_000
const AFTER_FAILURE_MS = 5000
const POLL_MS = 500

export interface StorageTopic extends NewTopic {
  /** The order of all records matters. */
  readonly needsOnePartition?: boolean
}

export class TopicLog implements Log {
  readonly #cluster: Cluster
  readonly #topic: StorageTopic
  readonly #warn: (message: string) => void
  readonly #consumer: Consumer
  readonly #producer: Producer
  readonly #polls = new EventEmitter().setMaxListeners(0)
  readonly #closed = new AbortController()
  /** The next offset for the reader, by partition. */
  readonly #positions: number[] = []

  constructor(cluster: Cluster, topic: StorageTopic, warn: (message: string) => void) {
    this.#cluster = cluster
    this.#topic = topic
    this.#warn = warn
    this.#consumer = new Consumer(cluster)
    this.#producer = new Producer(cluster, {
      allowAutoCreateTopics: false,
      deliveryTimeoutMs: WRITE_TIMEOUT_MS,
      maxBlockMs: WRITE_TIMEOUT_MS,
    })
  }

  async open(reader: Reader): Promise<void> {
    const { needsOnePartition, ...topic } = this.#topic
    const { name, configs } = topic
    const count = await ensureTopic(this.#cluster, {
      ...topic,
      configs: { ...configs, 'cleanup.policy': 'compact' },
    })
    if (needsOnePartition && count > 1)
      throw new ConfigError(
        `The topic ${name} has ${count} partitions. config.storage.topic must name a topic with one.`,
      )
    await this.#checkCompacted()
    this.#consumer.assign(Array.from({ length: count }, (_, partition) => ({ topic: name, partition })))
    void this.#follow(reader)
  }

  async write(entries: readonly Entry[]): Promise<void> {
    await this.append(entries)
    await this.readToEnd()
  }

  append(entries: readonly Entry[]): Promise<void> {
    return this.#producer.sendAll(entries.map(([key, value]) => ({ topic: this.#topic.name, key, value })))
  }

  /** Reads up to the high watermarks. Committed records may lie behind an open transaction, so the last stable offset is not enough. */
  async readToEnd(): Promise<void> {
    const { signal } = this.#closed
    const queries = this.#consumer.assignment().map((one) => ({ ...one, timestamp: LATEST }))
    for (const end of await listOffsets(this.#cluster, queries, { signal, timeoutMs: WRITE_TIMEOUT_MS })) {
      if (end.error !== undefined) throw end.error
      const position = (): number => this.#positions[end.partition] ?? 0
      for (let movedMs = performance.now(); position() < end.offset;) {
        const before = position()
        await once(this.#polls, 'poll', { signal })
        if (position() !== before) movedMs = performance.now()
        if (performance.now() - movedMs > READ_TIMEOUT_MS)
          throw new KafkaError(
            'REQUEST_TIMED_OUT',
            `The worker cannot read ${end.topic}-${end.partition} beyond offset ${before}. To look for an open transaction, type: kafka-transactions list`,
          )
      }
    }
  }

  async isMirrored(): Promise<boolean> {
    const { name } = this.#topic
    const { error, entries } = (await describeConfigs(this.#cluster, [{ type: 'topic', name }]))[0]!
    if (error?.error === 'TOPIC_AUTHORIZATION_FAILED')
      this.#warn(
        `The worker lacks DescribeConfigs on ${name}. If that topic is mirrored from another cluster, its connectors run twice.`,
      )
    else if (error !== undefined) throw error
    return entries.some((entry) => entry.name === STATE_KEY && entry.value)
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await Promise.allSettled([this.#consumer.close(), this.#producer.close({ timeoutMs: 0 })])
  }

  /** A login without the right to describe the topic gets no entries. */
  async #checkCompacted(): Promise<void> {
    const { name } = this.#topic
    const [described] = await describeConfigs(this.#cluster, [{ type: 'topic', name }])
    const policy = described?.entries.find((entry) => entry.name === 'cleanup.policy')?.value ?? 'compact'
    if (policy !== 'compact')
      throw new ConfigError(
        `The topic ${name} has cleanup.policy=${policy}, so Kafka would delete what the workers store. ` +
          `Type: kafka-configs --alter --topic ${name} --add-config cleanup.policy=compact`,
      )
  }

  async #follow(reader: Reader): Promise<void> {
    const { signal } = this.#closed
    while (!signal.aborted)
      try {
        for (const record of await this.#consumer.poll({ timeoutMs: POLL_MS }))
          try {
            reader.apply([String(record.key), record.value?.toString() ?? null], record.offset)
          } catch {
            // The reason might quote a password.
            this.#warn(`The record at ${placeOf(record)} is not one of Connect's. The worker skips it.`)
          }
        for (const { partition, offset } of this.#consumer.positions()) this.#positions[partition] = offset
        this.#polls.emit('poll')
      } catch (error) {
        if (this.#polls.listenerCount('error') > 0) this.#polls.emit('error', error)
        else if (!signal.aborted)
          this.#warn(`The worker cannot read ${this.#topic.name}: ${(error as Error).message}`)
        await sleep(AFTER_FAILURE_MS, undefined, { signal }).catch(() => {})
      }
  }
}
