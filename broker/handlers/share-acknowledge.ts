/** ShareAcknowledge: accepts, releases, rejects or renews records of a share group, and may close the session (KIP-932). */
import type { ShareAcknowledge } from '../../common/protocol/apis/share-acknowledge.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { CLOSE_SESSION, OPEN_SESSION } from '../../common/share-groups.ts'
import type { Handler } from './context.ts'
import { ShareRequest } from './support/share-request.ts'

export const shareAcknowledge: Handler<typeof ShareAcknowledge> = async (request, context) => {
  const { sessions } = context.shares
  const epoch = request.shareSessionEpoch
  const asked = new ShareRequest(request, context)
  if (epoch === OPEN_SESSION)
    throw new KafkaError('INVALID_SHARE_SESSION_EPOCH', 'only ShareFetch can open a share session')
  const session = sessions.next(asked.groupId, asked.memberId, epoch)
  if (request.isStopping) context.shares.interrupt(asked.groupId, asked.memberId)
  const acknowledged = asked.acknowledge()
  if (asked.isLong) await acknowledged
  if (epoch === CLOSE_SESSION) sessions.end(session)
  await acknowledged
  return {
    throttleTimeMs: 0,
    ...asked.respond(({ acknowledgeError: error }) => ({
      errorCode: error?.code ?? 0,
      errorMessage: error?.text ?? null,
    })),
  }
}
