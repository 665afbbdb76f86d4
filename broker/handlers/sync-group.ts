/**
 * SyncGroup: the leader of a classic group sends the assignment of all members. Each member waits for it and gets its
 * own part. v3 adds static members (KIP-345), v5 the protocol, so that the coordinator notices a mismatch (KIP-559).
 */
import type { SyncGroup } from '../../common/protocol/apis/sync-group.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { visitEach } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

const FIRST_VERSION_WITH_PROTOCOL = 5

export const syncGroup: Handler<typeof SyncGroup> = async (request, context) => {
  const { groupId, generationId, memberId, groupInstanceId, protocolType, protocolName } = request
  if (context.apiVersion >= FIRST_VERSION_WITH_PROTOCOL && (protocolType === null || protocolName === null)) {
    throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', 'protocolType and protocolName may not be null')
  }
  demand(context, 'read', 'Group', groupId)
  // Copied, because the group needs the assignments longer than the request's frame exists.
  const assignments = new Map<string, Buffer>()
  await visitEach(request.assignments, (each) => assignments.set(each.memberId, Buffer.from(each.assignment)))
  const reply = await context.groups.ask<'sync'>(
    groupId,
    {
      kind: 'sync',
      memberId,
      instanceId: groupInstanceId,
      generationId,
      protocolType,
      protocolName,
      assignments,
    },
    context.signal,
  )
  return { ...reply, errorCode: errorCode(reply.error) }
}

export const syncGroupFailed: ErrorResponse<typeof SyncGroup> = (_request, error) => ({
  errorCode: error.code,
  assignment: Buffer.alloc(0),
})
