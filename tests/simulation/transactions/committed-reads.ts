/** Reads as a consumer with read_committed does. */
import { readEndMarker } from '../../../common/protocol/control-records.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import type { Client, Leader } from '../client.ts'
import { type Batches, fetchBatches, nextOffset, type Position } from '../reads.ts'

const READ_COMMITTED = 1

export interface CommittedRead {
  readonly error: string
  readonly highWatermark: number
  /** The offset at which to read on. */
  readonly next: number
  /** The committed values, keyed by offset. */
  readonly values: ReadonlyMap<number, string>
}

/** Fetches committed records from `offset` on. Undefined if no answer came. */
export async function fetchCommitted(
  client: Client,
  leader: Leader,
  position: Position,
): Promise<CommittedRead | undefined> {
  const options = { isolationLevel: READ_COMMITTED, lane: 'consume committed' }
  const found = await fetchBatches(client, leader, position, options)
  if (found === undefined) return undefined
  const { error, highWatermark } = found
  const values = new Map([...committedRecords(found)].filter(([offset]) => offset >= position.offset))
  return { error, highWatermark, next: nextOffset(position, found), values }
}

/**
 * Leaves out the records of the transactions that the answer lists as aborted. These are the producer's records from
 * the transaction's first offset up to its marker.
 */
export function committedRecords({
  batches,
  abortedTransactions,
}: Pick<Batches, 'batches' | 'abortedTransactions'>): Map<number, string> {
  const toCome = abortedTransactions.toSorted((a, b) => a.firstOffset - b.firstOffset)
  const aborting = new Set<number>()
  const records = new Map<number, string>()
  for (const batch of batches) {
    while (toCome.length > 0 && toCome[0]!.firstOffset <= batch.lastOffset) {
      aborting.add(toCome.shift()!.producerId)
    }
    if (batch.isControl) {
      if (readEndMarker(batch)?.isAborted === true) aborting.delete(batch.producerId)
    } else if (!batch.isTransactional || !aborting.has(batch.producerId)) {
      for (const { offset, value } of decodeRecords(batch)) records.set(offset, String(value))
    }
  }
  return records
}
