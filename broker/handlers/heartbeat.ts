/**
 * Heartbeat: a member of a classic group says that it is alive, and learns whether it must join again. v3 adds static
 * members (KIP-345).
 *
 * While the coordinator loads the group, the response has no error. Otherwise members would join again without need.
 */
import type { Heartbeat } from '../../common/protocol/apis/heartbeat.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { demand } from './support/rights.ts'

export const heartbeat: Handler<typeof Heartbeat> = async (request, context) => {
  demand(context, 'read', 'Group', request.groupId)
  const { groupId, generationId, memberId, groupInstanceId } = request
  const message = { kind: 'heartbeat', memberId, instanceId: groupInstanceId, generationId } as const
  try {
    const { error } = await context.groups.ask<'heartbeat'>(groupId, message)
    return { errorCode: errorCode(error) }
  } catch (error) {
    if (error instanceof KafkaError && error.error === 'COORDINATOR_LOAD_IN_PROGRESS') return { errorCode: 0 }
    throw error
  }
}

export const heartbeatFailed: ErrorResponse<typeof Heartbeat> = (_request, error) => ({
  errorCode: error.code,
})
