/**
 * DescribeClientQuotas: lists the quotas of all entities that match a filter (KIP-546). Each component of the filter
 * selects an entity type with a certain name, with the default, or with any value. `strict` excludes entities that
 * also have other types.
 */
import { QUOTA_ENTITY_TYPES, type QuotaEntity, type QuotaEntityType } from '../metadata/client-quotas.ts'
import type { DescribeClientQuotas } from '../../common/protocol/apis/describe-client-quotas.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'

type Component = RequestOf<typeof DescribeClientQuotas>['components'][number]

/** The protocol's codes for match types. */
const EXACT = 0
const DEFAULT = 1
const ANY = 2

export const describeClientQuotas: Handler<typeof DescribeClientQuotas> = (request, context) => {
  const wanted = filterOf(request.components)
  const found = [...context.metadata.image.clientQuotas.values()].filter(
    ({ entity }) => matches(entity, wanted) && !(request.strict && entity.size !== wanted.size),
  )
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    errorMessage: '',
    entries: found.map(({ entity, limits }) => ({
      entity: Array.from(entity, ([entityType, entityName]) => ({ entityType, entityName })),
      values: Array.from(limits, ([key, value]) => ({ key, value })),
    })),
  }
}

/** The required name for each type: null for the default, undefined for any value. */
type Filter = ReadonlyMap<QuotaEntityType, string | null | undefined>

function matches(entity: QuotaEntity, wanted: Filter): boolean {
  return [...wanted].every(
    ([type, name]) => entity.has(type) && (name === undefined || entity.get(type) === name),
  )
}

function filterOf(components: readonly Component[]): Filter {
  const wanted = new Map<QuotaEntityType, string | null | undefined>()
  for (const component of components) {
    const type = typeOf(component.entityType)
    if (wanted.has(type)) throw invalid(`the filter asks for ${type} more than once`)
    wanted.set(type, nameOf(component))
  }
  if (wanted.has('ip') && wanted.size > 1) {
    throw invalid(
      'addresses (ip) have quotas of their own: the filter cannot ask for user or client-id as well',
    )
  }
  return wanted
}

function typeOf(text: string): QuotaEntityType {
  if (text === '') throw invalid('the type of an entity is empty')
  const type = QUOTA_ENTITY_TYPES.find((known) => known === text)
  if (type !== undefined) return type
  throw new KafkaError(
    'UNSUPPORTED_VERSION',
    `there are no quotas of ${text}: it may be ${QUOTA_ENTITY_TYPES.join(', ')}`,
  )
}

function nameOf({ entityType, matchType, match }: Component): string | null | undefined {
  if (matchType === EXACT) {
    if (match !== null) return match
    throw invalid(`the filter asks for one ${entityType} without saying which`)
  }
  if (matchType !== DEFAULT && matchType !== ANY) {
    throw invalid(
      `${entityType}: there is no match type ${matchType}; 0 is by name, 1 the default, 2 anything`,
    )
  }
  if (match !== null)
    throw invalid(`${entityType}: match type ${matchType} does not allow the name "${match}"`)
  return matchType === DEFAULT ? null : undefined
}

function invalid(detail: string): KafkaError {
  return new KafkaError('INVALID_REQUEST', detail)
}

export const describeClientQuotasFailed: ErrorResponse<typeof DescribeClientQuotas> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  entries: null,
})
