/**
 * The records in which the log stores a group's state, except its offsets, as decoded messages. A classic group has
 * one record; a consumer group (KIP-848) has several. A null value is a tombstone. `group-records.ts` encodes the
 * records.
 */
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMetadataValue,
  ConsumerGroupPartitionMetadataValue,
  ConsumerGroupRegularExpressionValue,
  ConsumerGroupTargetAssignmentMemberValue,
  ConsumerGroupTargetAssignmentMetadataValue,
} from '../../../common/protocol/records/consumer-group-records.ts'
import type { GroupMetadataValue } from '../../../common/protocol/records/group-records.ts'
import type { DecodedMessage } from '../../../common/protocol/schema.ts'

/** A classic group as it is stored in `__consumer_offsets`. */
export type StoredGroup = DecodedMessage<typeof GroupMetadataValue>
export type StoredMember = DecodedMessage<typeof ConsumerGroupMemberMetadataValue>
export type StoredTarget = DecodedMessage<typeof ConsumerGroupTargetAssignmentMemberValue>
export type StoredCurrent = DecodedMessage<typeof ConsumerGroupCurrentMemberAssignmentValue>
export type StoredRegex = DecodedMessage<typeof ConsumerGroupRegularExpressionValue>
export type StoredEpoch = DecodedMessage<typeof ConsumerGroupMetadataValue>
export type StoredTargetEpoch = DecodedMessage<typeof ConsumerGroupTargetAssignmentMetadataValue>
type StoredPartitions = DecodedMessage<typeof ConsumerGroupPartitionMetadataValue>

export type ConsumerStateRecord =
  /** The epoch of a consumer group. */
  | { readonly kind: 'epoch'; readonly value: StoredEpoch | null }
  /** Partition counts, which only releases before 4.1 store. */
  | { readonly kind: 'partitions'; readonly value: StoredPartitions | null }
  | { readonly kind: 'member'; readonly memberId: string; readonly value: StoredMember | null }
  | { readonly kind: 'target-epoch'; readonly value: StoredTargetEpoch | null }
  | { readonly kind: 'target'; readonly memberId: string; readonly value: StoredTarget | null }
  | { readonly kind: 'current'; readonly memberId: string; readonly value: StoredCurrent | null }
  | { readonly kind: 'regex'; readonly regex: string; readonly value: StoredRegex | null }

export type GroupStateRecord =
  | { readonly kind: 'classic'; readonly value: StoredGroup | null }
  | ConsumerStateRecord
