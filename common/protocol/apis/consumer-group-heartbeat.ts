/**
 * ConsumerGroupHeartbeat: joins a group of the consumer protocol, keeps the membership alive, changes it, or leaves
 * the group (KIP-848). From v1 on, members can subscribe by regular expression, and choose their member id
 * themselves.
 */
import { defineApi, t } from '../schema.ts'

export const ConsumerGroupHeartbeat = defineApi({
  key: 68,
  name: 'ConsumerGroupHeartbeat',
  versions: '0-1',
  flexible: '0+',
  request: {
    groupId: t.string,
    memberId: t.string,
    memberEpoch: t.int32,
    instanceId: t.string.nullable().default(null),
    rackId: t.string.nullable().default(null),
    rebalanceTimeoutMs: t.int32.default(-1),
    subscribedTopicNames: t.array(t.string).nullable().default(null),
    subscribedTopicRegex: t.string.nullable().versions('1+').default(null),
    serverAssignor: t.string.nullable().default(null),
    topicPartitions: t
      .array({
        topicId: t.uuid,
        partitions: t.array(t.int32),
      })
      .nullable()
      .default(null),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    memberId: t.string.nullable().default(null),
    memberEpoch: t.int32,
    heartbeatIntervalMs: t.int32,
    assignment: t
      .struct({
        topicPartitions: t.array({
          topicId: t.uuid,
          partitions: t.array(t.int32),
        }),
      })
      .nullable()
      .default(null),
  },
})
