/**
 * Commits that the coordinator refuses, for each kind of group and within transactions. The reasons are an old
 * generation or epoch, an unknown member, a deleted topic, too much metadata, or another producer's transactional id.
 * Each case ends with a read of the committed offset, which must be unchanged. Other cases show refused members: those
 * beyond the maximum group size, and those that leave.
 */
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { DeleteTopics } from '../../../common/protocol/apis/delete-topics.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { TxnOffsetCommit } from '../../../common/protocol/apis/txn-offset-commit.ts'
import { type Area, ask, eventually, type Step, untilItShows } from '../case.ts'
import { MOST_MEMBERS } from '../limits.ts'
import type { Scene } from '../scene.ts'
import {
  commit,
  find,
  join,
  joinAgain,
  joined,
  joinedStatically,
  leave,
  offsetsOf,
  sync,
} from './group-requests.ts'
import { addOffsets, describe, end, ended, init, producerOf, STRANGER } from './transaction-requests.ts'

const TOPIC = 'refusing'
const GONE = 'refusing-gone'
const TOO_LONG = 'm'.repeat(4097)

/** The member that commits. Missing fields come from the last answers. */
interface Committer {
  readonly memberId?: string
  readonly generation?: number
  readonly groupInstanceId?: string
}

/** The contents of the commit. */
interface Committed {
  readonly topic?: string
  readonly metadata?: string
  readonly version?: number
}

type WhoNow = (scene: Scene) => Required<Pick<Committer, 'memberId' | 'generation'>>

const classic: WhoNow = ({ memberId, generationId }) => ({ memberId, generation: generationId })
const consumer: WhoNow = ({ memberEpoch }) => ({ memberId: 'm-1', generation: memberEpoch })

function commitAs(groupId: string, now: WhoNow, who: Committer = {}, what: Committed = {}): Step {
  const { topic = TOPIC, metadata = '', version = 9 } = what
  return ask(OffsetCommit, version, (scene) => {
    const { memberId, generation, groupInstanceId = null } = { ...now(scene), ...who }
    const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: metadata }]
    const place = version < 10 ? { name: topic } : { topicId: scene.topicId(topic) }
    const topics = [{ ...place, partitions }]
    return { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generation, topics }
  })
}

/** Commits within a transaction of the producer that the last answer named. */
function commitInTransaction(
  [transactionalId, groupId]: readonly [string, string],
  now: WhoNow,
  who: Committer = {},
  what: Committed = {},
): Step {
  const { topic = TOPIC, metadata = '', version = 3 } = what
  return ask(TxnOffsetCommit, version, (scene) => {
    const { memberId, generation: generationId, groupInstanceId = null } = { ...now(scene), ...who }
    const partitions = [{ partitionIndex: 0, committedOffset: 9, committedMetadata: metadata }]
    const identity = { memberId, groupInstanceId, generationId, ...producerOf(scene, {}) }
    return { transactionalId, groupId, ...identity, topics: [{ name: topic, partitions }] }
  })
}

function enter(groupId: string, memberId: string, instanceId: string | null = null): Step {
  const joining = {
    instanceId,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: [TOPIC],
    topicPartitions: [],
  }
  return eventually(ask(ConsumerGroupHeartbeat, 1, { groupId, memberId, memberEpoch: 0, ...joining }))
}

function exit(groupId: string, memberId: string): Step {
  return ask(ConsumerGroupHeartbeat, 1, { groupId, memberId, memberEpoch: -1 })
}

const STRANGERS: readonly (readonly [string, Committer])[] = [
  ['in a generation that is over', { generation: 0 }],
  ['in a generation to come', { generation: 99 }],
  ['without a generation', { generation: -1 }],
  ['as a member that is not known', { memberId: 'm-9' }],
  ['as a member without an id', { memberId: '' }],
  ['as an instance that is not known', { groupInstanceId: 'i-9' }],
  ['as nobody', { memberId: '', generation: -1 }],
]

/** How to open a group of each kind with one member, and how to close it. */
const GROUPS: Readonly<
  Record<string, { now: WhoNow; open: (id: string) => Step[]; close: (id: string) => Step }>
> = {
  classic: { now: classic, open: (id) => joined(id), close: leave },
  consumer: { now: consumer, open: (id) => [enter(id, 'm-1')], close: (id) => exit(id, 'm-1') },
}

