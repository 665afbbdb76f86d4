/**
 * DescribeTransactions: describes the transactions of the transactional ids that this broker coordinates (KIP-664).
 */
import type { DescribeTransactions } from '../../common/protocol/apis/describe-transactions.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

type Described = ResponseOf<typeof DescribeTransactions>['transactionStates'][number]

export const describeTransactions: Handler<typeof DescribeTransactions> = async (request, context) => {
  // While a coordinator loads, many ids wait for the same moment. Their answers must not all be built in it.
  const found = await answerEach(context, request.transactionalIds, (id) => find(id, context))
  return { throttleTimeMs: 0, transactionStates: await answerEach(context, found, (describe) => describe()) }
}

/** Resolves to a function that describes the transaction. */
async function find(transactionalId: string, context: RequestContext): Promise<() => Described> {
  const { transactions, access, logger } = context
  try {
    demand(context, 'describe', 'TransactionalId', transactionalId)
    const metadata = await transactions.describe(transactionalId)
    return () => ({
      errorCode: 0,
      transactionalId,
      transactionState: metadata.state,
      transactionTimeoutMs: metadata.timeoutMs,
      transactionStartTimeMs: metadata.startMs,
      producerId: metadata.producerId,
      producerEpoch: metadata.producerEpoch,
      topics: [...metadata.partitions]
        .filter(([topic]) => access.has('describe', 'Topic', topic))
        .map(([topic, partitions]) => ({ topic, partitions: [...partitions] })),
    })
  } catch (error) {
    const { code } = toKafkaError(error, logger, { transactionalId })
    return () => notDescribed(transactionalId, code)
  }
}

/** The result for a transactional id that cannot be described. */
function notDescribed(transactionalId: string, errorCode: number): Described {
  return {
    errorCode,
    transactionalId,
    transactionState: '',
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0,
    producerId: 0,
    producerEpoch: 0,
    topics: [],
  }
}

export const describeTransactionsFailed: ErrorResponse<typeof DescribeTransactions> = (request, error) => ({
  throttleTimeMs: 0,
  transactionStates: lazyMap(request.transactionalIds, (id) => notDescribed(id, error.code)),
})
