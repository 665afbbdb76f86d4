/** Finds out which kind of marker a control batch has, as far as compaction needs to know. */
import { readEndMarker } from '../../../common/protocol/control-records.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import type { MarkerType } from './cleaned-transactions.ts'

/** Throws CORRUPT_MESSAGE if the marker cannot be read. */
export function markerTypeOf(batch: BatchView): MarkerType {
  if (batch.recordCount === 0) return 'emptied'
  const marker = readEndMarker(batch)
  if (marker === undefined) return 'other'
  return marker.isAborted ? 'abort' : 'commit'
}
