/** Lists and changes the quotas of users, clients and addresses. */
import { AlterClientQuotas } from '../../common/protocol/apis/alter-client-quotas.ts'
import { DescribeClientQuotas } from '../../common/protocol/apis/describe-client-quotas.ts'
import type { Cluster } from '../cluster.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'

export type QuotaEntityType = 'user' | 'client-id' | 'ip'

/** Who has a quota. The name null stands for the default of its type. `user` and `client-id` may come together. */
export type QuotaEntity = { readonly [Type in QuotaEntityType]?: string | null }

export const ANY_NAME = Symbol('any name')

export type QuotaFilter = { readonly [Type in QuotaEntityType]?: string | null | typeof ANY_NAME }

export interface Quota {
  readonly entity: QuotaEntity
  /** The limits, with keys such as `producer_byte_rate`. */
  readonly values: Readonly<Record<string, number>>
}

const MATCH_TYPES = { exact: 0, default: 1, any: 2 } as const

/** Returns the quotas whose entities have exactly the types of the filter. An empty filter selects all quotas. */
export function describeQuotas(
  cluster: Cluster,
  filter: QuotaFilter,
  options: AnyBrokerOptions = {},
): Promise<Quota[]> {
  const components = Object.entries(filter).map(([entityType, name]) =>
    typeof name === 'string'
      ? { entityType, matchType: MATCH_TYPES.exact, match: name }
      : { entityType, matchType: name === null ? MATCH_TYPES.default : MATCH_TYPES.any, match: null },
  )
  const request = { components, strict: components.length > 0 }
  return askAnyBroker(cluster, DescribeClientQuotas, request, options, (response) =>
    (checked(response).entries ?? []).map(({ entity, values }) => ({
      entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
      values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
    })),
  )
}

/** The value null removes a quota. The broker makes all changes or none. */
export async function alterQuotas(
  cluster: Cluster,
  entity: QuotaEntity,
  changes: Readonly<Record<string, number | null>>,
  options: AnyBrokerOptions & { readonly validateOnly?: boolean } = {},
): Promise<void> {
  const entry = {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: Object.entries(changes).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }
  const request = { entries: [entry], validateOnly: options.validateOnly ?? false }
  await askAnyBroker(cluster, AlterClientQuotas, request, options, ({ entries }) => entries.map(checked))
}
