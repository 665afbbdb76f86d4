/**
 * AlterReplicaLogDirs: moves replicas to other log directories of this broker. The response is sent when the moves
 * have begun, and DescribeLogDirs shows their progress.
 *
 * If this broker does not have the replica yet, it responds with REPLICA_NOT_AVAILABLE and will create the replica in
 * the requested directory. This is how tools reassign a partition to a certain directory.
 */
import type { AlterReplicaLogDirs } from '../../common/protocol/apis/alter-replica-log-dirs.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { answerPartition } from './support/each-partition.ts'
import { answerTopics, groupPartitions } from './support/long-lists.ts'

type PartitionResult = ResponseOf<typeof AlterReplicaLogDirs>['results'][number]['partitions'][number]

interface Order {
  readonly topic: string
  readonly partition: number
  readonly path: string
}

export const alterReplicaLogDirs: Handler<typeof AlterReplicaLogDirs> = async (request, context) => {
  // If the request names several directories for one replica, the last one counts.
  const byTopic = await groupPartitions(
    request.dirs.values().flatMap(({ path, topics }) => topics.values().map((topic) => ({ path, topic }))),
    ({ path, topic: { name, partitions } }) => [
      name,
      lazyMap(partitions, (partition): Order => ({ topic: name, partition, path })),
    ],
    ({ partition }) => partition,
  )
  const topics = await answerTopics(context, byTopic, (_topic, [, orders]) =>
    carryOut(orders.at(-1)!, context),
  )
  const results = topics.map(({ name, partitions }) => ({ topicName: name, partitions }))
  return { throttleTimeMs: 0, results }
}

function carryOut({ topic, partition, path }: Order, context: RequestContext): Promise<PartitionResult> {
  return answerPartition<PartitionResult>(
    async () => {
      await context.replicas.moveTo(topic, partition, path)
      return { partitionIndex: partition, errorCode: 0 }
    },
    ({ code }) => ({ partitionIndex: partition, errorCode: code }),
    context.logger,
    { topic, partition },
  )
}

export const alterReplicaLogDirsFailed: ErrorResponse<typeof AlterReplicaLogDirs> = (request, error) => ({
  throttleTimeMs: 0,
  results: lazyMap(
    request.dirs.flatMap(({ topics }) => topics),
    ({ name, partitions }) => ({
      topicName: name,
      partitions: lazyMap(partitions, (partitionIndex) => ({ partitionIndex, errorCode: error.code })),
    }),
  ),
})
