/** AlterShareGroupOffsets and DeleteShareGroupOffsets: set or delete the start offsets of a share group without members (KIP-932). */
import type { AlterShareGroupOffsets } from '../../common/protocol/apis/alter-share-group-offsets.ts'
import type { DeleteShareGroupOffsets } from '../../common/protocol/apis/delete-share-group-offsets.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import type { TopicImage } from '../metadata/image.ts'
import { namedUser } from '../security/access.ts'
import type { Handler, RequestContext } from './context.ts'
import { type Audit, changes } from './support/audit-summaries.ts'
import { answerEach } from './support/long-lists.ts'
import { demand, refusal } from './support/rights.ts'

const DONE = { errorCode: 0, errorMessage: null }
const failed = ({ code, text }: KafkaError) => ({ errorCode: code, errorMessage: text })
const unknown = (what: string): KafkaError =>
  new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no ${what}`)

export const alterShareGroupOffsets: Handler<typeof AlterShareGroupOffsets> = async (
  { groupId, topics },
  context,
) => {
  demand(context, 'read', 'Group', groupId)
  const offsets = new Map<string, { topicId: string; partition: number; startOffset: number }>()
  const responses = await answerEach(context, topics, ({ topicName, partitions }) => {
    const topic = readable(topicName, context)
    return {
      topicName,
      topicId: topic instanceof KafkaError ? ZERO_UUID : topic.id,
      partitions: partitions.map(({ partitionIndex: partition, startOffset }) => {
        const result = (error?: KafkaError) => ({
          partitionIndex: partition,
          ...(error ? failed(error) : DONE),
        })
        if (topic instanceof KafkaError) return result(topic)
        if (topic.partitions[partition] === undefined)
          return result(unknown(`partition ${topicName}-${partition}`))
        if (startOffset < -1 || !Number.isSafeInteger(startOffset))
          return result(
            new KafkaError(
              'INVALID_REQUEST',
              `the start offset is ${startOffset}: use an offset of the partition, or -1 for share.auto.offset.reset`,
            ),
          )
        offsets.set(`${topicName}-${partition}`, { topicId: topic.id, partition, startOffset })
        return result()
      }),
    }
  })
  await (
    await context.groups.sharesOf(groupId)
  ).reset(groupId, [...offsets.values()], namedUser(context.identity))
  return { throttleTimeMs: 0, errorCode: 0, responses }
}

export const deleteShareGroupOffsets: Handler<typeof DeleteShareGroupOffsets> = async (
  { groupId, topics },
  context,
) => {
  demand(context, 'delete', 'Group', groupId)
  const groups = await context.groups.sharesOf(groupId)
  const stored = new Set(
    groups
      .get(groupId)
      .partitions()
      .map(({ topicId }) => topicId),
  )
  const responses = await answerEach(context, topics, ({ topicName }) => {
    const topic = readable(topicName, context)
    if (!(topic instanceof KafkaError) && stored.has(topic.id))
      return { topicName, topicId: topic.id, ...DONE }
    return {
      topicName,
      topicId: ZERO_UUID,
      ...failed(topic instanceof KafkaError ? topic : unknown('offset information to delete')),
    }
  })
  await groups.deleteOffsets(groupId, new Set(responses.map(({ topicId }) => topicId)))
  return { throttleTimeMs: 0, errorCode: 0, responses }
}

function readable(name: string, context: RequestContext): TopicImage | KafkaError {
  if (!context.access.allows('read', 'Topic', name)) return refusal(context, 'read', 'Topic', name)
  return context.metadata.image.topics.get(name) ?? unknown(`topic ${name}`)
}

export function changeShareGroupOffsetsFailed(_request: unknown, error: KafkaError) {
  return { throttleTimeMs: 0, ...failed(error), responses: [] }
}

export const alteredShareOffsets: Audit<typeof AlterShareGroupOffsets> = function* (
  { groupId, topics },
  { responses },
) {
  for (const [at, { topicName, partitions }] of responses.entries())
    yield* changes(partitions, ({ partitionIndex }, index) => ({
      group: groupId,
      topic: topicName,
      partition: partitionIndex,
      startOffset: topics[at]!.partitions[index]!.startOffset,
    }))
}

export const deletedShareOffsets: Audit<typeof DeleteShareGroupOffsets> = ({ groupId }, { responses }) =>
  changes(responses, ({ topicName }) => ({ group: groupId, topic: topicName }))
