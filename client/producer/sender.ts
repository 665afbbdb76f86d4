/**
 * Takes batches from the accumulator to the leaders, and acts on the answers.
 *
 * All decisions to send are made in one pass over the partitions that have batches. Whatever may allow progress calls
 * `wake`, and the pass runs once at the end of that turn of the event loop. One timer covers all deadlines.
 */
import { Produce } from '../../common/protocol/apis/produce.ts'
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import { byTopic, partitionName } from '../admin/leaders.ts'
import type { Broker, Cluster } from '../cluster.ts'
import { errorOf } from '../errors.ts'
import type { Accumulator } from './accumulator.ts'
import type { Batch } from './batch.ts'
import { Link } from './link.ts'
import { backoffMs, MetadataRefresher } from './metadata-refresher.ts'
import type { Settings } from './options.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { Session } from './session.ts'

/** Totals since the producer was made. */
export interface SenderCounts {
  /** Delivered records, their batches, and the size of these before and after compression. */
  records: number
  batches: number
  plainBytes: number
  wireBytes: number
  retriedRecords: number
  splitBatches: number
  requests: number
  /** The sum of the times from a request to its response. */
  requestMs: number
}

interface Shipment {
  readonly topic: string
  readonly partition: number
  readonly queue: PartitionQueue
  readonly batch: Batch
}

type Answer = DecodedResponse<typeof Produce>['responses'][number]['partitionResponses'][number]

const MAX_TIMER_MS = 2 ** 31 - 1
const TOO_LARGE: readonly ErrorName[] = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']
const WRONG_SEQUENCE: readonly ErrorName[] = ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'UNKNOWN_PRODUCER_ID']

export class Sender {
  readonly counts: SenderCounts = {
    records: 0,
    batches: 0,
    plainBytes: 0,
    wireBytes: 0,
    retriedRecords: 0,
    splitBatches: 0,
    requests: 0,
    requestMs: 0,
  }
  readonly #cluster: Cluster
  readonly #settings: Settings
  readonly #accumulator: Accumulator
  readonly #session: Session
  readonly #afterPass: () => void
  readonly #metadata: MetadataRefresher
  readonly #links = new Map<number, Link>()
  #isAwake = false
  #isStopped = false
  /** The earliest time at which the pass that is running has something to do again. */
  #nextPassMs = Infinity
  #timer: NodeJS.Timeout | undefined
  #timerMs = Infinity

