/**
 * ConsumerGroupDescribe: returns the state, the members and the current and target assignments of groups of the
 * consumer protocol (KIP-848).
 */
import { defineApi, t } from '../schema.ts'

export const ConsumerGroupDescribe = defineApi({
  key: 69,
  name: 'ConsumerGroupDescribe',
  versions: '0-1',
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
        instanceId: t.string.nullable().default(null),
        rackId: t.string.nullable().default(null),
        memberEpoch: t.int32,
        clientId: t.string,
        clientHost: t.string,
        subscribedTopicNames: t.array(t.string),
        subscribedTopicRegex: t.string.nullable().default(null),
        assignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32),
          }),
        }),
        targetAssignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32),
          }),
        }),
        memberType: t.int8.versions('1+').default(-1),
      }),
      authorizedOperations: t.int32.default(-2147483648),
    }),
  },
})
