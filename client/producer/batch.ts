/**
 * A batch on its way to a partition. Records are encoded straight into its buffer, behind room for the header. The batch
 * takes records until it is first sent. The header is written for each try, because the sequence may change.
 */
import { Buffer } from 'node:buffer'

import { compress, compressInBackground } from '../../common/protocol/compression.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { BATCH_HEADER_BYTES, BatchView } from '../../common/protocol/record-batch.ts'
import { type BatchOptions, decodeRecords, withHeader } from '../../common/protocol/record-codec.ts'
import { putVarlong, sizeOfVarlong } from '../../common/protocol/varints.ts'
import type { TopicPartition } from '../cluster.ts'
import type { BufferPool } from './buffer-pool.ts'
import type { Settings } from './options.ts'
import {
  type Bytes,
  callBack,
  type DeliveryCallback,
  Entry,
  lengthOf,
  type RecordCallback,
} from './record.ts'

/** Smaller batches are compressed at once, which takes less than handing them to another thread. */
const COMPRESS_IN_BACKGROUND_FROM_BYTES = 32 * 1024

/** About the memory of a listener with its callback. For a small record, that is more than its bytes in the batch. */
const LISTENER_BYTES = 160

/** Consecutive records with the same timestamp and callback share one. */
interface Listener {
  readonly from: number
  until: number
  readonly timestamp: number
  readonly callback: DeliveryCallback
}

export class Batch {
  readonly createdMs: number
  /** The round of the first record, which is the oldest. */
  readonly round: number
  readonly baseTimestamp: number
  maxTimestamp: number
  recordCount = 0
  /** Before compression. */
  sizeBytes = BATCH_HEADER_BYTES
  isOpen = true
  /** The application knows the outcome. A batch that expires in flight is settled before its response comes. */
  isSettled = false
  isInFlight = false
  /** The sequence of the first record, from the first try on. */
  sequence: number | undefined
  failedTries = 0

  readonly #pool: BufferPool
  readonly #listeners: Listener[] = []
  #listenerBytes = 0
  #buffer: Buffer
  #compressed: Buffer | undefined
  #isCompressing = false

  constructor(pool: BufferPool, first: Entry, expectedBytes: number, createdMs = performance.now()) {
    this.#pool = pool
    this.#buffer = pool.take(Math.max(expectedBytes, BATCH_HEADER_BYTES + first.contentBytes))
    this.createdMs = createdMs
    this.round = first.round
    this.baseTimestamp = this.maxTimestamp = first.timestamp
    this.add(first, Infinity)
  }

  /** The size in a request, once `prepare` has returned true. */
  get wireBytes(): number {
    return this.#compressed?.length ?? this.sizeBytes
  }

