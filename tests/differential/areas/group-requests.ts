/** Requests of consumer groups that several areas use. */
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { ask, eventually, type Step } from '../case.ts'

type Join = RequestToSend<typeof JoinGroup>
type Commit = RequestToSend<typeof OffsetCommit>

/** Longer than the run, so no session ends during it. */
const SESSION_MS = 60_000
export const protocols = [{ name: 'range', metadata: Buffer.from('00', 'hex') }]

/** Joins the group. Repeats the request while the coordinator loads the group. */
export function join(groupId: string, rest: Partial<Join> = {}, version = 9): Step {
  return eventually(
    ask(JoinGroup, version, {
      groupId,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: SESSION_MS,
      memberId: '',
      protocolType: 'consumer',
      protocols,
      ...rest,
    }),
  )
}

/** Joins with the member id of the last answer. */
export function joinAgain(groupId: string, rest: Partial<Join> = {}, version = 9): Step {
  return eventually(
    ask(JoinGroup, version, ({ memberId }) => ({
      groupId,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: SESSION_MS,
      memberId,
      protocolType: 'consumer',
      protocols,
      ...rest,
    })),
  )
}

/** The member that joined last syncs as the leader and assigns something to itself. */
export function sync(groupId: string, groupInstanceId: string | null = null): Step {
  return ask(SyncGroup, 5, ({ memberId, generationId }) => ({
    groupId,
    memberId,
    groupInstanceId,
    generationId,
    protocolType: 'consumer',
    protocolName: 'range',
    assignments: [{ memberId, assignment: Buffer.from('01', 'hex') }],
  }))
}

/** Creates a stable group with one member. */
export function joined(groupId: string, rest: Partial<Join> = {}): Step[] {
  return [join(groupId, rest), joinAgain(groupId, rest), sync(groupId)]
}

/** Creates a stable group with one static member. */
export function joinedStatically(groupId: string, groupInstanceId: string): Step[] {
  return [join(groupId, { groupInstanceId }), sync(groupId, groupInstanceId)]
}

/** The member that joined last leaves the group. */
export function leave(groupId: string): Step {
  return ask(LeaveGroup, 5, ({ memberId }) => ({ groupId, members: [{ memberId }] }))
}

export function leaveStatically(groupId: string, groupInstanceId: string): Step {
  return ask(LeaveGroup, 5, { groupId, members: [{ memberId: '', groupInstanceId }] })
}

/** Commits the offset of one partition without a member. */
export function commit(groupId: string, name: string, rest: Partial<Commit> = {}, version = 9): Step {
  return eventually(
    ask(OffsetCommit, version, {
      groupId,
      memberId: '',
      topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset: 5, committedMetadata: 'm' }] }],
      ...rest,
    }),
  )
}

export function offsetsOf(groupId: string, topic: string, partitionIndexes = [0], version = 7): Step {
  return eventually(ask(OffsetFetch, version, { groupId, topics: [{ name: topic, partitionIndexes }] }))
}

export function find(key: string, keyType = 0, version = 3): Step {
  return eventually(ask(FindCoordinator, version, { key, keyType }))
}
