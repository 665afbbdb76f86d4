/**
 * DescribeGroups: shows the state, members and assignments of classic groups. v3 adds the operations that the client
 * may perform (KIP-430), v4 static members. A group that does not exist has the state Dead. From v6 on it also has an
 * error with a message (KIP-1043).
 */
import type { DescribeGroups } from '../../common/protocol/apis/describe-groups.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { authorizedOperations, demand, NOT_ASKED } from './support/rights.ts'

const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND = 6

type Group = ResponseOf<typeof DescribeGroups>['groups'][number]

export const describeGroups: Handler<typeof DescribeGroups> = async (request, context) => ({
  groups: await answerEach(context, request.groups, (groupId) =>
    describe(groupId, request.includeAuthorizedOperations, context),
  ),
})

function describe(groupId: string, tellsOperations: boolean, context: RequestContext): Group {
  try {
    demand(context, 'describe', 'Group', groupId)
    const { state, protocolType, protocolName, members } = context.groups.describeClassic(groupId)
    return {
      ...nothing(groupId),
      groupState: state,
      protocolType,
      protocolData: protocolName,
      members: members.map(({ memberId, instanceId, clientId, clientHost, metadata, assignment }) => ({
        memberId,
        groupInstanceId: instanceId,
        clientId,
        clientHost,
        memberMetadata: metadata,
        memberAssignment: assignment,
      })),
      authorizedOperations: tellsOperations ? authorizedOperations(context, 'Group', groupId) : NOT_ASKED,
    }
  } catch (error) {
    const { error: name, code, detail } = toKafkaError(error, context.logger, { group: groupId })
    if (name !== 'GROUP_ID_NOT_FOUND') return { ...nothing(groupId), errorCode: code }
    const dead = { ...nothing(groupId), groupState: 'Dead' }
    if (context.apiVersion >= FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND) {
      return { ...dead, errorCode: code, errorMessage: detail ?? name }
    }
    return {
      ...dead,
      authorizedOperations: tellsOperations ? authorizedOperations(context, 'Group', groupId) : NOT_ASKED,
    }
  }
}

function nothing(groupId: string): Group {
  return { errorCode: 0, groupId, groupState: '', protocolType: '', protocolData: '', members: [] }
}

export const describeGroupsFailed: ErrorResponse<typeof DescribeGroups> = (request, error) => ({
  groups: lazyMap(request.groups, (groupId) => ({
    errorCode: error.code,
    groupId,
    groupState: '',
    protocolType: '',
    protocolData: '',
    members: [],
  })),
})
