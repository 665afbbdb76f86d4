/** AddOffsetsToTxn: adds the committed offsets of a group to a transaction. */
import { defineApi, t } from '../schema.ts'

export const AddOffsetsToTxn = defineApi({
  key: 25,
  name: 'AddOffsetsToTxn',
  versions: '0-4',
  flexible: '3+',
  request: {
    transactionalId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    groupId: t.string,
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
  },
})
