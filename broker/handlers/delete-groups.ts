/** DeleteGroups: deletes groups without members, with their offsets (KIP-229). Each group has its own result. */
import type { DeleteGroups } from '../../common/protocol/apis/delete-groups.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach, groupEach } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

export const deleteGroups: Handler<typeof DeleteGroups> = async ({ groupsNames }, context) => ({
  throttleTimeMs: 0,
  results: await answerEach(
    context,
    (await groupEach(groupsNames, (name) => name)).keys(),
    async (groupId) => ({
      groupId,
      errorCode: await deleteGroup(groupId, context),
    }),
  ),
})

async function deleteGroup(groupId: string, context: RequestContext): Promise<number> {
  const { groups, logger } = context
  try {
    demand(context, 'delete', 'Group', groupId)
    await groups.delete(groupId)
    logger.info({ group: groupId }, 'group deleted')
    return 0
  } catch (error) {
    return toKafkaError(error, logger, { group: groupId }).code
  }
}

export const deleteGroupsFailed: ErrorResponse<typeof DeleteGroups> = (request, error) => ({
  throttleTimeMs: 0,
  results: lazyMap(request.groupsNames, (groupId) => ({ groupId, errorCode: error.code })),
})
