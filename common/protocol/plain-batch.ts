/**
 * Builds batches of records that the broker itself creates: keys and values, not compressed, all with the same
 * timestamp. Records are copied straight into the buffer that is appended. The header is written last, because it
 * holds the timestamp.
 */
import { BATCH_HEADER_BYTES } from './record-batch.ts'
import { type BatchOptions, withHeader } from './record-codec.ts'
import { RecordCursor } from './record-cursor.ts'
import { putVarlong, sizeOfBytes, sizeOfVarlong } from './varints.ts'

export interface PlainRecord {
  readonly key: Buffer
  /** null for a tombstone. */
  readonly value: Buffer | null
}

/** Usual size of a record without its key and value. */
const FRAME_BYTES = 10
/** Size of the attributes and the timestamp delta, which are always 0. */
const CONSTANT_BYTES = 2

export class PlainBatch {
  #bytes: Buffer
  #usedBytes = BATCH_HEADER_BYTES
  #recordCount = 0

  /** `sizeBytes`: approximate size of the records. */
  constructor(sizeBytes: number) {
    this.#bytes = Buffer.allocUnsafe(BATCH_HEADER_BYTES + sizeBytes)
  }

  static of(records: readonly PlainRecord[]): PlainBatch {
    const sizes = records.map(({ key, value }) => key.length + (value?.length ?? 0) + FRAME_BYTES)
    const batch = new PlainBatch(sizes.reduce((sum, size) => sum + size, 0))
    for (const record of records) batch.add(record)
    return batch
  }

  get recordCount(): number {
    return this.#recordCount
  }

  /** Size of the batch, including the header. */
  get sizeBytes(): number {
    return this.#usedBytes
  }

  /** Adds the records of another batch, in order. */
  addAll(other: PlainBatch): void {
    const records = new RecordCursor(
      other.#bytes.subarray(BATCH_HEADER_BYTES, other.#usedBytes),
      other.#recordCount,
    )
    while (records.next()) {
      const contentStart = records.timestampEnd + sizeOfVarlong(records.offsetDelta)
      this.addContent(records.bytes.subarray(contentStart, records.end))
    }
  }

  add(record: PlainRecord): void {
    this.addContent(contentOf(record))
  }

  /** Adds a record from the bytes that `contentOf` returned. The caller may change these bytes and add them again. */
  addContent(content: Buffer): void {
    const offsetDelta = this.#recordCount
    const sizeBytes = CONSTANT_BYTES + sizeOfVarlong(offsetDelta) + content.length
    this.#makeRoom(sizeOfVarlong(sizeBytes) + sizeBytes)
    const bytes = this.#bytes
    let position = putVarlong(bytes, sizeBytes, this.#usedBytes)
    bytes[position] = 0
    bytes[position + 1] = 0
    position = putVarlong(bytes, offsetDelta, position + CONSTANT_BYTES)
    bytes.set(content, position)
    this.#usedBytes = position + content.length
    this.#recordCount = offsetDelta + 1
  }

  #makeRoom(sizeBytes: number): void {
    const needed = this.#usedBytes + sizeBytes
    if (needed <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2))
    this.#bytes.copy(larger, 0, 0, this.#usedBytes)
    this.#bytes = larger
  }

  /**
   * Returns the batch, with `timestampMs` as the timestamp of all records. There must be at least one record. This
   * object must not be used afterwards.
   */
  finish(timestampMs: number, options: Omit<BatchOptions, 'codec' | 'level'> = {}): Buffer {
    const recordCount = this.#recordCount
    if (recordCount === 0) throw new RangeError('a batch has at least one record')
    const summary = { recordCount, baseTimestamp: timestampMs, maxTimestamp: timestampMs }
    return withHeader(this.#bytes.subarray(0, this.#usedBytes), summary, options)
  }
}

/**
 * Encodes the part of a record that does not depend on its position in a batch: key and value with their lengths, and
 * no headers. The returned buffer belongs to the caller.
 */
export function contentOf({ key, value }: PlainRecord): Buffer {
  const valueBytes = value === null ? -1 : value.length
  const content = Buffer.allocUnsafe(sizeOfBytes(key.length) + sizeOfBytes(valueBytes) + 1)
  let position = putVarlong(content, key.length, 0)
  content.set(key, position)
  position = putVarlong(content, valueBytes, position + key.length)
  if (value !== null) content.set(value, position)
  content[content.length - 1] = 0
  return content
}
