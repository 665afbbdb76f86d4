/**
 * Writes batches from which compaction has removed records. Offsets, timestamps, producer and sequence numbers do not
 * change.
 *
 * The remaining records are copied unchanged, unless the batch gets a delete horizon. The header stores that as the
 * base timestamp (KIP-534). The timestamps of the records are relative to it, so they are written again.
 */
import type { Codec } from '../../../common/protocol/compression.ts'
import { crc32c } from '../../../common/protocol/crc32c.ts'
import { writeInt64 } from '../../../common/protocol/int64.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_OVERHEAD_BYTES,
  type BatchView,
} from '../../../common/protocol/record-batch.ts'
import { RecordCursor } from '../../../common/protocol/record-cursor.ts'
import { putVarlong } from '../../../common/protocol/varints.ts'

const LENGTH = 8
const CRC = 17
const ATTRIBUTES = 21
const BASE_TIMESTAMP = 27
const MAX_TIMESTAMP = 35
const RECORD_COUNT = 57

const CODEC_BITS = 0x07
const DELETE_HORIZON_BIT = 0x40

/** Longest zigzag varint of a 64-bit number, and of a 32-bit number. */
const MAX_VARLONG_BYTES = 10
const MAX_VARINT_BYTES = 5

/** The remaining records of one batch, as ranges of its decompressed records section. */
export class KeptRecords {
  readonly #ranges: { start: number; end: number }[] = []
  #bytes: Buffer = Buffer.alloc(0)
  #count = 0
  #hasTombstones = false
  #maxTimestampDelta = -Infinity

  get count(): number {
    return this.#count
  }

  get hasTombstones(): boolean {
    return this.#hasTombstones
  }

  /** Largest timestamp of the kept records, relative to the batch's base timestamp. */
  get maxTimestampDelta(): number {
    return this.#maxTimestampDelta
  }

  /** Keeps the record at the cursor's position. All calls must pass the same cursor. */
  keep(cursor: RecordCursor): void {
    const last = this.#ranges.at(-1)
    if (last !== undefined && last.end === cursor.start) last.end = cursor.end
    else this.#ranges.push({ start: cursor.start, end: cursor.end })
    this.#bytes = cursor.bytes
    this.#count += 1
    if (!cursor.hasValue) this.#hasTombstones = true
    this.#maxTimestampDelta = Math.max(this.#maxTimestampDelta, cursor.timestampDelta)
  }

  /** The kept records in their original order. */
  concatenated(): Buffer {
    return Buffer.concat(this.#ranges.map(({ start, end }) => this.#bytes.subarray(start, end)))
  }
}

/** A rewritten batch whose records are not compressed yet. */
export interface RewrittenBatch {
  readonly codec: Codec
  /** The records section before compression. */
  readonly plain: Buffer
  /** Returns the whole batch. `records` is the records section, compressed with `codec`. */
  complete(records: Buffer): Buffer
}

/**
 * Returns the batch with only the kept records. `horizonMs` is the new delete horizon, if the batch needs
 * one: its tombstones and markers may be removed from then on.
 */
export function rewriteBatch(batch: BatchView, kept: KeptRecords, horizonMs?: number): RewrittenBatch {
  const { baseTimestamp, attributes, timestampType } = batch
  const records = kept.concatenated()
  const isCreateTime = timestampType === 'CreateTime'
  const content = {
    recordCount: kept.count,
    attributes: horizonMs === undefined ? attributes : attributes | DELETE_HORIZON_BIT,
    baseTimestamp: horizonMs ?? baseTimestamp,
    maxTimestamp: isCreateTime ? baseTimestamp + kept.maxTimestampDelta : batch.maxTimestamp,
  }
  return {
    codec: batch.codec ?? 'none',
    plain:
      horizonMs === undefined ? records : withTimestampsMoved(records, kept.count, baseTimestamp - horizonMs),
    complete: (compressed) => withHeader(batch, { ...content, records: compressed }),
  }
}

/** Returns the batch without records. Its header still has the offsets and the producer's sequence numbers. */
export function emptyBatch(batch: BatchView): Buffer {
  return withHeader(batch, {
    records: Buffer.alloc(0),
    recordCount: 0,
    attributes: batch.attributes & ~(CODEC_BITS | DELETE_HORIZON_BIT),
    baseTimestamp: -1,
    maxTimestamp: batch.maxTimestamp,
  })
}

interface NewContent {
  readonly records: Buffer
  readonly recordCount: number
  readonly attributes: number
  readonly baseTimestamp: number
  readonly maxTimestamp: number
}

function withHeader(batch: BatchView, content: NewContent): Buffer {
  const bytes = Buffer.allocUnsafe(BATCH_HEADER_BYTES + content.records.length)
  batch.buffer.copy(bytes, 0, batch.position, batch.position + BATCH_HEADER_BYTES)
  content.records.copy(bytes, BATCH_HEADER_BYTES)
  bytes.writeInt32BE(bytes.length - BATCH_OVERHEAD_BYTES, LENGTH)
  bytes.writeUInt16BE(content.attributes, ATTRIBUTES)
  writeInt64(bytes, content.baseTimestamp, BASE_TIMESTAMP)
  writeInt64(bytes, content.maxTimestamp, MAX_TIMESTAMP)
  bytes.writeInt32BE(content.recordCount, RECORD_COUNT)
  bytes.writeUInt32BE(crc32c(bytes.subarray(ATTRIBUTES)), CRC)
  return bytes
}

/** Copies the records, and adds `shiftMs` to each timestamp delta. */
function withTimestampsMoved(records: Buffer, count: number, shiftMs: number): Buffer {
  const growth = count * (MAX_VARLONG_BYTES + MAX_VARINT_BYTES)
  const moved = Buffer.allocUnsafe(records.length + growth)
  const delta = Buffer.allocUnsafe(MAX_VARLONG_BYTES)
  const cursor = new RecordCursor(records, count)
  let position = 0
  while (cursor.next()) {
    const deltaBytes = putVarlong(delta, cursor.timestampDelta + shiftMs, 0)
    position = putVarlong(moved, 1 + deltaBytes + cursor.end - cursor.timestampEnd, position)
    moved[position++] = records[cursor.bodyStart]!
    position += delta.copy(moved, position, 0, deltaBytes)
    position += records.copy(moved, position, cursor.timestampEnd, cursor.end)
  }
  return moved.subarray(0, position)
}
