/** The permanent load of clients: an idempotent producer and a consumer for each partition. */
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { type ErrorName, errorName } from '../../common/protocol/errors.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import type { Client, Leader } from './client.ts'
import { DAY_MS } from './clock-faults.ts'
import { Consumer } from './consumer.ts'
import type { History } from './history.ts'
import { between, pick } from './random.ts'
import type { Story } from './story.ts'
import { keyedRecord } from './keyed-records.ts'
import type { Incarnation } from './topics.ts'
import type { World } from './world.ts'

const PRODUCE_TIMEOUT_MS = 4_000
const RETRY_MS = 100
const PAUSE_MS = { least: 1, most: 1_000 }
/** The most requests of one producer that are under way together. */
const MAX_IN_FLIGHT = 3
/** Keys are padding that makes segments roll. */
const MAX_KEY_BYTES = 6_000
/** The age of records in topics with old timestamps. */
const MOST_AGE_MS = 60 * DAY_MS
/** One request in this many arrives a second time, long after its answer. */
const LATE_ONE_IN = 20
const LATE_MS = 4_000

/** After these errors a producer only has to try again, later or at another broker. */
export const PASSING: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'LEADER_NOT_AVAILABLE',
  'REQUEST_TIMED_OUT',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
])

export interface WorkloadOptions {
  readonly world: World
  readonly client: Client
  readonly story: Story
  /** When the broker last opened its logs. Of earlier records it knows only the last batch of each producer. */
  readonly openedMs: (brokerId: number) => number
}

/** One partition of one topic, as a client sees it. */
interface Target {
  readonly incarnation: Incarnation
  readonly index: number
  readonly history: History
}

interface Batch {
  readonly values: readonly string[]
  readonly records: Buffer
  isAcknowledged: boolean
}

interface Answer {
  readonly error: ErrorName
  readonly baseOffset: number
}

export class Workload {
  readonly #o: WorkloadOptions
  #stopping = false
  readonly #running: Promise<unknown>[] = []

  constructor(options: WorkloadOptions) {
    this.#o = options
  }

  /** Writes to the topic and reads it, until the topic is deleted or the workload stops. */
  add(incarnation: Incarnation): void {
    for (const [index, history] of incarnation.histories.entries()) {
      const target = { incarnation, index, history }
      this.#running.push(this.#produce(target), this.#consume(target))
    }
  }

  /** Resolves when the last record of each producer is acknowledged. */
  async stop(): Promise<void> {
    this.#stopping = true
    await Promise.all(this.#running)
  }

  async #producerId(): Promise<number> {
    const { client, world } = this.#o
    for (;;) {
      const request = { transactionalId: null, transactionTimeoutMs: 0 }
      const brokerId = pick(world.random, client.brokerIds)
      const response = await client.send('producer ids', brokerId, InitProducerId, 4, request)
      if (response?.errorCode === 0) return response.producerId
      await world.sleep(RETRY_MS)
    }
  }

