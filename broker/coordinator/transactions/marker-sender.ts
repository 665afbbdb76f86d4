/**
 * Sends transaction markers to the leaders of the partitions (KIP-98). All markers that are due at one broker go out
 * together, with one request in flight.
 *
 * A transaction is complete only when each of its partitions has its marker, so the sender never gives up. It sends a
 * failed marker again, to the leader at that time, until the marker is written, the partition is deleted, or this
 * broker no longer coordinates the transaction.
 */
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import { WriteTxnMarkers } from '../../../common/protocol/apis/write-txn-markers.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import type { DecodedResponse, RequestToSend } from '../../../common/protocol/schema.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { BrokerChannels } from '../broker-channels.ts'
import { MarkerJob, type MarkerOutcome, type TransactionEnd } from './marker-job.ts'
import { RequestBatches } from './request-batches.ts'
import type { TopicPartition } from './requests.ts'

/** The first version that carries the transaction version (KIP-890). */
const VERSION = 2
/** Longer than the leader's own wait for its in-sync replicas. */
const REQUEST_TIMEOUT_MS = 40_000
const FIRST_BACKOFF_MS = 20
const MAX_BACKOFF_MS = 1000
/** Transactions in one request. */
const MAX_MARKERS = 1000
/** A request with this many partitions takes no further transaction. */
const FULL_PARTITIONS = 10_000
/** Transactions that may wait for one broker. Further ones are retried later, like failed ones. */
const MAX_WAITING = 100_000
/** A transaction that cannot be completed is logged each time it has failed this many times. */
const FAILURES_TO_TELL = 30

/** Errors that count as done: the partition has nothing to end, or a later producer or coordinator has ended it. */
const NOTHING_TO_WRITE: ReadonlySet<ErrorName> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'UNSUPPORTED_FOR_MESSAGE_FORMAT',
  'UNSUPPORTED_VERSION',
])

/** The partitions of one transaction whose markers are due at one broker. */
interface Due {
  readonly job: MarkerJob
  readonly partitions: readonly TopicPartition[]
}