  constructor(
    cluster: Cluster,
    settings: Settings,
    accumulator: Accumulator,
    session: Session,
    afterPass: () => void,
  ) {
    this.#cluster = cluster
    this.#settings = settings
    this.#accumulator = accumulator
    this.#session = session
    this.#afterPass = afterPass
    this.#metadata = new MetadataRefresher(
      cluster,
      (topic, refusal) => {
        if (refusal !== undefined) accumulator.failTopic(topic, refusal)
        this.wake()
      },
      settings.allowAutoCreateTopics,
    )
  }

  readonly wake = (): void => {
    if (this.#isAwake) return
    this.#isAwake = true
    setImmediate(() => this.#pass())
  }

  stop(): void {
    this.#isStopped = true
    this.#metadata.stop()
    this.wake()
  }

  #pass(): void {
    this.#isAwake = false
    const nowMs = performance.now()
    this.#nextPassMs = Infinity
    if (!this.#isStopped) {
      const { active, blocked } = this.#accumulator
      for (const queue of active) this.#expire(queue, nowMs)
      this.#passAt(this.#accumulator.admitWaiting(nowMs))
      for (const topic of blocked)
        if (topic.waiting.first && !topic.knows(topic.waiting.first.entry)) this.#metadata.want(topic)
      for (const [link, queues] of Map.groupBy([...active], (queue) => this.#linkFor(queue, nowMs)))
        if (link !== undefined) this.#fill(link, queues, nowMs)
    }
    this.#setTimer(nowMs)
    this.#afterPass()
  }

  #passAt(timeMs: number): void {
    if (timeMs < this.#nextPassMs) this.#nextPassMs = timeMs
  }

  /** A timer that comes too early does no harm, so it is rarely replaced. */
  #setTimer(nowMs: number): void {
    if (this.#nextPassMs !== Infinity && this.#nextPassMs >= this.#timerMs) return
    clearTimeout(this.#timer)
    this.#timerMs = this.#nextPassMs
    if (this.#timerMs === Infinity) return
    const ring = (): void => {
      this.#timerMs = Infinity
      this.wake()
    }
    this.#timer = setTimeout(ring, Math.min(Math.ceil(this.#timerMs - nowMs), MAX_TIMER_MS))
  }

  #expire(queue: PartitionQueue, nowMs: number): void {
    const { deliveryTimeoutMs } = this.#settings
    for (let batch; (batch = queue.batches.find(({ isSettled }) => !isSettled));) {
      if (nowMs < batch.createdMs + deliveryTimeoutMs) return
      const problem = `Expiring ${batch.recordCount} record(s) for ${partitionName(queue)}:${deliveryTimeoutMs} ms has passed since batch creation.`
      this.#accumulator.failBatch(
        queue,
        batch,
        new KafkaError('REQUEST_TIMED_OUT', `${problem} ${this.#whyLate(queue)}`),
      )
    }
  }

  #whyLate(queue: PartitionQueue): string {
    const { leaders, problem } = this.#accumulator.topic(queue.topic)
    const leader = leaders[queue.partition]
    if (leader === undefined) return problem ?? 'The partition has no leader.'
    const reason = this.#links.get(leader.nodeId)?.failure?.text ?? queue.setback?.reason
    return reason ?? `Broker ${leader.nodeId} has not answered in time.`
  }

  /** Returns the open link to the leader, if the partition may send now. Otherwise it starts what is missing. */
  #linkFor(queue: PartitionQueue, nowMs: number): Link | undefined {
    if (queue.batches.length === 0) this.#accumulator.active.delete(queue)
    const oldest = queue.batches.find(({ isSettled }) => !isSettled)
    if (oldest === undefined) return undefined
    this.#passAt(oldest.createdMs + this.#settings.deliveryTimeoutMs)

    const topic = this.#accumulator.topic(queue.topic)
    const leader = topic.leaders[queue.partition]
    if (leader === undefined || nowMs - topic.refreshedMs > this.#settings.metadataMaxAgeMs)
      this.#metadata.want(topic)
    if (leader === undefined) return undefined

    const link = this.#linkTo(leader, nowMs)
    const { setback } = queue
    if (link.failure?.retriable === false) this.#accumulator.failQueue(queue, link.failure)
    else if (link.connection === undefined) {
      // With acks=0, a closed connection is the only sign that the leader has changed.
      if (link.failure !== undefined || this.#settings.acks === 0) this.#metadata.want(topic)
      this.#passAt(link.retryAtMs)
    } else if (setback?.leaderId === leader.nodeId && nowMs < setback.retryAtMs)
      this.#passAt(setback.retryAtMs)
    else return link
    return undefined
  }

  #linkTo(broker: Broker, nowMs: number): Link {
    let link = this.#links.get(broker.nodeId)
    if (link === undefined || link.isSpent(broker, nowMs))
      this.#links.set(broker.nodeId, (link = new Link(this.#cluster, broker, link, this.wake)))
    return link
  }

  /** Sends requests while the link has room and a batch is due. The other partitions' batches go along. */
  #fill(link: Link, queues: readonly PartitionQueue[], nowMs: number): void {
    const { maxInFlight, maxRequestBytes } = this.#settings
    const { active } = this.#accumulator
    while (link.inFlight < maxInFlight) {
      const offers = []
      for (const queue of queues) {
        const identity = queue.batches.length > 0 ? this.#session.identityFor(queue) : undefined
        const batch = identity && queue.next(link, identity, nowMs)
        if (batch !== undefined) offers.push({ queue, batch, identity: identity! })
      }
      if (!offers.some(({ batch }) => this.#isDue(batch, nowMs))) return

      const shipments: Shipment[] = []
      let bytes = 0
      for (const { queue, batch, identity } of offers) {
        if (bytes > 0 && bytes + batch.wireBytes > maxRequestBytes) break
        if (!batch.prepare(this.#settings, this.wake)) continue
        queue.depart(batch, link, identity)
        shipments.push({ topic: queue.topic, partition: queue.partition, queue, batch })
        bytes += batch.wireBytes
        // The partition goes to the end of the line, so that full requests leave none out for ever.
        active.delete(queue)
        active.add(queue)
      }
      if (shipments.length === 0) return
      void this.#ship(link, shipments)
    }
  }

  #isDue(batch: Batch, nowMs: number): boolean {
    const dueMs = batch.createdMs + this.#settings.lingerMs
    const { round, pool } = this.#accumulator
    if (
      !batch.isOpen ||
      this.#settings.lingerMs === 0 ||
      nowMs >= dueMs ||
      batch.round < round ||
      pool.isFull
    )
      return true
    this.#passAt(dueMs)
    return false
  }

  async #ship(link: Link, shipments: readonly Shipment[]): Promise<void> {
    const { acks, transactionalId = null } = this.#settings
    const request = {
      transactionalId,
      acks: acks === 'all' ? -1 : acks,
      timeoutMs: Math.min(this.#cluster.settings.requestTimeoutMs, MAX_TIMER_MS),
      topicData: byTopic(shipments, (shipment) => ({
        index: shipment.partition,
        records: this.#encode(shipment),
      })).map(({ name, partitions }) => ({ name, partitionData: partitions })),
    }
    const startedMs = performance.now()
    const answers = new Map<PartitionQueue | undefined, Answer>()
    let failure: KafkaError | undefined
    link.inFlight += 1
    try {
      if (acks === 0) await link.connection!.tell(Produce, request, this.#session.produceVersions)
      else {
        const { responses } = await link.connection!.request(Produce, request, this.#session.produceVersions)
        for (const { name, partitionResponses } of responses)
          for (const answer of partitionResponses)
            answers.set(this.#accumulator.topic(name).queues[answer.index], answer)
      }
    } catch (error) {
      failure = error instanceof KafkaError ? error : new KafkaError('INVALID_REQUEST', String(error))
    }
    link.inFlight -= 1
    const nowMs = performance.now()
    this.counts.requests += 1
    this.counts.requestMs += nowMs - startedMs
    this.wake()
    for (const shipment of shipments) {
      const answer = answers.get(shipment.queue)
      const error = failure ?? (acks === 0 ? undefined : errorIn(answer, shipment))
      shipment.queue.land(shipment.batch)
      if (error === undefined) this.#delivered(shipment, answer, nowMs)
      else if (!this.#failNamedRecords(shipment, error, answer))
        this.#refused(shipment, error, link.broker.nodeId, nowMs)
    }
  }

  #encode({ queue, batch }: Shipment): Buffer {
    return batch.encode({
      codec: this.#settings.compression,
      producerId: queue.producerId,
      producerEpoch: queue.epoch,
      baseSequence: queue.producerId < 0 ? -1 : batch.sequence!,
      isTransactional: this.#settings.transactionalId !== undefined,
    })
  }

  #delivered({ queue, batch }: Shipment, answer: Answer | undefined, nowMs: number): void {
    queue.delivered(batch, nowMs)
    if (batch.isSettled) return
    this.counts.records += batch.recordCount
    this.counts.batches += 1
    this.counts.plainBytes += batch.sizeBytes
    this.counts.wireBytes += batch.wireBytes
    batch.succeed(queue, answer?.baseOffset ?? -1, answer?.logAppendTimeMs ?? -1)
  }

  /** Returns false if the whole batch must share the error. A broker names the records that it does not take (KIP-467). */
  #failNamedRecords({ queue, batch }: Shipment, error: KafkaError, answer: Answer | undefined): boolean {
    const named =
      answer?.recordErrors.filter(({ batchIndex }) => batchIndex >= 0 && batchIndex < batch.recordCount) ?? []
    // A timestamp may have become too old since an earlier try, whose records are then in the log.
    const mayBeWritten = error.error === 'INVALID_TIMESTAMP' && batch.failedTries > 0
    if (named.length === 0 || batch.isSettled || mayBeWritten || this.#settings.transactionalId !== undefined)
      return false
    const errors = named.map(
      (one) =>
        [one.batchIndex, new KafkaError(error.error, one.batchIndexErrorMessage ?? error.detail)] as const,
    )
    this.#accumulator.failRecords(queue, batch, new Map(errors))
    return true
  }

  #refused({ queue, batch }: Shipment, error: KafkaError, leaderId: number, nowMs: number): void {
    if (batch.isSettled) return queue.drop(batch)
    const topic = this.#accumulator.topic(queue.topic)
    if (TOO_LARGE.includes(error.error) && batch.recordCount > 1) {
      topic.batchBytes = Math.min(topic.batchBytes, batch.sizeBytes >> 1)
      this.counts.splitBatches += 1
      return queue.split(batch)
    }

    const isWrongSequence = WRONG_SEQUENCE.includes(error.error)
    // Behind a batch that has failed, a wrong sequence is only a consequence.
    const isOwnFault = !isWrongSequence || queue.batches[0] === batch
    const canRetry = isWrongSequence ? this.#settings.transactionalId === undefined : error.retriable
    if (error.retriable) this.#metadata.want(topic)
    if (isOwnFault && (!canRetry || batch.failedTries >= this.#settings.retries))
      return this.#accumulator.failBatch(queue, batch, error)

    this.counts.retriedRecords += batch.recordCount
    if (!isOwnFault) return queue.holdBack()
    if (isWrongSequence) queue.renumber()
    const retryAtMs = nowMs + backoffMs(this.#cluster, batch.failedTries)
    queue.retryLater(batch, {
      leaderId,
      retryAtMs,
      reason: error.detail ?? `The last error was ${error.error}.`,
    })
    this.#cluster.settings.onRetry?.(error)
  }
}

function errorIn(answer: Answer | undefined, shipment: Shipment): KafkaError | undefined {
  if (answer === undefined)
    return new KafkaError('NETWORK_EXCEPTION', `The broker's response lacks ${partitionName(shipment)}.`)
  const errorMessage = answer.recordErrors[0]?.batchIndexErrorMessage ?? answer.errorMessage
  const error = errorOf({ errorCode: answer.errorCode, errorMessage })
  // The batch is in the log, but the broker no longer knows where.
  return error?.error === 'DUPLICATE_SEQUENCE_NUMBER' ? undefined : error
}