  async #produce(target: Target): Promise<void> {
    const { world } = this.#o
    const { history } = target
    const begin = async () => ({ id: await this.#producerId(), sequence: 0, losses: history.losses })
    let producer = await begin()
    for (let next = 0; !this.#stopping && !target.incarnation.isEnded;) {
      const batches: Batch[] = []
      const isNew = producer.sequence === 0
      for (let left = 1 + Math.floor(world.random() * MAX_IN_FLIGHT); left > 0; left -= 1) {
        const count = 1 + Math.floor(world.random() * 3)
        const values = Array.from({ length: count }, (_unused, at) => `${target.history.name}-${next + at}`)
        const records = this.#encode(target, values, {
          producerId: producer.id,
          baseSequence: producer.sequence,
        })
        batches.push({ values, records, isAcknowledged: false })
        next += count
        producer.sequence += count
      }
      const isKnown = await this.#deliver(target, batches, { isNew, losses: producer.losses })
      history.gaveUp(batches.flatMap(({ values, isAcknowledged }) => (isAcknowledged ? [] : values)))
      if (!isKnown || history.losses > producer.losses) producer = await begin()
      await world.sleep(between(world.random, PAUSE_MS.least, PAUSE_MS.most))
    }
  }

  #encode(
    { incarnation }: Target,
    values: readonly string[],
    producer: { producerId: number; baseSequence: number },
  ): Buffer {
    const { world, client } = this.#o
    const ageMs = incarnation.plan.isOld === true ? world.random() * MOST_AGE_MS : 0
    const timestamp = client.process.clock.now() - Math.round(ageMs)
    const padding = (): Buffer => Buffer.alloc(Math.floor(world.random() * MAX_KEY_BYTES))
    const records = values.map((name) =>
      incarnation.plan.isCompacted === true
        ? { timestamp, ...keyedRecord(name) }
        : { timestamp, key: padding(), value: Buffer.from(name) },
    )
    return encodeBatch(records, { ...producer, producerEpoch: 0 })
  }

  /**
   * Sends all batches at once, and resends unacknowledged batches in order until all are acknowledged. Returns false if
   * the leader no longer knows the producer's sequence, so that the producer has to start again. This is expected in
   * three cases:
   *
   *   - The producer resends a batch to a broker that has restarted since. That broker remembers only the producer's last
   *     batch.
   *   - The producer `isNew`, and its first batch was refused and sent again. A later batch may have arrived before the
   *     first one and have taken its place, as with Apache Kafka.
   *   - All machines have lost power since the producer began, when the history had `losses`. Its last batches may be gone.
   */
  async #deliver(
    target: Target,
    batches: readonly Batch[],
    { isNew, losses }: { readonly isNew: boolean; readonly losses: number },
  ): Promise<boolean> {
    const { incarnation, index, history } = target
    const { world, client, story, openedMs } = this.#o
    const firstMs = world.nowMs
    for (let attempt = 1; ; attempt += 1) {
      const waiting = batches.filter(({ isAcknowledged }) => !isAcknowledged)
      if (waiting.length === 0 || incarnation.isEnded) return true
      const leader = await client.leaderOf(incarnation.topicId, index)
      const answers = leader === undefined ? [] : await this.#send(leader, target, waiting)
      for (const [at, answer] of answers.entries()) {
        const { values } = waiting[at]!
        if (answer?.error === 'NONE') {
          waiting[at]!.isAcknowledged = true
          history.acknowledged(values, answer.baseOffset, leader!.brokerId, attempt > 1)
        } else if (answer?.error === 'OUT_OF_ORDER_SEQUENCE_NUMBER') {
          // A sequence gap is expected after a batch that was not accepted.
          if (answers.slice(0, at).some((earlier) => earlier?.error !== 'NONE')) continue
          const isOvertaken = isNew && attempt > 1
          if (isOvertaken || openedMs(leader!.brokerId) > firstMs || history.losses > losses) return false
          story.violation(
            `${values.join(', ')}: ${answer.error} from ${leader!.brokerId}, attempt ${attempt}`,
          )
        } else if (answer !== undefined && !PASSING.has(answer.error)) {
          story.violation(
            `${values.join(', ')}: ${answer.error} from ${leader!.brokerId}, attempt ${attempt}`,
          )
        }
      }
      if (waiting.some(({ isAcknowledged }) => !isAcknowledged)) await world.sleep(RETRY_MS)
    }
  }

  /** Undefined for a batch without an answer. The leader may have written that batch. */
  #send(
    { brokerId }: Leader,
    { incarnation: { topicId }, index, history }: Target,
    batches: readonly Batch[],
  ): Promise<(Answer | undefined)[]> {
    const lane = `produce ${topicId} ${index}`
    return Promise.all(
      batches.map(async ({ records }) => {
        const request = {
          acks: -1,
          timeoutMs: PRODUCE_TIMEOUT_MS - 1_000,
          transactionalId: null,
          topicData: [{ topicId, partitionData: [{ index, records }] }],
        }
        const { client } = this.#o
        const response = await client.send(lane, brokerId, Produce, 13, request, PRODUCE_TIMEOUT_MS)
        this.#sendLate(history, () => client.send(`late ${lane}`, brokerId, Produce, 13, request))
        const answer = response?.responses[0]?.partitionResponses[0]
        return answer && { error: errorName(answer.errorCode), baseOffset: answer.baseOffset }
      }),
    )
  }

  /** Sends the request again later, as if the network had delayed a duplicate. */
  #sendLate(history: History, send: () => Promise<unknown>): void {
    const { world } = this.#o
    const { losses } = history
    if (world.random() * LATE_ONE_IN >= 1) return
    // A broker that has lost a batch does not recognise its duplicate.
    world.after(world.random() * LATE_MS, () => void (history.losses === losses && send()))
  }

  async #consume({ incarnation, index }: Target): Promise<void> {
    const consumer = new Consumer({ ...this.#o, incarnation, index })
    while (!this.#stopping && !incarnation.isEnded) await consumer.poll()
  }
}
