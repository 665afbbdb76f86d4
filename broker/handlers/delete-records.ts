/**
 * DeleteRecords (KIP-107): deletes the records of partitions before an offset, or before the high watermark (-1). The
 * response is sent when every live replica has deleted them. It contains the low watermark: the lowest log start
 * offset of these replicas.
 */
import type { DeleteRecords } from '../../common/protocol/apis/delete-records.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { answerPartition } from './support/each-partition.ts'
import { answerTopics, byPartition } from './support/long-lists.ts'
import { isInternalTopic } from '../../common/protocol/internal-topics.ts'
import { demand } from './support/rights.ts'

type PartitionResponse = ResponseOf<typeof DeleteRecords>['topics'][number]['partitions'][number]

const NO_LOW_WATERMARK = -1

export const deleteRecords: Handler<typeof DeleteRecords> = async (request, context) => ({
  throttleTimeMs: 0,
  topics: await answerTopics(context, await byPartition(request.topics), (name, [index, asked]) =>
    deleteOf(name, index, asked.at(-1)!.offset, request, context),
  ),
})

function deleteOf(
  topic: string,
  partitionIndex: number,
  offset: number,
  { timeoutMs }: RequestOf<typeof DeleteRecords>,
  context: RequestContext,
): Promise<PartitionResponse> {
  return answerPartition(
    async () => {
      demand(context, 'delete', 'Topic', topic)
      const partition = context.replicas.leader(topic, partitionIndex)
      if (isInternalTopic(topic)) {
        throw new KafkaError(
          'INVALID_TOPIC_EXCEPTION',
          `${topic} is an internal topic: its records cannot be deleted`,
        )
      }
      return {
        partitionIndex,
        lowWatermark: await partition.deleteRecords(offset, timeoutMs),
        errorCode: 0,
      }
    },
    ({ code }) => ({ partitionIndex, lowWatermark: NO_LOW_WATERMARK, errorCode: code }),
    context.logger,
    { topic, partition: partitionIndex },
  )
}

export const deleteRecordsFailed: ErrorResponse<typeof DeleteRecords> = (request, error) => ({
  throttleTimeMs: 0,
  topics: lazyMap(request.topics, ({ name, partitions }) => ({
    name,
    partitions: lazyMap(partitions, ({ partitionIndex }) => ({
      partitionIndex,
      lowWatermark: -1,
      errorCode: error.code,
    })),
  })),
})
