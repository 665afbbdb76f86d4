/**
 * TxnOffsetCommit: commits the offsets of a group as part of a transaction. v3 adds the member that commits
 * (KIP-447). From v5 on, the request itself adds the group to the transaction (KIP-890).
 */
import { defineApi, t } from '../schema.ts'

export const TxnOffsetCommit = defineApi({
  key: 28,
  name: 'TxnOffsetCommit',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactionalId: t.string,
    groupId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    generationId: t.int32.versions('3+').default(-1),
    memberId: t.string.versions('3+'),
    groupInstanceId: t.string.nullable().versions('3+').default(null),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        committedOffset: t.int64,
        committedLeaderEpoch: t.int32.versions('2+').default(-1),
        committedMetadata: t.text.nullable(),
      }),
    }),
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
      }),
    }),
  },
})
