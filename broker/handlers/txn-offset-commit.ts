/**
 * TxnOffsetCommit: stores how far a group has read, as part of a producer's transaction. The offsets count when the
 * transaction commits. The valid offsets are stored together. Each invalid offset has its own error.
 *
 * v2 adds leader epochs. v3 adds the member that commits, so that its generation can fence it (KIP-447). Clients know
 * TRANSACTION_ABORTABLE from v4 on. v5 adds the group's partition to the transaction (KIP-890).
 */
import { OFFSETS_TOPIC } from '../coordinator/group-coordinator.ts'
import type { OffsetToCommit } from '../coordinator/groups/offset-store.ts'
import type { TxnOffsetCommit } from '../../common/protocol/apis/txn-offset-commit.ts'
import type { ErrorName } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { VerificationGuard } from '../storage/log/verification-guards.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answers, checkOffsets } from './support/offsets-to-commit.ts'
import { transactionGuard } from './support/transaction-guard.ts'
import { demand } from './support/rights.ts'
import { namedUser } from '../security/access.ts'

/** Producers with earlier versions may fail for good after COORDINATOR_LOAD_IN_PROGRESS. */
const FIRST_VERSION_WITH_LOADING = 2
const FIRST_VERSION_WITH_ABORTABLE = 4
const FIRST_VERSION_THAT_ADDS = 5

/** Keeps the offsets for as long as the broker's setting says. */
const KEPT_AS_OTHERS = -1

type Request = RequestOf<typeof TxnOffsetCommit>

export const txnOffsetCommit: Handler<typeof TxnOffsetCommit> = async (request, context) => {
  demand(context, 'write', 'TransactionalId', request.transactionalId)
  demand(context, 'read', 'Group', request.groupId)
  const { good, errors } = checkOffsets(request.topics, ({ name }) => name, KEPT_AS_OTHERS, context)
  const outcome = good.length === 0 ? 'NONE' : await commit(good, request, context)
  return {
    throttleTimeMs: 0,
    topics: request.topics.map((topic, index) => ({
      name: topic.name,
      partitions: answers(topic, errors[index]!, outcome),
    })),
  }
}

async function commit(
  offsets: readonly OffsetToCommit[],
  request: Request,
  context: RequestContext,
): Promise<ErrorName> {
  const { groupId, memberId, groupInstanceId, generationId, producerId, producerEpoch } = request
  const { groups, logger } = context
  try {
    await groups.untilServed(groupId)
    const guard = await leaveToCommit(request, context)
    const member = { memberId, instanceId: groupInstanceId, generationId, user: namedUser(context.identity) }
    await groups.commitInTransaction(groupId, member, offsets, {
      id: producerId,
      epoch: producerEpoch,
      guard,
    })
    return 'NONE'
  } catch (error) {
    return toAnswer(toKafkaError(error, logger, { group: groupId, producerId }).error, context.apiVersion)
  }
}

async function leaveToCommit(
  { groupId, transactionalId, producerId, producerEpoch }: Request,
  context: RequestContext,
): Promise<VerificationGuard | undefined> {
  const { apiVersion, replicas, groups } = context
  const batch = { producerId, producerEpoch, baseSequence: 0 }
  const partition = replicas.leader(OFFSETS_TOPIC, groups.partitionOf(groupId))
  const adds = apiVersion >= FIRST_VERSION_THAT_ADDS
  const knowsAbortable = apiVersion >= FIRST_VERSION_WITH_ABORTABLE
  return await transactionGuard(batch, partition, { transactionalId, adds, knowsAbortable }, context)
}

/** Turns an error into one after which producers send the request again, or look for the group's coordinator. */
function toAnswer(error: ErrorName, apiVersion: number): ErrorName {
  if (error === 'NOT_LEADER_OR_FOLLOWER') return 'NOT_COORDINATOR'
  if (error === 'UNKNOWN_TOPIC_OR_PARTITION') return 'COORDINATOR_NOT_AVAILABLE'
  if (error !== 'NETWORK_EXCEPTION' && error !== 'COORDINATOR_LOAD_IN_PROGRESS') return error
  return apiVersion >= FIRST_VERSION_WITH_LOADING
    ? 'COORDINATOR_LOAD_IN_PROGRESS'
    : 'COORDINATOR_NOT_AVAILABLE'
}

export const txnOffsetCommitFailed: ErrorResponse<typeof TxnOffsetCommit> = (request, error) => ({
  throttleTimeMs: 0,
  topics: lazyMap(request.topics, ({ name, partitions }) => ({
    name,
    partitions: lazyMap(partitions, ({ partitionIndex }) => ({ partitionIndex, errorCode: error.code })),
  })),
})
