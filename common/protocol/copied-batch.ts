/** The rules for a batch of another cluster. The mirror and the broker both check them. */
import { readEndMarker } from './control-records.ts'
import type { KafkaError } from './errors.ts'
import type { BatchView } from './record-batch.ts'
import { SEALED } from './sealed-batch.ts'

/** Says why a log that ends at `endOffset` cannot store the batch. Returns undefined if it can. */
export function whyNotCopyable(batch: BatchView, endOffset: number): string | undefined {
  if (!batch.isIntact()) return 'its checksum does not match its content'
  if (batch.baseOffset < endOffset) return `it begins before the end of the previous batch, ${endOffset}`
  if (!Number.isSafeInteger(batch.lastOffset + 1)) return 'its offsets are beyond 2^53'
  if ((batch.attributes & SEALED) !== 0)
    return 'it has bit 14 of the attributes, which marks sealed batches here'
  if (batch.codec === undefined)
    return `its attributes, ${batch.attributes}, name a codec that does not exist`
  if (!batch.isControl || batch.recordCount === 0) return undefined
  if (batch.codec !== 'none') return 'it is a compressed control batch'
  try {
    readEndMarker(batch)
    return undefined
  } catch (error) {
    return (error as KafkaError).text
  }
}
