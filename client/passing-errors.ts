/** The errors after which a loop of reading and writing goes back to its last commit, with a new producer. */

export const REBALANCE = [
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'REBALANCE_IN_PROGRESS',
  'STALE_MEMBER_EPOCH',
  'FENCED_MEMBER_EPOCH',
] as const

export const LOST_TRANSACTION = [
  'TRANSACTION_ABORTABLE',
  'INVALID_TXN_STATE',
  'INVALID_PRODUCER_ID_MAPPING',
  'UNKNOWN_PRODUCER_ID',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
] as const

export const FENCED = ['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'] as const
