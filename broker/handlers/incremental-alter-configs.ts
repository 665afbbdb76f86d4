/**
 * IncrementalAlterConfigs: sets and removes single settings of topics, groups and brokers, and adds or removes
 * elements of lists (KIP-339).
 */
import { formatValue, type KeyRow } from '../config/key-row.ts'
import type { Settings } from '../metadata/readable-values.ts'
import type { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import { alterResources, type ResourceChange } from './support/config-resources.ts'
import { failedResources } from './support/config-resources.ts'
import type { ErrorResponse, Handler } from './context.ts'

type Resource = RequestOf<typeof IncrementalAlterConfigs>['resources'][number]
type Operation = Resource['configs'][number]

/** The protocol's codes for operations. */
const SET = 0
const DELETE = 1
const APPEND = 2
const SUBTRACT = 3

export const incrementalAlterConfigs: Handler<typeof IncrementalAlterConfigs> = async (request, context) => ({
  throttleTimeMs: 0,
  responses: await alterResources(request.resources, increment, request.validateOnly, context),
})

function increment({ resourceType, resourceName, configs }: Resource): ResourceChange {
  return {
    resourceType,
    resourceName,
    isIncremental: true,
    keys: configs.map(({ name }) => name),
    keyWithoutValue: configs.find(
      ({ configOperation, value }) => value === null && configOperation !== DELETE,
    )?.name,
    apply: (current, rowOf) => {
      const next = new Map(current)
      for (const operation of configs) {
        const text = valueAfter(operation, current, rowOf(operation.name))
        if (text === undefined) next.delete(operation.name)
        else next.set(operation.name, text)
      }
      return next
    },
  }
}

/** The new value of the setting; undefined if it is removed. */
function valueAfter(
  { name, configOperation, value }: Operation,
  current: Settings,
  row: KeyRow | undefined,
): string | undefined {
  if (configOperation === DELETE || value === null) return undefined
  if (configOperation === SET) return value
  if (configOperation !== APPEND && configOperation !== SUBTRACT) {
    throw new KafkaError(
      'INVALID_REQUEST',
      `${name}: there is no operation ${configOperation}; 0 sets, 1 deletes, 2 appends, 3 subtracts`,
    )
  }
  if (row?.type !== 'list') {
    throw new KafkaError(
      'INVALID_CONFIG',
      `${name} is not a list, so values cannot be appended or subtracted`,
    )
  }
  const before = elements(current.get(name) ?? formatValue(row.default, row.type) ?? '')
  const given = new Set(elements(value))
  const after =
    configOperation === APPEND
      ? [...new Set([...before, ...given])]
      : before.filter((element) => !given.has(element))
  return after.join(',')
}

function elements(text: string): string[] {
  return text
    .split(',')
    .map((element) => element.trim())
    .filter((element) => element !== '')
}

export const incrementalAlterConfigsFailed: ErrorResponse<typeof IncrementalAlterConfigs> = (
  request,
  error,
) => ({
  throttleTimeMs: 0,
  responses: failedResources(request.resources, error),
})
