/**
 * Asks one coordinator about many of its groups at once. Each function tries once, and returns an answer for each group by its id.
 * An error of one group leaves the others alone.
 */
import { ConsumerGroupDescribe } from '../../common/protocol/apis/consumer-group-describe.ts'
import { DescribeGroups } from '../../common/protocol/apis/describe-groups.ts'
import { DescribeShareGroupOffsets } from '../../common/protocol/apis/describe-share-group-offsets.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { ShareGroupDescribe } from '../../common/protocol/apis/share-group-describe.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import type { Connection } from '../connection.ts'
import { type GroupMember, readAssignment } from './groups.ts'
import type { PartitionResult } from './leaders.ts'
import { type ShareGroupOffset, shareMembersOf, shareOffsetsOf } from './share-groups.ts'

type Coordinator = Pick<Connection, 'request' | 'versions'>

export type FetchedOffsets = Pick<DecodedResponse<typeof OffsetFetch>, 'topics' | 'errorCode'>

export interface FetchedShareOffsets {
  readonly errorCode: number
  readonly offsets: readonly PartitionResult<ShareGroupOffset>[]
}

export interface FoundMembers {
  readonly errorCode: number
  readonly state: string
  readonly members: readonly Pick<
    GroupMember,
    'memberId' | 'instanceId' | 'clientId' | 'host' | 'assignment'
  >[]
}

/** v8 takes several groups (KIP-709). v10 names topics by id. */
const MANY_GROUPS = { minVersion: 8, maxVersion: 9 }
const SINGLE_REQUESTS_AT_ONCE = 8

/** False before Kafka 3.0. */
export async function fetchesManyGroups(coordinator: Coordinator): Promise<boolean> {
  const { apiKeys } = await coordinator.versions()
  return apiKeys.some(
    ({ apiKey, maxVersion }) => apiKey === OffsetFetch.key && maxVersion >= MANY_GROUPS.minVersion,
  )
}

/** All that the groups have committed. With `requireStable`, an offset in an open transaction is an error of its partition. */
export async function fetchOffsetsOfGroups(
  coordinator: Coordinator,
  groupIds: readonly string[],
  { requireStable = false } = {},
): Promise<Map<string, FetchedOffsets>> {
  if (await fetchesManyGroups(coordinator)) {
    const request = { groups: groupIds.map((groupId) => ({ groupId, topics: null })), requireStable }
    const { groups } = await coordinator.request(OffsetFetch, request, MANY_GROUPS)
    return new Map(groups.map((group) => [group.groupId, group]))
  }
  const answers = new Map<string, FetchedOffsets>()
  await atOnce(SINGLE_REQUESTS_AT_ONCE, groupIds, async (groupId) => {
    answers.set(
      groupId,
      await coordinator.request(OffsetFetch, { groupId, topics: null, requireStable }, { minVersion: 2 }),
    )
  })
  return answers
}

export async function describeClassicGroups(
  coordinator: Coordinator,
  groupIds: readonly string[],
): Promise<Map<string, FoundMembers>> {
  if (groupIds.length === 0) return new Map()
  const request = { groups: groupIds, includeAuthorizedOperations: false }
  const { groups } = await coordinator.request(DescribeGroups, request)
  return new Map(
    groups.map(({ groupId, errorCode, groupState, protocolType, members }) => [
      groupId,
      {
        errorCode,
        state: groupState,
        members: members.map((member) => ({
          memberId: member.memberId,
          instanceId: member.groupInstanceId,
          clientId: member.clientId,
          host: member.clientHost,
          assignment: protocolType === 'consumer' ? readAssignment(member.memberAssignment) : [],
        })),
      },
    ]),
  )
}

/** For groups of the consumer protocol (KIP-848). */
export async function describeConsumerGroups(
  coordinator: Coordinator,
  groupIds: readonly string[],
): Promise<Map<string, FoundMembers>> {
  if (groupIds.length === 0) return new Map()
  const request = { groupIds, includeAuthorizedOperations: false }
  const { groups } = await coordinator.request(ConsumerGroupDescribe, request)
  return new Map(
    groups.map(({ groupId, errorCode, groupState, members }) => [
      groupId,
      {
        errorCode,
        state: groupState,
        members: members.map((member) => ({
          memberId: member.memberId,
          instanceId: member.instanceId,
          clientId: member.clientId,
          host: member.clientHost,
          assignment: member.assignment.topicPartitions.flatMap(({ topicName: topic, partitions }) =>
            partitions.map((partition) => ({ topic, partition })),
          ),
        })),
      },
    ]),
  )
}

/** For share groups (KIP-932). Their members have no instance id. */
export async function describeShareGroups(
  coordinator: Coordinator,
  groupIds: readonly string[],
): Promise<Map<string, FoundMembers>> {
  if (groupIds.length === 0) return new Map()
  const request = { groupIds, includeAuthorizedOperations: false }
  const { groups } = await coordinator.request(ShareGroupDescribe, request)
  return new Map(
    groups.map((group) => [
      group.groupId,
      {
        errorCode: group.errorCode,
        state: group.groupState,
        members: shareMembersOf(group).map(({ memberId, clientId, host, assignment }) => ({
          memberId,
          instanceId: null,
          clientId,
          host,
          assignment,
        })),
      },
    ]),
  )
}

/** The start offsets and the lag of all partitions that the share groups know. */
export async function fetchOffsetsOfShareGroups(
  coordinator: Coordinator,
  groupIds: readonly string[],
): Promise<Map<string, FetchedShareOffsets>> {
  if (groupIds.length === 0) return new Map()
  const request = { groups: groupIds.map((groupId) => ({ groupId, topics: null })) }
  const { groups } = await coordinator.request(DescribeShareGroupOffsets, request)
  return new Map(
    groups.map((group) => [group.groupId, { errorCode: group.errorCode, offsets: shareOffsetsOf(group) }]),
  )
}
