/**
 * ConsumerGroupHeartbeat: lets a member join a group of the consumer protocol, stay in it, change its subscription,
 * and leave (KIP-848).
 *
 * v1 adds subscriptions by regular expression, and members create their own ids (KIP-1082).
 */
import type { ConsumerHeartbeatReply } from '../coordinator/groups/messages.ts'
import type { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { demand } from './support/rights.ts'
import { namedUser } from '../security/access.ts'

const FIRST_VERSION_WITH_MEMBER_ID = 1

export const consumerGroupHeartbeat: Handler<typeof ConsumerGroupHeartbeat> = async (request, context) => {
  const { groupId } = request
  demand(context, 'read', 'Group', groupId)
  request.subscribedTopicNames?.forEach((topic) => demand(context, 'describe', 'Topic', topic))
  if (groupId.trim() === '') throw new KafkaError('INVALID_REQUEST', "GroupId can't be empty.")
  const reply = await context.groups.ask<'consumer-heartbeat'>(
    groupId,
    {
      kind: 'consumer-heartbeat',
      memberId: request.memberId,
      instanceId: request.instanceId,
      memberEpoch: request.memberEpoch,
      clientId: context.clientId,
      // Apache Kafka and its tools write addresses with a slash in front.
      clientHost: `/${context.clientHost}`,
      rackId: request.rackId,
      rebalanceTimeoutMs: request.rebalanceTimeoutMs,
      topicNames: request.subscribedTopicNames,
      topicRegex: request.subscribedTopicRegex,
      mayDescribe: (topic) => context.access.has('describe', 'Topic', topic),
      serverAssignor: request.serverAssignor,
      owned: request.topicPartitions,
      bringsMemberId: context.apiVersion >= FIRST_VERSION_WITH_MEMBER_ID,
    },
    context.signal,
    namedUser(context.identity),
  )
  return toResponse(reply)
}

function toResponse(reply: ConsumerHeartbeatReply): ResponseOf<typeof ConsumerGroupHeartbeat> {
  const { assignment } = reply
  return {
    throttleTimeMs: 0,
    errorCode: errorCode(reply.error),
    errorMessage: reply.errorMessage,
    memberId: reply.memberId,
    memberEpoch: reply.memberEpoch,
    heartbeatIntervalMs: reply.heartbeatIntervalMs,
    assignment:
      assignment === null
        ? null
        : {
            topicPartitions: assignment.map(({ topicId, partitions }) => ({
              topicId,
              partitions: [...partitions],
            })),
          },
  }
}

export const consumerGroupHeartbeatFailed: ErrorResponse<typeof ConsumerGroupHeartbeat> = (
  _request,
  error,
) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
})
