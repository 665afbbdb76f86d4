/** Creates, describes and empties the topics of a source. */
import { hash } from 'node:crypto'

import { EARLIEST, LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { deleteRecords } from '../../client/admin/records.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Producer } from '../../client/producer/producer.ts'
import type { ProducerRecord } from '../../client/producer/record.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { newTopicOf } from '../config/topic-rules.ts'
import { jsonText } from '../convert/json-text.ts'
import type { ConnectRecord, Schema, TopicPartition } from '../plugin/data.ts'
import type {
  DeleteOf,
  KeyPreview,
  SourceTopics,
  Sweep,
  TopicFacts,
  TopicMark,
  TopicSize,
} from '../plugin/plugins.ts'
import type { Properties } from '../plugin/settings.ts'
import { ensureTopic } from '../store/ensure-topic.ts'
import { hasSample, isUnlikely, sampleOf } from './sample-key.ts'
import type { TaskParts } from './task-parts.ts'
import { cleanupOf } from './topic-cleanup.ts'
import { attempt, TopicSweep } from './topic-sweep.ts'

const CLEANUP_KEYS = ['cleanup.policy', 'retention.ms', 'retention.bytes']
const HIGH_WATERMARK = -1
const LASTING = [
  'UNKNOWN_TOPIC_OR_PARTITION',
  'MESSAGE_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TOPIC_EXCEPTION',
]

export class TaskTopics implements SourceTopics {
  readonly #parts: TaskParts
  readonly #admin: Cluster
  readonly #groups: readonly string[]
  readonly #flush: () => Promise<void>

  /** `flush` resolves when readers can get all records that the source has yielded. */
  constructor(parts: TaskParts, admin: Cluster, groups: readonly string[], flush: () => Promise<void>) {
    this.#flush = flush
    this.#parts = parts
    this.#admin = admin
    this.#groups = groups
  }

  async create(name: string, cleanup: Properties = {}): Promise<void> {
    const { worker, properties } = this.#parts.order
    if (!worker['topic.creation.enable']) return
    const topic = newTopicOf(name, this.#groups, properties)
    await ensureTopic(
      this.#admin,
      this.#isCleanupChosen(name) ? topic : { ...topic, configs: { ...cleanup, ...topic.configs } },
    )
  }

  async describe(names: readonly string[]): Promise<TopicFacts[]> {
    const existing = await this.sizes(names)
    const cleanups = await cleanupOf(
      this.#admin,
      existing.map(({ name }) => name),
    )
    return existing
      .filter(({ name }) => cleanups.has(name))
      .map((size) => ({
        ...size,
        cleanup: cleanups.get(size.name),
        isCleanupChosen: this.#isCleanupChosen(size.name),
      }))
  }

  async sizes(names: readonly string[]): Promise<TopicSize[]> {
    return (await this.#existing(names)).map(({ name, topicId, partitions }) => ({
      name: name!,
      id: topicId,
      partitions: partitions.length,
    }))
  }

  async filled(names: readonly string[]): Promise<string[]> {
    const queries = (await this.#partitionsOf(names)).map((one) => ({ ...one, timestamp: LATEST }))
    const ends = await listOffsets(this.#admin, queries)
    return names.filter((name) => ends.some((end) => end.topic === name && !end.error && end.offset > 0))
  }

  async empty(name: string): Promise<'done' | 'permission' | 'policy'> {
    const partitions = (await this.#partitionsOf([name])).map((one) => ({ ...one, offset: HIGH_WATERMARK }))
    const error = (await deleteRecords(this.#admin, partitions)).find((result) => result.error)?.error
    if (error === undefined) return 'done'
    if (error.error === 'TOPIC_AUTHORIZATION_FAILED') return 'permission'
    if (error.error === 'POLICY_VIOLATION') return 'policy'
    throw new Error(`The records of the topic ${name} cannot be deleted: ${error.message}`, { cause: error })
  }

  async *sweep(name: string, since: TopicMark, deleteOf: DeleteOf): Sweep {
    await this.#flush()
    const [topic] = await this.sizes([name])
    if (!topic) return { mark: since, missed: since.id === null ? undefined : 'records' }
    return yield* new TopicSweep(this.#parts, this.#admin, topic).run(since, deleteOf, this.#flush)
  }

  async announce(
    keySchema: Schema,
    deleteOf: DeleteOf,
    header: { key: string; value: string },
  ): Promise<void> {
    const { pipeline } = this.#parts
    const sample = sampleOf(keySchema)
    const tombstone = deleteOf(sample)
      .map((record) => attempt(() => pipeline.transformed(record)))
      .find((record) => record?.value === null)
    if (!tombstone) return
    const { topic, key = null } = tombstone
    // A compacted topic needs a key. But in a topic of several tables, a likely key could delete the row of another.
    const hasKey = isUnlikely(sample) && hasSample(key, sample)
    if (hasKey) await pipeline.prepareToKafka(tombstone)
    const bytes = hasKey ? attempt(() => pipeline.toKafka(tombstone).key) : null
    await this.#flush()
    await this.create(topic)
    await this.#send([{ topic, key: bytes ?? null, value: null, headers: [header] }]).catch(
      (error: KafkaError) => {
        if (error.error !== 'INVALID_RECORD') throw error
      },
    )
  }

  async setAside(topic: string, records: AsyncIterable<ConnectRecord>): Promise<string | undefined> {
    const { pipeline, order } = this.#parts
    let refusal: string | undefined
    async function* encoded(): AsyncGenerator<ProducerRecord> {
      for await (const record of records)
        try {
          const one = pipeline.transformed(record)
          if (!one) continue
          const [key, value] = [
            jsonText(one.key ?? null, one.keySchema),
            jsonText(one.value, one.valueSchema),
          ]
          yield {
            topic,
            partition: 0,
            value: `{"topic":${JSON.stringify(one.topic)},"key":${key},"value":${value}}`,
          }
        } catch {
          // The record may have values that this transform or a later one hides.
          refusal = `${pipeline.stage.title} refuses some.`
        }
    }
    try {
      if (order.worker['topic.creation.enable'])
        await ensureTopic(this.#admin, {
          ...newTopicOf(topic, this.#groups, order.properties),
          partitions: 1,
          configs: {},
        })
      await this.#send(encoded())
    } catch (error) {
      const { error: name, message } = error as KafkaError
      if (name === 'TOPIC_AUTHORIZATION_FAILED')
        return "the connector's Kafka user needs Create and Write on it."
      if (LASTING.includes(name)) return message
      throw error
    }
    return refusal
  }

  /** A producer of its own keeps a refusal from ending the task. */
  async #send(records: Parameters<Producer['sendAll']>[0]): Promise<void> {
    const cluster = await this.#parts.clients.connect('producer')
    const producer = new Producer(cluster)
    try {
      await producer.sendAll(records)
    } finally {
      await producer.close({ timeoutMs: 0 })
      cluster.close()
    }
  }

  /** It reports no failure of a transform or a converter, because the real record meets that next. */
  async previewKey(record: ConnectRecord): Promise<KeyPreview | undefined> {
    const { pipeline } = this.#parts
    if (!record.keySchema) return undefined
    const sample = sampleOf(record.keySchema)
    try {
      const changed = pipeline.transformed({ ...record, key: sample })
      if (changed === null) return undefined
      const { topic, key = null, keySchema } = changed
      if (!hasSample(key, sample)) return { topic, format: undefined }
      // A transform may have added values of this record to the key.
      const keyOnly = { topic, key: keySchema ? sampleOf(keySchema) : sample, keySchema, value: null }
      await pipeline.prepareToKafka(keyOnly)
      return { topic, format: hash('sha256', pipeline.toKafka(keyOnly).key ?? '').slice(0, 16) }
    } catch {
      return undefined
    }
  }

  async isEmpty(name: string): Promise<boolean> {
    const partitions = await this.#partitionsOf([name])
    const at = (timestamp: number) =>
      listOffsets(
        this.#admin,
        partitions.map((one) => ({ ...one, timestamp })),
      )
    const [starts, ends] = [await at(EARLIEST), await at(LATEST)]
    return starts.every((start, index) => {
      const end = ends[index]!
      return !start.error && !end.error && start.offset === end.offset
    })
  }

  #isCleanupChosen(name: string): boolean {
    const { configs = {} } = newTopicOf(name, this.#groups, this.#parts.order.properties)
    return CLEANUP_KEYS.some((key) => key in configs)
  }

  async #existing(names: readonly string[]) {
    if (names.length === 0) return []
    return (await this.#admin.metadata(names)).topics.filter(({ partitions }) => partitions.length > 0)
  }

  async #partitionsOf(names: readonly string[]): Promise<TopicPartition[]> {
    return (await this.#existing(names)).flatMap(({ name, partitions }) =>
      partitions.map((_, partition) => ({ topic: name!, partition })),
    )
  }
}
