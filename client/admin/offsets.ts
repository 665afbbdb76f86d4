/** Asks the leaders of partitions for offsets. */
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import { askLeaders, byTopic, type PartitionResult } from './leaders.ts'

/** Timestamps that stand for a place in the log. */
export const LATEST = -1
export const EARLIEST = -2
export const MAX_TIMESTAMP = -3
export const EARLIEST_LOCAL = -4
export const LATEST_TIERED = -5
export const EARLIEST_PENDING_UPLOAD = -6

const FIRST_VERSIONS: Readonly<Record<number, number>> = {
  [MAX_TIMESTAMP]: 7,
  [EARLIEST_LOCAL]: 8,
  [LATEST_TIERED]: 9,
  [EARLIEST_PENDING_UPLOAD]: 11,
}

export interface OffsetQuery extends TopicPartition {
  /** Asks for the first record at this time or later, or is one of the constants above. */
  readonly timestamp: number
}

/** `offset` is -1 if no record is as young as the timestamp. */
export interface FoundOffset {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

/** Returns a result for each query, in the same order. With `readCommitted`, LATEST is the last stable offset. */
export function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  options: RetryOptions & { readonly readCommitted?: boolean } = {},
): Promise<PartitionResult<FoundOffset>[]> {
  return askLeaders(cluster, 'ListOffsets', queries, options, async (leader, own) => {
    const topics = byTopic(own, ({ partition, timestamp }) => ({ partitionIndex: partition, timestamp }))
    const response = await leader.request(
      ListOffsets,
      {
        replicaId: -1,
        isolationLevel: options.readCommitted === true ? 1 : 0,
        topics,
        timeoutMs: cluster.settings.requestTimeoutMs,
      },
      {
        minVersion: own.reduce(
          (version, { timestamp }) => Math.max(version, FIRST_VERSIONS[timestamp] ?? 0),
          0,
        ),
      },
    )
    return response.topics
  })
}
