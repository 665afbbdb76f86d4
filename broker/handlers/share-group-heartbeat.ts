/** ShareGroupHeartbeat: lets a member join a share group, stay in it, change its subscription, and leave (KIP-932). */
import type { ShareGroupHeartbeat } from '../../common/protocol/apis/share-group-heartbeat.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import { JOIN_EPOCH, LEAVE_EPOCH } from '../coordinator/groups/share/share-group.ts'
import { namedUser } from '../security/access.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { demand } from './support/rights.ts'
import { checkMemberId } from './support/share-request.ts'

/** A subscription is sorted, assigned and stored in one turn of the event loop. */
const MAX_TOPICS = 10_000

export const shareGroupHeartbeat: Handler<typeof ShareGroupHeartbeat> = async (request, context) => {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames: topicNames } = request
  demand(context, 'read', 'Group', groupId)
  topicNames?.forEach((topic) => demand(context, 'describe', 'Topic', topic))
  check(request)
  const { assignment, ...reply } = await (
    await context.groups.sharesOf(groupId)
  ).heartbeat(groupId, {
    memberId,
    memberEpoch,
    rackId,
    topicNames,
    clientId: context.clientId,
    // Apache Kafka and its tools write addresses with a slash in front.
    clientHost: `/${context.clientHost}`,
    user: namedUser(context.identity),
  })
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    memberId,
    ...reply,
    assignment: assignment && { topicPartitions: assignment },
  }
}

function check({
  groupId,
  memberId,
  memberEpoch,
  rackId,
  subscribedTopicNames,
}: RequestOf<typeof ShareGroupHeartbeat>): void {
  const refuse = (why: string): never => {
    throw new KafkaError('INVALID_REQUEST', why)
  }
  checkMemberId(memberId)
  if (groupId.trim() === '') refuse("GroupId can't be empty.")
  if (rackId?.trim() === '') refuse("RackId can't be empty.")
  if (memberEpoch < LEAVE_EPOCH)
    refuse(`the member epoch is ${memberEpoch}, and must be ${LEAVE_EPOCH} or more`)
  if (memberEpoch === JOIN_EPOCH && !subscribedTopicNames?.length)
    refuse('SubscribedTopicNames must be set in first request.')
  if (subscribedTopicNames && subscribedTopicNames.length > MAX_TOPICS)
    refuse(`the member subscribes to ${subscribedTopicNames.length} topics, and the limit is ${MAX_TOPICS}`)
}

export const shareGroupHeartbeatFailed: ErrorResponse<typeof ShareGroupHeartbeat> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
})
