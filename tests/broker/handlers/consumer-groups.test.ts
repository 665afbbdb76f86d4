/** The APIs of consumer groups (KIP-848) over the wire, and how the admin APIs show these groups. */
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { CreatePartitions } from '../../../common/protocol/apis/create-partitions.ts'
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { useCoordinator } from '../../support/use-coordinator.ts'
import { waitUntil } from '../../support/wait-until.ts'

const used = useCoordinator({
  coordinates: 'groups',
  overrides: {
    'offsets.topic.num.partitions': '3',
    'group.consumer.assignment.interval.ms': '0',
    'group.consumer.max.size': '3',
  },
  topics: ['orders'],
})
const topicId = (): string => used.topicIds.get('orders')!

async function beat(
  groupId: string,
  request: Partial<RequestToSend<typeof ConsumerGroupHeartbeat>>,
  version = 1,
) {
  const answer = await used.client.request(ConsumerGroupHeartbeat, version, {
    groupId,
    memberId: 'm1',
    memberEpoch: 0,
    ...request,
  })
  const { errorCode, errorMessage, memberId, memberEpoch, heartbeatIntervalMs } = answer
  const assigned = answer.assignment?.topicPartitions.map(({ partitions }) => partitions) ?? null
  return { error: errorName(errorCode), errorMessage, memberId, memberEpoch, heartbeatIntervalMs, assigned }
}

const JOIN = {
  memberEpoch: 0,
  rebalanceTimeoutMs: 30_000,
  subscribedTopicNames: ['orders'],
  topicPartitions: [],
}
const ALL = [{ topicId: '', topicName: 'orders', partitions: [0, 1] }]

async function describeGroup(groupId: string, version = 1) {
  const { groups } = await used.client.request(ConsumerGroupDescribe, version, {
    groupIds: [groupId],
    includeAuthorizedOperations: true,
  })
  return groups[0]!
}

test.each([0, 1])('v%i: a member joins, is described, and leaves', async (version) => {
  const groupId = `g-${version}`
  const joined = await beat(groupId, { ...JOIN, memberId: version === 0 ? '' : 'mine' }, version)
  expect(joined).toMatchObject({
    error: 'NONE',
    memberEpoch: 2,
    heartbeatIntervalMs: 5000,
    assigned: [[0, 1]],
  })
  if (version === 1) expect(joined.memberId).toBe('mine')
  const memberId = joined.memberId!
  expect(await beat(groupId, { memberId, memberEpoch: 2 }, version)).toMatchObject({
    memberEpoch: 2,
    assigned: null,
  })

  const all = ALL.map((each) => ({ ...each, topicId: topicId() }))
  expect(await describeGroup(groupId, version)).toMatchObject({
    errorCode: 0,
    errorMessage: null,
    groupState: 'Stable',
    groupEpoch: 2,
    assignmentEpoch: 2,
    assignorName: 'uniform',
    members: [
      {
        memberId,
        memberEpoch: 2,
        clientHost: '/127.0.0.1',
        subscribedTopicNames: ['orders'],
        subscribedTopicRegex: '',
        assignment: { topicPartitions: all },
        targetAssignment: { topicPartitions: all },
        memberType: version === 0 ? -1 : 1,
      },
    ],
  })
  expect(await beat(groupId, { memberId, memberEpoch: -1 }, version)).toMatchObject({
    error: 'NONE',
    memberEpoch: -1,
  })
  expect(await describeGroup(groupId, version)).toMatchObject({
    groupState: 'Empty',
    groupEpoch: 3,
    members: [],
  })
  const { results } = await used.client.request(DeleteGroups, 2, { groupsNames: [groupId] })
  expect(errorName(results[0]!.errorCode)).toBe('NONE')
  expect(errorName((await describeGroup(groupId)).errorCode)).toBe('GROUP_ID_NOT_FOUND')
})

test('ListGroups finds a consumer group by type, and DescribeGroups refuses it', async () => {
  await beat('listed', JOIN)
  const { groups } = await used.client.request(ListGroups, 5, {
    typesFilter: ['consumer'],
    statesFilter: ['stable'],
  })
  expect(groups.find(({ groupId }) => groupId === 'listed')).toEqual({
    groupId: 'listed',
    protocolType: 'consumer',
    groupState: 'Stable',
    groupType: 'consumer',
  })
  const described = await used.client.request(DescribeGroups, 6, { groups: ['listed'] })
  expect(described.groups[0]).toMatchObject({
    groupState: 'Dead',
    errorMessage: 'Group listed is not a classic group.',
  })
  expect(await describeGroup('nobody')).toMatchObject({
    errorCode: 69,
    errorMessage: 'Group nobody not found.',
  })
})

