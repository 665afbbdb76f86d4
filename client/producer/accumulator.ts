/**
 * Holds a producer's records until they are settled. A record goes into a batch at once if its topic is known and there is
 * memory. Otherwise it waits, and so do the later records of its topic.
 */
import { KafkaError, shortened } from '../../common/protocol/errors.ts'
import { BATCH_HEADER_BYTES } from '../../common/protocol/record-batch.ts'
import { Batch } from './batch.ts'
import { BufferPool } from './buffer-pool.ts'
import type { Settings } from './options.ts'
import type { PartitionQueue } from './partition-queue.ts'
import { callBack, type Entry } from './record.ts'
import { Topic } from './topic.ts'

/** What Java's producer adds to the content of a record when it checks the size. */
const MAX_RECORD_OVERHEAD_BYTES = BATCH_HEADER_BYTES + 21
const MAX_TOPIC_CHARS = 249
/** The limit for an application that goes on sending without waiting for anything. */
const MAX_WAITING_RECORDS = 1_000_000

export interface AccumulatorEvents {
  /** There is a new batch, or a record has begun to wait. */
  onWork(): void
  /** `isSilent`: some of the records have no callback, and the producer has no `onFailure`. `round` is that of the oldest. */
  onFailure(error: KafkaError, recordCount: number, isSilent: boolean, round: number): void
}

export class Accumulator {
  readonly pool: BufferPool
  /** The partitions that have batches. The sender removes the others. */
  readonly active = new Set<PartitionQueue>()
  /** The topics that have waiting records. */
  readonly blocked = new Set<Topic>()
  /** The number of flushes that have begun. */
  round = 0

  readonly #settings: Settings
  readonly #events: AccumulatorEvents
  readonly #topics = new Map<string, Topic>()
  readonly #maxContentBytes: number

  constructor(settings: Settings, events: AccumulatorEvents) {
    this.#settings = settings
    this.#events = events
    this.pool = new BufferPool(settings.bufferBytes)
    this.#maxContentBytes =
      Math.min(settings.maxRequestBytes, settings.bufferBytes) - MAX_RECORD_OVERHEAD_BYTES
  }

  topic(name: string): Topic {
    let topic = this.#topics.get(name)
    if (topic === undefined) this.#topics.set(name, (topic = new Topic(name, this.#settings)))
    return topic
  }

  waitingLineOf(name: string): Topic['waiting'] | undefined {
    return this.#topics.get(name)?.waiting
  }

  add(entry: Entry): void {
    if (entry.contentBytes > this.#maxContentBytes) return this.#refuse(entry, this.#tooLarge(entry))
    // A request could not hold every such name, and would then fail for other topics too.
    if (entry.topic.length > MAX_TOPIC_CHARS)
      return this.#refuse(
        entry,
        new KafkaError('INVALID_TOPIC_EXCEPTION', `Invalid topics: [${shortened(entry.topic)}]`),
      )
    const topic = this.topic(entry.topic)
    if (topic.waiting.length === 0 && this.#canPlace(topic, entry)) return this.#place(topic, entry)
    if (topic.waiting.length >= MAX_WAITING_RECORDS) {
      const problem = `${MAX_WAITING_RECORDS} records wait for topic ${topic.name}. Await room() before you send more.`
      return this.#refuse(entry, new KafkaError('REQUEST_TIMED_OUT', problem))
    }
    topic.waiting.push(entry)
    this.blocked.add(topic)
    this.#events.onWork()
  }

  /** Moves waiting records into batches, and fails them when their time is up. Returns the next such time. */
  admitWaiting(nowMs: number): number {
    const { maxBlockMs } = this.#settings
    let nextMs = Infinity
    for (const topic of Array.from(this.blocked)) {
      const { waiting } = topic
      const usedBytes = this.pool.usedBytes
      for (let first = waiting.first; first !== undefined; first = waiting.first) {
        const canPlace = this.#canPlace(topic, first.entry)
        // Even with maxBlockMs of 0, the first records of a topic wait for one answer.
        const wasAsked = topic.refreshedMs > 0 || topic.problem !== undefined || maxBlockMs > 0
        if (!canPlace && (nowMs < first.sinceMs + maxBlockMs || !wasAsked)) {
          if (wasAsked) nextMs = Math.min(nextMs, first.sinceMs + maxBlockMs)
          break
        }
        waiting.shift()
        if (canPlace) this.#place(topic, first.entry)
        else this.#refuse(first.entry, this.#waitedTooLong(topic, first.entry))
      }
      // A topic that got memory goes to the end of the line.
      if (waiting.length === 0 || this.pool.usedBytes > usedBytes) this.blocked.delete(topic)
      if (waiting.length > 0) this.blocked.add(topic)
      else if (topic.queues.length === 0) this.#topics.delete(topic.name)
    }
    return nextMs
  }

  /** The round of the oldest record that is not settled. */
  oldestRound(): number {
    let oldest = Infinity
    for (const { waiting } of this.blocked) oldest = Math.min(oldest, waiting.first?.entry.round ?? Infinity)
    for (const { batches } of this.active)
      oldest = Math.min(oldest, batches.find(({ isSettled }) => !isSettled)?.round ?? Infinity)
    return oldest
  }

  /** A batch in flight stays in its queue until its request has ended. */
  failBatch(queue: PartitionQueue, batch: Batch, error: KafkaError): void {
    if (batch.isSettled) return
    if (!batch.isInFlight) queue.drop(batch)
    batch.isSettled = true
    const { onFailure } = this.#settings
    this.#events.onFailure(
      error,
      batch.recordCount,
      onFailure === undefined && batch.hasSilentRecords(),
      batch.round,
    )
    batch.fail(error)
    if (onFailure !== undefined) for (const entry of batch.entries(queue)) this.#putAside(entry, error)
  }

