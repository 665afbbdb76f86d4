/**
 * One assigned partition: its position, the batches that are fetched ahead, and their records one by one. A record
 * becomes an object only when it is handed out, so the position is always that of the application.
 */
import { readEndMarker } from '../../common/protocol/control-records.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { BatchView } from '../../common/protocol/record-batch.ts'
import type { RecordHeader } from '../../common/protocol/record-codec.ts'
import { type RecordCursor, recordsOf } from '../../common/protocol/record-cursor.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { partitionName } from '../admin/leaders.ts'
import type { TopicPartition } from '../cluster.ts'

/** Key and value are views of a whole response. Copy them if you keep a few of them for long. */
export interface ConsumedRecord extends TopicPartition {
  readonly offset: number
  /** Milliseconds since the epoch, or -1. */
  readonly timestamp: number
  readonly timestampType: 'CreateTime' | 'LogAppendTime'
  readonly leaderEpoch: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly RecordHeader[]
}

/** For messages. */
export function placeOf(record: ConsumedRecord): string {
  return `offset ${record.offset} of ${partitionName(record)}`
}

/** A record with bytes of its own. */
export function copyOf(record: ConsumedRecord): ConsumedRecord {
  const { key, value, headers } = record
  return {
    ...record,
    key: key && Buffer.from(key),
    value: value && Buffer.from(value),
    headers:
      headers === NO_HEADERS
        ? headers
        : headers.map((header) => ({ key: header.key, value: header.value && Buffer.from(header.value) })),
  }
}

/** Roughly the memory that a copy takes. */
export function sizeOf({ key, value, headers }: ConsumedRecord): number {
  const sizeBytes = OBJECT_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  return headers.reduce(
    (sum, one) => sum + OBJECT_BYTES + one.key.length + (one.value?.length ?? 0),
    sizeBytes,
  )
}

/** An offset, an end of the log, or the first record at a time or later (the end, if there is none). */
export type Place = number | 'earliest' | 'latest' | { readonly timestamp: number }

/** One response of a broker. It stays in memory until its last chunk is read. */
export interface Delivery {
  sizeBytes: number
  unreadChunks: number
}

/** What one response has of this partition. */
export interface Chunk {
  readonly delivery: Delivery
  /** Not empty. */
  readonly batches: readonly BatchView[]
  /** The aborted transactions that the reader has not reached yet, the last one first. */
  readonly aborted: { readonly producerId: number; readonly firstOffset: number }[]
}

const OBJECT_BYTES = 200
const NO_HEADERS: readonly RecordHeader[] = Object.freeze([])

export class PartitionReader implements TopicPartition {
  readonly topic: string
  readonly partition: number
  readonly name: string
  topicId = ZERO_UUID
  /** Where the reader starts. It is undefined once a broker has turned it into `position`. */
  start: Exclude<Place, number> | 'committed' | 'reset' | undefined = 'committed'
  /** The offset of the next record to hand out, and the leader epoch of the record before it. */
  position = -1
  epoch = -1
  /** The position before the first record that was handed out. */
  beganAt: number | undefined
  /** The position before the records that were handed out in `round` (readers.ts). */
  readonly inHand = { round: -1, offset: -1, epoch: -1 }
  /** The last offset that this consumer has committed. */
  committedOffset: number | undefined
  /** The offset of the next fetch, and the leader epoch of the record before it. */
  fetchOffset = -1
  fetchEpoch = -1
  /** The end of what this consumer may read, by the latest fetch. */
  endOffset: number | undefined
  /** Grows whenever the answers to earlier requests become useless. */
  version = 0
  /** It is paused while the application wants that, or while a failed record waits for its retry. */
  readonly pausedBy = { application: false, retry: false }
  isPaused = false
  /** What must happen before the next request about this partition. */
  waitsFor: 'metadata' | 'start' | 'reading' | undefined
  /** Since when the metadata has an older leader epoch than the position. */
  staleSinceMs: number | undefined
  readonly chunks: Chunk[] = []

  readonly #checkCrcs: boolean
  readonly #maxDecompressedBytes: number | undefined
  readonly #abortedProducers = new Set<number>()
  /** Records that were handed out and have come back, and the position after them. They come before the chunks. */
  #kept: { readonly records: ConsumedRecord[]; readonly position: number; readonly epoch: number } | undefined
  #nextBatch = 0
  #cursor: RecordCursor | undefined
  #baseOffset = 0
  #lastOffset = 0
  #baseTimestamp = 0
  #timestampType: ConsumedRecord['timestampType'] = 'CreateTime'
  #batchEpoch = -1

  constructor({ topic, partition }: TopicPartition, checkCrcs: boolean, maxDecompressedBytes?: number) {
    this.topic = topic
    this.partition = partition
    this.name = partitionName(this)
    this.#checkCrcs = checkCrcs
    this.#maxDecompressedBytes = maxDecompressedBytes
  }

  get hasUnread(): boolean {
    return this.chunks.length > 0 || this.#kept !== undefined
  }

