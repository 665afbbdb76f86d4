/**
 * ShareGroupHeartbeat: joins a share group, keeps the membership alive, changes its subscription, or leaves the group (KIP-932).
 */
import { defineApi, t } from '../schema.ts'

export const ShareGroupHeartbeat = defineApi({
  key: 76,
  name: 'ShareGroupHeartbeat',
  versions: '1',
  flexible: '0+',
  request: {
    groupId: t.string,
    memberId: t.string,
    memberEpoch: t.int32,
    rackId: t.string.nullable().default(null),
    subscribedTopicNames: t.array(t.string).nullable().default(null),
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
