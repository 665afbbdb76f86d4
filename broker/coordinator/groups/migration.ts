/**
 * Converts a group with members from one kind to the other (KIP-848). A classic group of consumers becomes a consumer
 * group when the first consumer-protocol member joins. A consumer group becomes a classic group when the last one
 * leaves. Members keep their ids, their partitions and their protocol.
 */
import { isDeepStrictEqual } from 'node:util'

import { KafkaError } from '../../../common/protocol/errors.ts'
import { LongMessageError } from '../../../common/protocol/steps.ts'
import { type Assignment, withEpoch } from './consumer/assignment.ts'
import { CONSUMER_PROTOCOL_TYPE, encodeAssignment } from './consumer/classic-requests.ts'
import { type ClassicMembership, type ConsumerMember, newMember } from './consumer/member.ts'
import { ConsumerRoster } from './consumer/roster.ts'
import type { MixedGroupSettings } from './consumer/settings.ts'
import { hashTopics, NO_TOPICS } from './consumer/topic-hash.ts'
import type { TopicsView } from './consumer/topics-view.ts'
import { type Member, NO_ASSIGNMENT, Roster } from './roster.ts'
import { MAX_TOPICS } from './subscribed-names.ts'
import { decodeAssignment, decodeSubscriptions, type Subscription } from './subscriptions.ts'

/**
 * Converts a classic group into the roster of a consumer group. Set `isRebalancing` if the classic group is not
 * stable: its members may not have their final partitions, so the next request starts a new assignment. Throws
 * GROUP_ID_NOT_FOUND, with the reason, if the group cannot be converted.
 */
export function toConsumerRoster(
  groupId: string,
  classic: Roster,
  isRebalancing: boolean,
  settings: MixedGroupSettings,
): ConsumerRoster {
  checkUpgrade(groupId, classic, settings)
  const topics = settings.consumer.topics()
  const roster = new ConsumerRoster()
  roster.epoch = classic.generationId
  roster.targetEpoch = classic.generationId
  const members = classic.all()
  const subscriptions = readOr(groupId, () =>
    decodeSubscriptions(members.map((one) => classic.metadataOf(one))),
  )
  const checkTopics = (count: number): void => {
    if (count > MAX_TOPICS)
      throw cannotUpgrade(groupId, `the group subscribes to more than ${MAX_TOPICS} topics`)
  }
  let topicNames: readonly string[] = []
  for (const [index, member] of members.entries()) {
    const subscription = subscriptions[index]!
    checkTopics(subscription.topics.length)
    // Most members have the same topics, and share the sorted list.
    if (!isDeepStrictEqual(subscription.topics, subscriptions[index - 1]?.topics))
      topicNames = [...new Set(subscription.topics)].toSorted()
    const target = readAssignment(groupId, member, topics)
    roster.put({
      ...toConsumerMember(member, subscription, classic),
      topicNames,
      assigned: withEpoch(target, classic.generationId),
    })
    roster.setTarget(member.id, target)
    checkTopics(roster.names.size)
  }
  roster.metadataHash = isRebalancing ? NO_TOPICS : hashTopics(roster.topics(), topics)
  roster.changeAll()
  return roster
}

function checkUpgrade(
  groupId: string,
  { protocolType, size }: Roster,
  { consumer }: MixedGroupSettings,
): void {
  if (!consumer.migration.upgrade) throw cannotUpgrade(groupId, 'online upgrade is disabled')
  if (protocolType !== CONSUMER_PROTOCOL_TYPE) {
    throw cannotUpgrade(groupId, 'the group does not use the consumer embedded protocol')
  }
  if (size > consumer.maxSize)
    throw cannotUpgrade(groupId, 'the group size exceeds the consumer group maximum size')
}

function cannotUpgrade(groupId: string, reason: string): KafkaError {
  return new KafkaError(
    'GROUP_ID_NOT_FOUND',
    `Cannot upgrade classic group ${groupId} to consumer group because ${reason}.`,
  )
}

function toConsumerMember(member: Member, subscription: Subscription, classic: Roster): ConsumerMember {
  return {
    ...newMember(member.id),
    instanceId: member.instanceId,
    rackId: subscription.rackId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    classic: { sessionTimeoutMs: member.sessionTimeoutMs, protocols: member.protocols },
    epoch: classic.generationId,
    previousEpoch: classic.generationId,
  }
}

/** The member's partitions by topic id, without those of deleted topics. A member that has only joined has none. */
function readAssignment(groupId: string, { assignment }: Member, topics: TopicsView): Assignment {
  if (assignment.length === 0) return new Map()
  const { assignedPartitions, userData } = readOr(groupId, () => decodeAssignment(assignment))
  if (userData !== null && userData.length > 0) {
    throw cannotUpgrade(
      groupId,
      'an unsupported custom assignor is in use: the user data of its assignments would be lost',
    )
  }
  return new Map(
    assignedPartitions.flatMap(({ topic, partitions }) => {
      const id = topics.topic(topic)?.id
      return id === undefined || partitions.length === 0 ? [] : [[id, new Set(partitions)]]
    }),
  )
}

function readOr<T>(groupId: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (error instanceof LongMessageError)
      throw cannotUpgrade(groupId, 'the subscriptions of its members are too long')
    throw cannotUpgrade(groupId, 'the embedded consumer protocol is malformed')
  }
}

/** Converts a consumer group into the roster of a classic group. All members must use the classic protocol. */
export function toClassicRoster(consumer: ConsumerRoster, topics: TopicsView): Roster {
  const roster = new Roster()
  roster.generationId = consumer.epoch
  roster.protocolType = CONSUMER_PROTOCOL_TYPE
  for (const member of consumer.all()) {
    if (member.classic === null)
      throw new TypeError(`member ${member.id} does not speak the classic protocol`)
    roster.add(toClassicMember(member, member.classic))
  }
  roster.protocolName = roster.preferredProtocol()
  for (const member of roster.all()) {
    member.assignment = encodeAssignment(consumer.target(member.id), roster.metadataOf(member), topics)
  }
  return roster
}

function toClassicMember(member: ConsumerMember, { sessionTimeoutMs, protocols }: ClassicMembership): Member {
  return {
    id: member.id,
    instanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    sessionTimeoutMs,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    protocols,
    assignment: NO_ASSIGNMENT,
    joinTicket: undefined,
    syncTicket: undefined,
    isNew: false,
  }
}
