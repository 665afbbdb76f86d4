/**
 * WriteTxnMarkers: makes the leaders of a transaction's partitions write its end markers. Brokers send it.
 * Administrators use it to end hanging transactions.
 */
import { defineApi, t } from '../schema.ts'

export const WriteTxnMarkers = defineApi({
  key: 27,
  name: 'WriteTxnMarkers',
  versions: '1-2',
  flexible: '1+',
  request: {
    markers: t.array({
      producerId: t.int64,
      producerEpoch: t.int16,
      transactionResult: t.boolean,
      topics: t.array({
        name: t.string,
        partitionIndexes: t.array(t.int32),
      }),
      coordinatorEpoch: t.int32,
      transactionVersion: t.int8.versions('2+'),
    }),
  },
  response: {
    markers: t.array({
      producerId: t.int64,
      topics: t.array({
        name: t.string,
        partitions: t.array({
          partitionIndex: t.int32,
          errorCode: t.int16,
        }),
      }),
    }),
  },
})
