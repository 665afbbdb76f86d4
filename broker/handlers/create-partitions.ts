/**
 * CreatePartitions: adds partitions to topics (KIP-195). The request may choose their replicas; otherwise the broker
 * chooses them as for a new topic. Existing records stay in their partitions, and only new records go to the new
 * partitions.
 */
import type { TopicImage } from '../metadata/image.ts'
import { targetOf } from '../metadata/reassignment.ts'
import type { CreatePartitions } from '../../common/protocol/apis/create-partitions.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach, groupEach } from './support/long-lists.ts'
import { checkReplicas } from './support/manual-assignment.ts'
import { Deadline, quorumErrors } from './support/quorum-errors.ts'
import { isInternalTopic } from '../../common/protocol/internal-topics.ts'
import { demand } from './support/rights.ts'
import { mustTakePartitions } from './support/mirror-guard.ts'
import { mustBeUnguarded } from './support/schemas-guard.ts'

type Request = RequestOf<typeof CreatePartitions>
type Topic = Request['topics'][number]
type Result = ResponseOf<typeof CreatePartitions>['results'][number]

/** The most partitions that one request may add to a topic. */
const MAX_PARTITIONS = 10_000
/** Gives up after this many attempts in which somebody else changed the topic first. */
const ATTEMPTS = 5
/** Older clients do not know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_VERSION_WITH_QUOTA_ERROR = 3

export const createPartitions: Handler<typeof CreatePartitions> = async (request, context) => {
  const deadline = new Deadline(context.clock, request.timeoutMs)
  const byName = await groupEach(request.topics, ({ name }) => name)
  const results = await answerEach(context, byName.values(), (topics) =>
    growTopic(topics, request.validateOnly, deadline, context),
  )
  return { throttleTimeMs: context.quotas.mutationDebtMs(context), results }
}

async function growTopic(
  [topic, ...others]: readonly Topic[],
  validateOnly: boolean,
  deadline: Deadline,
  context: RequestContext,
): Promise<Result> {
  const { name, count } = topic!
  try {
    if (others.length > 0) throw new KafkaError('INVALID_REQUEST', `topic "${name}" is named more than once`)
    demand(context, 'alter', 'Topic', name)
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const { image, added } = additionOf(topic!, context)
      if (validateOnly) return { name, errorCode: 0 }
      if (attempt === 0) {
        const strict = context.apiVersion >= FIRST_VERSION_WITH_QUOTA_ERROR
        context.quotas.mutate(context, added.length, strict)
      }
      if (await quorumErrors(() => context.metadata.addPartitions(image, added), deadline)) {
        context.logger.info(
          { topic: name, partitions: count, clientId: context.clientId },
          'partitions added',
        )
        return { name, errorCode: 0 }
      }
    }
    throw new KafkaError('REQUEST_TIMED_OUT', `topic "${name}" was changed concurrently; try again`)
  } catch (error) {
    const { code, detail } = toKafkaError(error, context.logger, { topic: name })
    return { name, errorCode: code, errorMessage: detail ?? null }
  }
}

/** Returns the current topic and the replicas of its new partitions. Throws KafkaError if the request is invalid. */
function additionOf(
  { name, count, assignments }: Topic,
  context: RequestContext,
): { image: TopicImage; added: number[][] } {
  const image = context.metadata.image.topics.get(name)
  if (image === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}"`)
  const present = image.partitions.length
  const more = count - present
  if (more <= 0) {
    throw new KafkaError(
      'INVALID_PARTITIONS',
      `topic "${name}" has ${present} partitions: ${count} would ${more === 0 ? 'change nothing' : 'be fewer'}, and partitions cannot be removed`,
    )
  }
  if (isInternalTopic(name)) {
    throw new KafkaError(
      'INVALID_PARTITIONS',
      `"${name}" is an internal topic, and its number of partitions must not change`,
    )
  }
  mustBeUnguarded(context.config, name, image.configs, 'more partitions')
  mustTakePartitions(name, image.configs, context.clientId)
  if (more > MAX_PARTITIONS) {
    throw new KafkaError(
      'POLICY_VIOLATION',
      `${more} new partitions in one request: at most ${MAX_PARTITIONS}`,
    )
  }
  const replicationFactor = targetOf(image.partitions[0]!).length
  if (assignments === null) return { image, added: context.topics.assignMore(image, more, replicationFactor) }
  if (assignments.length !== more) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `${assignments.length} assignments for ${more} new partitions of topic "${name}"`,
    )
  }
  const added = assignments.map(({ brokerIds }, index) => {
    checkReplicas(present + index, brokerIds, replicationFactor, context.metadata.image.brokers)
    return [...brokerIds]
  })
  return { image, added }
}

export const createPartitionsFailed: ErrorResponse<typeof CreatePartitions> = (request, error) => ({
  throttleTimeMs: 0,
  results: lazyMap(request.topics, ({ name }) => ({
    name,
    errorCode: error.code,
    errorMessage: error.text,
  })),
})
