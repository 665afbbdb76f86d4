/**
 * DescribeGroups: returns the state, the members and the assignments of classic groups. From v6 on, a group that does
 * not exist is reported as an error (KIP-1043).
 */
import { defineApi, t } from '../schema.ts'

export const DescribeGroups = defineApi({
  key: 15,
  name: 'DescribeGroups',
  versions: '0-6',
  flexible: '5+',
  request: {
    groups: t.array(t.string),
    includeAuthorizedOperations: t.boolean.versions('3+'),
  },
  response: {
    throttleTimeMs: t.int32.versions('1+'),
    groups: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().versions('6+').default(null),
      groupId: t.string,
      groupState: t.string,
      protocolType: t.string,
      protocolData: t.string,
      members: t.array({
        memberId: t.string,
        groupInstanceId: t.string.nullable().versions('4+').default(null),
        clientId: t.string,
        clientHost: t.string,
        memberMetadata: t.bytes,
        memberAssignment: t.bytes,
      }),
      authorizedOperations: t.int32.versions('3+').default(-2147483648),
    }),
  },
})