export interface MarkerSenderOptions {
  readonly metadata: Pick<ClusterMetadata, 'image'>
  readonly channels: Pick<BrokerChannels, 'request'>
  readonly clock: Clock
  readonly logger: Logger
}

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  /** By broker id. */
  readonly #batches = new Map<number, RequestBatches<Due>>()
  readonly #unfinished = new Set<MarkerJob>()

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  /** The number of transactions whose markers are not all written yet. */
  get unfinished(): number {
    return this.#unfinished.size
  }

  /** The producers of the unfinished transactions that are committed. */
  get committing(): number[] {
    return [...this.#unfinished].flatMap(({ end }) => (end.committed ? end.producerId : []))
  }

  /** Resolves when every partition has its marker, or when nothing is left to do. Never rejects. */
  async send(
    end: TransactionEnd,
    partitions: readonly TopicPartition[],
    signal: AbortSignal,
  ): Promise<MarkerOutcome> {
    const job = new MarkerJob(end, partitions, signal)
    this.#unfinished.add(job)
    this.#dispatch(job, partitions)
    const outcome = await job.outcome
    this.#unfinished.delete(job)
    return outcome
  }

  #dispatch(job: MarkerJob, partitions: readonly TopicPartition[]): void {
    if (job.isOver) return
    const unled: TopicPartition[] = []
    for (const [leader, led] of this.#byLeader(job, partitions)) {
      if (leader === -1 || !this.#batchesOf(leader).push({ job, partitions: led })) unled.push(...led)
    }
    if (unled.length > 0) this.#retry(job, unled, 'LEADER_NOT_AVAILABLE')
  }

  /**
   * Groups partitions by the broker id of their leader, with -1 for partitions without a live leader. Deleted
   * partitions need no marker and are marked as done.
   */
  #byLeader(job: MarkerJob, partitions: readonly TopicPartition[]): Map<number, TopicPartition[]> {
    const { topics, unreadableTopics, brokers } = this.#options.metadata.image
    const byLeader = new Map<number, TopicPartition[]>()
    for (const each of partitions) {
      const state = topics.get(each.topic)?.partitions[each.partition]
      if (state === undefined && !unreadableTopics.has(each.topic)) {
        job.done(each)
        continue
      }
      const leader = state !== undefined && brokers.has(state.leader) ? state.leader : -1
      byLeader.set(leader, [...(byLeader.get(leader) ?? []), each])
    }
    return byLeader
  }

  #batchesOf(brokerId: number): RequestBatches<Due> {
    let batches = this.#batches.get(brokerId)
    if (batches === undefined) {
      batches = new RequestBatches({
        maxWaiting: MAX_WAITING,
        take: takeRequest,
        send: (due) => this.#sendTo(brokerId, due),
      })
      this.#batches.set(brokerId, batches)
    }
    return batches
  }

  async #sendTo(brokerId: number, batch: readonly Due[]): Promise<void> {
    const due = batch.filter(({ job }) => !job.isOver)
    if (due.length === 0) return
    const request = { markers: due.map(toMarker) }
    try {
      const { channels } = this.#options
      const response = await channels.request(brokerId, WriteTxnMarkers, VERSION, request, REQUEST_TIMEOUT_MS)
      this.#takeAnswer(due, response)
    } catch (error) {
      this.#options.logger.debug({ brokerId, err: error }, 'markers could not be sent')
      for (const { job, partitions } of due) this.#retry(job, partitions, 'BROKER_NOT_AVAILABLE')
    }
  }

  #takeAnswer(due: readonly Due[], { markers }: DecodedResponse<typeof WriteTxnMarkers>): void {
    const errors = new Map<string, ErrorName>()
    for (const { producerId, topics } of markers) {
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, errorCode } of partitions) {
          errors.set(`${producerId}/${name}-${partitionIndex}`, errorName(errorCode))
        }
      }
    }
    for (const { job, partitions } of due) {
      const errorOf = ({ topic, partition }: TopicPartition): ErrorName =>
        errors.get(`${job.end.producerId}/${topic}-${partition}`) ?? 'UNKNOWN_SERVER_ERROR'
      this.#takeErrors(job, partitions, errorOf)
    }
  }

  #takeErrors(
    job: MarkerJob,
    partitions: readonly TopicPartition[],
    errorOf: (partition: TopicPartition) => ErrorName,
  ): void {
    const failed = new Map<ErrorName, TopicPartition[]>()
    for (const each of partitions) {
      const error = errorOf(each)
      if (error === 'TRANSACTION_COORDINATOR_FENCED') return job.finish('fenced')
      if (error === 'NONE') job.done(each)
      else if (NOTHING_TO_WRITE.has(error)) this.#passOver(job, each, error)
      else failed.set(error, [...(failed.get(error) ?? []), each])
    }
    for (const [error, some] of failed) this.#retry(job, some, error)
  }

  #passOver(job: MarkerJob, { topic, partition }: TopicPartition, error: ErrorName): void {
    const { transactionalId, producerId, producerEpoch } = job.end
    this.#options.logger.warn(
      { transactionalId, producerId, producerEpoch, topic, partition, error },
      'the partition refuses the marker: its transaction has already been ended',
    )
    job.done({ topic, partition })
  }

  #retry(job: MarkerJob, partitions: readonly TopicPartition[], error: ErrorName): void {
    const { clock, logger } = this.#options
    job.failures += 1
    if (job.failures % FAILURES_TO_TELL === 0) {
      const { transactionalId, producerId } = job.end
      logger.warn(
        { transactionalId, producerId, partitions, error, attempts: job.failures },
        'a transaction cannot be completed: its partitions do not accept its markers; the broker keeps trying',
      )
    }
    const delayMs = Math.min(FIRST_BACKOFF_MS * 2 ** Math.min(job.failures - 1, 10), MAX_BACKOFF_MS)
    clock.after(delayMs, () => this.#dispatch(job, partitions))
  }
}

function takeRequest(waiting: Due[]): Due[] {
  const most = Math.min(waiting.length, MAX_MARKERS)
  let count = 0
  for (let partitions = 0; count < most && partitions < FULL_PARTITIONS; count += 1)
    partitions += waiting[count]!.partitions.length
  return waiting.splice(0, count)
}

function toMarker({ job, partitions }: Due): RequestToSend<typeof WriteTxnMarkers>['markers'][number] {
  const { producerId, producerEpoch, committed, coordinatorEpoch, version } = job.end
  const topics = new Map<string, number[]>()
  for (const { topic, partition } of partitions) {
    const indexes = topics.get(topic)
    if (indexes === undefined) topics.set(topic, [partition])
    else indexes.push(partition)
  }
  return {
    producerId,
    producerEpoch,
    transactionResult: committed,
    topics: [...topics].map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
    coordinatorEpoch,
    transactionVersion: version,
  }
}
