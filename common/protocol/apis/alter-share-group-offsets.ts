/**
 * AlterShareGroupOffsets: sets the start offsets of a share group that has no members (KIP-932).
 */
import { defineApi, t } from '../schema.ts'

export const AlterShareGroupOffsets = defineApi({
  key: 91,
  name: 'AlterShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: t.string,
    topics: t.array({
      topicName: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        startOffset: t.int64,
      }),
    }),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      topicName: t.string,
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
      }),
    }),
  },
})
