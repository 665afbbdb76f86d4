/** Handles batches that are too large to process in one step. Other work runs in between. */
import { decompressInBackground } from '../../../common/protocol/compression.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import { MAX_DECOMPRESSED_BYTES, RecordCursor, recordsOf } from '../../../common/protocol/record-cursor.ts'

/** Compressed bytes, and records, that can be processed in a few milliseconds. */
const MAX_COMPRESSED_BYTES = 32 * 1024
const MAX_RECORDS = 2000

export function isLarge({ codec, sizeBytes, recordCount }: BatchView): boolean {
  return recordCount > MAX_RECORDS || (codec !== 'none' && sizeBytes > MAX_COMPRESSED_BYTES)
}

/** Like recordsOf(), but decompresses while other work runs. The batch must not change in the meantime. */
export async function recordsInBackground(batch: BatchView): Promise<RecordCursor> {
  const { codec, recordBytes, recordCount } = batch
  if (codec === undefined || codec === 'none') return recordsOf(batch)
  const plain = await decompressInBackground(codec, recordBytes, MAX_DECOMPRESSED_BYTES)
  return new RecordCursor(plain, recordCount)
}
