/**
 * Reads a log as a read_committed consumer does: it skips the records of the aborted transactions that it
 * gets with each fetch.
 */
import { readEndMarker } from '../../common/protocol/control-records.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import type { PartitionLog } from '../../broker/storage/log/partition-log.ts'

export interface CommittedRecord {
  readonly offset: number
  readonly value: string
}

/**
 * Reads all records from offset `from` on, in fetches of at most `maxBytes`. Each fetch comes with the
 * aborted transactions in its range.
 */
export function readCommitted(log: PartitionLog, from: number, maxBytes: number): CommittedRecord[] {
  const found: CommittedRecord[] = []
  const end = log.lastStableOffset
  for (let offset = from; offset < end;) {
    const { records } = log.read(offset, maxBytes, { upTo: end, minOneBatch: true })
    const batches = splitBatches(records)
    const last = batches.at(-1)
    if (last === undefined) break
    found.push(...committedIn(batches, log.abortedTransactions(offset, last.lastOffset + 1)))
    offset = last.lastOffset + 1
  }
  return found.filter(({ offset }) => offset >= from)
}

/** The records that a client keeps of one Fetch response. */
export function committedIn(
  batches: readonly BatchView[],
  aborted: readonly { readonly producerId: number; readonly firstOffset: number }[],
): CommittedRecord[] {
  const upcoming = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset)
  const abortedNow = new Set<number>()
  return batches.flatMap((batch) => {
    while (upcoming[0] !== undefined && upcoming[0].firstOffset <= batch.lastOffset) {
      abortedNow.add(upcoming.shift()!.producerId)
    }
    if (batch.isControl) {
      if (readEndMarker(batch)?.isAborted === true) abortedNow.delete(batch.producerId)
      return []
    }
    if (batch.isTransactional && abortedNow.has(batch.producerId)) return []
    return decodeRecords(batch).map(({ offset, value }) => ({ offset, value: String(value) }))
  })
}
