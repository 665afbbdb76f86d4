/**
 * InitProducerId: gives a producer its producer id. An idempotent producer can ask any broker. A transactional
 * producer asks the coordinator of its transactional id, which fences the producer that used the transactional id
 * before.
 *
 * From v3 on a transactional producer can keep its producer id (KIP-360), while an idempotent producer always gets a
 * new one. Clients know PRODUCER_FENCED from v4 on.
 */
import type { ProducerIdAndEpoch } from '../coordinator/transactions/requests.ts'
import type { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { fencedAs } from './support/fenced-producers.ts'
import { demand, demandOnCluster } from './support/rights.ts'
import { namedUser } from '../security/access.ts'

const FIRST_VERSION_WITH_FENCED = 4

export const initProducerId: Handler<typeof InitProducerId> = async (request, context) => {
  const { transactionalId, producerId, producerEpoch } = request
  if (transactionalId !== null) demand(context, 'write', 'TransactionalId', transactionalId)
  else if (!context.access.allowsAny('write', 'Topic')) demandOnCluster(context, 'idempotentWrite')
  if ((producerId === -1) !== (producerEpoch === -1)) {
    throw new KafkaError('INVALID_REQUEST', `producer id ${producerId} with producer epoch ${producerEpoch}`)
  }
  const given = await fencedAs(context.apiVersion >= FIRST_VERSION_WITH_FENCED, () => give(request, context))
  return { throttleTimeMs: 0, errorCode: 0, ...given }
}

async function give(
  request: RequestOf<typeof InitProducerId>,
  { transactions, producerIds, identity }: RequestContext,
): Promise<ProducerIdAndEpoch> {
  const { transactionalId, transactionTimeoutMs: timeoutMs, producerId, producerEpoch } = request
  if (transactionalId === null) return { producerId: await producerIds.next(), producerEpoch: 0 }
  return await transactions.initProducerId(
    { transactionalId, timeoutMs, producerId, producerEpoch },
    namedUser(identity),
  )
}

export const initProducerIdFailed: ErrorResponse<typeof InitProducerId> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  producerEpoch: -1,
})
