/**
 * Members of groups of the classic protocol. Shows which members the coordinator refuses, and with which errors, at the
 * limits of the protocol and its versions.
 */
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { type Area, ask, eventually, type Step } from '../case.ts'
import {
  commit,
  find,
  join,
  joinAgain,
  joined,
  joinedStatically,
  leave,
  leaveStatically,
  offsetsOf,
  protocols,
  sync,
} from './group-requests.ts'

const TOPIC = 'followed'
const LONG = 'x'.repeat(300)
const BEYOND_INT16 = 'x'.repeat(40_000)

interface Identity {
  readonly generationId?: number
  readonly memberId?: string
  readonly groupInstanceId?: string
}

/** A heartbeat of the member that joined last. `rest` overrides its fields. */
function heartbeat(groupId: string, rest: Identity = {}, version = 4): Step {
  return ask(Heartbeat, version, ({ generationId, memberId }) => ({
    groupId,
    generationId,
    memberId,
    ...rest,
  }))
}

function commitAs(groupId: string, rest: Identity = {}, version = 9): Step {
  const { generationId: given, ...identity } = rest
  return ask(OffsetCommit, version, ({ generationId, memberId }) => ({
    groupId,
    generationIdOrMemberEpoch: given ?? generationId,
    memberId,
    ...identity,
    topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }] }],
  }))
}

function syncAs(groupId: string, rest: Identity & { protocolName?: string } = {}, version = 5): Step {
  return ask(SyncGroup, version, ({ generationId, memberId }) => ({
    groupId,
    generationId,
    memberId,
    protocolType: 'consumer',
    protocolName: 'range',
    assignments: [],
    ...rest,
  }))
}

