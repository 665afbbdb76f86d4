/**
 * OffsetDelete: deletes committed offsets of topics that a group no longer reads (KIP-496). If something is wrong
 * with the group, the response has one error and no partitions.
 */
import type { OffsetDelete } from '../../common/protocol/apis/offset-delete.ts'
import { type ErrorName, errorCode } from '../../common/protocol/errors.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { demand } from './support/rights.ts'

export const offsetDelete: Handler<typeof OffsetDelete> = async ({ groupId, topics }, context) => {
  demand(context, 'delete', 'Group', groupId)
  const { image } = context.metadata
  const exists = (topic: string, partition: number): boolean =>
    image.topics.get(topic)?.partitions[partition] !== undefined
  const asked = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })),
  )
  const forbidden = new Set(
    topics.map(({ name }) => name).filter((name) => !context.access.allows('read', 'Topic', name)),
  )
  const known = asked.filter(({ topic, partition }) => !forbidden.has(topic) && exists(topic, partition))
  const outcomes = await context.groups.deleteOffsets(groupId, known)
  const errors = new Map<string, ErrorName>()
  for (const [index, { topic, partition }] of known.entries()) {
    errors.set(`${partition}/${topic}`, outcomes[index]!)
  }
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: errorCode(
          forbidden.has(name)
            ? 'TOPIC_AUTHORIZATION_FAILED'
            : (errors.get(`${partitionIndex}/${name}`) ?? 'UNKNOWN_TOPIC_OR_PARTITION'),
        ),
      })),
    })),
  }
}

export const offsetDeleteFailed: ErrorResponse<typeof OffsetDelete> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  topics: [],
})
