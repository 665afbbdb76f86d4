/**
 * DescribeConfigs: lists the settings of topics, groups, this broker, or all brokers (the empty name), with their
 * sources. v3 adds types and documentation (KIP-569).
 */
import type { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import { loggerEntries } from './support/broker-loggers.ts'
import {
  brokerEntries,
  clusterEntries,
  type ConfigEntry,
  groupEntries,
  topicEntries,
} from './support/config-entries.ts'
import {
  checkGroupName,
  demandOnResource,
  ownBrokerId,
  RESOURCE,
  unknownType,
} from './support/config-resources.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { checkTopicName } from '../metadata/topic-names.ts'

type Request = RequestOf<typeof DescribeConfigs>
type Resource = Request['resources'][number]
type Result = ResponseOf<typeof DescribeConfigs>['results'][number]

const NONE: ReadonlyMap<string, string> = new Map()

/** Each resource has about fifty settings with their documentation. */
const EFFORT_OF_RESOURCE = 20

export const describeConfigs: Handler<typeof DescribeConfigs> = async (request, context) => ({
  throttleTimeMs: 0,
  results: await answerEach(
    context,
    request.resources,
    (resource) => describeResource(resource, request, context),
    ({ configurationKeys }) => EFFORT_OF_RESOURCE + (configurationKeys?.length ?? 0),
  ),
})

function describeResource(resource: Resource, request: Request, context: RequestContext): Result {
  const { resourceType, resourceName, configurationKeys } = resource
  try {
    demandOnResource(context, 'describeConfigs', resource)
    const wanted =
      configurationKeys === null || configurationKeys.length === 0 ? undefined : new Set(configurationKeys)
    const configs = entriesOf(resource, context)
      .filter(({ name }) => wanted === undefined || wanted.has(name))
      .map(({ synonyms, documentation, ...entry }) => ({
        ...entry,
        synonyms: request.includeSynonyms ? synonyms : [],
        documentation: request.includeDocumentation ? documentation : null,
      }))
    return { errorCode: 0, errorMessage: '', resourceType, resourceName, configs }
  } catch (error) {
    const { code, detail } = toKafkaError(error, context.logger, { resourceType, resourceName })
    return { errorCode: code, errorMessage: detail ?? null, resourceType, resourceName, configs: [] }
  }
}

function entriesOf({ resourceType, resourceName }: Resource, context: RequestContext): ConfigEntry[] {
  if (resourceType === RESOURCE.topic) return topicEntriesOf(resourceName, context)
  if (resourceType === RESOURCE.broker) return brokerEntriesOf(resourceName, context)
  if (resourceType === RESOURCE.group) return groupEntriesOf(resourceName, context)
  if (resourceType !== RESOURCE.brokerLogger) throw unknownType(resourceType)
  ownBrokerId(resourceName, context)
  return loggerEntries(context)
}

function topicEntriesOf(name: string, context: RequestContext): ConfigEntry[] {
  checkTopicName(name)
  const topic = context.metadata.image.topics.get(name)
  if (topic === undefined) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}"`)
  }
  return topicEntries(
    context.config,
    context.config.topic(topic.configs),
    topic.partitions[0]?.replicas.length ?? 1,
  )
}

function brokerEntriesOf(name: string, context: RequestContext): ConfigEntry[] {
  const { brokerConfigs } = context.metadata.image
  const cluster = brokerConfigs.get('') ?? NONE
  if (name === '') return clusterEntries(cluster)
  const id = ownBrokerId(name, context)
  return brokerEntries(
    context.config,
    { cluster, broker: brokerConfigs.get(String(id)) ?? NONE },
    context.topics.defaultReplicationFactor,
  )
}

function groupEntriesOf(name: string, { config, metadata }: RequestContext): ConfigEntry[] {
  checkGroupName(name)
  return groupEntries(config, metadata.image.groupConfigs.get(name) ?? NONE)
}

export const describeConfigsFailed: ErrorResponse<typeof DescribeConfigs> = (request, error) => ({
  throttleTimeMs: 0,
  results: lazyMap(request.resources, ({ resourceType, resourceName }) => ({
    errorCode: error.code,
    errorMessage: error.text,
    resourceType,
    resourceName,
    configs: [],
  })),
})
