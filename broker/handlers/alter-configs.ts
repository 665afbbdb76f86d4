/**
 * AlterConfigs: replaces all settings of a topic, group or broker. Settings that the request does not name return to
 * their defaults, except for settings that prevent data loss (support/kept-settings.ts).
 */
import type { AlterConfigs } from '../../common/protocol/apis/alter-configs.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import { alterResources, RESOURCE, type ResourceChange } from './support/config-resources.ts'
import { failedResources } from './support/config-resources.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { keptBrokerKeys, keptTopicKeys } from './support/kept-settings.ts'
import type { Settings } from '../metadata/readable-values.ts'
import { isWithoutBackup } from '../bucket/left-out.ts'

type Resource = RequestOf<typeof AlterConfigs>['resources'][number]

export const alterConfigs: Handler<typeof AlterConfigs> = async (request, context) => ({
  throttleTimeMs: 0,
  responses: await alterResources(
    request.resources,
    (resource) => replacement(resource, context),
    request.validateOnly,
    context,
  ),
})

function keptKeys(
  { resourceType, resourceName }: Resource,
  current: Settings,
  context: RequestContext,
): readonly string[] {
  if (resourceType !== RESOURCE.broker) return keptTopicKeys(current)
  const cluster = context.metadata.image.brokerConfigs.get('') ?? new Map<string, string>()
  return keptBrokerKeys(context.config, current, resourceName === '' ? undefined : cluster)
}

function replacement(resource: Resource, context: RequestContext): ResourceChange {
  const { resourceType, resourceName, configs } = resource
  const { logger, clientId } = context
  let kept: string[] = []
  let startsBackup = false
  return {
    resourceType,
    resourceName,
    keys: configs.map(({ name }) => name),
    keyWithoutValue: configs.find(({ value }) => value === null)?.name,
    apply(current) {
      const next = new Map(configs.map(({ name, value }) => [name, value!]))
      kept = keptKeys(resource, current, context).filter((key) => current.has(key) && !next.has(key))
      for (const key of kept) next.set(key, current.get(key)!)
      startsBackup = !next.has('backup.enable') && isWithoutBackup({ configs: Object.fromEntries(current) })
      return next
    },
    onStored() {
      if (kept.length > 0)
        logger.warn(
          { resourceName, kept, clientId },
          'AlterConfigs left out settings that protect records, so they stay; to remove one, run kafka-configs --alter --delete-config',
        )
      if (startsBackup)
        logger.warn(
          { topic: resourceName, clientId },
          'AlterConfigs removed backup.enable=false, so the backup now includes the topic',
        )
    },
  }
}

export const alterConfigsFailed: ErrorResponse<typeof AlterConfigs> = (request, error) => ({
  throttleTimeMs: 0,
  responses: failedResources(request.resources, error),
})
