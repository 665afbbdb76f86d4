/** EndTxn: commits or aborts a transaction. v5 returns the producer epoch of the next transaction (KIP-890). */
import { defineApi, t } from '../schema.ts'

export const EndTxn = defineApi({
  key: 26,
  name: 'EndTxn',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactionalId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    committed: t.boolean,
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    producerId: t.int64.versions('5+').default(-1),
    producerEpoch: t.int16.versions('5+').default(-1),
  },
})
