/**
 * The rules for heartbeats of the consumer protocol. `checkHeartbeat` refuses invalid requests without looking at the
 * group. The other functions compare the request with the member that it names.
 */
import { type ErrorName, KafkaError } from '../../../../common/protocol/errors.ts'
import type { ConsumerHeartbeatMessage } from '../messages.ts'
import { includesAll } from './assignment.ts'
import { AWAY_EPOCH, type ConsumerMember, JOIN_EPOCH, LEAVE_EPOCH } from './member.ts'
import type { ConsumerGroupSettings } from './settings.ts'

/** Throws INVALID_REQUEST, UNSUPPORTED_ASSIGNOR or INVALID_REGULAR_EXPRESSION. */
export function checkHeartbeat(message: ConsumerHeartbeatMessage, settings: ConsumerGroupSettings): void {
  const { memberEpoch, memberId, instanceId, rackId, serverAssignor, topicRegex } = message
  if (message.bringsMemberId || memberEpoch > 0 || memberEpoch === LEAVE_EPOCH) {
    refuseIf(isBlank(memberId), "MemberId can't be empty.")
  }
  refuseIf(isBlank(instanceId), "InstanceId can't be empty.")
  refuseIf(isBlank(rackId), "RackId can't be empty.")
  if (memberEpoch === JOIN_EPOCH) checkJoin(message)
  refuseIf(memberEpoch === AWAY_EPOCH && instanceId === null, "InstanceId can't be null.")
  refuseIf(memberEpoch < AWAY_EPOCH, 'MemberEpoch is invalid.')
  const names = settings.assignors.map(({ name }) => name)
  if (serverAssignor !== null && !names.includes(serverAssignor)) {
    throw new KafkaError(
      'UNSUPPORTED_ASSIGNOR',
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${names.join(', ')}.`,
    )
  }
  if (topicRegex !== null && topicRegex !== '') settings.checkRegex(topicRegex)
}

function checkJoin({ rebalanceTimeoutMs, owned, topicNames, topicRegex }: ConsumerHeartbeatMessage): void {
  refuseIf(rebalanceTimeoutMs === -1, 'RebalanceTimeoutMs must be provided in first request.')
  refuseIf(owned === null || owned.length > 0, 'TopicPartitions must be empty when (re-)joining.')
  refuseIf(
    topicNames === null && topicRegex === null,
    'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.',
  )
}

function isBlank(text: string | null): boolean {
  return text !== null && text.trim() === ''
}

function refuseIf(condition: boolean, detail: string): void {
  if (condition) throw new KafkaError('INVALID_REQUEST', detail)
}

/**
 * Throws FENCED_MEMBER_EPOCH unless the request has the member's current epoch. Epoch 0 is also accepted: the member
 * joins, perhaps again. The previous epoch is accepted if the member owns nothing beyond its assignment, because the
 * answer with the new epoch may have been lost.
 */
export function checkEpoch(member: ConsumerMember, { memberEpoch, owned }: ConsumerHeartbeatMessage): void {
  if (member.state === 'Unknown' && owned?.length !== 0) {
    throw fenced('The consumer group member is in a unknown state.')
  }
  if (memberEpoch === JOIN_EPOCH || memberEpoch === member.epoch) return
  const missedTheLast = memberEpoch === member.previousEpoch && memberEpoch < member.epoch
  if (missedTheLast && owned !== null && includesAll(member.assigned, owned)) return
  const order = memberEpoch > member.epoch ? 'greater' : 'smaller'
  throw fenced(
    `The consumer group member has a ${order} member epoch (${memberEpoch}) than the one known by the group ` +
      `coordinator (${member.epoch}).`,
  )
}

function fenced(reason: string): KafkaError {
  return new KafkaError(
    'FENCED_MEMBER_EPOCH',
    `${reason} The member must abandon all its partitions and rejoin.`,
  )
}

/**
 * Throws UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID unless the static member with this instance id has this member id.
 */
export function checkInstance(
  member: ConsumerMember | undefined,
  memberId: string,
  instanceId: string,
): ConsumerMember {
  if (member === undefined) throw refusal('UNKNOWN_MEMBER_ID', `Instance id ${instanceId} is unknown.`)
  if (member.id === memberId) return member
  throw refusal(
    'FENCED_INSTANCE_ID',
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ${member.id}.`,
  )
}

function refusal(error: ErrorName, detail: string): KafkaError {
  return new KafkaError(error, detail)
}
