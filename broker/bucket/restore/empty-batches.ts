/** Batches without records, as compaction leaves them. They keep offsets and epochs from being used a second time. */
import { BatchView, LAST_OFFSET_DELTA, stampBatch } from '../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { emptyBatch } from '../../storage/cleaner/rewrite-batch.ts'
import type { Manifest } from '../manifest.ts'

const MAX_SPAN = 2 ** 30

/** Undefined if the manifest knows no epoch for this offset. */
export function epochAt({ epochs }: Manifest, offset: number): number | undefined {
  return epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch
}

/** Covers the offsets from `from` on and below `upTo`. */
export function emptyBatches(manifest: Manifest, from: number, upTo: number): Buffer {
  const batches: Buffer[] = []
  for (let base = from; base < upTo;) {
    const nextEpoch = manifest.epochs.find(({ startOffset }) => startOffset > base)
    const end = Math.min(upTo, base + MAX_SPAN, nextEpoch?.startOffset ?? Infinity)
    const model = encodeBatch([{ timestamp: -1, key: null, value: null }])
    model.writeInt32BE(end - 1 - base, LAST_OFFSET_DELTA)
    stampBatch(model, 0, base, epochAt(manifest, base) ?? -1)
    batches.push(emptyBatch(new BatchView(model)))
    base = end
  }
  return Buffer.concat(batches)
}
