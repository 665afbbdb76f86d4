/** The APIs with which administrators describe, list and delete groups, and delete their offsets. */
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { ConsumerProtocolSubscription } from '../../../common/protocol/records/consumer-protocol.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { useCoordinator } from '../../support/use-coordinator.ts'

const used = useCoordinator({
  coordinates: 'groups',
  overrides: { 'offsets.topic.num.partitions': '3', 'group.initial.rebalance.delay.ms': '0' },
  topics: ['orders', 'other'],
})

function subscription(...topics: string[]): Buffer {
  const writer = new ByteWriter()
  writer.int16(0)
  ConsumerProtocolSubscription.encode(0, { topics, userData: null }, writer)
  return writer.toBuffer()
}

interface Member {
  readonly memberId: string
  readonly generationId: number
}

async function join(groupId: string, protocolType: string, metadata: Buffer): Promise<Member> {
  const request = {
    groupId,
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType,
    protocols: [{ name: 'range', metadata }],
  }
  const { memberId } = await used.client.request(JoinGroup, 9, { ...request, memberId: '' })
  const joined = await used.client.request(JoinGroup, 9, { ...request, memberId })
  expect(errorName(joined.errorCode)).toBe('NONE')
  return joined
}

async function stable(groupId: string, protocolType: string, metadata: Buffer): Promise<Member> {
  const { memberId, generationId } = await join(groupId, protocolType, metadata)
  await used.client.request(SyncGroup, 5, {
    groupId,
    memberId,
    generationId,
    protocolType,
    protocolName: 'range',
    assignments: [{ memberId, assignment: Buffer.from('all') }],
  })
  return { memberId, generationId }
}

async function commit(groupId: string, member?: Member): Promise<void> {
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedMetadata: '' }]
  const { topics } = await used.client.request(OffsetCommit, 9, {
    groupId,
    memberId: member?.memberId ?? '',
    generationIdOrMemberEpoch: member?.generationId ?? -1,
    topics: ['orders', 'other'].map((name) => ({ name, partitions })),
  })
  expect(topics.map((topic) => topic.partitions[0]!.errorCode)).toEqual([0, 0])
}

async function committedTopics(groupId: string): Promise<string[]> {
  const request = { groups: [{ groupId, topics: null }], requireStable: true }
  const { groups } = await used.client.request(OffsetFetch, 9, request)
  return groups[0]!.topics.map(({ name }) => name).toSorted()
}

async function leave(groupId: string, { memberId }: Member): Promise<void> {
  await used.client.request(LeaveGroup, 3, { groupId, members: [{ memberId }] })
}

async function describeGroup(version: number, groupId: string) {
  const request = { groups: [groupId], includeAuthorizedOperations: true }
  const { groups } = await used.client.request(DescribeGroups, version, request)
  return groups[0]!
}

async function forget(groupId: string, topic: string, partitionIndex = 0): Promise<string> {
  const topics = [{ name: topic, partitions: [{ partitionIndex }] }]
  const answer = await used.client.request(OffsetDelete, 0, { groupId, topics })
  if (answer.errorCode !== 0) return `whole: ${errorName(answer.errorCode)}`
  return errorName(answer.topics[0]!.partitions[0]!.errorCode)
}

async function deleteGroups(version: number, ...groupsNames: string[]): Promise<string[]> {
  const { results } = await used.client.request(DeleteGroups, version, { groupsNames })
  return results.map(({ groupId, errorCode }) => `${groupId}: ${errorName(errorCode)}`)
}

const ALL_OPERATIONS = 3400

test.each([0, 1, 2, 3, 4, 5])(
  'DescribeGroups v%i reports an unknown group as Dead, without an error',
  async (version) => {
    expect(await describeGroup(version, 'nobody')).toMatchObject({ errorCode: 0, groupState: 'Dead' })
  },
)

test('DescribeGroups v6 returns GROUP_ID_NOT_FOUND for an unknown group', async () => {
  const { errorCode, errorMessage, groupState } = await describeGroup(6, 'nobody')
  expect(errorName(errorCode)).toBe('GROUP_ID_NOT_FOUND')
  expect([errorMessage, groupState]).toEqual(['Group nobody not found.', 'Dead'])
})

