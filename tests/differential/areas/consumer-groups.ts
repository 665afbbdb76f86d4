/** Groups of the consumer protocol (KIP-848): heartbeats, descriptions, offsets, and groups that change their protocol. */
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { type Area, ask, eventually, type Step, untilItShows } from '../case.ts'
import type { Scene } from '../scene.ts'
import { commit, find, join, joined, leave } from './group-requests.ts'

const TOPIC = 'consumed'
const LONG = 'x'.repeat(300)
const LEAVES = -1
const LEAVES_FOR_NOW = -2

/** Stands for the member epoch of the last answer that had one. */
const CURRENT = 'current'
type Epoch = number | typeof CURRENT

function epochOf(scene: Scene, epoch: Epoch): number {
  return epoch === CURRENT ? scene.memberEpoch : epoch
}

type Beat = RequestToSend<typeof ConsumerGroupHeartbeat>

/** A heartbeat of `memberId` in the given epoch. */
function beat(groupId: string, memberId: string, epoch: Epoch, rest: Partial<Beat> = {}, version = 1): Step {
  return eventually(
    ask(ConsumerGroupHeartbeat, version, (scene) => ({
      groupId,
      memberId,
      memberEpoch: epochOf(scene, epoch),
      ...rest,
    })),
  )
}

const joining: Partial<Beat> = {
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames: [TOPIC],
  topicPartitions: [],
}

/** Joins the group and waits for an assignment. */
function enter(groupId: string, memberId: string, rest: Partial<Beat> = {}, version = 1): Step {
  return beat(groupId, memberId, 0, { ...joining, ...rest }, version)
}

function exit(
  groupId: string,
  memberId: string,
  memberEpoch: Epoch = LEAVES,
  rest: Partial<Beat> = {},
): Step {
  return beat(groupId, memberId, memberEpoch, rest)
}

function describe(groupIds: string[], version = 1, includeAuthorizedOperations = false): Step {
  return ask(ConsumerGroupDescribe, version, { groupIds, includeAuthorizedOperations })
}

/** Waits until the group is stable. */
function settled(groupId: string): Step {
  return untilItShows('"groupState":"Stable"', describe([groupId]))
}

function commitAs(groupId: string, memberId: string, epoch: Epoch, version = 9): Step {
  return ask(OffsetCommit, version, (scene) => ({
    groupId,
    memberId,
    generationIdOrMemberEpoch: epochOf(scene, epoch),
    topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 5, committedMetadata: '' }] }],
  }))
}

function offsetsFor(groupId: string, memberId: string | null, epoch: Epoch): Step {
  return ask(OffsetFetch, 9, (scene) => ({
    groups: [
      {
        groupId,
        memberId,
        memberEpoch: epochOf(scene, epoch),
        topics: [{ name: TOPIC, partitionIndexes: [0] }],
      },
    ],
  }))
}

const heartbeats: Area['cases'] = {
  'joining with an id of its own': [
    enter('own', 'm-1'),
    settled('own'),
    exit('own', 'm-1'),
    describe(['own']),
  ],
  'joining in version 0': [
    ask(ConsumerGroupHeartbeat, 0, { groupId: 'v0', memberId: '', memberEpoch: 0, ...joining }),
  ],
  'joining in version 1 without an id': enter('g', ''),
  'joining a group without a name': enter('', 'm-1'),
  'joining a group whose name is long': [enter(LONG, 'm-1'), exit(LONG, 'm-1')],
  'joining with an id that is long': [enter('long', LONG), exit('long', LONG)],
  'joining without a subscription': beat('g', 'm-1', 0, { rebalanceTimeoutMs: 60_000, topicPartitions: [] }),
  'joining with an empty subscription': [
    enter('idle', 'm-1', { subscribedTopicNames: [] }),
    exit('idle', 'm-1'),
  ],
  'joining without a rebalance timeout': beat('g', 'm-1', 0, {
    subscribedTopicNames: [TOPIC],
    topicPartitions: [],
  }),
  'joining with a rebalance timeout of 0': enter('g', 'm-1', { rebalanceTimeoutMs: 0 }),
  'joining without saying what it owns': beat('g', 'm-1', 0, {
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [TOPIC],
  }),
  'joining as if it owned something': beat('g', 'm-1', 0, {
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [TOPIC],
    topicPartitions: [{ topicId: 'ABEiM0RVZneImaq7zN3u_w', partitions: [0] }],
  }),
  'joining with an unknown assignor': enter('g', 'm-1', { serverAssignor: 'happy' }),
  'joining with an assignor without a name': enter('g', 'm-1', { serverAssignor: '' }),
  'joining with the assignor range': [
    enter('ranged', 'm-1', { serverAssignor: 'range' }),
    settled('ranged'),
    exit('ranged', 'm-1'),
  ],
  'joining with a rack without a name': enter('g', 'm-1', { rackId: '' }),
  'joining with an instance without a name': enter('g', 'm-1', { instanceId: '' }),
  'joining with a topic that does not exist': [
    enter('hopeful', 'm-1', { subscribedTopicNames: ['nowhere'] }),
    describe(['hopeful']),
    exit('hopeful', 'm-1'),
  ],
  'joining with a regular expression': [
    enter('matching', 'm-1', { subscribedTopicNames: null, subscribedTopicRegex: 'consum.*' }),
    exit('matching', 'm-1'),
  ],
  'joining with a regular expression that is wrong': enter('g', 'm-1', {
    subscribedTopicNames: null,
    subscribedTopicRegex: '(',
  }),
  'joining with an empty regular expression': [
    enter('empty-regex', 'm-1', { subscribedTopicNames: null, subscribedTopicRegex: '' }),
  ],
  'an epoch below the smallest': beat('g', 'm-1', -3),
  'an epoch of a group that does not exist': beat('nowhere', 'm-1', 5),
  'leaving a group that does not exist': beat('nowhere', 'm-1', LEAVES),
  'leaving for now without an instance': beat('nowhere', 'm-1', LEAVES_FOR_NOW),
  'heartbeats of a member': [
    enter('beats', 'm-1'),
    settled('beats'),
    beat('beats', 'm-1', CURRENT),
    beat('beats', 'm-1', 0, joining),
    beat('beats', 'm-1', 9),
    beat('beats', 'm-2', CURRENT),
    beat('beats', 'm-1', CURRENT, { instanceId: 'i' }),
    beat('beats', 'm-1', CURRENT, { serverAssignor: 'happy' }),
    exit('beats', 'm-2'),
    exit('beats', 'm-1'),
    beat('beats', 'm-1', CURRENT),
  ],
  'a member that changes its subscription': [
    enter('changing', 'm-1'),
    settled('changing'),
    beat('changing', 'm-1', CURRENT, { subscribedTopicNames: [TOPIC, 'other'] }),
    exit('changing', 'm-1'),
  ],
  'a static member': [
    enter('static', 'm-1', { instanceId: 'i-1' }),
    settled('static'),
    enter('static', 'm-2', { instanceId: 'i-1' }),
    exit('static', 'm-1', LEAVES_FOR_NOW, { instanceId: 'i-1' }),
    describe(['static']),
    enter('static', 'm-3', { instanceId: 'i-1' }),
    beat('static', 'm-1', CURRENT, { instanceId: 'i-1' }),
    exit('static', 'm-3', LEAVES, { instanceId: 'i-1' }),
    describe(['static']),
  ],
  'a static member that is not known': [
    enter('static-2', 'm-1', { instanceId: 'i-1' }),
    beat('static-2', 'm-1', CURRENT, { instanceId: 'i-9' }),
    exit('static-2', 'm-1', LEAVES_FOR_NOW, { instanceId: 'i-9' }),
    exit('static-2', 'm-1', LEAVES, { instanceId: 'i-1' }),
  ],
}

