/** Keeps ids unique, also if the topic has lost its last records (docs/design/schema-registry.md). All is pure. */
import { MAX_SCHEMA_ID, RESTORED_ID_MARGIN } from '../../common/schemas-topic.ts'

/** Each restore, and each rebuilding of the quorum, raises the leader epoch by this much. */
export const EPOCHS_OF_A_RESTORE = 1_000_000
const IDS_OF_A_RESTORE = 1_000_000
const RESERVED_AT_ONCE = 100

export interface IdFacts {
  /** The highest id that this registry has ever read. */
  readonly known: number
  /** The topic's setting `schemas.reserved.id`. */
  readonly reserved: number
  /** The leader epoch of the topic's last record, or -1. */
  readonly lastEpoch: number
  readonly epoch: number
  /** Another program wrote the last record. It may have replaced a schema, and compaction then removes that schema's id. */
  readonly endsForeign: boolean
}

/** The highest id that a client may have got. */
export function highestUsedId({ known, reserved, lastEpoch, epoch, endsForeign }: IdFacts): number {
  // A log loses its end only between two leaders, or at the end of a mirror, which reserves many ids.
  if (lastEpoch === epoch && !endsForeign && reserved - known <= RESERVED_AT_ONCE) return known
  const used = Math.max(known, reserved)
  const restores = Math.floor(epoch / EPOCHS_OF_A_RESTORE)
  if (restores <= Math.max(0, Math.floor(lastEpoch / EPOCHS_OF_A_RESTORE))) return used
  // The restored setting may be old. Two restores to the same point must not continue with the same ids either.
  return Math.min(Math.max(used + restores * RESTORED_ID_MARGIN, restores * IDS_OF_A_RESTORE), MAX_SCHEMA_ID)
}

/** The value of `schemas.reserved.id` that must be stored before this id is given. */
export function reservationFor(id: number): number {
  return Math.min(Math.ceil(id / RESERVED_AT_ONCE) * RESERVED_AT_ONCE, MAX_SCHEMA_ID)
}