/** Each case begins with a successful commit. The refused commits must leave that offset unchanged. */
function casesOf(kind: string): Record<string, Step[]> {
  const { now, open, close } = GROUPS[kind]!
  const within = (id: string, steps: readonly Step[]): Step[] => [
    ...open(id),
    commitAs(id, now),
    ...steps,
    offsetsOf(id, TOPIC),
    close(id),
  ]
  const inTransaction = (id: string, steps: readonly Step[]): Step[] =>
    within(id, [init(id), addOffsets(id, id), ...steps, end(id, false), ended(id, 'CompleteAbort')])
  const plain = STRANGERS.map(([how, who]) => {
    const id = `${kind} ${how}`
    return [`a ${kind} group: a commit ${how}`, within(id, [commitAs(id, now, who)])] as const
  })
  const transactional = STRANGERS.map(([how, who]) => {
    const id = `${kind} ${how}, in a transaction`
    const commits = [
      commitInTransaction([id, id], now, who),
      commitInTransaction([id, id], now, who, { version: 5 }),
    ]
    return [`a ${kind} group: a commit ${how}, in a transaction`, inTransaction(id, commits)] as const
  })
  return {
    ...Object.fromEntries([...plain, ...transactional]),
    [`a ${kind} group: a commit for a topic that is gone`]: within(`${kind} gone`, [
      commitAs(`${kind} gone`, now, {}, { topic: GONE }),
      commitAs(`${kind} gone`, now, {}, { topic: GONE, version: 10 }),
      offsetsOf(`${kind} gone`, GONE),
    ]),
    [`a ${kind} group: a commit for a topic that is gone, in a transaction`]: inTransaction(
      `${kind} gone-2`,
      [commitInTransaction([`${kind} gone-2`, `${kind} gone-2`], now, {}, { topic: GONE })],
    ),
    [`a ${kind} group: a commit with too much metadata`]: within(`${kind} long`, [
      commitAs(`${kind} long`, now, {}, { metadata: TOO_LONG }),
    ]),
    [`a ${kind} group: a commit with too much metadata, in a transaction`]: inTransaction(`${kind} long-2`, [
      commitInTransaction([`${kind} long-2`, `${kind} long-2`], now, {}, { metadata: TOO_LONG }),
    ]),
  }
}

const transactions: Area['cases'] = {
  'a transactional id of another: its offsets': [
    init('refusing-hers'),
    addOffsets('refusing-hers', 'refusing shared'),
    init('refusing-his'),
    commitInTransaction(['refusing-hers', 'refusing shared'], () => ({ memberId: '', generation: -1 })),
    commitInTransaction(
      ['refusing-hers', 'refusing shared'],
      () => ({ memberId: '', generation: -1 }),
      {},
      { version: 5 },
    ),
    describe(['refusing-hers', 'refusing-his']),
    offsetsOf('refusing shared', TOPIC),
  ],
  'a transactional id of another: its group': [
    addOffsets('refusing-hers', 'other'),
    describe(['refusing-hers', 'refusing-his']),
  ],
  'a transactional id of another: its end': [
    end('refusing-hers', true),
    end('refusing-hers', false, { version: 5 }),
    end('refusing-hers', true, { producer: STRANGER }),
    describe(['refusing-hers', 'refusing-his']),
  ],
}

const MEMBERS = Array.from({ length: MOST_MEMBERS }, (_, index) => `m-${index + 1}`)

const sizes: Area['cases'] = {
  'a consumer group that is full': [
    ...MEMBERS.map((memberId) => enter('refusing full', memberId)),
    enter('refusing full', 'one-too-many'),
    enter('refusing full', 'm-1'),
    exit('refusing full', 'm-2'),
    enter('refusing full', 'no-longer-too-many'),
    ...[...MEMBERS, 'no-longer-too-many'].map((memberId) => exit('refusing full', memberId)),
  ],
  'leaving together': [
    ...joinedStatically('refusing together', 'i-1'),
    ask(LeaveGroup, 5, ({ memberId }) => ({
      groupId: 'refusing together',
      members: [
        { memberId: 'nobody' },
        { memberId: '', groupInstanceId: 'i-9' },
        { memberId: 'nobody', groupInstanceId: 'i-1' },
        { memberId, groupInstanceId: 'i-1' },
        { memberId },
      ],
    })),
    ask(DescribeGroups, 6, { groups: ['refusing together'] }),
  ],
  'leaving a consumer group together by the classic protocol': [
    enter('modern together', 'm-1'),
    enter('modern together', 'm-2', 'i-2'),
    enter('modern together', 'm-3', 'i-3'),
    enter('modern together', 'm-4', 'i-4'),
    ask(LeaveGroup, 5, {
      groupId: 'modern together',
      members: [
        { memberId: 'm-1' },
        { memberId: 'nobody' },
        { memberId: '', groupInstanceId: 'i-9' },
        { memberId: '', groupInstanceId: 'i-2' },
        { memberId: 'm-1', groupInstanceId: 'i-3' },
        { memberId: 'm-3' },
        { memberId: 'm-4', groupInstanceId: 'i-4' },
      ],
    }),
    ...['m-1', 'm-2', 'm-3', 'm-4'].map((memberId) => exit('modern together', memberId)),
  ],
  'a member that comes back after its place was given up': [
    join('refusing back'),
    joinAgain('refusing back'),
    sync('refusing back'),
    leave('refusing back'),
    commitAs('refusing back', classic),
    joinAgain('refusing back'),
  ],
}

export const refusedCommits: Area = {
  name: 'refused commits',
  topics: { [TOPIC]: {}, [GONE]: {} },
  prepare: [
    find('refusing any'),
    commit('refusing any', GONE),
    ask(DeleteTopics, 5, { topicNames: [GONE], timeoutMs: 10_000 }),
    // Waits until the group has dropped the offset of the deleted topic.
    untilItShows('"committedOffset":-1', offsetsOf('refusing any', GONE)),
    find('refusing any', 1),
  ],
  cases: { ...casesOf('classic'), ...casesOf('consumer'), ...transactions, ...sizes },
}
