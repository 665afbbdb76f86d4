/**
 * AlterConfigs: replaces all settings of a topic, group or broker. Settings that the request does not name return to
 * their defaults.
 */
import type { AlterConfigs } from '../protocol/apis/alter-configs.ts'
import type { RequestOf } from '../protocol/schema.ts'
import { alterResources, type ResourceChange } from './support/config-resources.ts'
import { failedResources } from './support/config-resources.ts'
import type { ErrorResponse, Handler } from './context.ts'

type Resource = RequestOf<typeof AlterConfigs>['resources'][number]

export const alterConfigs: Handler<typeof AlterConfigs> = async (request, context) => ({
  throttleTimeMs: 0,
  responses: await alterResources(request.resources.map(replacement), request.validateOnly, context),
})

function replacement({ resourceType, resourceName, configs }: Resource): ResourceChange {
  return {
    resourceType,
    resourceName,
    keys: configs.map(({ name }) => name),
    keyWithoutValue: configs.find(({ value }) => value === null)?.name,
    apply: () => new Map(configs.map(({ name, value }) => [name, value!])),
  }
}

export const alterConfigsFailed: ErrorResponse<typeof AlterConfigs> = (request, error) => ({
  throttleTimeMs: 0,
  responses: failedResources(request.resources, error),
})
