/**
 * Reads, transforms and writes records exactly once.
 *
 *     await transform(cluster, { groupId: 'billing', topics: ['orders'] }, ({ key, value }) => ({ topic: 'invoices', key, value }))
 *
 * A step polls, runs the handler on each record, and then writes the results and the offsets in one transaction. So a slow handler
 * keeps no transaction open. After a step has failed, a new producer with the same id settles that transaction, and the consumer goes
 * back to the group's offsets. That is also right if the outcome of the commit is unknown.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import { KafkaError } from '../common/protocol/errors.ts'
import { partitionName } from './admin/leaders.ts'
import { checkCluster, type Cluster, type TopicPartition } from './cluster.ts'
import { isRetriable } from './consumer/background.ts'
import { Consumer } from './consumer/consumer.ts'
import type { ConsumerOptions } from './consumer/options.ts'
import { isOneOf } from './consumer/group/member.ts'
import { without } from './consumer/group/ownership.ts'
import { type ConsumedRecord, placeOf } from './consumer/partition-reader.ts'
import type { TopicPattern } from './consumer/topic-watch.ts'
import { checkedOptions, kindOf, type OptionRules, type Warn, warnByDefault } from './option-check.ts'
import { FENCED, LOST_TRANSACTION, REBALANCE } from './passing-errors.ts'
import { backoffMs } from './producer/metadata-refresher.ts'
import { Producer } from './producer/producer.ts'
import type { ProducerOptions } from './producer/options.ts'
import { Entry, type ProducerRecord } from './producer/record.ts'
import { given } from './properties.ts'
import { STOP_KINDS, STOP_TIMEOUT_MS, type StopOptions, withStop } from './stop-signal.ts'

export interface TransformOptions extends StopOptions {
  /** Processes with the same group share the work. */
  readonly groupId: string
  readonly topics: string | readonly string[] | TopicPattern
  /** Each process needs its own. Default: the group's id, a dash and a random part. */
  readonly transactionalId?: string
  /** Here, a new group starts at `earliest`. */
  readonly consumer?: Omit<ConsumerOptions, 'groupId' | 'autoCommit' | 'readCommitted'>
  readonly producer?: Omit<ProducerOptions, 'transactionalId' | 'onFailure'>
}

type Results = ProducerRecord | readonly ProducerRecord[] | null | undefined | void

/** Returns the records to write, if any. It may get a record more than once, but only one of its results is committed. */
export type Transformer = (record: ConsumedRecord) => Results | Promise<Results>

const RULES: OptionRules<TransformOptions> = {
  owner: 'transform',
  kinds: {
    groupId: 'text',
    topics: 'own',
    transactionalId: 'text',
    consumer: 'object',
    producer: 'object',
    ...STOP_KINDS,
  },
}

/** A step polls as many records as the handler manages in this time. */
const STEP_MS = 100
/** A step that reaches one of these limits leaves its other records to the next step. */
const MAX_STEP_MS = 1000
const MAX_STEP_BYTES = 8 * 1024 * 1024
const MAX_STEP_RECORDS = 10_000
/** The transaction of a process that was killed holds up readers for this long, unless a successor has the same id. */
const TRANSACTION_TIMEOUT_MS = 10_000
const GIVE_UP_AFTER_MS = 600_000

const REFUSED_RESULT = [
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'INVALID_TOPIC_EXCEPTION',
] as const

/**
 * Runs until SIGTERM, SIGINT or `signal`. It goes on through rebalances and lost brokers. If the handler throws, it commits the
 * results of the earlier records and rejects with that error.
 */
export async function transform(
  cluster: Cluster,
  options: TransformOptions,
  handler: Transformer,
): Promise<void> {
  checkCluster(cluster, 'transform')
  const checked = checkedOptions(RULES, options, cluster.settings.onWarning)
  for (const name of ['groupId', 'topics'] as const)
    if (checked[name] === undefined) throw new RangeError(`transform needs the option ${name}.`)
  if (typeof handler !== 'function')
    throw new TypeError(`The third argument of transform must be a function, not ${kindOf(handler)}.`)
  await new Transformation(cluster, checked, handler).run()
}

