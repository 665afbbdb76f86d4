/**
 * OffsetForLeaderEpoch: returns where a leader epoch ended in this leader's log. After a consumer has lost its
 * leader, it learns from this whether records that it has read were truncated (KIP-320).
 */
import type { OffsetForLeaderEpoch } from '../../common/protocol/apis/offset-for-leader-epoch.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { answerPartition } from './support/each-partition.ts'
import { answerTopics } from './support/long-lists.ts'
import { demand, hasOnCluster } from './support/rights.ts'

type PartitionResponse = ResponseOf<typeof OffsetForLeaderEpoch>['topics'][number]['partitions'][number]

export const offsetForLeaderEpoch: Handler<typeof OffsetForLeaderEpoch> = async (request, context) => {
  const seesAll = hasOnCluster(context, 'clusterAction')
  const topics = await answerTopics(
    context,
    request.topics.values().map(({ topic, partitions }) => [topic, partitions] as const),
    (topic, { partition, currentLeaderEpoch, leaderEpoch }) =>
      answerPartition<PartitionResponse>(
        () => {
          if (!seesAll) demand(context, 'describe', 'Topic', topic)
          // A follower also tells another broker that its epoch is over (coordinator/successors.ts).
          if (request.replicaId >= 0)
            context.replicas.partition(topic, partition)?.checkEpoch(currentLeaderEpoch)
          const { log } = context.replicas.leader(topic, partition, currentLeaderEpoch)
          const end = log.endOffsetForEpoch(leaderEpoch)
          return { partition, errorCode: 0, leaderEpoch: end.epoch, endOffset: end.endOffset }
        },
        (error) => ({ partition, errorCode: error.code }),
        context.logger,
        { topic, partition },
      ),
  )
  return { throttleTimeMs: 0, topics: topics.map(({ name, partitions }) => ({ topic: name, partitions })) }
}

export const offsetForLeaderEpochFailed: ErrorResponse<typeof OffsetForLeaderEpoch> = (request, error) => ({
  throttleTimeMs: 0,
  topics: lazyMap(request.topics, ({ topic, partitions }) => ({
    topic,
    partitions: lazyMap(partitions, ({ partition }) => ({ partition, errorCode: error.code })),
  })),
})
