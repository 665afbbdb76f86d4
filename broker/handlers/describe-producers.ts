/**
 * DescribeProducers: lists the producers that a partition remembers, with their open transactions (KIP-664). Any
 * replica can respond, from its own log.
 */
import { findPartition } from '../metadata/find-partition.ts'
import type { DescribeProducers } from '../../common/protocol/apis/describe-producers.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { answerPartition } from './support/each-partition.ts'
import { answerTopics } from './support/long-lists.ts'
import { checkTopicName } from '../metadata/topic-names.ts'
import { demand } from './support/rights.ts'

type PartitionResponse = ResponseOf<typeof DescribeProducers>['topics'][number]['partitions'][number]

export const describeProducers: Handler<typeof DescribeProducers> = async (request, context) => ({
  throttleTimeMs: 0,
  topics: await answerTopics(
    context,
    request.topics.values().map(({ name, partitionIndexes }) => [name, partitionIndexes] as const),
    (name, partitionIndex) =>
      answerPartition<PartitionResponse>(
        () => ({
          partitionIndex,
          errorCode: 0,
          activeProducers: logHere(name, partitionIndex, context).producers.active(),
        }),
        ({ code, detail }) => ({
          partitionIndex,
          errorCode: code,
          errorMessage: detail ?? null,
          activeProducers: [],
        }),
        context.logger,
        { topic: name, partition: partitionIndex },
      ),
  ),
})

function logHere(topic: string, index: number, context: RequestContext): PartitionLog {
  const { metadata, replicas, brokerId } = context
  checkTopicName(topic)
  demand(context, 'read', 'Topic', topic)
  findPartition(metadata.image, topic, index)
  const partition = replicas.partition(topic, index)
  if (partition !== undefined) return partition.log
  throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `broker ${brokerId} has no replica of ${topic}-${index}`)
}

export const describeProducersFailed: ErrorResponse<typeof DescribeProducers> = (request, error) => ({
  throttleTimeMs: 0,
  topics: lazyMap(request.topics, ({ name, partitionIndexes }) => ({
    name,
    partitions: lazyMap(partitionIndexes, (partitionIndex) => ({
      partitionIndex,
      errorCode: error.code,
      errorMessage: error.text,
      activeProducers: [],
    })),
  })),
})
