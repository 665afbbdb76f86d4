/**
 * OffsetCommit: stores how far a group has read. The valid offsets are stored together. Each invalid offset has its
 * own error.
 *
 * v2 to v4 can say how long to keep the offsets. v6 adds leader epochs, v7 static members (KIP-345), v9 another error
 * for groups that do not exist (KIP-848), v10 topic ids (KIP-848).
 */
import type { OffsetToCommit } from '../coordinator/groups/offset-store.ts'
import type { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import type { ErrorName } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answers, checkOffsets } from './support/offsets-to-commit.ts'
import { demand } from './support/rights.ts'
import { namedUser } from '../security/access.ts'

const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND = 9
const FIRST_VERSION_WITH_TOPIC_IDS = 10

type Request = RequestOf<typeof OffsetCommit>
type Topic = Request['topics'][number]

export const offsetCommit: Handler<typeof OffsetCommit> = async (request, context) => {
  demand(context, 'read', 'Group', request.groupId)
  const { groupId, topics, retentionTimeMs, mirrorState: state } = request
  const copy = state ? { state, present: context.groups.offsetsOf(groupId) } : undefined
  const { good, errors } = checkOffsets(
    topics,
    (topic) => nameOf(topic, context),
    retentionTimeMs,
    context,
    copy,
  )
  const outcome = good.length === 0 ? 'NONE' : await commit(good, request, context)
  return {
    topics: topics.map((topic, index) => {
      const { name, topicId } = topic
      return { name, topicId, partitions: answers(topic, errors[index]!, outcome) }
    }),
  }
}

async function commit(
  offsets: readonly OffsetToCommit[],
  request: Request,
  context: RequestContext,
): Promise<ErrorName> {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request
  const member = {
    memberId,
    instanceId: groupInstanceId,
    generationId: generationIdOrMemberEpoch,
    user: namedUser(context.identity),
  }
  const unknownGroup =
    context.apiVersion >= FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND ? 'GROUP_ID_NOT_FOUND' : 'ILLEGAL_GENERATION'
  try {
    await context.groups.commitOffsets(groupId, member, offsets, unknownGroup)
    return 'NONE'
  } catch (error) {
    return toKafkaError(error, context.logger, { group: groupId }).error
  }
}

function nameOf({ name, topicId }: Topic, { metadata, apiVersion }: RequestContext): string | undefined {
  return apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS ? metadata.image.topicNames.get(topicId) : name
}

export const offsetCommitFailed: ErrorResponse<typeof OffsetCommit> = (request, error) => ({
  topics: lazyMap(request.topics, ({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: lazyMap(partitions, ({ partitionIndex }) => ({ partitionIndex, errorCode: error.code })),
  })),
})
