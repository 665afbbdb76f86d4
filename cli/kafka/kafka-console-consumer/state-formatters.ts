/** The formatters for the records of `__consumer_offsets` and `__transaction_state`. Each leaves out the other kinds. */
import { ByteReader } from '../../../common/protocol/reader.ts'
import {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from '../../../common/protocol/records/group-records.ts'
import {
  TransactionLogKey,
  TransactionLogValue,
} from '../../../common/protocol/records/transaction-records.ts'
import type { Fields, Message } from '../../../common/protocol/schema.ts'
import { messageJson } from '../../text/message-json.ts'
import type { Formatter } from './formatters.ts'

interface Kind {
  /** The numbers with which its keys begin. */
  readonly types: readonly number[]
  readonly key: Message<Fields>
  readonly value: Message<Fields>
}

const OFFSETS: Kind = { types: [0, 1], key: OffsetCommitKey, value: OffsetCommitValue }
const GROUPS: Kind = { types: [2], key: GroupMetadataKey, value: GroupMetadataValue }
const TRANSACTIONS: Kind = { types: [0], key: TransactionLogKey, value: TransactionLogValue }

type Text = (kind: Kind, key: Buffer, value: Buffer | null) => string

/** Kafka 4 puts nothing between two records. */
const json: Text = (kind, key, value) =>
  JSON.stringify({
    key: { type: key.readInt16BE(), data: messageJson(kind.key, 0, key) },
    value: value && {
      version: value.readInt16BE(),
      data: messageJson(kind.value, value.readInt16BE(), value),
    },
  })

const jsonLine: Text = (...record) => `${json(...record)}\n`

/** The form of Kafka 2 and 3. */
const offsetLine: Text = (_kind, key, value) => {
  const { group, topic, partition } = OffsetCommitKey.decode(0, new ByteReader(key, 2))
  const name = `[${group},${topic},${partition}]`
  if (value === null) return `${name}::NULL\n`
  const stored = OffsetCommitValue.decode(value.readInt16BE(), new ByteReader(value, 2))
  const epoch = stored.leaderEpoch < 0 ? 'Optional.empty' : `Optional[${stored.leaderEpoch}]`
  const expiry = stored.expireTimestamp < 0 ? 'None' : `Some(${stored.expireTimestamp})`
  return `${name}::OffsetAndMetadata(offset=${stored.offset}, leaderEpoch=${epoch}, metadata=${stored.metadata}, commitTimestamp=${stored.commitTimestamp}, expireTimestamp=${expiry})\n`
}

const FORMATTERS = new Map<string, readonly [Kind, Text]>([
  ['OffsetsMessageFormatter', [OFFSETS, json]],
  ['GroupMetadataMessageFormatter', [GROUPS, json]],
  ['TransactionLogMessageFormatter', [TRANSACTIONS, json]],
  ['kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter', [OFFSETS, offsetLine]],
  ['kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter', [GROUPS, jsonLine]],
  ['kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter', [TRANSACTIONS, jsonLine]],
])

export function stateFormatterCalled(name: string): Formatter | undefined {
  const [kind, text] = FORMATTERS.get(name) ?? []
  if (kind === undefined || text === undefined) return undefined
  return ({ key, value }, out) => {
    if (key !== null && kind.types.includes(key.readInt16BE())) out.push(Buffer.from(text(kind, key, value)))
  }
}
