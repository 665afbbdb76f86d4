/** Lists, describes and deletes groups of both protocols, and reads and changes their committed offsets. */
import { ConsumerGroupDescribe } from '../../common/protocol/apis/consumer-group-describe.ts'
import { DeleteGroups } from '../../common/protocol/apis/delete-groups.ts'
import { DescribeGroups } from '../../common/protocol/apis/describe-groups.ts'
import { LeaveGroup } from '../../common/protocol/apis/leave-group.ts'
import { ListGroups } from '../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { OffsetDelete } from '../../common/protocol/apis/offset-delete.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { ByteReader } from '../../common/protocol/reader.ts'
import { ConsumerProtocolAssignment } from '../../common/protocol/records/consumer-protocol.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checked, errorOf } from '../errors.ts'
import { byTopic, type PartitionResult } from './leaders.ts'
import { askAllBrokers, askCoordinator, nodeIdOf } from './coordinators.ts'

export interface GroupListing {
  readonly groupId: string
  /** `Classic`, `Consumer`, `Share` or `Streams`. Brokers before Kafka 3.8 give null, and have only classic groups. */
  readonly type: string | null
  /** Such as `consumer` or `connect`. It is empty for a group that only stores offsets. */
  readonly protocolType: string
  readonly state: string
}

export interface GroupDescription extends GroupListing {
  readonly type: 'Classic' | 'Consumer'
  readonly coordinator: { readonly nodeId: number; readonly host: string; readonly port: number }
  readonly assignor: string
  /** Classic groups have no epochs. */
  readonly groupEpoch: number | null
  readonly targetAssignmentEpoch: number | null
  readonly members: readonly GroupMember[]
}

export interface GroupMember {
  readonly memberId: string
  readonly instanceId: string | null
  readonly clientId: string
  readonly host: string
  /** It is empty in a group that does not consist of consumers. */
  readonly assignment: readonly TopicPartition[]
  /** The members of classic groups have no target and no epoch. */
  readonly targetAssignment: readonly TopicPartition[] | null
  readonly epoch: number | null
  /** Whether the member uses the consumer protocol (KIP-848). It is null if the broker does not say. */
  readonly upgraded: boolean | null
}

export interface GroupOffset extends TopicPartition {
  readonly offset: number
  readonly leaderEpoch: number | null
  readonly metadata: string
}

/** Names a member. A static member needs only its `groupInstanceId`. */
export interface MemberToRemove {
  readonly memberId?: string
  readonly groupInstanceId?: string | null
}

export interface MemberResult extends Required<MemberToRemove> {
  readonly error?: KafkaError
}

type Described = Omit<GroupDescription, 'coordinator'>

/** Later versions of OffsetFetch and OffsetCommit name topics by id. */
const WITH_TOPIC_NAMES = { maxVersion: 9 }
const WITH_SEVERAL_MEMBERS = { minVersion: 3 }

export async function listGroups(cluster: Cluster, options: RetryOptions = {}): Promise<GroupListing[]> {
  const groups = await askAllBrokers(cluster, 'ListGroups', options, async (broker) => {
    return checked(await broker.request(ListGroups, { statesFilter: [], typesFilter: [] })).groups
  })
  // Two brokers may list a group while it moves from one to the other.
  const byId = new Map(groups.map((group) => [group.groupId, group]))
  return [...byId.values()].map(({ groupId, groupType, protocolType, groupState }) => ({
    groupId,
    type: groupType === '' ? null : groupType[0]!.toUpperCase() + groupType.slice(1),
    protocolType,
    state: groupState || 'Unknown',
  }))
}

export function isConsumerGroup({ protocolType }: GroupListing): boolean {
  return protocolType === 'consumer' || protocolType === ''
}

/** If the group does not exist, the call fails with GROUP_ID_NOT_FOUND. Brokers before Kafka 4.0 give the state `Dead` instead. */
export function describeGroup(
  cluster: Cluster,
  groupId: string,
  options: RetryOptions = {},
): Promise<GroupDescription> {
  return askCoordinator(cluster, 'DescribeGroups', ['group', groupId], options, async (coordinator) => {
    const group = await describeConsumerProtocol(coordinator, groupId).catch((error: unknown) => {
      const name = error instanceof KafkaError ? error.error : undefined
      if (name !== 'GROUP_ID_NOT_FOUND' && name !== 'UNSUPPORTED_VERSION') throw error
      // As in Java, the first message counts. It says that a share group is not a consumer group.
      return describeClassic(coordinator, groupId).catch((second: unknown) => {
        throw second instanceof KafkaError && second.error === name ? error : second
      })
    })
    return { ...group, coordinator: { nodeId: await nodeIdOf(cluster, coordinator), ...coordinator.address } }
  })
}

async function describeConsumerProtocol(coordinator: Connection, groupId: string): Promise<Described> {
  const request = { groupIds: [groupId], includeAuthorizedOperations: false }
  const group = checked((await coordinator.request(ConsumerGroupDescribe, request)).groups[0]!)
  const partitionsOf = ({
    topicPartitions,
  }: (typeof group.members)[number]['assignment']): TopicPartition[] =>
    topicPartitions.flatMap(({ topicName: topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    )
  return {
    groupId,
    type: 'Consumer',
    protocolType: 'consumer',
    state: group.groupState,
    assignor: group.assignorName,
    groupEpoch: group.groupEpoch,
    targetAssignmentEpoch: group.assignmentEpoch,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: partitionsOf(member.assignment),
      targetAssignment: partitionsOf(member.targetAssignment),
      epoch: member.memberEpoch,
      upgraded: member.memberType < 0 ? null : member.memberType === 1,
    })),
  }
}

