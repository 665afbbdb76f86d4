/**
 * Brings the records of a source into Kafka. An offset is stored only after Kafka has all records before it, or in the same
 * transaction. One loop writes, and a second loop stores offsets.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import type { Cluster } from '../../client/cluster.ts'
import { Producer, producerOptionsOf } from '../../client/producer/producer.ts'
import { Entry, type ProducerRecord } from '../../client/producer/record.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'
import { SOURCE_TABLE, type SourceSettings } from '../config/connector-keys.ts'
import { newTopicOf } from '../config/topic-rules.ts'
import { jsonText } from '../convert/json-text.ts'
import type { Flat, Position, SourceRecord } from '../plugin/data.ts'
import type { Source, SourceItem } from '../plugin/plugins.ts'
import { settingsOf } from '../plugin/read-settings.ts'
import { ensureTopic } from '../store/ensure-topic.ts'
import { identityOf, SourceOffsets } from '../store/offsets.ts'
import { messageOf } from './order.ts'
import type { Encoded } from './pipeline.ts'
import { contextOf, sentence, type TaskParts } from './task-parts.ts'

const TRANSACTION_MS = 100
const BUFFER_BYTES = 8 * 2 ** 20
/** For the header of a batch, and the fields of a record beside its content. */
const OVERHEAD_BYTES = 100
/** A source that never waits must still let timers and the worker's messages in. */
const TURN_MS = 50
/** These errors are about one record. Any other error may pass, so it never skips a record. */
const REFUSALS = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
])

export async function runSource(source: Source, parts: TaskParts): Promise<void> {
  const { clients } = parts
  await new SourceTask(
    parts,
    await clients.connect('producer'),
    await clients.connect('producer', 'admin'),
  ).run(source)
}

class SourceTask {
  readonly #parts: TaskParts
  readonly #settings: SourceSettings
  readonly #admin: Cluster
  readonly #producer: Producer
  readonly #intervalMs: number
  readonly #ended = new AbortController()
  readonly #signal: AbortSignal
  /** With transactions, writing and committing take turns. */
  readonly #turns = new SerialQueue(2)
  readonly #listeners: ((position: Position) => void)[] = []
  readonly #knownTopics = new Set<string>()
  /** What was written since the last commit began. */
  #positions = new Map<string, Position>()
  #topics = new Set<string>()
  #failure: { readonly error: unknown } | undefined
  /** Kafka lacks a record, so no later offset may be stored. */
  #hasGap = false
  #logging: Promise<void> | undefined

  constructor(parts: TaskParts, cluster: Cluster, admin: Cluster) {
    const { properties, worker, transactions } = parts.order
    this.#parts = parts
    this.#admin = admin
    this.#signal = AbortSignal.any([parts.signal, this.#ended.signal])
    const settings = (this.#settings = settingsOf(SOURCE_TABLE, properties))
    const boundaryMs =
      settings['transaction.boundary'] === 'poll'
        ? TRANSACTION_MS
        : settings['transaction.boundary.interval.ms']
    this.#intervalMs = (transactions && boundaryMs) ?? worker['offset.flush.interval.ms']
    const { transactionalId: _, ...options } = producerOptionsOf(parts.clients.propertiesOf('producer'))
    this.#producer = new Producer(cluster, {
      bufferBytes: Math.max(BUFFER_BYTES, 2 * (options.maxRequestBytes ?? 0)),
      transactionTimeoutMs: 60_000 + this.#intervalMs,
      ...options,
      ...(transactions && { transactionalId: transactions.id, idempotent: true }),
      onFailure: (error, record) => this.#onRefused(error, record),
    })
    parts.over.addEventListener('abort', () => void this.#producer.close({ timeoutMs: 0 }).catch(() => {}))
  }

