/** Has the controller elect the leaders of partitions. */
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import type { RetryOptions, TopicPartition } from '../cluster.ts'
import { checked, errorOf } from '../errors.ts'
import type { Brokers } from './any-broker.ts'
import { byTopic, type PartitionResult } from './leaders.ts'

const ELECTION_TYPES = { preferred: 0, unclean: 1 } as const

/**
 * A preferred election makes the first replica the leader, if it is in sync. An unclean election gives a partition
 * without a leader any running replica, and can lose records.
 */
export type ElectionType = keyof typeof ELECTION_TYPES

/**
 * A partition that has the right leader already gets the error ELECTION_NOT_NEEDED. `null` stands for all partitions,
 * and the result then leaves such partitions out.
 */
export function electLeaders(
  cluster: Brokers,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
  options: RetryOptions = {},
): Promise<PartitionResult<object>[]> {
  const topics = partitions && byTopic(partitions, ({ partition }) => partition)
  const request = {
    electionType: ELECTION_TYPES[type],
    topicPartitions: topics?.map(({ name, partitions }) => ({ topic: name, partitions })) ?? null,
    timeoutMs: cluster.settings.requestTimeoutMs,
  }
  const attempt = async (): Promise<PartitionResult<object>[]> => {
    const controller = await cluster.controller()
    const response = await controller.request(ElectLeaders, request, { minVersion: request.electionType })
    return checked(response).replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map((answer) => {
        const error = errorOf(answer)
        if (error?.error === 'NOT_CONTROLLER') throw error
        return { topic, partition: answer.partitionId, ...(error && { error }) }
      }),
    )
  }
  return cluster.retry('ElectLeaders', attempt, options)
}
