/**
 * Encodes the records of committed offsets, many at a time. Most bytes of such a record equal those of the record
 * before it. So the message tables encode the first record of a kind, and for the next one only these fields are
 * overwritten:
 *
 *   key    … | partition int32
 *   value  version int16 (4) | offset int64 | leader epoch int32 | metadata compact string | …
 *
 * Values of earlier versions are rare. They are encoded one by one.
 */
// The global Buffer is a getter. Called for each string, it would take longer than the string operation itself.
import { Buffer } from 'node:buffer'
import { contentOf, PlainBatch } from '../../../common/protocol/plain-batch.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import { OffsetCommitKey, OffsetCommitValue } from '../../../common/protocol/records/group-records.ts'
import { ZERO_UUID } from '../../../common/protocol/schema.ts'
import { sizeOfBytes, sizeOfUnsignedVarint, sizeOfVarlong } from '../../../common/protocol/varints.ts'
import { writeInt32 } from '../../../common/protocol/int64.ts'
import { ByteWriter, writeInt64 } from '../../../common/protocol/writer.ts'
import { type CommittedOffset, COPIED, type TopicPartition } from './offsets.ts'

export const OFFSET_KEY = 1
/** The versions that Apache Kafka 4 writes: 1 if the client set a retention time, 4 with a topic id, 3 otherwise. */
const VERSION = { expiring: 1, plain: 3, withTopicId: 4 }

const PARTITION_BYTES = 4
/** Positions of these fields in a value of version 4. */
const OFFSET_AT = 2
const LEADER_EPOCH_AT = 10
const METADATA_AT = 14
/** Usually enough for a record without its key. */
const ROOM_BYTES = 64
const NOTHING = Buffer.alloc(0)

export type OffsetValue = Omit<CommittedOffset, 'logOffset'> & { readonly user?: string | undefined }

export interface OffsetRecord extends TopicPartition {
  /** null: a tombstone. */
  readonly committed: OffsetValue | null
}

/** Encodes one record per partition, in their order. The first one also names the user. */
export function offsetBatch(group: string, offsets: readonly OffsetRecord[], user?: string): PlainBatch {
  const writer = new OffsetWriter(group, offsets)
  for (const offset of offsets) writer.add(offset, writer.batch.recordCount === 0 ? user : undefined)
  return writer.batch
}

/** An encoded record that is reused for records with equal topic, commit time and metadata size. */
interface Model {
  readonly content: Buffer
  /** The position of the value in `content`. */
  readonly valueAt: number
}

class OffsetWriter {
  readonly batch: PlainBatch
  readonly #group: string
  #topic: string | undefined
  /** The encoded key of the current topic. Its partition is overwritten for each record. */
  #key: Buffer = NOTHING
  /** The position of the partition in the content of a record. */
  #partitionAt = 0
  /** Keyed by metadata size. All entries have the topic id and the commit time of `#modelsOf`. */
  readonly #models = new Map<number, Model>()
  #modelsOf: OffsetValue | undefined

  constructor(group: string, offsets: readonly OffsetRecord[]) {
    this.#group = group
    if (offsets.length > 0) this.#setTopic(offsets[0]!.topic)
    this.batch = new PlainBatch(offsets.length * (this.#key.length + ROOM_BYTES))
  }

  add({ topic, partition, committed }: OffsetRecord, user: string | undefined): void {
    if (topic !== this.#topic) this.#setTopic(topic)
    if (committed === null || user !== undefined || versionOf(committed) !== VERSION.withTopicId) {
      this.#key.writeInt32BE(partition, this.#key.length - PARTITION_BYTES)
      return this.batch.add({ key: this.#key, value: committed && encodeValue(committed, user) })
    }
    const { offset, leaderEpoch, metadata } = committed
    const metadataBytes = Buffer.byteLength(metadata)
    const { content, valueAt } = this.#modelFor(committed, metadataBytes)
    writeInt32(content, partition, this.#partitionAt)
    writeInt64(content, offset, valueAt + OFFSET_AT)
    writeInt32(content, leaderEpoch, valueAt + LEADER_EPOCH_AT)
    if (metadataBytes > 0) {
      content.write(metadata, valueAt + METADATA_AT + sizeOfUnsignedVarint(metadataBytes + 1))
    }
    this.batch.addContent(content)
  }

  #modelFor(committed: OffsetValue, metadataBytes: number): Model {
    const { topicId, commitTimestampMs } = committed
    if (this.#modelsOf?.topicId !== topicId || this.#modelsOf.commitTimestampMs !== commitTimestampMs) {
      this.#models.clear()
      this.#modelsOf = committed
    }
    let model = this.#models.get(metadataBytes)
    if (model === undefined) {
      const value = encodeValue(committed)
      const valueAt = this.#partitionAt + PARTITION_BYTES + sizeOfVarlong(value.length)
      model = { content: contentOf({ key: this.#key, value }), valueAt }
      this.#models.set(metadataBytes, model)
    }
    return model
  }

  #setTopic(topic: string): void {
    const writer = new ByteWriter(ROOM_BYTES)
    writer.int16(OFFSET_KEY)
    OffsetCommitKey.encode(0, { group: this.#group, topic, partition: 0 }, writer)
    this.#topic = topic
    this.#key = writer.toBuffer()
    this.#partitionAt = sizeOfBytes(this.#key.length) - PARTITION_BYTES
    this.#modelsOf = undefined
  }
}

function versionOf({ expireTimestampMs, topicId }: OffsetValue): number {
  if (expireTimestampMs >= 0) return VERSION.expiring
  return topicId === ZERO_UUID ? VERSION.plain : VERSION.withTopicId
}

function encodeValue(value: OffsetValue, user = ''): Buffer {
  const writer = new ByteWriter(ROOM_BYTES)
  const version = versionOf(value)
  const { offset, leaderEpoch, metadata, topicId, commitTimestampMs, expireTimestampMs } = value
  writer.int16(version)
  OffsetCommitValue.encode(
    version,
    {
      offset,
      leaderEpoch,
      metadata,
      topicId,
      commitTimestamp: commitTimestampMs,
      expireTimestamp: expireTimestampMs,
      isCopy: expireTimestampMs === COPIED,
      user: version === VERSION.withTopicId ? user : '',
    },
    writer,
  )
  return writer.toBuffer()
}

/** Throws MalformedFrameError or RangeError if the bytes do not match their version. */
export function decodeOffsetValue(value: Buffer): OffsetValue {
  const reader = new ByteReader(value)
  const fields = OffsetCommitValue.decode(reader.int16(), reader)
  const { offset, leaderEpoch, metadata, topicId } = fields
  return {
    offset,
    leaderEpoch,
    metadata,
    topicId,
    commitTimestampMs: fields.commitTimestamp,
    expireTimestampMs: fields.isCopy ? COPIED : fields.expireTimestamp,
    user: fields.user || undefined,
  }
}
