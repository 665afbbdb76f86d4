/** Decodes the records of `__consumer_offsets` and `__transaction_state`. A key begins with its type, a value with its version. */
import * as consumers from '../../../common/protocol/records/consumer-group-records.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../common/protocol/records/consumer-protocol.ts'
import * as groups from '../../../common/protocol/records/group-records.ts'
import {
  TransactionLogKey,
  TransactionLogValue,
} from '../../../common/protocol/records/transaction-records.ts'
import type { Fields, Message } from '../../../common/protocol/schema.ts'
import * as shares from '../../../common/protocol/share-state.ts'
import { messageOf, ToolError } from '../../failures.ts'
import { type JsonObject, messageJson } from '../../text/message-json.ts'
import type { Decoder } from './decoders.ts'

type Types = Readonly<Record<number, readonly [key: Message<Fields>, value: Message<Fields>]>>

export const decodeGroupRecord = decoderFor({
  0: [groups.OffsetCommitKey, groups.OffsetCommitValue],
  1: [groups.OffsetCommitKey, groups.OffsetCommitValue],
  2: [groups.GroupMetadataKey, groups.GroupMetadataValue],
  3: [consumers.ConsumerGroupMetadataKey, consumers.ConsumerGroupMetadataValue],
  4: [consumers.ConsumerGroupPartitionMetadataKey, consumers.ConsumerGroupPartitionMetadataValue],
  5: [consumers.ConsumerGroupMemberMetadataKey, consumers.ConsumerGroupMemberMetadataValue],
  6: [
    consumers.ConsumerGroupTargetAssignmentMetadataKey,
    consumers.ConsumerGroupTargetAssignmentMetadataValue,
  ],
  7: [consumers.ConsumerGroupTargetAssignmentMemberKey, consumers.ConsumerGroupTargetAssignmentMemberValue],
  8: [consumers.ConsumerGroupCurrentMemberAssignmentKey, consumers.ConsumerGroupCurrentMemberAssignmentValue],
  16: [consumers.ConsumerGroupRegularExpressionKey, consumers.ConsumerGroupRegularExpressionValue],
  [shares.SHARE_KEY_TYPES.group]: [shares.ShareGroupKey, shares.ShareGroupValue],
  [shares.SHARE_KEY_TYPES.member]: [shares.ShareMemberKey, shares.ShareMemberValue],
  [shares.SHARE_KEY_TYPES.partition]: [shares.SharePartitionKey, shares.SharePartitionValue],
})

export const decodeTransactionRecord = decoderFor({ 0: [TransactionLogKey, TransactionLogValue] })

function decoderFor(types: Types): Decoder {
  return (key, value, offset) => {
    if (key === undefined)
      throw new ToolError(
        `Failed to decode message at offset ${offset} using the specified decoder (message had a missing key)`,
        'java.lang.RuntimeException',
      )
    try {
      const type = key.readInt16BE()
      const tables = types[type]
      if (tables === undefined) return { key: `Unknown record type ${type} at offset ${offset}, skipping.` }
      return {
        key: JSON.stringify({ type: `${type}`, data: messageJson(tables[0], 0, key) }),
        payload: value === undefined ? '<DELETE>' : valueText(tables[1], value),
      }
    } catch (error) {
      return { key: `Error at offset ${offset}, skipping. ${messageOf(error)}` }
    }
  }
}

function valueText(message: Message<Fields>, bytes: Buffer): string {
  const version = bytes.readInt16BE()
  const data = messageJson(message, version, bytes)
  if (data['protocolType'] === 'consumer')
    for (const member of data['members'] as JsonObject[]) {
      member['subscription'] = opened(ConsumerProtocolSubscription, member['subscription'] as string)
      member['assignment'] = opened(ConsumerProtocolAssignment, member['assignment'] as string)
    }
  return JSON.stringify({ version: `${version}`, data })
}

/** Consumers write these bytes, so they may be anything. Then they stay base64. */
function opened(message: Message<Fields>, base64: string): JsonObject | string {
  const bytes = Buffer.from(base64, 'base64')
  try {
    return messageJson(message, Math.min(bytes.readInt16BE(), message.versions.max), bytes)
  } catch {
    return base64
  }
}
