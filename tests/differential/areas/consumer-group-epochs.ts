/** Groups of the consumer protocol step by step, with the epochs of each step. Also settings of groups. */
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { ConsumerProtocolSubscription } from '../../../common/protocol/records/consumer-protocol.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { type Area, ask, eventually, type Step, untilItShows } from '../case.ts'
import { find, join } from './group-requests.ts'

type Beat = RequestToSend<typeof ConsumerGroupHeartbeat>

const TOPIC = 'reconciled'
const GROUP = 32
const JOIN = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: [TOPIC], topicPartitions: [] }
/** Groups that assign partitions to their members without delay. */
const GROUPS = ['epochs-one', 'epochs-two', 'epochs-static', 'epochs-mixed']

function beat(groupId: string, rest: Partial<Beat> = {}, version = 1): Step {
  return eventually(
    ask(ConsumerGroupHeartbeat, version, { groupId, memberId: 'm1', memberEpoch: 0, ...rest }),
  )
}

/** A heartbeat of a member that owns these partitions. */
function owning(groupId: string, memberEpoch: number, partitions: number[], rest: Partial<Beat> = {}): Step {
  return ask(ConsumerGroupHeartbeat, 1, (scene) => ({
    groupId,
    memberId: 'm1',
    memberEpoch,
    topicPartitions: partitions.length === 0 ? [] : [{ topicId: scene.topicId(TOPIC), partitions }],
    ...rest,
  }))
}

function describe(groupId: string, version = 1): Step {
  return ask(ConsumerGroupDescribe, version, { groupIds: [groupId], includeAuthorizedOperations: false })
}

function commit(groupId: string, memberId: string, epoch: number, partitionIndex = 0, version = 9): Step {
  return ask(OffsetCommit, version, {
    groupId,
    memberId,
    generationIdOrMemberEpoch: epoch,
    topics: [{ name: TOPIC, partitions: [{ partitionIndex, committedOffset: 3, committedMetadata: '' }] }],
  })
}

function fetch(groupId: string, memberId: string | null, memberEpoch: number): Step {
  const groups = [{ groupId, memberId, memberEpoch, topics: [{ name: TOPIC, partitionIndexes: [0] }] }]
  return ask(OffsetFetch, 9, { groups, requireStable: false })
}

