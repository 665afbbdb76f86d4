/**
 * The records of `__consumer_offsets` for groups of the consumer protocol (KIP-848).
 *
 * A key starts with its type as int16: 3 the group, 4 partition counts (not written since Kafka 4.1, but still read),
 * 5 a member, 6 the epoch of the target assignment, 7 the target assignment of a member, 8 the current assignment of
 * a member, 16 a resolved regular expression. A value starts with its version as int16. A null value is a tombstone.
 */
import { defineMessage, t } from '../schema.ts'

export const ConsumerGroupMetadataKey = defineMessage({
  name: 'ConsumerGroupMetadataKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
  },
})

export const ConsumerGroupMetadataValue = defineMessage({
  name: 'ConsumerGroupMetadataValue',
  versions: '0',
  flexible: '0+',
  fields: {
    epoch: t.int32,
    metadataHash: t.bigInt64.tagged(0),
  },
})

export const ConsumerGroupPartitionMetadataKey = defineMessage({
  name: 'ConsumerGroupPartitionMetadataKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
  },
})

export const ConsumerGroupPartitionMetadataValue = defineMessage({
  name: 'ConsumerGroupPartitionMetadataValue',
  versions: '0',
  flexible: '0+',
  fields: {
    topics: t.array({
      topicId: t.uuid,
      topicName: t.string,
      numPartitions: t.int32,
      partitionMetadata: t.array({
        partition: t.int32,
        racks: t.array(t.string),
      }),
    }),
  },
})

export const ConsumerGroupMemberMetadataKey = defineMessage({
  name: 'ConsumerGroupMemberMetadataKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
    memberId: t.string,
  },
})

export const ConsumerGroupMemberMetadataValue = defineMessage({
  name: 'ConsumerGroupMemberMetadataValue',
  versions: '0',
  flexible: '0+',
  fields: {
    instanceId: t.string.nullable(),
    rackId: t.string.nullable(),
    clientId: t.string,
    clientHost: t.string,
    subscribedTopicNames: t.array(t.string),
    subscribedTopicRegex: t.string.nullable(),
    rebalanceTimeoutMs: t.int32.default(-1),
    serverAssignor: t.string.nullable(),
    classicMemberMetadata: t
      .struct({
        sessionTimeoutMs: t.int32,
        supportedProtocols: t.array({
          name: t.string,
          metadata: t.bytes,
        }),
      })
      .nullable()
      .tagged(0),
  },
})

export const ConsumerGroupTargetAssignmentMetadataKey = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMetadataKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
  },
})

export const ConsumerGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMetadataValue',
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: t.int32,
    assignmentTimestamp: t.int64.tagged(0),
  },
})

export const ConsumerGroupTargetAssignmentMemberKey = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMemberKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
    memberId: t.string,
  },
})

export const ConsumerGroupTargetAssignmentMemberValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMemberValue',
  versions: '0',
  flexible: '0+',
  fields: {
    topicPartitions: t.array({
      topicId: t.uuid,
      partitions: t.array(t.int32),
    }),
  },
})

export const ConsumerGroupCurrentMemberAssignmentKey = defineMessage({
  name: 'ConsumerGroupCurrentMemberAssignmentKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
    memberId: t.string,
  },
})

export const ConsumerGroupCurrentMemberAssignmentValue = defineMessage({
  name: 'ConsumerGroupCurrentMemberAssignmentValue',
  versions: '0',
  flexible: '0+',
  fields: {
    memberEpoch: t.int32,
    previousMemberEpoch: t.int32,
    state: t.int8,
    assignedPartitions: t.array({
      topicId: t.uuid,
      partitions: t.array(t.int32),
      assignmentEpochs: t.array(t.int32).nullable().default(null).tagged(0),
    }),
    partitionsPendingRevocation: t.array({
      topicId: t.uuid,
      partitions: t.array(t.int32),
      assignmentEpochs: t.array(t.int32).nullable().default(null).tagged(0),
    }),
  },
})

export const ConsumerGroupRegularExpressionKey = defineMessage({
  name: 'ConsumerGroupRegularExpressionKey',
  versions: '0',
  flexible: 'none',
  fields: {
    groupId: t.string,
    regularExpression: t.string,
  },
})

export const ConsumerGroupRegularExpressionValue = defineMessage({
  name: 'ConsumerGroupRegularExpressionValue',
  versions: '0',
  flexible: '0+',
  fields: {
    topics: t.array(t.string),
    version: t.int64,
    timestamp: t.int64,
  },
})