  /** Returns false, and takes no further records, if the record would make the batch larger than `maxBytes`. */
  add(entry: Entry, maxBytes: number): boolean {
    const { timestamp, headers, callback } = entry
    const index = this.recordCount
    const timestampDelta = timestamp - this.baseTimestamp
    const length = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarlong(index) + entry.contentBytes
    const end = this.sizeBytes + sizeOfVarlong(length) + length
    if (end > maxBytes) return (this.isOpen = false)
    if (end > this.#buffer.length) this.#grow(end)

    const buffer = this.#buffer
    let at = putVarlong(buffer, length, this.sizeBytes)
    buffer[at++] = 0
    at = putVarlong(buffer, timestampDelta, at)
    at = putVarlong(buffer, index, at)
    at = putBytes(buffer, entry.key, entry.keyLength, at)
    at = putBytes(buffer, entry.value, entry.valueLength, at)
    at = putVarlong(buffer, headers.length, at)
    for (const { key, value } of headers) {
      at = putBytes(buffer, key, lengthOf(key, 'header'), at)
      at = putBytes(buffer, value, lengthOf(value, 'header'), at)
    }

    this.sizeBytes = end
    this.recordCount = index + 1
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp
    if (callback !== undefined) this.#listen(index, timestamp, callback)
    return true
  }

  /** Closes and compresses the batch. Returns false if that goes on in the background, and calls `onReady` afterwards. */
  prepare({ compression, compressionLevel }: Settings, onReady: () => void): boolean {
    this.isOpen = false
    if (compression === 'none' || this.#compressed !== undefined) return true
    if (this.#isCompressing) return false
    const records = this.#buffer.subarray(BATCH_HEADER_BYTES, this.sizeBytes)
    const keep = (body: Buffer): void => {
      this.#compressed = Buffer.allocUnsafe(BATCH_HEADER_BYTES + body.length)
      this.#compressed.set(body, BATCH_HEADER_BYTES)
    }
    if (records.length < COMPRESS_IN_BACKGROUND_FROM_BYTES) {
      keep(compress(compression, records, compressionLevel))
      return true
    }
    this.#isCompressing = true
    void compressInBackground(compression, records, compressionLevel).then(keep).then(onReady)
    return false
  }

  /** Returns the bytes for a request. */
  encode(options: BatchOptions): Buffer {
    return withHeader(this.#compressed ?? this.#buffer.subarray(0, this.sizeBytes), this, options)
  }

  /** Whether some record has no callback, so that its failure must be reported in another way. */
  hasSilentRecords(): boolean {
    return this.#listeners.reduce((heard, { from, until }) => heard + until - from, 0) < this.recordCount
  }

  /** Decodes the records again, from a copy, because a socket may be reading the buffer. */
  entries({ topic, partition }: TopicPartition): Entry[] {
    const plain = withHeader(Buffer.from(this.#buffer.subarray(0, this.sizeBytes)), this, {})
    const callbacks = Array.from<DeliveryCallback | undefined>({ length: this.recordCount })
    for (const { from, until, callback } of this.#listeners) callbacks.fill(callback, from, until)
    return decodeRecords(new BatchView(plain)).map(
      (record, index) => new Entry({ topic, partition, ...record }, callbacks[index], this.round),
    )
  }

  /** Returns two batches with the records and callbacks of this one, which must have two records or more. */
  split(partition: TopicPartition): Batch[] {
    const entries = this.entries(partition)
    return [entries.splice(0, entries.length >> 1), entries].map((half) => this.partWith(half))
  }

  /** Returns a closed batch of the same age, with one or more of this batch's `entries`. */
  partWith([first, ...others]: readonly Entry[]): Batch {
    const part = new Batch(this.#pool, first!, this.sizeBytes >> 1, this.createdMs)
    for (const entry of others) part.add(entry, Infinity)
    part.isOpen = false
    return part
  }

  /** `baseOffset` and `appendTime` are -1 if the broker has not given them. */
  succeed({ topic, partition }: TopicPartition, baseOffset: number, appendTime: number): void {
    this.isSettled = true
    for (const { from, until, timestamp, callback } of this.#listeners)
      for (let index = from; index < until; index++)
        callBack(callback, undefined, {
          topic,
          partition,
          offset: baseOffset < 0 ? -1 : baseOffset + index,
          timestamp: appendTime < 0 ? timestamp : appendTime,
        })
  }

  fail(error: KafkaError): void {
    this.isOpen = false
    this.isSettled = true
    for (const { from, until, callback } of this.#listeners)
      for (let index = from; index < until; index++) callBack(callback, error, undefined)
  }

  /** `isDelivered`: the bytes have left, so the buffer can be used again. */
  release(isDelivered: boolean): void {
    this.#pool.give(this.#buffer, isDelivered)
    this.#pool.usedBytes -= this.#listenerBytes
  }

  #listen(index: number, timestamp: number, callback: RecordCallback): void {
    const last = this.#listeners.at(-1)
    if (
      last?.callback === callback &&
      (callback.onlyCounts || last.timestamp === timestamp) &&
      last.until === index
    )
      last.until += 1
    else {
      this.#listeners.push({ from: index, until: index + 1, timestamp, callback })
      if (callback.onlyCounts) return
      this.#listenerBytes += LISTENER_BYTES
      this.#pool.usedBytes += LISTENER_BYTES
    }
  }

  #grow(minBytes: number): void {
    const larger = this.#pool.take(Math.max(minBytes, this.#buffer.length * 2))
    this.#buffer.copy(larger, 0, 0, this.sizeBytes)
    this.#pool.give(this.#buffer, true)
    this.#buffer = larger
  }
}

function putBytes(buffer: Buffer, bytes: Bytes, length: number, position: number): number {
  const at = putVarlong(buffer, length, position)
  if (length <= 0) return at
  if (typeof bytes !== 'string') buffer.set(bytes!, at)
  else if (length > 16 || length !== bytes.length) buffer.write(bytes, at)
  // A loop copies a short ASCII text faster than a call into Node.
  else for (let index = 0; index < length; index++) buffer[at + index] = bytes.charCodeAt(index)
  return at + length
}
