/**
 * Checks the headers of batches before they are appended. A leader checks the batches of clients against the topic's
 * configuration, and record-check.ts checks their records. A follower checks the batches of its leader against its
 * own log.
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import type { Codec } from '../../../common/protocol/compression.ts'
import { COPIED_PRODUCERS } from '../../../common/mirror.ts'
import { whyNotCopyable } from '../../../common/protocol/copied-batch.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_OVERHEAD_BYTES,
  BatchView,
  splitBatches,
} from '../../../common/protocol/record-batch.ts'
import { SEALED } from '../../../common/protocol/sealed-batch.ts'

const MAGIC = 2
/** Fewest bytes after the length field, in any message format. */
const MIN_LENGTH = 14

/** The first bytes of compressed data. Snappy has no fixed ones. */
const BEGINNINGS: Readonly<Partial<Record<Codec, Buffer>>> = {
  gzip: Buffer.from([0x1f, 0x8b]),
  lz4: Buffer.from([0x04, 0x22, 0x4d, 0x18]),
  zstd: Buffer.from([0x28, 0xb5, 0x2f, 0xfd]),
}

/**
 * Returns the one batch that a client sent in `records`, if it is whole and intact. An incomplete batch after it is
 * ignored. Throws MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, CORRUPT_MESSAGE or INVALID_RECORD.
 */
export function checkHeader(records: Buffer, config: TopicConfig): BatchView {
  const batch = onlyBatch(records)
  checkSize(batch.sizeBytes, config)
  if (!batch.isIntact()) {
    throw new KafkaError('CORRUPT_MESSAGE', 'the checksum of the batch does not match its content')
  }
  const problem = headerProblem(batch)
  if (problem !== undefined) throw new KafkaError('INVALID_RECORD', problem)
  return batch
}

/** Returns a batch that this broker has just made. Only its size can be wrong: then it throws RECORD_LIST_TOO_LARGE. */
export function ownBatch(records: Buffer, config: TopicConfig): BatchView {
  const batch = new BatchView(records)
  checkFitsSegment(batch.sizeBytes, config)
  return batch
}

/** Throws MESSAGE_TOO_LARGE or RECORD_LIST_TOO_LARGE if a client's batch of this size may not be appended. */
export function checkSize(sizeBytes: number, config: TopicConfig): void {
  const maxBytes = config.get('max.message.bytes')
  if (sizeBytes > maxBytes) {
    throw new KafkaError(
      'MESSAGE_TOO_LARGE',
      `a batch of ${sizeBytes} bytes; the topic's max.message.bytes is ${maxBytes}`,
    )
  }
  checkFitsSegment(sizeBytes, config)
}

/** Throws RECORD_LIST_TOO_LARGE if a batch of this size does not fit into a segment. */
export function checkFitsSegment(sizeBytes: number, config: TopicConfig): void {
  const segmentBytes = config.get('segment.bytes')
  if (sizeBytes > segmentBytes) {
    throw new KafkaError(
      'RECORD_LIST_TOO_LARGE',
      `a batch of ${sizeBytes} bytes; the topic's segment.bytes is ${segmentBytes}`,
    )
  }
}

/** Whether `records` holds one whole batch and no second one. Does not check its content. */
export function isOneBatch(records: Buffer): boolean {
  try {
    onlyBatch(records)
    return true
  } catch {
    return false
  }
}

function onlyBatch(records: Buffer): BatchView {
  const batch = wholeBatchAt(records, 0)
  if (batch === undefined) {
    throw new KafkaError('INVALID_RECORD', `${records.length} bytes that hold no whole record batch`)
  }
  if (batch.magic !== MAGIC) {
    throw new KafkaError(
      'INVALID_RECORD',
      `messages of format ${batch.magic}; only record batches (2) are served`,
    )
  }
  if (batch.sizeBytes < BATCH_HEADER_BYTES) {
    throw corrupt(`of ${batch.sizeBytes} bytes is smaller than its header, ${BATCH_HEADER_BYTES}`)
  }
  if (wholeBatchAt(records, batch.sizeBytes) !== undefined) {
    throw new KafkaError('INVALID_RECORD', 'more than one batch for the partition; one is allowed')
  }
  return batch
}

/**
 * Returns the batch or message at `position`, in any format. Returns undefined if it is incomplete. Throws
 * CORRUPT_MESSAGE.
 */
