/** ShareGroupDescribe: describes share groups, with the assignment of each member (KIP-932). */
import type { ShareGroupDescribe } from '../../common/protocol/apis/share-group-describe.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import { checkTopics, nothingOf } from './consumer-group-describe.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { authorizedOperations, demand, NOT_ASKED } from './support/rights.ts'

type Group = ResponseOf<typeof ShareGroupDescribe>['groups'][number]

export const shareGroupDescribe: Handler<typeof ShareGroupDescribe> = async (request, context) => ({
  throttleTimeMs: 0,
  groups: await answerEach(context, request.groupIds, (groupId) =>
    describe(groupId, request.includeAuthorizedOperations, context).catch((error: unknown) =>
      failed(groupId, toKafkaError(error, context.logger, { group: groupId })),
    ),
  ),
})

async function describe(groupId: string, tellsOperations: boolean, context: RequestContext): Promise<Group> {
  demand(context, 'describe', 'Group', groupId)
  const { state, epoch, members } = (await context.groups.sharesOf(groupId)).get(groupId)
  const { topicNames } = context.metadata.image
  return {
    errorCode: 0,
    groupId,
    groupState: state,
    groupEpoch: epoch,
    assignmentEpoch: epoch,
    assignorName: 'simple',
    members: Array.from(members, ([memberId, member]) => {
      const topicPartitions = member.assignment.flatMap((each) => {
        const topicName = topicNames.get(each.topicId)
        return topicName === undefined ? [] : { ...each, topicName }
      })
      checkTopics(topicPartitions, context)
      const { rackId, epoch: memberEpoch, clientId, clientHost, topicNames: subscribedTopicNames } = member
      return {
        memberId,
        rackId,
        memberEpoch,
        clientId,
        clientHost,
        subscribedTopicNames,
        assignment: { topicPartitions },
      }
    }),
    authorizedOperations: tellsOperations ? authorizedOperations(context, 'Group', groupId) : NOT_ASKED,
  }
}

function failed(groupId: string, error: KafkaError): Group {
  return { ...nothingOf(groupId), errorCode: error.code, errorMessage: error.text }
}

export const shareGroupDescribeFailed: ErrorResponse<typeof ShareGroupDescribe> = (request, error) => ({
  throttleTimeMs: 0,
  groups: lazyMap(request.groupIds, (groupId) => failed(groupId, error)),
})
