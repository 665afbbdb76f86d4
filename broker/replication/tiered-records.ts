/** What replicas need from tiered storage. broker/bucket/tier/ has it. */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { TieredPast } from '../storage/log/tiered-start.ts'
import type { FoundRecord } from '../storage/log/timestamp-search.ts'
import type { AbortedTransaction } from '../storage/segment/transaction-index.ts'
import type { PartitionFetch } from './partition-read.ts'
import type { Partition } from './partition.ts'

export interface TieredRead {
  /** Whole batches as they are stored. The memory belongs to a cache. */
  readonly records: Buffer
  readonly aborted: readonly AbortedTransaction[]
}

export interface TieredRecords {
  /**
   * Reads from an offset before the local start, without waiting. Throws CORRUPT_MESSAGE if the bucket has lost the
   * records. May throw ColdReadError.
   */
  read(partition: Partition, request: PartitionFetch, upTo: number): TieredRead | BucketLoad
  /** Finds the first record with this timestamp or a later one, in the bucket or on disk. Rejects with KafkaError. */
  find(
    partition: Partition,
    timestamp: number | 'largest',
    timeoutMs: number,
  ): Promise<FoundRecord | undefined>
  /** The offset up to which replicas may give up their segments. Undefined if there is none, or if it is not known. */
  tieredEnd(partition: Partition): number | undefined
  /** Asks the bucket up to which offset it has all records of the replica. */
  uploadedEnd(partition: Partition): Promise<number>
  /** Resolves to a place at which a follower can begin its log. */
  pastOf(partition: Partition, atOrAfter: number): Promise<TieredPast>
}

/** The records are on their way from the bucket. A fetch waits for them as it does after ColdReadError. */
export class BucketLoad extends KafkaError {
  /** Resolves when it is worth trying again. Never rejects. */
  readonly load: () => Promise<void>

  constructor(ended: Promise<void>) {
    super('KAFKA_STORAGE_ERROR', 'the bucket has not delivered the records yet')
    this.load = () => ended
  }
}

export const NO_BUCKET: TieredRecords = {
  read: refuse,
  find: refuse,
  pastOf: refuse,
  uploadedEnd: async () => 0,
  tieredEnd: () => undefined,
}

function refuse({ topic, index }: Partition): never {
  throw new KafkaError(
    'KAFKA_STORAGE_ERROR',
    `the first records of ${topic}-${index} are only in the bucket, and this broker has no bucket.url`,
  )
}