test('members commit and fetch offsets only with their current epoch', async () => {
  await beat('committing', JOIN)
  async function commit(version: number, generationIdOrMemberEpoch: number, memberId = 'm1') {
    const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }]
    const topics = [version < 10 ? { name: 'orders', partitions } : { topicId: topicId(), partitions }]
    const request = { groupId: 'committing', memberId, generationIdOrMemberEpoch, topics }
    const answer = await used.client.request(OffsetCommit, version, request)
    return errorName(answer.topics[0]!.partitions[0]!.errorCode)
  }
  async function fetched(memberId: string | null, memberEpoch: number) {
    const groups = [{ groupId: 'committing', memberId, memberEpoch, topics: null }]
    const answer = await used.client.request(OffsetFetch, 9, { groups, requireStable: false })
    const group = answer.groups[0]!
    const offsets = group.topics.flatMap(({ partitions }) =>
      partitions.map(({ committedOffset }) => committedOffset),
    )
    return [errorName(group.errorCode), ...offsets]
  }
  expect(await commit(8, 2)).toBe('UNSUPPORTED_VERSION')
  expect(await commit(9, 3)).toBe('STALE_MEMBER_EPOCH')
  expect(await commit(9, 2, 'm2')).toBe('UNKNOWN_MEMBER_ID')
  expect(await commit(9, 2)).toBe('NONE')
  expect(await commit(10, 2)).toBe('NONE')
  expect(await fetched('m1', 2)).toEqual(['NONE', 7])
  expect(await fetched('m1', 1)).toEqual(['STALE_MEMBER_EPOCH'])
  expect(await fetched('m2', 2)).toEqual(['UNKNOWN_MEMBER_ID'])
  expect(await fetched(null, -1)).toEqual(['NONE', 7])
})

test('ConsumerGroupHeartbeat says what is wrong with a request', async () => {
  expect(await beat('', JOIN)).toMatchObject({
    error: 'INVALID_REQUEST',
    errorMessage: "GroupId can't be empty.",
  })
  const bad = { ...JOIN, serverAssignor: 'mine' }
  expect(await beat('bad', bad)).toMatchObject({
    error: 'UNSUPPORTED_ASSIGNOR',
    errorMessage: 'ServerAssignor mine is not supported. Supported assignors: uniform, range.',
  })
  expect(await beat('bad', { ...JOIN, subscribedTopicRegex: '(' })).toMatchObject({
    error: 'INVALID_REGULAR_EXPRESSION',
  })
  for (const memberId of ['m1', 'm2', 'm3']) await beat('full', { ...JOIN, memberId })
  expect(await beat('full', { ...JOIN, memberId: 'm4' })).toMatchObject({ error: 'GROUP_MAX_SIZE_REACHED' })
  // A refused request creates no group.
  const { groups } = await used.client.request(ListGroups, 5, {})
  expect(groups.filter(({ groupId }) => groupId === 'bad')).toEqual([])
})

test('a member subscribes by regular expression, and also gets new partitions', async () => {
  const byRegex = { ...JOIN, subscribedTopicNames: null, subscribedTopicRegex: 'ord.*' }
  let { memberEpoch } = await beat('searching', byRegex)
  let assigned: number[][] | null = null
  async function next(): Promise<void> {
    const reply = await beat('searching', { memberEpoch })
    memberEpoch = reply.memberEpoch
    assigned = reply.assigned ?? assigned
  }
  const has = (partitions: number[]) => async () => {
    await next()
    return JSON.stringify(assigned) === JSON.stringify([partitions])
  }
  await waitUntil(has([0, 1]), 'the topic is found')
  const topics = [{ name: 'orders', count: 3, assignments: null }]
  await used.client.request(CreatePartitions, 3, { topics, timeoutMs: 60_000, validateOnly: false })
  await waitUntil(has([0, 1, 2]), 'the new partition is assigned')
  expect((await describeGroup('searching')).members[0]).toMatchObject({
    subscribedTopicNames: [],
    subscribedTopicRegex: 'ord.*',
  })
})
