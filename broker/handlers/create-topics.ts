/**
 * CreateTopics: creates topics, or only checks whether it could (validateOnly). Any broker can do this. The response
 * is sent when this broker's image shows the topic and its leaders.
 *
 * v4 accepts -1 for the default number of partitions or replicas. v5 adds the topic's settings to the response
 * (KIP-525), v7 the topic id (KIP-516).
 */
import { checkTopicConfigs, checkTopicConfigsTogether } from '../config/topic-config.ts'
import type { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { checkSettingsCount } from '../metadata/alter-settings.ts'
import { newUuid } from '../metadata/new-uuid.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { Turns } from '../../common/runtime/event-loop.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import { type RequestOf, type ResponseOf, ZERO_UUID } from '../../common/protocol/schema.ts'
import { topicEntries } from './support/config-entries.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { checkTiering } from './support/tiering-rules.ts'
import { repeatedNames, toKafkaError } from './support/each-partition.ts'
import { manualAssignment } from './support/manual-assignment.ts'
import { Deadline, quorumErrors } from './support/quorum-errors.ts'
import { checkCollision, checkNewTopicName, plainName } from '../metadata/topic-names.ts'
import { demand, hasOnCluster } from './support/rights.ts'
import { checkMirrorKeys } from './support/mirror-guard.ts'
import { checkSchemasGuard } from './support/schemas-guard.ts'

type Topic = RequestOf<typeof CreateTopics>['topics'][number]
type TopicResponse = ResponseOf<typeof CreateTopics>['topics'][number]

/** The most partitions that one request may create, over all of its topics. */
const MAX_PARTITIONS = 10_000
/** How many topics of one request are created concurrently. */
const AT_ONCE = 4
const DEFAULT = -1
/** Older clients do not know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_VERSION_WITH_QUOTA_ERROR = 6

export const createTopics: Handler<typeof CreateTopics> = async (request, context) => {
  const deadline = new Deadline(context.clock, request.timeoutMs)
  checkSize(request.topics)
  const repeated = repeatedNames(request.topics.map(({ name }) => name))
  const once = request.topics.filter(({ name }) => !repeated.has(name))
  const topics: TopicResponse[] = [...repeated].map((name) =>
    refused(name, new KafkaError('INVALID_REQUEST', `topic "${name}" is named more than once`)),
  )
  const made = new Map<Topic, TopicResponse>()
  // Names that differ only in "." and "_" collide, and on some disks names that differ only in letter case. Their topics are
  // created one after another, so that the second one fails.
  const groups = Map.groupBy(once, ({ name }) => plainName(name).toLowerCase())
  const turns = new Turns(context.clock)
  await atOnce(AT_ONCE, groups.values(), async (group) => {
    for (const topic of group) {
      if (turns.isOver()) await turns.next()
      made.set(topic, await createTopic(topic, request.validateOnly, deadline, context))
    }
  })
  topics.push(...once.map((topic) => made.get(topic)!))
  return { throttleTimeMs: context.quotas.mutationDebtMs(context), topics }
}

function checkSize(topics: readonly Topic[]): void {
  const partitions = topics.reduce(
    (sum, { numPartitions, assignments }) => sum + Math.max(numPartitions, assignments.length, 1),
    0,
  )
  if (partitions <= MAX_PARTITIONS) return
  throw new KafkaError(
    'POLICY_VIOLATION',
    `${partitions} partitions in one request: at most ${MAX_PARTITIONS}`,
  )
}

async function createTopic(
  topic: Topic,
  validateOnly: boolean,
  deadline: Deadline,
  context: RequestContext,
): Promise<TopicResponse> {
  const { name } = topic
  try {
    if (!hasOnCluster(context, 'create')) demand(context, 'create', 'Topic', name)
    const configs = checkTopic(topic, context)
    const assignment = assignmentOf(topic, configs, context)
    if (configs.has('encryption.key')) await context.encryption.check(name, configs)
    // As in Apache Kafka, the response has a random topic id, which shows that the topic could be created.
    if (validateOnly) return created(name, newUuid(), assignment, configs, context)
    const strict = context.apiVersion >= FIRST_VERSION_WITH_QUOTA_ERROR
    context.quotas.mutate(context, assignment.length, strict)
    const image = await quorumErrors(
      () => context.metadata.createTopic({ name, assignment, configs }),
      deadline,
    )
    const partitions = assignment.length
    const fields = { topic: name, topicId: image.id, partitions, clientId: context.clientId }
    context.logger.info(fields, 'topic created')
    return created(name, image.id, assignment, configs, context)
  } catch (error) {
    return refused(name, toKafkaError(error, context.logger, { topic: name }))
  }
}

/** Returns the settings that the topic overrides. Throws KafkaError if the topic cannot be created. */
function checkTopic(topic: Topic, context: RequestContext): Map<string, string> {
  const { image } = context.metadata
  checkNewTopicName(topic.name)
  if (image.topics.has(topic.name)) {
    throw new KafkaError('TOPIC_ALREADY_EXISTS', `topic "${topic.name}" already exists`)
  }
  checkCollision(topic.name, image)
  context.topics.checkLetterCase(topic.name)
  checkSettingsCount(topic.configs.length)
  checkTopicConfigs(topic.configs.map(({ name, value }) => [name, value]))
  const configs = new Map(topic.configs.map(({ name, value }) => [name, value ?? '']))
  checkTopicConfigsTogether(context.config, configs)
  checkTiering(context.config, topic.name, configs)
  checkSchemasGuard(context.config, topic.name, configs)
  checkMirrorKeys(topic.name, configs)
  return configs
}

function assignmentOf(
  topic: Topic,
  configs: ReadonlyMap<string, string>,
  context: RequestContext,
): number[][] {
  const { numPartitions, replicationFactor, assignments } = topic
  if (assignments.length === 0) {
    return context.topics.assign({
      partitions: numPartitions === DEFAULT ? context.config.get('num.partitions') : numPartitions,
      replicationFactor:
        replicationFactor === DEFAULT ? context.topics.defaultReplicationFactor : replicationFactor,
      configs,
    })
  }
  if (numPartitions !== DEFAULT || replicationFactor !== DEFAULT) {
    throw new KafkaError(
      'INVALID_REQUEST',
      'give either assignments or the numbers of partitions and replicas',
    )
  }
  return manualAssignment(assignments, context.metadata.image.brokers)
}

function created(
  name: string,
  topicId: string,
  assignment: readonly (readonly number[])[],
  configs: ReadonlyMap<string, string>,
  context: RequestContext,
): TopicResponse {
  const topic = { name, topicId, errorCode: 0, errorMessage: null }
  if (!context.access.has('describeConfigs', 'Topic', name)) {
    return { ...topic, topicConfigErrorCode: errorCode('TOPIC_AUTHORIZATION_FAILED'), configs: [] }
  }
  return {
    ...topic,
    numPartitions: assignment.length,
    replicationFactor: assignment[0]?.length ?? 0,
    configs: topicEntries(context.config, context.config.topic(configs), assignment[0]?.length ?? 1),
  }
}

function refused(name: string, error: KafkaError): TopicResponse {
  return {
    name,
    topicId: ZERO_UUID,
    errorCode: error.code,
    errorMessage: error.text,
    configs: [],
  }
}

export const createTopicsFailed: ErrorResponse<typeof CreateTopics> = (request, error) => ({
  throttleTimeMs: 0,
  topics: lazyMap(request.topics, ({ name }) => ({
    name,
    topicId: ZERO_UUID,
    errorCode: error.code,
    errorMessage: error.text,
    configs: [],
  })),
})