test('DescribeGroups shows a group that is rebalancing, stable or empty', async () => {
  const metadata = subscription('orders')
  const joined = await join('described', 'consumer', metadata)
  const completing = await describeGroup(6, 'described')
  expect(completing).toMatchObject({ groupState: 'CompletingRebalance', protocolData: '' })
  expect(completing.members[0]!.memberMetadata).toHaveLength(0)
  await leave('described', joined)

  const member = await stable('described', 'consumer', metadata)
  expect(await describeGroup(6, 'described')).toMatchObject({
    groupState: 'Stable',
    protocolType: 'consumer',
    protocolData: 'range',
    authorizedOperations: ALL_OPERATIONS,
    members: [
      {
        memberId: member.memberId,
        groupInstanceId: null,
        clientId: 'test-client',
        clientHost: '/127.0.0.1',
        memberMetadata: metadata,
        memberAssignment: Buffer.from('all'),
      },
    ],
  })
  await leave('described', member)
  expect(await describeGroup(6, 'described')).toMatchObject({
    groupState: 'Empty',
    protocolType: 'consumer',
    members: [],
  })
})

test('ListGroups lists all groups, or those with certain states and types', async () => {
  await commit('listed-simple')
  const member = await stable('listed-stable', 'connect', Buffer.from('any'))
  const list = async (filters: { statesFilter?: string[]; typesFilter?: string[] }) => {
    const { groups } = await used.client.request(ListGroups, 5, filters)
    return groups.filter(({ groupId }) => groupId.startsWith('listed')).map(({ groupId }) => groupId)
  }
  const { groups } = await used.client.request(ListGroups, 5, {})
  expect(groups).toContainEqual({
    groupId: 'listed-simple',
    protocolType: '',
    groupState: 'Empty',
    groupType: 'classic',
  })
  expect(groups).toContainEqual({
    groupId: 'listed-stable',
    protocolType: 'connect',
    groupState: 'Stable',
    groupType: 'classic',
  })
  expect(await list({ statesFilter: [' sTable', 'nonsense'] })).toEqual(['listed-stable'])
  expect(await list({ statesFilter: ['nonsense'] })).toEqual([])
  expect(await list({ typesFilter: ['CLASSIC'], statesFilter: ['empty'] })).toEqual(['listed-simple'])
  expect(await list({ typesFilter: ['nonsense'] })).toEqual([])
  await leave('listed-stable', member)
})

test.each([0, 1, 2, 3, 4])('ListGroups v%i lists a group that has only offsets', async (version) => {
  await commit('listed-simple')
  const { errorCode, groups } = await used.client.request(ListGroups, version, {})
  expect(errorCode).toBe(0)
  expect(groups.map(({ groupId }) => groupId)).toContain('listed-simple')
})

test.each([0, 1, 2])('DeleteGroups v%i removes an empty group and its committed offsets', async (version) => {
  await commit('deleted')
  expect(await deleteGroups(version, 'deleted', 'nobody', '', 'deleted')).toEqual([
    'deleted: NONE',
    'nobody: GROUP_ID_NOT_FOUND',
    ': GROUP_ID_NOT_FOUND',
  ])
  expect(await committedTopics('deleted')).toEqual([])
  expect((await describeGroup(5, 'deleted')).groupState).toBe('Dead')
})

test('DeleteGroups refuses a group until its last member has left', async () => {
  const member = await stable('kept', 'consumer', subscription('orders'))
  await commit('kept', member)
  expect(await deleteGroups(2, 'kept')).toEqual(['kept: NON_EMPTY_GROUP'])
  expect(await committedTopics('kept')).toEqual(['orders', 'other'])
  await leave('kept', member)
  expect(await deleteGroups(2, 'kept')).toEqual(['kept: NONE'])
  expect(await deleteGroups(2, 'kept')).toEqual(['kept: GROUP_ID_NOT_FOUND'])
})

test('OffsetDelete refuses topics that members subscribe to, and deletes other offsets', async () => {
  const member = await stable('forgetful', 'consumer', subscription('orders'))
  await commit('forgetful', member)
  expect(await forget('forgetful', 'orders')).toBe('GROUP_SUBSCRIBED_TO_TOPIC')
  expect(await forget('forgetful', 'other')).toBe('NONE')
  expect(await forget('forgetful', 'other', 1)).toBe('NONE')
  expect(await forget('forgetful', 'other', 2)).toBe('UNKNOWN_TOPIC_OR_PARTITION')
  expect(await committedTopics('forgetful')).toEqual(['orders'])
  await leave('forgetful', member)
  expect(await forget('forgetful', 'orders')).toBe('NONE')
  expect(await committedTopics('forgetful')).toEqual([])
})

test('OffsetDelete refuses unknown groups, and active groups that are not consumers', async () => {
  expect(await forget('nobody', 'orders')).toBe('whole: GROUP_ID_NOT_FOUND')
  expect(await forget('', 'orders')).toBe('whole: INVALID_GROUP_ID')
  const member = await stable('workers', 'connect', Buffer.from('any'))
  await commit('workers', member)
  expect(await forget('workers', 'orders')).toBe('whole: NON_EMPTY_GROUP')
  expect(await committedTopics('workers')).toEqual(['orders', 'other'])
})
