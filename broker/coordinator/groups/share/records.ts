/** Encodes and decodes the records of share groups in `__consumer_offsets`. A null value is a tombstone. */
import type { PlainRecord } from '../../../../common/protocol/plain-batch.ts'
import { ByteReader } from '../../../../common/protocol/reader.ts'
import type { DecodedMessage, Fields, Message } from '../../../../common/protocol/schema.ts'
import {
  SHARE_KEY_TYPES,
  ShareGroupKey,
  ShareGroupValue,
  ShareMemberKey,
  ShareMemberValue,
  SharePartitionKey,
  SharePartitionValue,
  type ShareProgress,
} from '../../../../common/protocol/share-state.ts'
import { ByteWriter } from '../../../../common/protocol/writer.ts'
import { withOwnMemory } from '../../shares/record-states.ts'

const TABLES = {
  group: [ShareGroupKey, ShareGroupValue],
  member: [ShareMemberKey, ShareMemberValue],
  partition: [SharePartitionKey, SharePartitionValue],
} as const
type Kind = keyof typeof TABLES
const KINDS = new Map<number, Kind>(
  (Object.keys(TABLES) as Kind[]).map((kind) => [SHARE_KEY_TYPES[kind], kind]),
)

export type ShareRecord = {
  [K in Kind]: {
    readonly kind: K
    readonly key: DecodedMessage<(typeof TABLES)[K][0]>
    readonly value: DecodedMessage<(typeof TABLES)[K][1]> | null
  }
}[Kind]
export type ShareMember = DecodedMessage<typeof ShareMemberValue>
export type StoredPartition = DecodedMessage<typeof SharePartitionValue>

const tablesOf = (kind: Kind) => TABLES[kind] as unknown as readonly [Message<Fields>, Message<Fields>]

export function encodeShareRecord({ kind, key, value }: ShareRecord): PlainRecord {
  const [keyTable, valueTable] = tablesOf(kind)
  return { key: encode(SHARE_KEY_TYPES[kind], keyTable, key), value: value && encode(0, valueTable, value) }
}

function encode(prefix: number, table: Message<Fields>, fields: Record<string, unknown>): Buffer {
  const writer = new ByteWriter(160)
  writer.int16(prefix)
  table.encode(0, fields, writer)
  return writer.toBuffer()
}

/** Undefined for other key types. The result shares no memory with `value`. */
export function decodeShareRecord(
  keyType: number,
  key: ByteReader,
  value: Buffer | null,
): ShareRecord | undefined {
  const kind = KINDS.get(keyType)
  if (kind === undefined) return undefined
  const [keyTable, valueTable] = tablesOf(kind)
  const reader = value && new ByteReader(value)
  const fields = reader && valueTable.decode(reader.int16(), reader)
  if (fields && kind === 'partition')
    Object.assign(fields, { progress: withOwnMemory(fields['progress'] as ShareProgress) })
  return { kind, key: keyTable.decode(0, key), value: fields } as ShareRecord
}