  /** Fails the records with these indexes in a batch that has landed. The other records are sent again. */
  failRecords(queue: PartitionQueue, batch: Batch, errors: ReadonlyMap<number, KafkaError>): void {
    const entries = batch.entries(queue)
    const others = entries.filter((_, index) => !errors.has(index))
    if (others.length === 0) queue.drop(batch)
    else queue.shrink(batch, batch.partWith(others))
    for (const [index, error] of errors) this.#refuse(entries[index]!, error)
  }

  failQueue(queue: PartitionQueue, error: KafkaError): void {
    for (const batch of queue.batches.slice()) this.failBatch(queue, batch, error)
  }

  failTopic(topic: Topic, error: KafkaError): void {
    const waiting = Array.from({ length: topic.waiting.length }, () => topic.waiting.shift())
    for (const queue of topic.queues) this.failQueue(queue, error)
    for (const entry of waiting) this.#refuse(entry, error)
  }

  failAll(error: KafkaError): void {
    for (const topic of Array.from(this.#topics.values())) this.failTopic(topic, error)
  }

  #canPlace(topic: Topic, entry: Entry): boolean {
    return topic.knows(entry) && !this.pool.isFull
  }

  #place(topic: Topic, entry: Entry): void {
    let queue: PartitionQueue
    try {
      queue = topic.queueFor(entry)
    } catch (error) {
      const problem = `The partitioner has failed. ${(error as Error).message}`
      return this.#refuse(entry, new KafkaError('INVALID_RECORD', problem))
    }
    const last = queue.batches.at(-1)
    if (last !== undefined && last.isOpen && last.add(entry, topic.batchBytes)) return
    const expectedBytes = Math.min(last?.sizeBytes ?? queue.expectedBytes, topic.batchBytes)
    const batch = new Batch(this.pool, entry, expectedBytes)
    batch.isOpen = batch.sizeBytes < topic.batchBytes
    queue.batches.push(batch)
    this.active.add(queue)
    this.#events.onWork()
  }

  #refuse(entry: Entry, error: KafkaError): void {
    const [{ callback }, { onFailure }] = [entry, this.#settings]
    this.#events.onFailure(error, 1, callback === undefined && onFailure === undefined, entry.round)
    if (callback !== undefined) callBack(callback, error, undefined)
    this.#putAside(entry, error)
  }

  #putAside(entry: Entry, error: KafkaError): void {
    const [{ callback }, { onFailure }] = [entry, this.#settings]
    if (onFailure !== undefined && (callback === undefined || callback.onlyCounts))
      callBack(onFailure, error, entry)
  }

  #tooLarge({ contentBytes }: Entry): KafkaError {
    const { maxRequestBytes, bufferBytes } = this.#settings
    const size = contentBytes + MAX_RECORD_OVERHEAD_BYTES
    const [limit, name] =
      size > maxRequestBytes ? [maxRequestBytes, 'max.request.size'] : [bufferBytes, 'buffer.memory']
    return new KafkaError(
      'MESSAGE_TOO_LARGE',
      `The message is ${size} bytes when serialized which is larger than ${limit}, which is the value of the ${name} configuration.`,
    )
  }

  #waitedTooLong(topic: Topic, entry: Entry): KafkaError {
    const { maxBlockMs, bufferBytes } = this.#settings
    const count = topic.leaders.length
    const missing =
      count === 0
        ? `Topic ${topic.name}`
        : `Partition ${entry.partition} of topic ${topic.name} with partition count ${count} is`
    return new KafkaError(
      'REQUEST_TIMED_OUT',
      topic.knows(entry)
        ? `The producer's ${bufferBytes} bytes of buffer.memory stayed full for ${maxBlockMs} ms. The brokers accept records more slowly than they are sent.`
        : `${missing} not present in metadata after ${maxBlockMs} ms. ${topic.problem ?? ''}`.trim(),
    )
  }
}
