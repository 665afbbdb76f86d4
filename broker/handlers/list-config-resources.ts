/**
 * ListConfigResources: lists topics, brokers and their loggers, and groups that have their own settings (KIP-1142). v0 asks only for
 * client metrics, which do not exist here. In v1 a request without types means all types.
 */
import type { ListConfigResources } from '../../common/protocol/apis/list-config-resources.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { RESOURCE } from './support/config-resources.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { namesWithoutCanary } from '../../common/canary.ts'

const FIRST_VERSION_WITH_TYPES = 1
const TYPES: ReadonlySet<number> = new Set(Object.values(RESOURCE))

export const listConfigResources: Handler<typeof ListConfigResources> = (request, context) => {
  const asked =
    context.apiVersion < FIRST_VERSION_WITH_TYPES ? [RESOURCE.clientMetrics] : request.resourceTypes
  const unknown = asked.find((type) => !TYPES.has(type))
  if (unknown !== undefined) {
    throw new KafkaError('UNSUPPORTED_VERSION', `there is no resource type ${unknown}`)
  }
  const types = asked.length === 0 ? TYPES : new Set(asked)
  const { brokers, topics, groupConfigs } = context.metadata.image
  const named = (resourceType: number, names: Iterable<string | number>) =>
    types.has(resourceType) ? Array.from(names, (name) => ({ resourceName: String(name), resourceType })) : []
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    configResources: [
      ...named(RESOURCE.broker, brokers.keys()),
      ...named(RESOURCE.brokerLogger, brokers.keys()),
      ...named(RESOURCE.topic, namesWithoutCanary(topics)),
      ...named(RESOURCE.group, groupConfigs.keys()),
    ],
  }
}

export const listConfigResourcesFailed: ErrorResponse<typeof ListConfigResources> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  configResources: [],
})
