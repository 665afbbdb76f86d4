/** DescribeTransactions: returns what the coordinator knows about transactions (KIP-664). */
import { defineApi, t } from '../schema.ts'

export const DescribeTransactions = defineApi({
  key: 65,
  name: 'DescribeTransactions',
  versions: '0',
  flexible: '0+',
  request: {
    transactionalIds: t.array(t.string),
  },
  response: {
    throttleTimeMs: t.int32,
    transactionStates: t.array({
      errorCode: t.int16,
      transactionalId: t.string,
      transactionState: t.string,
      transactionTimeoutMs: t.int32,
      transactionStartTimeMs: t.int64,
      producerId: t.int64,
      producerEpoch: t.int16,
      topics: t.array({
        topic: t.string,
        partitions: t.array(t.int32),
      }),
    }),
  },
})
