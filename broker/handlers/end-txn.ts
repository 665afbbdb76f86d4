/**
 * EndTxn: commits or aborts a transaction. The response is sent when the outcome is decided. The markers are written
 * after that.
 *
 * Clients know PRODUCER_FENCED from v2 on. v5 is transaction version 2 (KIP-890): the end of each transaction
 * increases the producer epoch, and the response has the new epoch.
 */
import type { EndTxn } from '../../common/protocol/apis/end-txn.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Origin } from '../coordinator/transactions/late-ends.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { fencedAs, originOf } from './support/fenced-producers.ts'
import { demand } from './support/rights.ts'

const FIRST_VERSION_WITH_FENCED = 2
const FIRST_VERSION_THAT_BUMPS = 5
/** The end of a connection follows its last request within a round trip, or a few if packets are lost. */
const UNTIL_CLOSED_MS = 3000

export const endTxn: Handler<typeof EndTxn> = async (request, context) => {
  demand(context, 'write', 'TransactionalId', request.transactionalId)
  const { apiVersion, transactions } = context
  const version = apiVersion >= FIRST_VERSION_THAT_BUMPS ? 2 : 0
  const next = await fencedAs(apiVersion >= FIRST_VERSION_WITH_FENCED, () =>
    version === 2
      ? transactions.endTransaction({ ...request, version })
      : repeatedForKafkajs(context, (origin) => transactions.endTransaction({ ...request, version }, origin)),
  )
  return { throttleTimeMs: 0, errorCode: 0, ...next }
}

/**
 * kafkajs does not repeat a refused EndTxn, and takes no further transaction. So the broker repeats it, if the client is still there.
 * Java before 2.4 looks the same.
 */
async function repeatedForKafkajs<T>(
  context: RequestContext,
  end: (origin: Origin) => Promise<T>,
): Promise<T> {
  const { apiVersion, session, clock, signal } = context
  const origin = originOf(context)
  try {
    return await end(origin)
  } catch (error) {
    const isRefused = error instanceof KafkaError && error.error === 'CONCURRENT_TRANSACTIONS'
    if (!isRefused || apiVersion !== 1 || session.library !== '') throw error
    await clock.sleep(UNTIL_CLOSED_MS, signal)
    return await end({ ...origin, hasStayedOpen: true })
  }
}

export const endTxnFailed: ErrorResponse<typeof EndTxn> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
})