function wholeBatchAt(records: Buffer, position: number): BatchView | undefined {
  const left = records.length - position
  if (left < BATCH_OVERHEAD_BYTES) return undefined
  const batch = new BatchView(records, position)
  const length = batch.sizeBytes - BATCH_OVERHEAD_BYTES
  if (length < MIN_LENGTH)
    throw corrupt(`says that ${length} bytes follow its length; there are ${MIN_LENGTH} at least`)
  if (left < MIN_LENGTH + BATCH_OVERHEAD_BYTES || batch.sizeBytes > left) return undefined
  if (batch.magic < 0 || batch.magic > MAGIC) throw corrupt(`has the unknown magic ${batch.magic}`)
  return batch
}

function corrupt(what: string): KafkaError {
  return new KafkaError('CORRUPT_MESSAGE', `the batch ${what}`)
}

function headerProblem(batch: BatchView): string | undefined {
  if (batch.codec === undefined) return `attributes ${batch.attributes} name a codec that does not exist`
  if (batch.isControl) return 'clients may not write control batches'
  if ((batch.attributes & SEALED) !== 0)
    return 'clients may not set bit 14 of the attributes, which marks sealed batches'
  if (batch.baseOffset !== 0) return `the base offset is ${batch.baseOffset}; clients send 0`
  if (batch.recordCount <= 0) return `the batch has ${batch.recordCount} records`
  if (batch.recordCount !== batch.lastOffsetDelta + 1) {
    return `the batch has ${batch.recordCount} records, but its last offset delta is ${batch.lastOffsetDelta}`
  }
  if (batch.producerId >= 0 && batch.baseSequence < 0) {
    return `producer ${batch.producerId} sent the sequence ${batch.baseSequence}`
  }
  return undefined
}

/** Returns a compressed batch whose records the broker does not read. Throws INVALID_RECORD or INVALID_TIMESTAMP. */
export function checkUnread(batch: BatchView, latestMs: number): BatchView {
  const beginning = BEGINNINGS[batch.codec!]
  if (beginning !== undefined && !batch.recordBytes.subarray(0, beginning.length).equals(beginning))
    throw new KafkaError('INVALID_RECORD', `its records do not match its attributes: ${batch.codec}`)
  if (batch.maxTimestamp <= latestMs) return batch
  throw new KafkaError(
    'INVALID_TIMESTAMP',
    `timestamp ${batch.maxTimestamp} is later than ${latestMs}, the limit of message.timestamp.after.max.ms`,
  )
}

/**
 * Returns the whole batches that a leader sent to a follower whose log ends at `endOffset`. Throws CORRUPT_MESSAGE if
 * a batch is damaged, or begins before the end of the previous one.
 */
export function checkReplicated(records: Buffer, endOffset: number): BatchView[] {
  let next = endOffset
  const batches = splitBatches(records)
  for (const batch of batches) {
    const { baseOffset } = batch
    if (!batch.isIntact()) {
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `the leader sent a batch at offset ${baseOffset} with a wrong checksum`,
      )
    }
    if (baseOffset < next || !Number.isSafeInteger(batch.lastOffset + 1)) {
      throw new KafkaError('CORRUPT_MESSAGE', `the leader sent offset ${baseOffset} after ${next - 1}`)
    }
    next = batch.lastOffset + 1
  }
  return batches
}

/** Returns the batches that the mirror sent for a log that ends at `endOffset`. Throws CORRUPT_MESSAGE or INVALID_RECORD. */
export function checkCopied(records: Buffer, endOffset: number): BatchView[] {
  let [next, bytes] = [endOffset, 0]
  const batches = splitBatches(records)
  for (const batch of batches) {
    const { producerId, baseOffset } = batch
    const isOurs = producerId >= 0 && producerId < COPIED_PRODUCERS
    const problem = isOurs ? `producer ${producerId} may be one of this cluster` : whyNotCopyable(batch, next)
    if (problem !== undefined)
      throw new KafkaError('INVALID_RECORD', `the copied batch at offset ${baseOffset}: ${problem}`)
    next = batch.lastOffset + 1
    bytes += batch.sizeBytes
  }
  if (bytes < records.length) throw corrupt(`after offset ${next - 1} is incomplete`)
  return batches
}