const descriptions: Area['cases'] = {
  'describing an unknown group': describe(['nowhere']),
  'describing an unknown group in version 0': describe(['nowhere'], 0),
  'describing a group without a name': describe(['']),
  'describing no group': describe([]),
  'describing a group that has offsets only': describe(['offsets-only']),
  'describing a group of the classic protocol': [
    ...joined('classic'),
    describe(['classic']),
    leave('classic'),
  ],
  'describing a group and what may be done to it': [
    enter('described', 'm-1', { rackId: 'r' }),
    settled('described'),
    describe(['described', 'nowhere'], 0, true),
    describe(['described', 'described']),
    ask(DescribeGroups, 6, { groups: ['described'] }),
    ask(ListGroups, 5, { statesFilter: [], typesFilter: ['consumer'] }),
    ask(ListGroups, 5, { statesFilter: ['stable', 'Reconciling'], typesFilter: ['Consumer', 'classic'] }),
    ask(ListGroups, 4, { statesFilter: ['Assigning'] }),
    exit('described', 'm-1'),
  ],
}

const offsets: Area['cases'] = {
  'committing as a member': [
    enter('commits', 'm-1'),
    settled('commits'),
    commitAs('commits', 'm-1', CURRENT),
    commitAs('commits', 'm-1', CURRENT, 8),
    commitAs('commits', 'm-1', 0),
    commitAs('commits', 'm-1', 7),
    commitAs('commits', 'm-1', -1),
    commitAs('commits', 'm-9', CURRENT),
    commitAs('commits', '', -1),
    offsetsFor('commits', 'm-1', CURRENT),
    offsetsFor('commits', 'm-1', 7),
    offsetsFor('commits', 'm-9', CURRENT),
    offsetsFor('commits', null, -1),
    ask(OffsetDelete, 0, {
      groupId: 'commits',
      topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }],
    }),
    ask(DeleteGroups, 2, { groupsNames: ['commits'] }),
    exit('commits', 'm-1'),
    commitAs('commits', '', -1),
    ask(DeleteGroups, 2, { groupsNames: ['commits'] }),
    describe(['commits']),
  ],
}

const changes: Area['cases'] = {
  'joining a group of the classic protocol that everybody has left': [
    join('emptied', {}, 3),
    leave('emptied'),
    enter('emptied', 'm-1'),
    settled('emptied'),
    exit('emptied', 'm-1'),
  ],
  'joining a group of the classic protocol that is no consumers': [
    join('connectors', { protocolType: 'connect' }, 3),
    enter('connectors', 'm-1'),
    leave('connectors'),
  ],
  'joining by the classic protocol a group that everybody has left': [
    enter('abandoned', 'm-1'),
    exit('abandoned', 'm-1'),
    join('abandoned', {}, 3),
    leave('abandoned'),
  ],
  'requests of the classic protocol to a group of the other': [
    enter('modern', 'm-1'),
    settled('modern'),
    ask(Heartbeat, 4, { groupId: 'modern', memberId: 'm-1', generationId: 9 }),
    ask(LeaveGroup, 5, { groupId: 'modern', members: [{ memberId: 'm-9' }] }),
    join('modern', { protocols: [] }),
    join('modern', { protocolType: 'connect' }),
    exit('modern', 'm-1'),
  ],
}

export const consumerGroups: Area = {
  name: 'consumer groups',
  topics: { [TOPIC]: { partitions: 2 }, other: {} },
  prepare: [find('any'), commit('any', TOPIC), commit('offsets-only', TOPIC)],
  cases: { ...heartbeats, ...descriptions, ...offsets, ...changes },
}
