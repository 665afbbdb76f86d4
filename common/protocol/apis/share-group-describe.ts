/**
 * ShareGroupDescribe: returns the state, the members and the assignments of share groups (KIP-932).
 */
import { defineApi, t } from '../schema.ts'

export const ShareGroupDescribe = defineApi({
  key: 77,
  name: 'ShareGroupDescribe',
  versions: '1',
  flexible: '0+',
  request: {
    groupIds: t.array(t.string),
    includeAuthorizedOperations: t.boolean,
  },
  response: {
    throttleTimeMs: t.int32,
    groups: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      groupId: t.string,
      groupState: t.string,
      groupEpoch: t.int32,
      assignmentEpoch: t.int32,
      assignorName: t.string,
      members: t.array({
        memberId: t.string,
        rackId: t.string.nullable().default(null),
        memberEpoch: t.int32,
        clientId: t.string,
        clientHost: t.string,
        subscribedTopicNames: t.array(t.string),
        assignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32),
          }),
        }),
      }),
      authorizedOperations: t.int32.default(-2147483648),
    }),
  },
})