class Transformation {
  readonly #cluster: Cluster
  readonly #options: TransformOptions
  readonly #handler: Transformer
  readonly #warn: Warn
  readonly #consumer: Consumer
  readonly #producerOptions: ProducerOptions
  readonly #stop = new AbortController()
  #producer: Producer
  #stepRecords = 1
  /** Halves when a result is refused, until a step has only the record of that result. It grows back slowly. */
  #maxStepRecords = Infinity
  #handlerFailure: { readonly error: unknown } | undefined

  constructor(cluster: Cluster, options: TransformOptions, handler: Transformer) {
    const { groupId, transactionalId, consumer = {}, producer = {} } = options
    this.#cluster = cluster
    this.#options = options
    this.#handler = handler
    this.#warn = consumer.onWarning ?? cluster.settings.onWarning ?? warnByDefault
    this.#producerOptions = {
      ...(transactionalId === undefined && { transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }),
      maxBlockMs: TRANSACTION_TIMEOUT_MS,
      ...given(producer),
      transactionalId: transactionalId ?? `${groupId}-${crypto.randomUUID()}`,
    }
    this.#producer = new Producer(cluster, this.#producerOptions)
    this.#consumer = new Consumer(cluster, {
      maxPollRecords: MAX_STEP_RECORDS,
      ...given(consumer),
      groupId,
      autoCommit: false,
      readCommitted: true,
    })
    this.#consumer.subscribe(options.topics, { onAssigned: (partitions) => this.#commitStarts(partitions) })
  }

  async run(): Promise<void> {
    const { signal, stopTimeoutMs = STOP_TIMEOUT_MS } = this.#options
    const late = Promise.withResolvers<never>()
    let timer: NodeJS.Timeout | undefined
    const stop = (): void => {
      const problem = `transform did not end its step within ${stopTimeoutMs} ms. The group continues after the last committed step.`
      timer = setTimeout(
        () => late.reject(new KafkaError('REQUEST_TIMED_OUT', problem)),
        Math.min(stopTimeoutMs, 2 ** 31 - 1),
      )
      this.#stop.abort()
      // A producer that still waits for its coordinator has nothing to finish.
      if (this.#producer.transactionState === 'new') void this.#producer.close({ timeoutMs: 0 })
    }
    await withStop(signal, stop, async () => {
      try {
        await Promise.race([this.#steps(), late.promise])
      } finally {
        // The consumer commits nothing, and a failure of its listener concerns no record.
        await Promise.allSettled([this.#producer.close({ timeoutMs: 0 }), this.#consumer.close()])
        clearTimeout(timer)
      }
    })
  }

  async #steps(): Promise<void> {
    const { signal } = this.#stop
    const isOver = (): boolean => signal.aborted || this.#handlerFailure !== undefined
    for (let [failures, sinceMs] = [0, 0]; !isOver();)
      try {
        await this.#step()
        failures = 0
      } catch (error) {
        if (signal.aborted && this.#producer.transactionState === 'new') break
        if (failures++ === 0) sinceMs = performance.now()
        if (!this.#passes(error) || performance.now() - sinceMs > GIVE_UP_AFTER_MS) throw error
        if (!isOneOf(error, ...REBALANCE))
          this.#warn(
            `A step of transform has failed. The group continues after the last committed step. ${String(error)}`,
          )
        await this.#producer.close({ timeoutMs: 0 })
        this.#producer = new Producer(this.#cluster, this.#producerOptions)
        this.#stepRecords = 1
        await sleep(backoffMs(this.#cluster, failures - 1))
      }
    if (this.#handlerFailure !== undefined) throw this.#handlerFailure.error
  }

  /** Nobody else has a random id, so only a timeout can have fenced it. A damaged batch stays damaged. */
  #passes(error: unknown): boolean {
    if (isOneOf(error, ...FENCED)) return this.#options.transactionalId === undefined
    return (
      isOneOf(error, ...REBALANCE, ...LOST_TRANSACTION) ||
      (isRetriable(error) && error.error !== 'CORRUPT_MESSAGE')
    )
  }

  async #step(): Promise<void> {
    const [consumer, producer, { signal }] = [this.#consumer, this.#producer, this.#stop]
    if (producer.transactionState === 'new') {
      await producer.init()
      consumer.rewind()
    }
    const records = await consumer.poll({
      signal,
      maxRecords: Math.floor(Math.min(this.#stepRecords, this.#maxStepRecords)),
    })
    if (signal.aborted) return
    // A reset in the background may make a position unknown while the handler runs.
    const polled = consumer.positions().map((one) => ({ ...one, topicId: consumer.topicIdOf(one) }))
    const { results, unhandled } = await this.#handle(records)
    const rests = Array.from(Map.groupBy(unhandled, partitionName).values(), (rest) => {
      const { topic, partition, offset } = rest[0]!
      return { topic, partition, offset }
    })
    const madeAgain = polled.filter((one) => one.topicId !== consumer.topicIdOf(one))
    for (const rest of without(rests, madeAgain)) consumer.seek(rest, rest.offset)
    const offsets = [...without(polled, rests), ...rests]
    try {
      await producer.transaction(async () => {
        await Promise.all([producer.sendAll(results), this.#checkTopics(polled)])
        await producer.sendOffsets(offsets, consumer.groupMetadata())
        await this.#checkTopics(polled)
      })
      this.#maxStepRecords *= 1.1
    } catch (error) {
      if (!isOneOf(error, ...REFUSED_RESULT)) throw error
      this.#narrowDown(records.slice(0, records.length - unhandled.length), error)
    }
  }

  /**
   * A transaction commits offsets by the topic's name. The offset of a deleted topic would wait for a new topic of that name, and
   * skip its records. A deletion after `sendOffsets` removes the offset again.
   */
  async #checkTopics(polled: readonly { topic: string; topicId: string }[]): Promise<void> {
    const { topics } = await this.#cluster.metadata([...new Set(polled.map(({ topic }) => topic))])
    const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]))
    const gone = polled.find(({ topic, topicId }) => ids.get(topic) !== topicId)
    if (gone !== undefined)
      throw new KafkaError(
        'UNKNOWN_TOPIC_OR_PARTITION',
        `Topic ${gone.topic} was deleted during the step, or the permission for it was revoked.`,
      )
  }

  /** One of these records has a result that cannot be written. */
  #narrowDown(records: readonly ConsumedRecord[], error: unknown): void {
    this.#maxStepRecords = records.length / 2
    if (records.length > 1) return this.#consumer.rewind()
    for (const record of records)
      this.#warn(`The result for ${placeOf(record)} is refused. transform stops before that record.`)
    throw error
  }

  async #handle(
    records: readonly ConsumedRecord[],
  ): Promise<{ results: ProducerRecord[]; unhandled: ConsumedRecord[] }> {
    const startedMs = performance.now()
    const results: ProducerRecord[] = []
    let [handled, bytes, elapsedMs] = [0, 0, 0]
    for (const record of records) {
      if (this.#stop.signal.aborted || elapsedMs > MAX_STEP_MS || bytes > MAX_STEP_BYTES) break
      try {
        // An Entry checks its record, so a malformed result counts as the handler's failure.
        for (const entry of [(await this.#handler(record)) ?? []]
          .flat()
          .map((one) => new Entry(one, undefined, 0))) {
          results.push(entry)
          bytes += entry.contentBytes
        }
      } catch (error) {
        this.#handlerFailure = { error }
        this.#warn(`The handler has failed at ${placeOf(record)}. transform stops before that record.`)
        break
      }
      handled += 1
      elapsedMs = performance.now() - startedMs
    }
    const fitting = Math.ceil(handled * Math.min(STEP_MS / elapsedMs, MAX_STEP_BYTES / 2 / bytes))
    if (handled > 0) this.#stepRecords = Math.min(fitting, this.#consumer.settings.maxPollRecords)
    return { results, unhandled: records.slice(handled) }
  }

  /** Without a committed start, the next reader after a failed first step would begin at a later end, and skip records. */
  async #commitStarts(partitions: readonly TopicPartition[]): Promise<void> {
    const consumer = this.#consumer
    if (consumer.settings.autoOffsetReset === 'earliest') return
    const fresh = without(partitions, await consumer.committed(partitions))
    await consumer.commit(
      await Promise.all(fresh.map(async (one) => ({ ...one, offset: await consumer.position(one) }))),
    )
  }
}
