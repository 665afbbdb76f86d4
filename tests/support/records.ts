/** Record batches for tests: as a client sends them, and read back as text. */
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { type BatchOptions, decodeRecords, encodeBatch } from '../../common/protocol/record-codec.ts'
import type { RecordsToSend } from '../../common/protocol/kinds.ts'
import { inMemory } from '../../common/protocol/writer.ts'

/** One batch whose records have these values. The default timestamp is now. */
export function batchOfTexts(
  values: readonly string[],
  options: BatchOptions & { timestamp?: number } = {},
): Buffer {
  const timestamp = options.timestamp ?? Date.now()
  return encodeBatch(
    values.map((value) => ({ timestamp, key: null, value: Buffer.from(value) })),
    options,
  )
}

/** "offset:value" of every record, as they lie in a fetch response. */
export function textsIn(records: RecordsToSend | null): string[] {
  if (records === null) return []
  return splitBatches(inMemory(records)).flatMap((batch) =>
    decodeRecords(batch).map(({ offset, value }) => `${offset}:${value?.toString() ?? 'null'}`),
  )
}