function alter(groupId: string, name: string, value: string | null): Step {
  const configs = [{ name, configOperation: value === null ? 1 : 0, value }]
  const resources = [{ resourceType: GROUP, resourceName: groupId, configs }]
  return ask(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
}

function settings(groupId: string, keys: string[]): Step {
  const resources = [{ resourceType: GROUP, resourceName: groupId, configurationKeys: keys }]
  return ask(DescribeConfigs, 4, { resources, includeSynonyms: true, includeDocumentation: false })
}

function subscription(): Buffer {
  const writer = new ByteWriter()
  writer.int16(1)
  ConsumerProtocolSubscription.encode(1, { topics: [TOPIC], ownedPartitions: [] }, writer)
  return writer.toBuffer()
}

const classic = { protocols: [{ name: 'range', metadata: subscription() }] }

function classicSync(groupId: string, generationId: number, memberId: string, protocolName = 'range'): Step {
  return ask(SyncGroup, 5, {
    groupId,
    memberId,
    generationId,
    protocolType: 'consumer',
    protocolName,
    assignments: [],
  })
}

export const consumerGroupEpochs: Area = {
  name: 'consumer group epochs',
  topics: { [TOPIC]: { partitions: 2 } },
  prepare: [
    find('any'),
    ...GROUPS.map((group) => alter(group, 'consumer.assignment.interval.ms', '0')),
    // Waits until the group coordinator knows the topic and the test knows its id.
    beat('epochs-warm-up', JOIN),
  ],
  cases: {
    'a first heartbeat that says nothing': beat('epochs-one'),
    'a group without a name': beat('', JOIN),
    'a group whose name is blank': beat('  ', JOIN),
    'a member without an id': beat('epochs-one', { ...JOIN, memberId: '' }),
    'an instance without a name': beat('epochs-one', { ...JOIN, instanceId: '' }),
    'a rack without a name': beat('epochs-one', { ...JOIN, rackId: ' ' }),
    'an epoch that does not exist': beat('epochs-one', { ...JOIN, memberEpoch: -3 }),
    'being back soon without an instance': beat('epochs-one', { memberEpoch: -2 }),
    'no time to rebalance': beat('epochs-one', { ...JOIN, rebalanceTimeoutMs: -1 }),
    'partitions at the first heartbeat': owning('epochs-one', 0, [0], {
      rebalanceTimeoutMs: 1,
      subscribedTopicNames: [TOPIC],
    }),
    'no subscription': beat('epochs-one', { ...JOIN, subscribedTopicNames: null }),
    'an assignor that does not exist': beat('epochs-one', { ...JOIN, serverAssignor: 'mine' }),
    'a regular expression that is none': beat('epochs-one', { ...JOIN, subscribedTopicRegex: '(' }),
    'a later heartbeat to a group that does not exist': beat('epochs-one', { memberEpoch: 4 }),
    'leaving a group that does not exist': beat('epochs-one', { memberEpoch: -1 }),
    'describing a group that does not exist': describe('nowhere'),
    'describing a group without a name': describe(''),
    'the life of one member': [
      beat('epochs-one', JOIN),
      owning('epochs-one', 2, [0, 1]),
      describe('epochs-one'),
      describe('epochs-one', 0),
      beat('epochs-one', { ...JOIN, memberEpoch: 2 }),
      beat('epochs-one', { memberEpoch: 3 }),
      beat('epochs-one', { memberId: 'm2', memberEpoch: 2 }),
      beat('epochs-one', { memberEpoch: 2, instanceId: 'i1' }),
      ask(DescribeGroups, 6, { groups: ['epochs-one'] }),
      ask(DescribeGroups, 5, { groups: ['epochs-one'] }),
      commit('epochs-one', 'm1', 2),
      commit('epochs-one', 'm1', 2, 0, 8),
      commit('epochs-one', 'm1', 1),
      commit('epochs-one', 'm1', 3),
      commit('epochs-one', 'm2', 2),
      commit('epochs-one', '', -1),
      fetch('epochs-one', 'm1', 2),
      fetch('epochs-one', 'm1', 1),
      fetch('epochs-one', 'm2', 2),
      fetch('epochs-one', null, -1),
      ask(OffsetDelete, 0, {
        groupId: 'epochs-one',
        topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }],
      }),
      ask(DeleteGroups, 2, { groupsNames: ['epochs-one'] }),
      beat('epochs-one', { memberEpoch: -1 }),
      describe('epochs-one'),
      commit('epochs-one', '', -1),
      ask(DeleteGroups, 2, { groupsNames: ['epochs-one'] }),
      describe('epochs-one'),
    ],
    'two members share': [
      beat('epochs-two', { ...JOIN, serverAssignor: 'range' }),
      beat('epochs-two', { ...JOIN, memberId: 'm2' }),
      beat('epochs-two', { memberEpoch: 2 }),
      describe('epochs-two'),
      owning('epochs-two', 2, [0, 1]),
      owning('epochs-two', 2, [0]),
      owning('epochs-two', 2, [0]),
      owning('epochs-two', 2, [0, 1]),
      commit('epochs-two', 'm1', 2),
      commit('epochs-two', 'm1', 2, 1),
      beat('epochs-two', { memberId: 'm2', memberEpoch: 3 }),
      describe('epochs-two'),
      beat('epochs-two', { memberId: 'm2', memberEpoch: -1 }),
      describe('epochs-two'),
      beat('epochs-two', { memberEpoch: 3 }),
      beat('epochs-two', { memberEpoch: 4, subscribedTopicNames: ['not-there'] }),
      owning('epochs-two', 4, []),
      beat('epochs-two', { memberEpoch: -1 }),
    ],
    'static members': [
      beat('epochs-static', { ...JOIN, instanceId: 'i1' }),
      beat('epochs-static', { ...JOIN, memberId: 'm2', instanceId: 'i1' }),
      beat('epochs-static', { memberEpoch: -2, instanceId: 'i1' }),
      describe('epochs-static'),
      beat('epochs-static', { ...JOIN, memberId: 'm2', instanceId: 'i1' }),
      beat('epochs-static', { memberEpoch: 2, instanceId: 'i1' }),
      beat('epochs-static', { memberEpoch: -1, instanceId: 'i1' }),
      beat('epochs-static', { memberId: 'm2', memberEpoch: -1, instanceId: 'i2' }),
      describe('epochs-static'),
      beat('epochs-static', { memberId: 'm2', memberEpoch: -1, instanceId: 'i1' }),
    ],
    'a classic member in a consumer group': [
      beat('epochs-mixed', JOIN),
      join('epochs-mixed', classic, 9),
      join('epochs-mixed', { ...classic, memberId: 'c1', sessionTimeoutMs: 1 }),
      join('epochs-mixed', { ...classic, memberId: 'c1', protocolType: 'connect' }),
      join('epochs-mixed', { ...classic, memberId: 'c1' }),
      join('epochs-mixed', {
        ...classic,
        memberId: 'c2',
        protocols: [{ name: 'sticky', metadata: subscription() }],
      }),
      classicSync('epochs-mixed', 3, 'c1'),
      classicSync('epochs-mixed', 2, 'c1'),
      classicSync('epochs-mixed', 3, 'c1', 'sticky'),
      classicSync('epochs-mixed', 3, 'm1'),
      ask(Heartbeat, 4, { groupId: 'epochs-mixed', memberId: 'c1', generationId: 3 }),
      describe('epochs-mixed'),
      beat('epochs-mixed', { memberEpoch: 2 }),
      owning('epochs-mixed', 2, [0]),
      ask(Heartbeat, 4, { groupId: 'epochs-mixed', memberId: 'c1', generationId: 3 }),
      join('epochs-mixed', { ...classic, memberId: 'c1' }),
      classicSync('epochs-mixed', 3, 'c1'),
      commit('epochs-mixed', 'c1', 3, 1),
      commit('epochs-mixed', 'c1', 4, 1),
      describe('epochs-mixed'),
      ask(Heartbeat, 4, { groupId: 'epochs-mixed', memberId: 'm1', generationId: 3 }),
      // The member of the consumer protocol leaves, so the group becomes a classic one.
      beat('epochs-mixed', { memberEpoch: -1 }),
      describe('epochs-mixed'),
      ask(Heartbeat, 4, { groupId: 'epochs-mixed', memberId: 'c1', generationId: 3 }),
    ],
    'the settings of a group': [
      alter('epochs-two', 'consumer.session.timeout.ms', '50000'),
      untilItShows('50000', settings('epochs-two', ['consumer.session.timeout.ms'])),
      settings('other', [
        'consumer.session.timeout.ms',
        'consumer.heartbeat.interval.ms',
        'consumer.assignment.interval.ms',
      ]),
      alter('epochs-two', 'consumer.session.timeout.ms', '1'),
      alter('epochs-two', 'consumer.session.timeout.ms', '60001'),
      alter('epochs-two', 'consumer.heartbeat.interval.ms', '4999'),
      alter('epochs-two', 'consumer.heartbeat.interval.ms', 'often'),
      alter('epochs-two', 'session.timeout.ms', '50000'),
      alter('', 'consumer.session.timeout.ms', '50000'),
      settings('', []),
      alter('epochs-two', 'consumer.session.timeout.ms', null),
    ],
  },
}
