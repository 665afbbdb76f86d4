/** Turns the source's batches into ours, compares the two, and makes the few batches that the source does not have. */
import { isDeepStrictEqual } from 'node:util'

import { partitionName } from '../../client/admin/leaders.ts'
import type { ProducerState } from '../../client/admin/transactions.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { COPIED_PRODUCERS } from '../../common/mirror.ts'
import { encodeEndMarker } from '../../common/protocol/control-records.ts'
import { whyNotCopyable } from '../../common/protocol/copied-batch.ts'
import {
  BATCH_HEADER_BYTES,
  BatchView,
  headerProblem,
  stampBatch,
} from '../../common/protocol/record-batch.ts'
import { decodeRecords, withHeader } from '../../common/protocol/record-codec.ts'
import { formatBytes } from '../../common/units.ts'
import { command, CopyError, problem } from '../problems.ts'

export const MAX_BATCH_BYTES = 64 * 2 ** 20
/** All message formats have their number before this byte. */
const AFTER_MAGIC = 18
const PRODUCER_ID_AT = 43
/** Some services draw their producer ids from all 63 bits. */
const PRODUCER_ID_BITS = 52

/**
 * Returns the whole batches of a fetch up to the first bad one, and gives them our producer ids in place. They must begin at `end`
 * or later. Throws a CopyError if the first batch is bad.
 */
export function takeBatches(topicPartition: TopicPartition, records: Buffer, end = 0): BatchView[] {
  const batches: BatchView[] = []
  for (let [position, next] = [0, end]; position < records.length;) {
    const batch = new BatchView(records, position)
    const flaw = flawOf(batch, next)
    if (flaw !== undefined && batches.length > 0) break
    if (flaw !== undefined)
      throw badBatch(topicPartition, records.length < AFTER_MAGIC ? end : batch.baseOffset, flaw)
    if (batch.producerId >= 0) {
      const id = BigInt.asUintN(PRODUCER_ID_BITS, records.readBigInt64BE(position + PRODUCER_ID_AT))
      batch.setProducerId(COPIED_PRODUCERS + Number(id))
    }
    batches.push(batch)
    position += batch.sizeBytes
    next = batch.lastOffset + 1
  }
  return batches
}

/** Whether offsets from `end` up to the end of the batches have no record. */
export function hasGaps(batches: readonly BatchView[], end: number): boolean {
  return (
    batches.reduce((sum, { recordCount }) => sum + recordCount, end) <= (batches.at(-1)?.lastOffset ?? -1)
  )
}

export function areEqual(one: BatchView, other: BatchView): boolean {
  return one.baseOffset === other.baseOffset && one.bytes.subarray(16).equals(other.bytes.subarray(16))
}

/** Whether compaction can have made both from one batch. */
export function haveOneOrigin(one: BatchView, other: BatchView): boolean {
  const fields = [
    'baseOffset',
    'lastOffset',
    'producerId',
    'producerEpoch',
    'baseSequence',
    'isControl',
  ] as const
  if (fields.some((field) => one[field] !== other[field])) return false
  const records = new Map(decodeRecords(one).map((record) => [record.offset, record]))
  return decodeRecords(other).every((record) =>
    isDeepStrictEqual(record, records.get(record.offset) ?? record),
  )
}

/** A log ends after its last batch. This batch lets an empty log end where the source's does. */
export function emptyBatchBefore(end: number): Buffer {
  const bytes = Buffer.alloc(BATCH_HEADER_BYTES)
  withHeader(bytes, { recordCount: 1, baseTimestamp: -1, maxTimestamp: -1 }, { baseOffset: end - 1 })
  // The count of records is the header's last field. Setting the time updates the checksum.
  bytes.writeInt32BE(0, BATCH_HEADER_BYTES - 4)
  new BatchView(bytes).setMaxTimestamp(-1)
  return bytes
}

/** The markers that abort the open transactions of these producers, from `offset` on. */
export function abortMarkers(producers: readonly ProducerState[], offset: number, timestamp: number): Buffer {
  const markers = producers.map((producer) => encodeEndMarker({ ...producer, isAborted: true, timestamp }))
  for (const [index, marker] of markers.entries()) stampBatch(marker, 0, offset + index, -1)
  return Buffer.concat(markers)
}

function flawOf(batch: BatchView, end: number): string | undefined {
  const left = batch.buffer.length - batch.position
  if (left >= AFTER_MAGIC && (batch.magic === 0 || batch.magic === 1))
    return `it has message format ${batch.magic}, and this cluster stores only format 2`
  if (left < BATCH_HEADER_BYTES) return 'the source sends only a part of it'
  if (batch.sizeBytes > MAX_BATCH_BYTES)
    return `it has ${formatBytes(batch.sizeBytes)}, and the limit is ${formatBytes(MAX_BATCH_BYTES)}`
  if (batch.sizeBytes > left) return 'the source sends only a part of it'
  return headerProblem(batch) ?? whyNotCopyable(batch, end)
}

function badBatch(topicPartition: TopicPartition, offset: number, flaw: string): CopyError {
  const what = `The mirror cannot copy the batch at offset ${offset} of ${partitionName(topicPartition)}: ${flaw}.`
  const first = flaw.includes('message format')
    ? 'Set message.format.version=2.8 for the topic at the source. MirrorMaker can copy the old records, with new offsets.'
    : 'If the batch is damaged, let another replica lead the partition at the source.'
  const remedy = `${first} To continue without the batch, remove it at the source with kafka-delete-records. That also deletes all earlier records of the partition there. Then run: ${command('resume --accept-loss', topicPartition.topic)}`
  return new CopyError(problem('bad-batch', topicPartition, what, remedy))
}