export const members: Area = {
  name: 'members',
  topics: { [TOPIC]: { partitions: 2 } },
  prepare: [find('any'), commit('any', TOPIC)],
  cases: {
    'joining with the shortest session': [join('short', { sessionTimeoutMs: 6000 }, 3), leave('short')],
    'joining with a session below the shortest': join('short', { sessionTimeoutMs: 5999 }),
    'joining with the longest session': [join('long', { sessionTimeoutMs: 1_800_000 }, 3), leave('long')],
    'joining with a session above the longest': join('long', { sessionTimeoutMs: 1_800_001 }),
    'joining with a negative session': join('long', { sessionTimeoutMs: -1 }),
    'joining in version 1': [join('v1', {}, 1), leave('v1')],
    'joining in version 4': [join('v4', {}, 4), joinAgain('v4', {}, 4), leave('v4')],
    'joining in version 5': [join('v5', {}, 5), joinAgain('v5', {}, 5), leave('v5')],
    'joining in version 7': [join('v7', {}, 7), joinAgain('v7', {}, 7), leave('v7')],
    'joining with a reason': [
      join('v8', { reason: 'because' }, 8),
      joinAgain('v8', { reason: LONG }, 8),
      leave('v8'),
    ],
    'joining a group whose name is long': [join(LONG, {}, 3), leave(LONG)],
    'joining a group whose name is longer than an int16': join(BEYOND_INT16),
    'joining with a member id that is long': join('ids', { memberId: LONG }),
    'joining with a protocol without a name': [
      join('nameless', { protocols: [{ name: '', metadata: Buffer.alloc(0) }] }, 3),
      leave('nameless'),
    ],
    'joining with several protocols': [
      join(
        'several',
        { protocols: [...protocols, { name: 'sticky', metadata: Buffer.from('01', 'hex') }] },
        3,
      ),
      leave('several'),
    ],
    'joining as a static member with an empty instance': [join('static-0', { groupInstanceId: '' })],
    'joining as a static member with a long instance': [join('static-long', { groupInstanceId: LONG })],
    'joining as a static member with an instance that is no name': [
      join('static-name', { groupInstanceId: 'a b/c' }),
    ],
    'joining as a static member with an unknown id': join('static-0', {
      groupInstanceId: 'i',
      memberId: 'm',
    }),
    'joining as a static member again without an id': [
      ...joinedStatically('static-1', 'i-1'),
      join('static-1', { groupInstanceId: 'i-1' }),
      heartbeat('static-1', { groupInstanceId: 'i-1' }),
      leaveStatically('static-1', 'i-1'),
    ],
    'joining as a static member again without an id in version 8': [
      ...joinedStatically('static-2', 'i-1'),
      join('static-2', { groupInstanceId: 'i-1' }, 8),
      leaveStatically('static-2', 'i-1'),
    ],
    'a static member that another has replaced': [
      ...joinedStatically('static-3', 'i-1'),
      heartbeat('static-3', { groupInstanceId: 'i-1', memberId: 'before' }),
      syncAs('static-3', { groupInstanceId: 'i-1', memberId: 'before' }),
      commitAs('static-3', { groupInstanceId: 'i-1', memberId: 'before' }),
      join('static-3', { groupInstanceId: 'i-1', memberId: 'before' }),
      leaveStatically('static-3', 'i-1'),
    ],
    'a static member of an unknown instance': [
      ...joinedStatically('static-4', 'i-1'),
      heartbeat('static-4', { groupInstanceId: 'i-9' }),
      commitAs('static-4', { groupInstanceId: 'i-9' }),
      leaveStatically('static-4', 'i-9'),
      leaveStatically('static-4', 'i-1'),
    ],
    'a static member that commits': [
      ...joinedStatically('static-5', 'i-1'),
      commitAs('static-5', { groupInstanceId: 'i-1' }),
      commitAs('static-5', {}, 7),
      leaveStatically('static-5', 'i-1'),
    ],
    'a static member that leaves by another id': [
      ...joinedStatically('static-6', 'i-1'),
      ask(LeaveGroup, 3, { groupId: 'static-6', members: [{ memberId: 'm', groupInstanceId: 'i-1' }] }),
      leaveStatically('static-6', 'i-1'),
    ],
    'joining again while stable, as before': [
      ...joined('rejoined'),
      joinAgain('rejoined'),
      sync('rejoined'),
      leave('rejoined'),
    ],
    'joining again with other metadata': [
      ...joined('changed'),
      joinAgain('changed', { protocols: [{ name: 'range', metadata: Buffer.from('ff', 'hex') }] }),
      heartbeat('changed'),
      sync('changed'),
      leave('changed'),
    ],
    'joining again with another protocol': [
      ...joined('switched'),
      joinAgain('switched', { protocols: [{ name: 'sticky', metadata: Buffer.alloc(0) }] }),
      leave('switched'),
    ],
    'a heartbeat of a generation that is over': [
      ...joined('beats'),
      heartbeat('beats', { generationId: 0 }),
      heartbeat('beats', { generationId: 99 }),
      heartbeat('beats', { generationId: -1 }),
      heartbeat('beats', { memberId: '' }),
      heartbeat('beats', {}, 0),
      heartbeat('beats', {}, 3),
      leave('beats'),
      heartbeat('beats'),
    ],
    'a heartbeat before the leader has synchronized': [
      join('early'),
      joinAgain('early'),
      heartbeat('early'),
      commitAs('early'),
      leave('early'),
    ],
    'a sync of a generation that is over': [
      ...joined('syncs'),
      syncAs('syncs', { generationId: 99 }),
      syncAs('syncs', { memberId: 'm' }),
      syncAs('syncs', { protocolName: 'sticky' }),
      syncAs('syncs', {}, 0),
      syncAs('syncs', {}, 4),
      syncAs('syncs'),
      leave('syncs'),
    ],
    'a sync of a group without a name': syncAs('', { generationId: 1, memberId: 'm' }),
    'a sync with assignments for strangers': [
      join('strange'),
      joinAgain('strange'),
      ask(SyncGroup, 5, ({ generationId, memberId }) => ({
        groupId: 'strange',
        generationId,
        memberId,
        protocolType: 'consumer',
        protocolName: 'range',
        assignments: [{ memberId: 'm', assignment: Buffer.from('01', 'hex') }],
      })),
      leave('strange'),
    ],
    'leaving in version 0': [
      ...joined('left-0'),
      ask(LeaveGroup, 0, ({ memberId }) => ({ groupId: 'left-0', memberId })),
      ask(LeaveGroup, 0, ({ memberId }) => ({ groupId: 'left-0', memberId })),
    ],
    'leaving in version 3': [
      ...joined('left-3'),
      ask(LeaveGroup, 3, ({ memberId }) => ({ groupId: 'left-3', members: [{ memberId }] })),
    ],
    'leaving in version 4, twice at once': [
      ...joined('left-4'),
      ask(LeaveGroup, 4, ({ memberId }) => ({ groupId: 'left-4', members: [{ memberId }, { memberId }] })),
    ],
    'leaving without an id': [
      ...joined('left-5'),
      ask(LeaveGroup, 5, { groupId: 'left-5', members: [{ memberId: '' }] }),
      leave('left-5'),
    ],
    'leaving before coming back with the id': [join('left-6'), leave('left-6'), joinAgain('left-6')],
    'leaving with a reason': [
      ...joined('left-7'),
      ask(LeaveGroup, 5, ({ memberId }) => ({ groupId: 'left-7', members: [{ memberId, reason: LONG }] })),
    ],
    'committing as a member': [...joined('commits'), commitAs('commits'), offsetsOf('commits', TOPIC)],
    'committing as a member in version 2': commitAs('commits', {}, 2),
    'committing as a member in version 6': commitAs('commits', {}, 6),
    'committing with a generation that is to come': commitAs('commits', { generationId: 99 }),
    'committing without a generation as a member': commitAs('commits', { generationId: -1 }),
    'committing with a generation and without an id': commitAs('commits', { memberId: '' }),
    'committing as another member': commitAs('commits', { memberId: LONG }),
    'committing after having left': [
      leave('commits'),
      commitAs('commits'),
      commitAs('commits', { generationId: -1 }),
    ],
    'committing to an unknown group in version 8': commitAs('unheard', { generationId: 3, memberId: 'm' }, 8),
    'committing to a group whose name is long': commit(LONG, TOPIC),
    'committing how long to keep it': [
      commit('kept', TOPIC, { retentionTimeMs: 100_000 }, 4),
      offsetsOf('kept', TOPIC),
    ],
    'committing with a leader epoch': [
      commit('epochs', TOPIC, {
        topics: [
          {
            name: TOPIC,
            partitions: [
              { partitionIndex: 0, committedOffset: 3, committedLeaderEpoch: 4, committedMetadata: '' },
            ],
          },
        ],
      }),
      offsetsOf('epochs', TOPIC),
    ],
    'committing metadata of the largest size': [
      commitSized('sizes', 4096),
      eventually(ask(OffsetFetch, 7, { groupId: 'sizes', topics: [{ name: TOPIC, partitionIndexes: [0] }] })),
    ],
    'committing metadata beyond the largest size': commitSized('sizes', 4097),
    'committing one partition twice': [
      commit('doubled', TOPIC, {
        topics: [
          {
            name: TOPIC,
            partitions: [
              { partitionIndex: 0, committedOffset: 1, committedMetadata: '' },
              { partitionIndex: 0, committedOffset: 2, committedMetadata: '' },
            ],
          },
        ],
      }),
      offsetsOf('doubled', TOPIC),
    ],
    'committing for known and unknown partitions': [
      ask(OffsetCommit, 9, {
        groupId: 'mixed',
        memberId: '',
        topics: [
          {
            name: TOPIC,
            partitions: [
              { partitionIndex: 1, committedOffset: 1, committedMetadata: '' },
              { partitionIndex: 9, committedOffset: 1, committedMetadata: '' },
            ],
          },
          {
            name: 'nowhere',
            partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }],
          },
        ],
      }),
      offsetsOf('mixed', TOPIC, [0, 1]),
    ],
    'offsets that must be stable': eventually(
      ask(OffsetFetch, 7, { groupId: 'mixed', topics: null, requireStable: true }),
    ),
    'offsets in version 1': offsetsOf('mixed', TOPIC, [1], 1),
    'offsets in version 3': offsetsOf('mixed', TOPIC, [1], 3),
    'offsets in version 5': offsetsOf('mixed', TOPIC, [1], 5),
  },
}

function commitSized(groupId: string, bytes: number): Step {
  return commit(groupId, TOPIC, {
    topics: [
      {
        name: TOPIC,
        partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'm'.repeat(bytes) }],
      },
    ],
  })
}
