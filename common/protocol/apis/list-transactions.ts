/**
 * ListTransactions: lists the transactional ids that this broker coordinates (KIP-664). v1 filters by duration, v2 by
 * pattern (KIP-1152).
 */
import { defineApi, t } from '../schema.ts'

export const ListTransactions = defineApi({
  key: 66,
  name: 'ListTransactions',
  versions: '0-2',
  flexible: '0+',
  request: {
    stateFilters: t.array(t.string),
    producerIdFilters: t.array(t.int64),
    durationFilter: t.int64.versions('1+').default(-1),
    transactionalIdPattern: t.string.nullable().versions('2+').default(null),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    unknownStateFilters: t.array(t.string),
    transactionStates: t.array({
      transactionalId: t.string,
      producerId: t.int64,
      transactionState: t.string,
    }),
  },
})
