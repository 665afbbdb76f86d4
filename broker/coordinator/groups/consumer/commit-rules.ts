/** The rules for who may commit offsets to a consumer group, and who may read them as its member. */
import type { ErrorName } from '../../../../common/protocol/errors.ts'
import type { CommitMessage } from '../messages.ts'
import type { ConsumerMember } from './member.ts'
import type { ConsumerRoster } from './roster.ts'

/**
 * The member that reads committed offsets (OffsetFetch v9+). The id is null and the epoch negative if the request
 * names no member.
 */
export interface OffsetReader {
  readonly memberId: string | null
  readonly memberEpoch: number
}

/** The error for a wrong member epoch: classic-protocol members know it as a wrong generation. */
function stale({ classic }: ConsumerMember): ErrorName {
  return classic === null ? 'STALE_MEMBER_EPOCH' : 'ILLEGAL_GENERATION'
}

/**
 * Returns NONE if the client may commit. An earlier member epoch is accepted if the member has had all these
 * partitions since that epoch, even if it is now giving them up. The commit may have been on its way while the epoch
 * changed (KIP-1251).
 */
export function checkCommit(roster: ConsumerRoster, message: CommitMessage): ErrorName {
  const { memberId, instanceId, generationId, isTransactional } = message
  if (generationId < 0 && roster.size === 0) return 'NONE'
  // Producers older than KIP-447 do not name the member for which they commit.
  if (isTransactional && generationId === -1 && memberId === '' && instanceId === null) return 'NONE'
  const member = roster.get(memberId)
  if (member === undefined) return 'UNKNOWN_MEMBER_ID'
  if (!isTransactional && member.classic === null && !message.knowsMemberEpochs) return 'UNSUPPORTED_VERSION'
  if (generationId === member.epoch) return 'NONE'
  if (generationId > member.epoch) return staleCommit(member, isTransactional)
  const isOwn = message.offsets.every(({ partition, committed: { topicId } }) => {
    const { assigned, pendingRevocation } = member
    const epoch = assigned.get(topicId)?.get(partition) ?? pendingRevocation.get(topicId)?.get(partition)
    return epoch !== undefined && generationId >= epoch
  })
  return isOwn ? 'NONE' : staleCommit(member, isTransactional)
}

/** Transactional commits know only generations, not member epochs. */
function staleCommit(member: ConsumerMember, isTransactional: boolean): ErrorName {
  return isTransactional ? 'ILLEGAL_GENERATION' : stale(member)
}

/** Returns NONE if the client may read. A request that names no member always may. */
export function checkReader(roster: ConsumerRoster, { memberId, memberEpoch }: OffsetReader): ErrorName {
  if (memberId === null && memberEpoch < 0) return 'NONE'
  const member = roster.get(memberId ?? '')
  if (member === undefined) return 'UNKNOWN_MEMBER_ID'
  return member.epoch === memberEpoch ? 'NONE' : stale(member)
}
