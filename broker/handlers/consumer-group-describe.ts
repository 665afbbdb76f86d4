/**
 * ConsumerGroupDescribe: describes groups of the consumer protocol (KIP-848), with the current and the target
 * assignment of each member. v1 adds the protocol that a member uses (KIP-1099).
 */
import type { DescribedAssignment } from '../coordinator/groups/consumer/description.ts'
import type { ConsumerGroupDescribe } from '../../common/protocol/apis/consumer-group-describe.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { authorizedOperations, demand, NOT_ASKED } from './support/rights.ts'

type Group = ResponseOf<typeof ConsumerGroupDescribe>['groups'][number]

/** The protocol's codes for the group protocol that a member uses. */
const MEMBER_TYPE = { classic: 0, consumer: 1 } as const

export const consumerGroupDescribe: Handler<typeof ConsumerGroupDescribe> = async (request, context) => ({
  throttleTimeMs: 0,
  groups: await answerEach(context, request.groupIds, (groupId) =>
    describe(groupId, request.includeAuthorizedOperations, context),
  ),
})

function describe(groupId: string, tellsOperations: boolean, context: RequestContext): Group {
  try {
    demand(context, 'describe', 'Group', groupId)
    if (groupId === '') throw new KafkaError('INVALID_GROUP_ID', 'the group id is empty')
    const { state, epoch, targetEpoch, assignor, members } = context.groups.describeConsumers(groupId)
    for (const { assigned, target } of members) checkTopics([...assigned, ...target], context)
    return {
      errorCode: 0,
      groupId,
      groupState: state,
      groupEpoch: epoch,
      assignmentEpoch: targetEpoch,
      assignorName: assignor,
      members: members.map(({ member, assigned, target }) => ({
        memberId: member.id,
        instanceId: member.instanceId,
        rackId: member.rackId,
        memberEpoch: member.epoch,
        clientId: member.clientId,
        clientHost: member.clientHost,
        subscribedTopicNames: [...member.topicNames],
        subscribedTopicRegex: member.topicRegex ?? '',
        assignment: toAnswer(assigned),
        targetAssignment: toAnswer(target),
        memberType: member.classic === null ? MEMBER_TYPE.consumer : MEMBER_TYPE.classic,
      })),
      authorizedOperations: tellsOperations ? authorizedOperations(context, 'Group', groupId) : NOT_ASKED,
    }
  } catch (error) {
    const { error: name, code, detail } = toKafkaError(error, context.logger, { group: groupId })
    return { ...nothingOf(groupId), errorCode: code, errorMessage: detail ?? name }
  }
}

/** The error does not name the topic, because the client may not know of it. */
export function checkTopics(assignment: DescribedAssignment, { access, identity }: RequestContext): void {
  if (assignment.every(({ topicName }) => access.allows('describe', 'Topic', topicName))) return
  throw new KafkaError(
    'TOPIC_AUTHORIZATION_FAILED',
    `the group reads a topic that User:${identity.user} may not describe`,
  )
}

function toAnswer(assignment: DescribedAssignment) {
  return { topicPartitions: assignment.map((each) => ({ ...each, partitions: [...each.partitions] })) }
}

/** A described group without any data, for responses with an error. */
export function nothingOf(groupId: string): Omit<Group, 'members'> & { members: never[] } {
  return {
    errorCode: 0,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
  }
}

export const consumerGroupDescribeFailed: ErrorResponse<typeof ConsumerGroupDescribe> = (request, error) => ({
  throttleTimeMs: 0,
  groups: lazyMap(request.groupIds, (groupId) => ({
    ...nothingOf(groupId),
    errorCode: error.code,
    errorMessage: error.text,
  })),
})
