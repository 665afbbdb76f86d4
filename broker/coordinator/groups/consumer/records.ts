/** Encodes and decodes the records of consumer groups. Each kind has its own key type, and a value in version 0. */
import type { PlainRecord } from '../../../../common/protocol/plain-batch.ts'
import { ByteReader } from '../../../../common/protocol/reader.ts'
import {
  ConsumerGroupCurrentMemberAssignmentKey,
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataKey,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMetadataKey,
  ConsumerGroupMetadataValue,
  ConsumerGroupPartitionMetadataKey,
  ConsumerGroupPartitionMetadataValue,
  ConsumerGroupRegularExpressionKey,
  ConsumerGroupRegularExpressionValue,
  ConsumerGroupTargetAssignmentMemberKey,
  ConsumerGroupTargetAssignmentMemberValue,
  ConsumerGroupTargetAssignmentMetadataKey,
  ConsumerGroupTargetAssignmentMetadataValue,
} from '../../../../common/protocol/records/consumer-group-records.ts'
import { ByteWriter } from '../../../../common/protocol/writer.ts'
import type { ConsumerStateRecord } from '../state-records.ts'

const VERSION = 0

const TABLES = {
  epoch: { type: 3, key: ConsumerGroupMetadataKey, value: ConsumerGroupMetadataValue },
  partitions: { type: 4, key: ConsumerGroupPartitionMetadataKey, value: ConsumerGroupPartitionMetadataValue },
  member: { type: 5, key: ConsumerGroupMemberMetadataKey, value: ConsumerGroupMemberMetadataValue },
  'target-epoch': {
    type: 6,
    key: ConsumerGroupTargetAssignmentMetadataKey,
    value: ConsumerGroupTargetAssignmentMetadataValue,
  },
  target: {
    type: 7,
    key: ConsumerGroupTargetAssignmentMemberKey,
    value: ConsumerGroupTargetAssignmentMemberValue,
  },
  current: {
    type: 8,
    key: ConsumerGroupCurrentMemberAssignmentKey,
    value: ConsumerGroupCurrentMemberAssignmentValue,
  },
  regex: { type: 16, key: ConsumerGroupRegularExpressionKey, value: ConsumerGroupRegularExpressionValue },
} as const

/** An entry of TABLES without its specific types. The kind of a record determines the fields of its key and value. */
interface Table {
  readonly type: number
  readonly key: AnyMessage
  readonly value: AnyMessage
}

interface AnyMessage {
  decode(version: number, reader: ByteReader): unknown
  encode(version: number, value: unknown, writer: ByteWriter): void
}

/** All fields that keys can have. Each kind has some of them. */
interface KeyFields {
  readonly groupId: string
  readonly memberId?: string
  readonly regularExpression?: string
}

const kindsByType: ReadonlyMap<number, ConsumerStateRecord['kind']> = new Map(
  Object.entries(TABLES).map(([kind, { type }]) => [type, kind as ConsumerStateRecord['kind']]),
)

const tables: Readonly<Record<ConsumerStateRecord['kind'], Table>> = TABLES

export function encodeConsumerRecord(groupId: string, record: ConsumerStateRecord): PlainRecord {
  const { type, key, value } = tables[record.kind]
  const fields = {
    groupId,
    memberId: 'memberId' in record ? record.memberId : undefined,
    regularExpression: 'regex' in record ? record.regex : undefined,
  }
  return {
    key: encode(type, key, fields),
    value: record.value === null ? null : encode(VERSION, value, record.value),
  }
}

function encode(prefix: number, message: AnyMessage, value: unknown): Buffer {
  const writer = new ByteWriter()
  writer.int16(prefix)
  message.encode(VERSION, value, writer)
  return writer.toBuffer()
}

/**
 * Decodes a record. `key` is positioned after the key type. Returns undefined for types of other records. Throws
 * MalformedFrameError or RangeError if the bytes do not match the key type and the version of the value.
 */
export function decodeConsumerRecord(
  type: number,
  key: ByteReader,
  value: Buffer | null,
): { readonly group: string; readonly record: ConsumerStateRecord } | undefined {
  const kind = kindsByType.get(type)
  if (kind === undefined) return undefined
  const table = tables[kind]
  const { groupId, memberId, regularExpression } = table.key.decode(VERSION, key) as KeyFields
  const record = { kind, memberId, regex: regularExpression, value: decode(table.value, value) }
  return { group: groupId, record: record as unknown as ConsumerStateRecord }
}

function decode(message: AnyMessage, value: Buffer | null): unknown {
  if (value === null) return null
  const reader = new ByteReader(value)
  return message.decode(reader.int16(), reader)
}
