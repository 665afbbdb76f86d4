/**
 * Encodes and decodes the records of `__consumer_offsets` in the format of Apache Kafka. A key begins with its type
 * as int16, and a value with its version as int16. A null value deletes the key.
 *
 * Key types 0 and 1 are committed offsets, which offset-records.ts writes. Type 2 is a classic group.
 * consumer/records.ts has the types of consumer groups, and share/records.ts our own types for share groups.
 */
import {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
} from '../../../common/protocol/records/group-records.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import type { Encodable, Fields, Message } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import type { PlainRecord } from '../../../common/protocol/plain-batch.ts'
import { decodeConsumerRecord, encodeConsumerRecord } from './consumer/records.ts'
import { decodeOffsetValue, OFFSET_KEY, type OffsetValue } from './offset-records.ts'
import { decodeShareRecord, type ShareRecord } from './share/records.ts'
import type { GroupStateRecord, StoredGroup } from './state-records.ts'

/** Usually enough for a key. Larger keys need a second allocation. */
const RECORD_BYTES = 128

const OLD_OFFSET_KEY = 0
const GROUP_KEY = 2
const GROUP_VALUE = 3

export type GroupRecord =
  | {
      readonly kind: 'offset'
      readonly group: string
      readonly topic: string
      readonly partition: number
      readonly value: OffsetValue | null
    }
  | { readonly kind: 'group'; readonly group: string; readonly record: GroupStateRecord }
  | { readonly kind: 'share'; readonly record: ShareRecord }
  /** A record type of another release or feature, which this release does not know. */
  | { readonly kind: 'unknown'; readonly keyType: number }

function encode<F extends Fields>(
  prefix: number,
  message: Message<F>,
  version: number,
  value: Encodable<F>,
): Buffer {
  const writer = new ByteWriter(RECORD_BYTES)
  writer.int16(prefix)
  message.encode(version, value, writer)
  return writer.toBuffer()
}

/** Encodes a record of a group's state. */
export function groupRecord(group: string, record: GroupStateRecord): PlainRecord {
  if (record.kind !== 'classic') return encodeConsumerRecord(group, record)
  const { value } = record
  const key = encode(GROUP_KEY, GroupMetadataKey, 0, { group })
  return { key, value: value === null ? null : encode(GROUP_VALUE, GroupMetadataValue, GROUP_VALUE, value) }
}

/** Throws MalformedFrameError or RangeError if the bytes do not match their type and version. */
export function decodeGroupRecord({ key, value }: PlainRecord): GroupRecord {
  const reader = new ByteReader(key)
  const keyType = reader.int16()
  if (keyType === OLD_OFFSET_KEY || keyType === OFFSET_KEY) {
    const { group, topic, partition } = OffsetCommitKey.decode(0, reader)
    return {
      kind: 'offset',
      group,
      topic,
      partition,
      value: value === null ? null : decodeOffsetValue(value),
    }
  }
  if (keyType === GROUP_KEY) {
    const { group } = GroupMetadataKey.decode(0, reader)
    const record = { kind: 'classic', value: value === null ? null : decodeGroup(value) } as const
    return { kind: 'group', group, record }
  }
  const share = decodeShareRecord(keyType, reader, value)
  if (share !== undefined) return { kind: 'share', record: share }
  const decoded = decodeConsumerRecord(keyType, reader, value)
  return decoded === undefined ? { kind: 'unknown', keyType } : { kind: 'group', ...decoded }
}

function decodeGroup(value: Buffer): StoredGroup {
  const reader = new ByteReader(value)
  return GroupMetadataValue.decode(reader.int16(), reader)
}
