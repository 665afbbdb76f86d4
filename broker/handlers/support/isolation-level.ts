/** The isolation level of Fetch and ListOffsets: which records of transactions a consumer sees (KIP-98). */
import { KafkaError } from '../../../common/protocol/errors.ts'

const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1

/** Throws INVALID_REQUEST for an unknown level. */
export function isReadCommitted(isolationLevel: number): boolean {
  if (isolationLevel === READ_UNCOMMITTED) return false
  if (isolationLevel === READ_COMMITTED) return true
  throw new KafkaError(
    'INVALID_REQUEST',
    `the isolation level ${isolationLevel} is neither 0 (read_uncommitted) nor 1 (read_committed)`,
  )
}
