/**
 * AddPartitionsToTxn: adds partitions to a transaction. From v4 on, brokers send it, for several transactions at
 * once. It can then also ask whether partitions are in a transaction, without adding them (KIP-890).
 */
import { defineApi, t } from '../schema.ts'

export const AddPartitionsToTxn = defineApi({
  key: 24,
  name: 'AddPartitionsToTxn',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactions: t
      .array({
        transactionalId: t.string,
        producerId: t.int64,
        producerEpoch: t.int16,
        verifyOnly: t.boolean,
        topics: t.array({
          name: t.string,
          partitions: t.array(t.int32),
        }),
      })
      .versions('4+'),
    v3AndBelowTransactionalId: t.string.versions('0-3'),
    v3AndBelowProducerId: t.int64.versions('0-3'),
    v3AndBelowProducerEpoch: t.int16.versions('0-3'),
    v3AndBelowTopics: t
      .array({
        name: t.string,
        partitions: t.array(t.int32),
      })
      .versions('0-3'),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions('4+'),
    resultsByTransaction: t
      .array({
        transactionalId: t.string,
        topicResults: t.array({
          name: t.string,
          resultsByPartition: t.array({
            partitionIndex: t.int32,
            partitionErrorCode: t.int16,
          }),
        }),
      })
      .versions('4+'),
    resultsByTopicV3AndBelow: t
      .array({
        name: t.string,
        resultsByPartition: t.array({
          partitionIndex: t.int32,
          partitionErrorCode: t.int16,
        }),
      })
      .versions('0-3'),
  },
})
