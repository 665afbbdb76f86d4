/**
 * DeleteShareGroupOffsets: deletes what a share group without members has stored about some topics (KIP-932).
 */
import { defineApi, t } from '../schema.ts'

export const DeleteShareGroupOffsets = defineApi({
  key: 92,
  name: 'DeleteShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: t.string,
    topics: t.array({
      topicName: t.string,
    }),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      topicName: t.string,
      topicId: t.uuid,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
    }),
  },
})