async function describeClassic(coordinator: Connection, groupId: string): Promise<Described> {
  const request = { groups: [groupId], includeAuthorizedOperations: false }
  const group = checked((await coordinator.request(DescribeGroups, request)).groups[0]!)
  return {
    groupId,
    type: 'Classic',
    protocolType: group.protocolType,
    state: group.groupState,
    assignor: group.protocolData,
    groupEpoch: null,
    targetAssignmentEpoch: null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: group.protocolType === 'consumer' ? readAssignment(member.memberAssignment) : [],
      targetAssignment: null,
      epoch: null,
      upgraded: null,
    })),
  }
}

/** The group's leader wrote these bytes, and no broker has checked them. Bytes that cannot be read assign nothing. */
export function readAssignment(bytes: Buffer): TopicPartition[] {
  try {
    const reader = new ByteReader(bytes)
    const version = Math.min(reader.int16(), ConsumerProtocolAssignment.versions.max)
    return ConsumerProtocolAssignment.decode(version, reader).assignedPartitions.flatMap(
      ({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })),
    )
  } catch {
    return []
  }
}

/** Deletes a group with its offsets. It fails with NON_EMPTY_GROUP while the group has members. */
export function deleteGroup(cluster: Cluster, groupId: string, options: RetryOptions = {}): Promise<void> {
  return askCoordinator(cluster, 'DeleteGroups', ['group', groupId], options, async (coordinator) => {
    checked((await coordinator.request(DeleteGroups, { groupsNames: [groupId] })).results[0]!)
  })
}

/**
 * Removes members before their sessions end, and returns a result for each one. A member that the group lacks has the error
 * UNKNOWN_MEMBER_ID. A member that still runs joins again.
 */
export async function removeGroupMembers(
  cluster: Cluster,
  groupId: string,
  members: readonly MemberToRemove[],
  options: RetryOptions = {},
): Promise<MemberResult[]> {
  if (members.length === 0) return []
  const leaving = members.map(({ memberId = '', groupInstanceId = null }) => ({ memberId, groupInstanceId }))
  return askCoordinator(cluster, 'LeaveGroup', ['group', groupId], options, async (coordinator) => {
    const request = { groupId, memberId: '', members: leaving }
    const response = await coordinator.request(LeaveGroup, request, WITH_SEVERAL_MEMBERS)
    // For a group that does not exist, a broker may give this error once for all members.
    if (errorOf(response)?.error !== 'UNKNOWN_MEMBER_ID') checked(response)
    return leaving.map((member, index) => {
      const error = errorOf(response.members[index] ?? response)
      return { ...member, ...(error && { error }) }
    })
  })
}

/** Returns all offsets that the group has committed. A group that does not exist has none. */
export function listGroupOffsets(
  cluster: Cluster,
  groupId: string,
  options: RetryOptions = {},
): Promise<GroupOffset[]> {
  return askCoordinator(cluster, 'OffsetFetch', ['group', groupId], options, async (coordinator) => {
    const all = { groupId, topics: null }
    const response = await coordinator.request(OffsetFetch, { ...all, groups: [all] }, WITH_TOPIC_NAMES)
    return checked(response.groups[0] ?? response).topics.flatMap(({ name, partitions }) =>
      partitions
        .filter((partition) => checked(partition).committedOffset >= 0)
        .map(({ partitionIndex, committedOffset, committedLeaderEpoch, metadata }) => ({
          topic: name,
          partition: partitionIndex,
          offset: committedOffset,
          leaderEpoch: committedLeaderEpoch < 0 ? null : committedLeaderEpoch,
          metadata: metadata ?? '',
        })),
    )
  })
}

/** Commits offsets for a group without members, and creates the group if necessary. Returns a result for each partition. */
export function alterGroupOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: readonly (TopicPartition & Pick<GroupOffset, 'offset'> & Partial<GroupOffset>)[],
  options: RetryOptions = {},
): Promise<PartitionResult<object>[]> {
  const topics = byTopic(offsets, ({ partition, offset, leaderEpoch, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedLeaderEpoch: leaderEpoch ?? -1,
    committedMetadata: metadata ?? '',
  }))
  return askCoordinator(cluster, 'OffsetCommit', ['group', groupId], options, async (coordinator) =>
    resultsOf(await coordinator.request(OffsetCommit, { groupId, memberId: '', topics }, WITH_TOPIC_NAMES)),
  )
}

/** Returns a result for each partition. A topic that members still read has the error GROUP_SUBSCRIBED_TO_TOPIC. */
export function deleteGroupOffsets(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
  options: RetryOptions = {},
): Promise<PartitionResult<object>[]> {
  const topics = byTopic(partitions, ({ partition }) => ({ partitionIndex: partition }))
  return askCoordinator(cluster, 'OffsetDelete', ['group', groupId], options, async (coordinator) =>
    resultsOf(checked(await coordinator.request(OffsetDelete, { groupId, topics }))),
  )
}

/** Throws the errors after which the whole request is sent again. */
function resultsOf(response: {
  topics: { name: string; partitions: { partitionIndex: number; errorCode: number }[] }[]
}): PartitionResult<object>[] {
  return response.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((answer) => {
      const error = errorOf(answer)
      if (error?.retriable && error.error !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      return { topic, partition: answer.partitionIndex, ...(error && { error }) }
    }),
  )
}
