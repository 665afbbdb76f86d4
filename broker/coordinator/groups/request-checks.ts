/**
 * The rules of classic groups: which requests a group refuses, and with which error. These functions change nothing.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { CommitMessage, HeartbeatMessage, JoinMessage, SyncMessage } from './messages.ts'
import { sameProtocols } from './protocol-selection.ts'
import type { Member, Roster } from './roster.ts'

/**
 * The states of both kinds of groups. Only consumer groups use Assigning and Reconciling; only classic groups use
 * PreparingRebalance and CompletingRebalance.
 */
export type GroupState =
  | 'Empty'
  | 'PreparingRebalance'
  | 'CompletingRebalance'
  | 'Assigning'
  | 'Reconciling'
  | 'Stable'
  | 'Dead'

export interface GroupSettings {
  /** How long the first rebalance of an empty group waits for more members. */
  readonly initialRebalanceDelayMs: number
  readonly minSessionTimeoutMs: number
  readonly maxSessionTimeoutMs: number
  readonly maxSize: number
  /** Makes the unique part of member ids. */
  readonly newUuid: () => string
  /** 0 for an unknown topic. */
  readonly partitionCountOf: (topic: string) => number
}

/** The parts of a group that the rules need. */
export interface GroupView {
  readonly state: GroupState
  readonly roster: Roster
  readonly settings: GroupSettings
}

export function refuseJoin(
  { state, roster, settings }: GroupView,
  message: JoinMessage,
): ErrorName | undefined {
  const { sessionTimeoutMs, protocolType, protocols } = message
  const { minSessionTimeoutMs, maxSessionTimeoutMs, maxSize } = settings
  if (state === 'Dead') return 'COORDINATOR_NOT_AVAILABLE'
  if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs) {
    return 'INVALID_SESSION_TIMEOUT'
  }
  if (!roster.agreesWith(protocolType, protocols)) return 'INCONSISTENT_GROUP_PROTOCOL'
  return hasRoomFor(message, state, roster, maxSize) ? undefined : 'GROUP_MAX_SIZE_REACHED'
}

/**
 * During PreparingRebalance only members that have joined the rebalance take up room. Members of the last generation
 * that have not joined again do not count.
 */
function hasRoomFor(message: JoinMessage, state: GroupState, roster: Roster, maxSize: number): boolean {
  const known = roster.get(message.memberId) ?? roster.byInstance(message.instanceId)
  if (state !== 'PreparingRebalance') return known !== undefined || roster.size < maxSize
  return known?.joinTicket !== undefined || roster.waitingCount < maxSize
}

/** Whether a repeated join needs a rebalance. Otherwise the member only asks for the last result again. */
export function changesTheGroup({ state, roster }: GroupView, member: Member, message: JoinMessage): boolean {
  if (state === 'PreparingRebalance') return true
  if (state === 'Stable' && member.id === roster.leader) return true
  return !sameProtocols(member.protocols, message.protocols)
}

/** Returns the member that sent the request in the current generation, or the error that refuses it. */
export function memberOfGeneration(
  { state, roster }: GroupView,
  message: SyncMessage | HeartbeatMessage | CommitMessage,
): Member | ErrorName {
  if (state === 'Dead') return 'COORDINATOR_NOT_AVAILABLE'
  const member = roster.find(message)
  if (typeof member === 'string') return member
  return message.generationId === roster.generationId ? member : 'ILLEGAL_GENERATION'
}

/** Returns the member that may ask for its assignment now, or the error that refuses it. */
export function memberToSync(group: GroupView, message: SyncMessage): Member | ErrorName {
  const { state, roster } = group
  const { protocolType, protocolName } = message
  const member = memberOfGeneration(group, message)
  if (typeof member === 'string') return member
  if (protocolType !== null && protocolType !== roster.protocolType) return 'INCONSISTENT_GROUP_PROTOCOL'
  if (state === 'PreparingRebalance') return 'REBALANCE_IN_PROGRESS'
  if (protocolName !== null && protocolName !== roster.protocolName) return 'INCONSISTENT_GROUP_PROTOCOL'
  return member
}

/**
 * Returns the member that may commit offsets now, or the error that refuses it.
 *
 * 'NONE' means that the commit is allowed but no member sent it. Administrators, and consumers that assign their own
 * partitions, may commit while the group is empty. In a transaction a client may commit without naming a member,
 * because producers older than KIP-447 cannot name one.
 */
export function memberToCommit(group: GroupView, message: CommitMessage): Member | ErrorName {
  const { generationId, memberId, instanceId, isTransactional } = message
  if (group.state === 'Empty' && generationId < 0) return 'NONE'
  if (generationId < 0 && memberId === '' && instanceId === null) {
    if (group.state === 'Dead') return 'COORDINATOR_NOT_AVAILABLE'
    return isTransactional ? 'NONE' : 'UNKNOWN_MEMBER_ID'
  }
  const member = memberOfGeneration(group, message)
  if (typeof member === 'string' || isTransactional) return member
  return group.state === 'CompletingRebalance' ? 'REBALANCE_IN_PROGRESS' : member
}
