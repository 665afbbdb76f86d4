/**
 * AlterClientQuotas: sets and removes quotas of users, client ids, users with a client id, and IP addresses
 * (KIP-546). A name stands for one entity. null stands for every entity without a quota of its own. Each entry
 * succeeds or fails on its own.
 */
import { isIP } from 'node:net'
import { alterSettings, checkSettingsCount, settingsAt } from '../metadata/alter-settings.ts'
import type { Settings } from '../metadata/readable-values.ts'
import {
  QUOTA_ENTITY_TYPES,
  type QuotaEntity,
  type QuotaEntityType,
  quotaKey,
} from '../metadata/client-quotas.ts'
import { isScramMechanism } from '../../common/security/scram.ts'
import type { AlterClientQuotas } from '../../common/protocol/apis/alter-client-quotas.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { type Audit, changes } from './support/audit-summaries.ts'
import { repeatedNames, toKafkaError } from './support/each-partition.ts'
import { answerEach, groupEach } from './support/long-lists.ts'
import { quorumErrors } from './support/quorum-errors.ts'

type Entry = RequestOf<typeof AlterClientQuotas>['entries'][number]
type Operation = Entry['ops'][number]
/** Only the audit log gets `ops`; the protocol has no such field. */
type Answer = ResponseOf<typeof AlterClientQuotas>['entries'][number] & {
  readonly ops?: readonly Operation[]
}

/** The quotas that can be set. `whole`: the value must be a whole number. */
const CLIENT_QUOTAS: ReadonlyMap<string, { readonly whole: boolean }> = new Map([
  ['producer_byte_rate', { whole: true }],
  ['consumer_byte_rate', { whole: true }],
  ['request_percentage', { whole: false }],
  ['controller_mutation_rate', { whole: false }],
])
const ADDRESS_QUOTAS: ReadonlyMap<string, { readonly whole: boolean }> = new Map([
  ['connection_creation_rate', { whole: true }],
])
/** A value that is this close to a whole number counts as that number. */
const WHOLE_WITHIN = 1e-6
/** Each entry is a transaction of the quorum. */
const EFFORT_OF_ENTRY = 10

export const alterClientQuotas: Handler<typeof AlterClientQuotas> = async (request, context) => {
  const byEntity = await groupEach(request.entries, idOf, ({ entity }) => entity.length)
  const entries = await answerEach(
    context,
    byEntity.values(),
    (same) => alterEntry(same[0], same.length > 1, request.validateOnly, context),
    ([{ entity, ops }]) => EFFORT_OF_ENTRY + entity.length + ops.length,
  )
  return { throttleTimeMs: 0, entries }
}

function idOf({ entity }: Pick<Answer, 'entity'>): string {
  return JSON.stringify([...namesByType(entity)].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** If a type is named twice, the last name counts, as in Apache Kafka. */
function namesByType(entity: Answer['entity']): Map<string, string | null> {
  return new Map(entity.map(({ entityType, entityName }) => [entityType, entityName]))
}

async function alterEntry(
  { entity, ops }: Entry,
  repeated: boolean,
  validateOnly: boolean,
  context: RequestContext,
): Promise<Answer> {
  const names = namesByType(entity)
  const told = Array.from(names, ([entityType, entityName]) => ({ entityType, entityName }))
  try {
    if (repeated) throw invalid('the entity is named more than once in the request')
    checkSettingsCount(ops.length)
    const known = knownEntity(names)
    const allowed = known.has('ip') ? ADDRESS_QUOTAS : CLIENT_QUOTAS
    const change = (current: Settings): Settings => altered(current, ops, allowed)
    const key = quotaKey(known)
    if (validateOnly) change(settingsAt(context.metadata, key))
    else await quorumErrors(() => alterSettings(context.metadata, key, change))
    return { errorCode: 0, errorMessage: null, entity: told, ops }
  } catch (error) {
    const { code, detail } = toKafkaError(error, context.logger, { entity: told })
    return { errorCode: code, errorMessage: detail ?? null, entity: told, ops }
  }
}

function knownEntity(names: ReadonlyMap<string, string | null>): QuotaEntity {
  if (names.size === 0) throw invalid('the entity is empty: it needs a user, a client-id or an ip')
  const entity = new Map<QuotaEntityType, string | null>()
  for (const [type, name] of names) {
    const known = QUOTA_ENTITY_TYPES.find((candidate) => candidate === type)
    if (known === undefined) {
      throw invalid(`there are no quotas of ${type}: it may be ${QUOTA_ENTITY_TYPES.join(', ')}`)
    }
    if (name === '')
      throw invalid(`the name of the ${type} is empty; without a name it stands for the default`)
    entity.set(known, name)
  }
  const ip = entity.get('ip')
  if (ip !== undefined && entity.size > 1)
    throw invalid('an ip cannot be combined with a user or a client-id')
  if (typeof ip === 'string' && isIP(ip) === 0) throw invalid(`"${ip}" is not a valid IP address`)
  return entity
}

function altered(
  current: Settings,
  ops: readonly Operation[],
  allowed: ReadonlyMap<string, { readonly whole: boolean }>,
): Settings {
  const [repeated] = repeatedNames(ops.map(({ key }) => key))
  if (repeated !== undefined) throw invalid(`${repeated} is named more than once`)
  const next = new Map(current)
  for (const { key, value, remove } of ops) {
    if (!remove) next.set(key, String(checkedValue(key, value, allowed)))
    // A user's credentials are under the same key of the tree.
    else if (!isScramMechanism(key)) next.delete(key)
  }
  return next
}

function checkedValue(
  key: string,
  value: number,
  allowed: ReadonlyMap<string, { readonly whole: boolean }>,
): number {
  const rule = allowed.get(key)
  if (rule === undefined)
    throw invalid(`${key} cannot be limited here: it may be ${[...allowed.keys()].join(', ')}`)
  if (!(value > 0)) throw invalid(`${key}=${value}: must be more than 0`)
  if (!rule.whole) return value
  if (value > Number.MAX_SAFE_INTEGER) throw invalid(`${key}=${value}: is too large`)
  const whole = Math.round(value)
  if (Math.abs(value - whole) > WHOLE_WITHIN) throw invalid(`${key}=${value}: must be a whole number`)
  return whole
}

function invalid(detail: string): KafkaError {
  return new KafkaError('INVALID_REQUEST', detail)
}

export const alteredQuotas: Audit<typeof AlterClientQuotas> = ({ validateOnly }, { entries }) =>
  changes(validateOnly ? [] : entries, ({ entity, ops = [] }: Answer) => ({
    entity: Object.fromEntries(namesByType(entity)),
    quotas: Object.fromEntries(ops.map(({ key, value, remove }) => [key, remove ? null : value])),
  }))

export const alterClientQuotasFailed: ErrorResponse<typeof AlterClientQuotas> = (request, error) => ({
  throttleTimeMs: 0,
  entries: lazyMap(request.entries, ({ entity }) => ({
    errorCode: error.code,
    errorMessage: error.text,
    entity,
  })),
})
