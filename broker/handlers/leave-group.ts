/**
 * LeaveGroup: removes members from a classic group. From v3 on a request can name several members, and a static
 * member by its instance id alone (KIP-345). The response then has an error for each member. Earlier versions have
 * one error for the whole response.
 */
import type { LeaveGroup } from '../../common/protocol/apis/leave-group.ts'
import { errorCode } from '../../common/protocol/errors.ts'
import { inTurns } from '../../common/runtime/event-loop.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { ANSWERS_PER_TURN } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

const FIRST_VERSION_WITH_BATCHES = 3

export const leaveGroup: Handler<typeof LeaveGroup> = async (request, context) => {
  demand(context, 'read', 'Group', request.groupId)
  const isBatch = context.apiVersion >= FIRST_VERSION_WITH_BATCHES
  const leaving = isBatch ? request.members : [{ memberId: request.memberId, groupInstanceId: null }]
  const { members } = await context.groups.ask<'leave'>(request.groupId, {
    kind: 'leave',
    members: leaving.map(({ memberId, groupInstanceId }) => ({ memberId, instanceId: groupInstanceId })),
  })
  return {
    errorCode: isBatch ? 0 : errorCode(members[0]!.error),
    members: await inTurns(members, ANSWERS_PER_TURN, ({ memberId, instanceId, error }) => ({
      memberId,
      groupInstanceId: instanceId,
      errorCode: errorCode(error),
    })),
  }
}

export const leaveGroupFailed: ErrorResponse<typeof LeaveGroup> = (_request, error) => ({
  errorCode: error.code,
  members: [],
})
