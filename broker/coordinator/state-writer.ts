/**
 * Appends records to one partition of a state topic. All records that the owner stores in one turn of the event loop
 * form one batch. Many members commit or join at the same time, and a batch costs as much as dozens of records.
 */
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import type { PlainBatch } from '../../common/protocol/plain-batch.ts'
import type { AppendOptions } from '../replication/partition.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { AppendInfo, PartitionLog } from '../storage/log/partition-log.ts'
import { checkFitsSegment } from '../storage/log/append-rules.ts'
import type { VerificationGuard } from '../storage/log/verification-guards.ts'

/** The producer in whose transaction records are written. They take effect with its commit marker (KIP-98). */
export interface StateProducer {
  readonly id: number
  readonly epoch: number
  /** Shows that the transaction's coordinator has allowed the transaction to begin in this partition. */
  readonly guard?: VerificationGuard | undefined
}

/**
 * Appends records to the owner's partition, in the order of the calls. Resolves with the offset of the first record
 * when all in-sync replicas have the records.
 *
 * After COORDINATOR_NOT_AVAILABLE the records may still be in the log. After any other error they are not in the log,
 * or this broker no longer leads the partition.
 */
export type AppendState = (records: PlainBatch, how?: HowToAppend) => Promise<number>

export interface HowToAppend {
  readonly producer?: StateProducer
  /** The append also fails if a batch that is larger by this many bytes would not fit into a segment. Default: 0. */
  readonly spareBytes?: number
}

/** The parts of a partition that appends need. */
export interface AppendedPartition {
  readonly index: number
  readonly log: Pick<PartitionLog, 'topicConfig'>
  append(records: Buffer, options: AppendOptions): Promise<Pick<AppendInfo, 'baseOffset'>>
}

export interface StateWriterOptions {
  readonly topic: string
  /** How long an append may wait for the in-sync replicas. */
  readonly appendTimeoutMs: number
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The maximum size of a batch of several appends. Records that would exceed it start the next batch. Every segment
 * has room for more than this.
 */
const MAX_TOGETHER_BYTES = 64 * 1024

/** Maps errors of the log to errors for the client, which tell it to retry or to find the new coordinator. */
const appendErrors: Partial<Record<ErrorName, ErrorName>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'COORDINATOR_NOT_AVAILABLE',
  NOT_ENOUGH_REPLICAS: 'COORDINATOR_NOT_AVAILABLE',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 'COORDINATOR_NOT_AVAILABLE',
  REQUEST_TIMED_OUT: 'COORDINATOR_NOT_AVAILABLE',
  NOT_LEADER_OR_FOLLOWER: 'NOT_COORDINATOR',
  FENCED_LEADER_EPOCH: 'NOT_COORDINATOR',
  KAFKA_STORAGE_ERROR: 'NOT_COORDINATOR',
}

/** The records of one turn of the event loop. */
interface Together {
  readonly records: PlainBatch
  readonly baseOffset: PromiseWithResolvers<number>
}

export class StateWriter {
  readonly #options: StateWriterOptions
  readonly #partition: AppendedPartition
  #together: Together | undefined
  #isOver = false

  constructor(partition: AppendedPartition, options: StateWriterOptions) {
    this.#partition = partition
    this.#options = options
  }

  /** Refuses all later appends, because this broker no longer leads the partition. */
  end(): void {
    this.#isOver = true
  }

  /** See AppendState. */
  async append(records: PlainBatch, { producer, spareBytes = 0 }: HowToAppend = {}): Promise<number> {
    this.#mustFit(records.sizeBytes + spareBytes)
    if (producer !== undefined) {
      this.#write()
      return await this.#append(records, { producer })
    }
    const together = this.#together
    const size = (together?.records.sizeBytes ?? 0) + records.sizeBytes
    if (together === undefined || size > MAX_TOGETHER_BYTES) return await this.#begin(records)
    const index = together.records.recordCount
    together.records.addAll(records)
    return (await together.baseOffset.promise) + index
  }

  #begin(records: PlainBatch): Promise<number> {
    this.#write()
    const together = { records, baseOffset: Promise.withResolvers<number>() }
    this.#together = together
    setImmediate(() => {
      if (this.#together === together) this.#write(true)
    })
    return together.baseOffset.promise
  }

  /** Appends the records collected so far to the log. */
  #write(endsTurn = false): void {
    const together = this.#together
    this.#together = undefined
    together?.baseOffset.resolve(this.#append(together.records, { endsTurn }))
  }

  async #append(
    records: PlainBatch,
    { producer, endsTurn = false }: { readonly producer?: StateProducer; readonly endsTurn?: boolean },
  ): Promise<number> {
    const { clock, topic, appendTimeoutMs } = this.#options
    if (this.#isOver) {
      throw new KafkaError('NOT_COORDINATOR', `this broker no longer leads ${topic}-${this.#partition.index}`)
    }
    const batch = records.finish(
      clock.now(),
      producer && {
        producerId: producer.id,
        producerEpoch: producer.epoch,
        baseSequence: 0,
        isTransactional: true,
      },
    )
    try {
      const info = await this.#partition.append(batch, {
        acks: -1,
        timeoutMs: appendTimeoutMs,
        origin: 'coordinator',
        endsTurn,
        ...(producer?.guard && { guard: producer.guard }),
      })
      return info.baseOffset
    } catch (error) {
      throw this.#told(error)
    }
  }

  #mustFit(sizeBytes: number): void {
    try {
      checkFitsSegment(sizeBytes, this.#partition.log.topicConfig)
    } catch (error) {
      throw this.#told(error)
    }
  }

  #told(error: unknown): unknown {
    if (!(error instanceof KafkaError)) return error
    const { topic, logger } = this.#options
    const fields = { topic, partition: this.#partition.index, error: error.message }
    logger.warn(fields, 'state could not be stored')
    return new KafkaError(appendErrors[error.error] ?? error.error, error.detail)
  }
}
