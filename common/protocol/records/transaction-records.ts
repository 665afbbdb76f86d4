/**
 * The records of `__transaction_state`. A key starts with its type as int16 (0). A value starts with its version as
 * int16. A null value is a tombstone.
 */
import { defineMessage, t } from '../schema.ts'

export const TransactionLogKey = defineMessage({
  name: 'TransactionLogKey',
  versions: '0',
  flexible: 'none',
  fields: {
    transactionalId: t.string,
  },
})

export const TransactionLogValue = defineMessage({
  name: 'TransactionLogValue',
  versions: '0-1',
  flexible: '1+',
  fields: {
    producerId: t.int64,
    previousProducerId: t.int64.versions('1+').default(-1).tagged(0),
    nextProducerId: t.int64.versions('1+').default(-1).tagged(1),
    producerEpoch: t.int16,
    nextProducerEpoch: t.int16.versions('1+').default(-1).tagged(3),
    transactionTimeoutMs: t.int32,
    transactionStatus: t.int8,
    transactionPartitions: t
      .array({
        topic: t.string,
        partitionIds: t.array(t.int32),
      })
      .nullable(),
    transactionLastUpdateTimestampMs: t.int64,
    transactionStartTimestampMs: t.int64,
    clientTransactionVersion: t.int16.versions('1+').tagged(2),
    /** Our own: the user who has last initialized the id. */
    user: t.string.versions('1+').default('').tagged(1000),
  },
})
