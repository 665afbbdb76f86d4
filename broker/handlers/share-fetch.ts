/**
 * ShareFetch: acknowledges records of a share group, and acquires further ones from the partitions of the member's
 * session (KIP-932). v2 adds the exact record limit (KIP-1206) and renewals (KIP-1222).
 */
import type { ShareFetch } from '../../common/protocol/apis/share-fetch.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import { ACQUIRE_MODES, CLOSE_SESSION, OPEN_SESSION } from '../../common/share-groups.ts'
import type { ShareSession } from '../coordinator/shares/share-session.ts'
import type { Handler, RequestContext } from './context.ts'
import { deliver } from './support/share-delivery.ts'
import { ShareRequest } from './support/share-request.ts'

type Request = RequestOf<typeof ShareFetch>

const NO_RECORDS = Buffer.alloc(0)

export const shareFetch: Handler<typeof ShareFetch> = async (request, context) => {
  const asked = new ShareRequest(request, context)
  check(request)
  const session = sessionOf(request, asked, context)
  if (request.shareSessionEpoch === OPEN_SESSION)
    for (const { topicId, partition } of session.partitions.values()) asked.outcomeOf(topicId, partition)
  const acknowledged = asked.acknowledge()
  if (asked.isLong) await acknowledged
  if (request.shareSessionEpoch === CLOSE_SESSION) context.shares.sessions.end(session)
  const throttleTimeMs = request.maxRecords > 0 ? await deliver(request, asked, session, context) : 0
  await acknowledged
  return {
    throttleTimeMs,
    ...asked.respond(({ fetchError, acknowledgeError, delivery }) => ({
      errorCode: fetchError?.code ?? 0,
      errorMessage: fetchError?.text ?? null,
      acknowledgeErrorCode: acknowledgeError?.code ?? 0,
      acknowledgeErrorMessage: acknowledgeError?.text ?? null,
      ...(delivery ?? { records: NO_RECORDS, acquiredRecords: [] }),
    })),
  }
}

function check(request: Request): void {
  const {
    shareSessionEpoch,
    topics,
    isRenewAck,
    shareAcquireMode,
    maxBytes,
    minBytes,
    maxRecords,
    maxWaitMs,
  } = request
  const acknowledges = topics.some(({ partitions }) =>
    partitions.some((each) => each.acknowledgementBatches.length > 0),
  )
  if (shareSessionEpoch === OPEN_SESSION && acknowledges)
    throw new KafkaError('INVALID_REQUEST', "a share session's first request cannot acknowledge records")
  if (isRenewAck && [maxBytes, minBytes, maxRecords, maxWaitMs].some((limit) => limit !== 0))
    throw new KafkaError(
      'INVALID_REQUEST',
      'with isRenewAck, maxBytes, minBytes, maxRecords and maxWaitMs must be 0',
    )
  if (!Object.values<number>(ACQUIRE_MODES).includes(shareAcquireMode))
    throw new KafkaError(
      'INVALID_REQUEST',
      `the acquire mode is ${shareAcquireMode}: use 0 (batch_optimized) or 1 (record_limit)`,
    )
}

function sessionOf(
  request: Request,
  { groupId, memberId }: ShareRequest,
  { shares, signal }: RequestContext,
): ShareSession {
  const { sessions } = shares
  const epoch = request.shareSessionEpoch
  const session =
    epoch === OPEN_SESSION
      ? sessions.open(groupId, memberId, signal)
      : sessions.next(groupId, memberId, epoch)
  for (const { topicId, partitions } of request.topics)
    for (const { partitionIndex } of partitions) sessions.add(session, topicId, partitionIndex)
  for (const { topicId, partitions } of request.forgottenTopicsData)
    for (const partition of partitions) sessions.forget(session, topicId, partition)
  return session
}
