/**
 * AlterPartitionReassignments: moves partitions to other replicas. A new reassignment replaces the one under way, and
 * null cancels it. The response only says that the reassignment has begun: the new replicas copy the log first, and
 * then the controller completes the reassignment (metadata/reassignment.ts). A partition with an error does not
 * change.
 */
import type { Decision } from '../metadata/controller-decisions.ts'
import { findPartition } from '../metadata/find-partition.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { MAX_REASSIGNED_AT_ONCE, originOf, reassign } from '../metadata/reassignment.ts'
import type { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import { type Audit, partitionChanges } from './support/audit-summaries.ts'
import { commitEach, partitionsToChange, type PartitionToChange } from './support/commit-each.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerTopics, byPartition, groupEach } from './support/long-lists.ts'
import { Deadline } from './support/quorum-errors.ts'

/** Only the audit log gets `replicas`; the protocol has no such field. */
type PartitionResponse = ResponseOf<
  typeof AlterPartitionReassignments
>['responses'][number]['partitions'][number] & { readonly replicas?: readonly number[] | null }

/** A partition that the request repeats has more than one target, which is an error. */
type Asked = PartitionToChange<{ readonly replicas: readonly number[] | null }>

export const alterPartitionReassignments: Handler<typeof AlterPartitionReassignments> = async (
  request,
  context,
) => {
  const { allowReplicationFactorChange } = request
  const deadline = new Deadline(context.clock, request.timeoutMs)
  const items = await partitionsToChange(await byPartition(request.topics))
  await commitEach(
    {
      items,
      decide: (partition, image) => decide(partition, allowReplicationFactorChange, image),
      atOnce: MAX_REASSIGNED_AT_ONCE,
      deadline,
    },
    context,
  )
  const byTopic = await groupEach(items, ({ topic }) => topic)
  const names = await groupEach(request.topics, ({ name }) => name)
  const responses = await answerTopics(
    context,
    names.keys().map((name) => [name, byTopic.get(name) ?? []] as const),
    (_topic, partition) => answerOf(partition, context),
  )
  return { throttleTimeMs: 0, allowReplicationFactorChange, errorCode: 0, responses }
}

function answerOf(
  { topic, index: partitionIndex, asked, failure }: Asked,
  { logger, clientId }: RequestContext,
): PartitionResponse {
  const { replicas } = asked[0]!
  const fields = { topic, partition: partitionIndex, replicas }
  if (failure === undefined) {
    logger.info({ ...fields, clientId }, 'reassignment asked for')
    return { partitionIndex, errorCode: 0, replicas }
  }
  const { error, code, detail } = toKafkaError(failure, logger, fields)
  return { partitionIndex, errorCode: code, errorMessage: detail ?? error, replicas }
}

function decide(
  { topic: name, index, asked }: Asked,
  allowReplicationFactorChange: boolean,
  image: MetadataImage,
): Decision | undefined {
  const partition = findPartition(image, name, index)
  const target = asked[0]!.replicas
  if (asked.length > 1) {
    throw new KafkaError('INVALID_REQUEST', `${name}-${index} is named more than once`)
  }
  const decision = reassign(image, image.topics.get(name)!, partition, target)
  const present = originOf(partition).length
  if (!allowReplicationFactorChange && target !== null && target.length !== present) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `[${target.join(', ')}] would change the replication factor of ${name}-${index} from ${present} to ${target.length}, ` +
        'which the request does not allow',
    )
  }
  return decision
}

export const reassignedPartitions: Audit<typeof AlterPartitionReassignments> = (_request, { responses }) =>
  partitionChanges(responses, (_topic, { replicas }: PartitionResponse) =>
    replicas === null ? { cancelled: true } : { replicas },
  )

export const alterPartitionReassignmentsFailed: ErrorResponse<typeof AlterPartitionReassignments> = (
  request,
  error,
) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  responses: lazyMap(request.topics, ({ name, partitions }) => ({
    name,
    partitions: lazyMap(partitions, ({ partitionIndex }) => ({
      partitionIndex,
      errorCode: error.code,
      errorMessage: error.text,
    })),
  })),
})