  async run(source: Source): Promise<void> {
    const { order, link, over } = this.#parts
    const graceMs = order.worker['task.shutdown.graceful.timeout.ms']
    // The former owner of this task must be fenced before its offsets are read.
    if (order.transactions) await this.#producer.init()
    const offsets = new SourceOffsets(order.connector, await link.readOffsets())
    if (this.#signal.aborted) return
    const reading = this.#read(source, offsets).catch(
      (error: unknown) => this.#signal.aborted || this.#fail(error),
    )
    try {
      for (let isLast = false; !isLast;) {
        isLast = await sleep(this.#intervalMs, false, { signal: this.#signal }).catch(() => true)
        await this.#inTurn(() => this.#commit(offsets))
      }
    } catch (error) {
      this.#fail(error)
    }
    await this.#producer.close({ timeoutMs: graceMs })
    await Promise.race([reading, sleep(graceMs / 2, undefined, { signal: over })])
    if (this.#failure !== undefined) throw this.#failure.error
  }

  async #read(source: Source, offsets: SourceOffsets): Promise<void> {
    const { order, link } = this.#parts
    let turnEndsMs = 0
    for await (const next of source.read({
      ...contextOf(source, order, link, this.#signal),
      offsets,
      onStored: (listener) => void this.#listeners.push(listener),
      reject: (error) => this.#reject(messageOf(error), error),
    })) {
      if (this.#signal.aborted) return
      const items = (Array.isArray(next) ? next : [next]) as readonly SourceItem[]
      // A bad record must fail the array before any of it is written. Each restart would repeat that part.
      const records: Encoded[] = []
      for (const item of items) {
        const record = 'topic' in item || 'value' in item ? this.#encoded(item as SourceRecord) : null
        if (record === null) continue
        records.push(record)
        if (!this.#knownTopics.has(record.topic)) await this.#prepare(record.topic)
      }
      const hasRoom = await this.#inTurn(() => this.#write(items, records))
      if (hasRoom && performance.now() < turnEndsMs) continue
      await Promise.all([this.#producer.room(), this.#logging])
      turnEndsMs = performance.now() + TURN_MS
    }
  }

  #encoded(item: SourceRecord): Encoded | null {
    const { pipeline } = this.#parts
    if (typeof item.topic !== 'string') throw new Error('The source has yielded a record without a topic.')
    let record
    try {
      record = pipeline.toKafka(item)
    } catch (error) {
      return this.#reject(`${placeOf(item)} fails in ${pipeline.stage.title}: ${messageOf(error)}`, error)
    }
    const maxBytes = this.#producer.settings.maxRequestBytes - OVERHEAD_BYTES
    // A character has three bytes at most.
    if (
      record === null ||
      (!record.headers && 3 * ((record.key?.length ?? 0) + (record.value?.length ?? 0)) < maxBytes)
    )
      return record
    const { contentBytes } = new Entry(record, undefined, 0)
    if (contentBytes <= maxBytes) return record
    return this.#reject(
      `${placeOf(item)} has ${contentBytes} bytes, and the limit is ${maxBytes}. Raise producer.override.max.request.size and the topic's max.message.bytes.`,
    )
  }

  async #prepare(topic: string): Promise<void> {
    const { worker, properties } = this.#parts.order
    if (worker['topic.creation.enable'])
      await ensureTopic(this.#admin, newTopicOf(topic, this.#settings['topic.creation.groups'], properties))
    this.#knownTopics.add(topic)
  }

  /** Resolves with whether the producer has room for more. */
  async #write(items: readonly SourceItem[], records: readonly Encoded[]): Promise<boolean> {
    if (this.#signal.aborted) return true
    if (records.length > 0 && this.#needsBegin()) await this.#producer.begin()
    let hasRoom = true
    try {
      for (const record of records) {
        hasRoom = this.#producer.write(record)
        this.#topics.add(record.topic)
      }
      this.#remember(items)
    } catch (error) {
      this.#hasGap = true
      throw error
    }
    return hasRoom
  }

  /** Keeps the last position of each partition. It takes copies, because a source may change its objects. */
  #remember(items: readonly SourceItem[]): void {
    const last = new Map<Flat | undefined, Flat>()
    let previous
    for (let index = items.length - 1; index >= 0; index -= 1) {
      const { partition = WHOLE, offset } = items[index]!
      if (offset === undefined || partition === previous) continue
      if (!last.has((previous = partition))) last.set(partition, offset)
    }
    for (const [partition, offset] of [...last].reverse()) {
      if (typeof partition !== 'object' || typeof offset !== 'object')
        throw new Error(
          'The partition and the offset of a source must be objects, such as { file: "a" } and { line: 7 }.',
        )
      this.#positions.set(identityOf(partition), { partition: { ...partition }, offset: { ...offset } })
    }
  }

  async #commit(offsets: SourceOffsets): Promise<void> {
    const { order, link, over } = this.#parts
    const [positions, topics] = [[...this.#positions.values()], [...this.#topics]]
    if (positions.length + topics.length === 0 || this.#hasGap) return
    this.#positions = new Map()
    this.#topics = new Set()
    const entries = positions.map(({ partition, offset }) => offsets.entryOf(partition, offset))
    if (order.transactions) {
      if (this.#needsBegin()) await this.#producer.begin()
      for (const [key, value] of entries)
        this.#producer.write({ topic: order.transactions.offsetsTopic, key, value })
      await this.#producer.commit()
    } else {
      await this.#producer.flush()
      if (this.#hasGap || over.aborted) return
      if (entries.length > 0) await link.storeOffsets(entries)
    }
    if (this.#signal.aborted) return
    for (const listener of this.#listeners) positions.forEach((position) => listener(position))
    if (topics.length > 0) await link.delivered(topics)
  }

  #needsBegin(): boolean {
    return (this.#producer.transactionState ?? 'open') !== 'open'
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#parts.order.transactions ? this.#turns.run(work) : work()
  }

  #onRefused(error: KafkaError, { topic }: ProducerRecord): void {
    if (this.#hasGap) return
    const message = `Kafka has not taken a record for the topic ${topic}: ${error.message}`
    try {
      if (!REFUSALS.has(error.error) || this.#parts.order.transactions) throw new Error(message)
      this.#reject(message)
    } catch (failure) {
      this.#hasGap = true
      this.#fail(failure)
    }
  }

  #reject(message: string, cause?: unknown): null {
    if (this.#settings['errors.tolerance'] === 'none')
      throw new Error(`${sentence(message)} To skip such records, set errors.tolerance=all.`, { cause })
    this.#logging = this.#parts.link.log('WARN', `${sentence(message)} The task skips it.`)
    return null
  }

  #fail(error: unknown): void {
    this.#failure ??= { error }
    this.#ended.abort()
  }
}

/** The partition of a source that names none. */
const WHOLE: Flat = {}

function placeOf({ topic, partition = WHOLE, offset }: SourceRecord): string {
  const place =
    offset === undefined ? '' : ` from partition ${jsonText(partition)}, offset ${jsonText(offset)},`
  return `The record for the topic ${topic}${place}`
}