  /** Takes back the records that were handed out last. `epoch` belongs to the record before them. */
  keep(records: readonly ConsumedRecord[], epoch: number): void {
    const after = this.#kept ?? { records: [], position: this.position, epoch: this.epoch }
    this.#kept = { ...after, records: records.concat(after.records) }
    this.position = records[0]!.offset
    this.epoch = epoch
  }

  /** Hands out records that have come back. Call it before `next`. */
  takeKept(maxRecords: number): ConsumedRecord[] {
    const kept = this.#kept
    if (kept === undefined) return []
    const records = kept.records.splice(0, maxRecords)
    if (kept.records.length === 0) this.#kept = undefined
    this.position = kept.records[0]?.offset ?? kept.position
    this.epoch = kept.records.length === 0 ? kept.epoch : records.at(-1)!.leaderEpoch
    return records
  }

  /** Drops what is fetched ahead. */
  moveTo(place: number | NonNullable<PartitionReader['start']>, epoch = -1): void {
    this.start = typeof place === 'number' ? undefined : place
    this.position = this.fetchOffset = typeof place === 'number' ? place : -1
    this.epoch = this.fetchEpoch = epoch
    this.version += 1
    this.waitsFor = this.#kept = undefined
    while (this.chunks.length > 0) this.#endChunk()
  }

  /** Drops what is fetched ahead, and keeps the position. */
  rewind(): void {
    this.moveTo(this.start ?? this.position, this.epoch)
  }

  add(chunk: Chunk): void {
    const last = chunk.batches.at(-1)!
    this.fetchOffset = Math.max(this.fetchOffset, last.lastOffset + 1)
    this.fetchEpoch = last.leaderEpoch
    chunk.delivery.unreadChunks += 1
    this.chunks.push(chunk)
  }

  /** Returns the next record of the first chunk. At its end, drops the chunk and returns undefined. Throws CORRUPT_MESSAGE. */
  next(): ConsumedRecord | undefined {
    try {
      do {
        const cursor = this.#cursor
        if (cursor === undefined) continue
        while (cursor.next()) {
          const offset = this.#baseOffset + cursor.offsetDelta
          if (offset >= this.position) return this.#handOut(cursor, offset)
        }
        this.#passBatch()
      } while (this.#openBatch())
    } catch (error) {
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `The batch at offset ${this.#baseOffset} of ${this.name} cannot be read: ${(error as KafkaError).text}. To skip it, seek to offset ${this.#lastOffset + 1}.`,
      )
    }
    this.#endChunk()
    return undefined
  }

  #handOut(cursor: RecordCursor, offset: number): ConsumedRecord {
    const timestampType = this.#timestampType
    this.position = offset + 1
    this.epoch = this.#batchEpoch
    return {
      topic: this.topic,
      partition: this.partition,
      offset,
      timestamp: this.#baseTimestamp + (timestampType === 'CreateTime' ? cursor.timestampDelta : 0),
      timestampType,
      leaderEpoch: this.#batchEpoch,
      key: cursor.key ?? null,
      value: cursor.value ?? null,
      headers:
        cursor.headerCount === 0
          ? NO_HEADERS
          : cursor.headers().map(({ key, value }) => ({ key: key.toString(), value: value ?? null })),
    }
  }

  /** Returns false at the end of the chunk. A batch that is not for the application gets no cursor. */
  #openBatch(): boolean {
    const chunk = this.chunks[0]!
    const batch = chunk.batches[this.#nextBatch++]
    if (batch === undefined) return false
    this.#baseOffset = batch.baseOffset
    this.#lastOffset = batch.lastOffset
    this.#batchEpoch = batch.leaderEpoch
    this.#timestampType = batch.timestampType
    this.#baseTimestamp = this.#timestampType === 'CreateTime' ? batch.baseTimestamp : batch.maxTimestamp
    if (this.#checkCrcs && !batch.isIntact()) throw new KafkaError('CORRUPT_MESSAGE', 'its checksum is wrong')
    if (this.#isAborted(batch, chunk) || batch.isControl || batch.recordCount === 0) this.#passBatch()
    else this.#cursor = recordsOf(batch, this.#maxDecompressedBytes)
    return true
  }

  /** A producer's batches are aborted from the first offset of an aborted transaction up to its marker. */
  #isAborted(batch: BatchView, { aborted }: Chunk): boolean {
    if (!batch.isTransactional) return false
    while (aborted.length > 0 && aborted.at(-1)!.firstOffset <= this.#lastOffset)
      this.#abortedProducers.add(aborted.pop()!.producerId)
    if (!this.#abortedProducers.has(batch.producerId)) return false
    if (batch.isControl && readEndMarker(batch)?.isAborted) this.#abortedProducers.delete(batch.producerId)
    return true
  }

  /** Compaction may have removed the last records of a batch, so the position moves to its end. */
  #passBatch(): void {
    this.#cursor = undefined
    if (this.#lastOffset < this.position) return
    this.position = this.#lastOffset + 1
    this.epoch = this.#batchEpoch
  }

  #endChunk(): void {
    this.chunks.shift()!.delivery.unreadChunks -= 1
    this.#nextBatch = 0
    this.#cursor = undefined
    if (this.#abortedProducers.size > 0) this.#abortedProducers.clear()
  }
}
