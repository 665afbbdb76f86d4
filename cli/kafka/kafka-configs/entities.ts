/** Reads whose settings a command line of kafka-configs is about. */
import type { ConfigResource } from '../../../client/admin/configs.ts'
import { ANY_NAME, type QuotaEntity, type QuotaFilter } from '../../../client/admin/quotas.ts'
import { ToolError } from '../../failures.ts'
import { type ConfigOptions, ENTITY_TYPES } from './options.ts'

type EntityType = (typeof ENTITY_TYPES)[number]

export interface Entity {
  readonly type: EntityType
  /** '' stands for the defaults of the type, and undefined for all entities of the type. */
  readonly name: string | undefined
}

/** There are two only for the clients of a user. */
export type Entities = readonly [Entity, ...Entity[]]

/** The short options, in the order in which Kafka reads them. */
const SHORT = [
  ['topic', 'topics'],
  ['client', 'clients'],
  ['user', 'users'],
  ['broker', 'brokers'],
  ['broker-logger', 'broker-loggers'],
  ['ip', 'ips'],
  ['client-metrics', 'client-metrics'],
  ['group', 'groups'],
  ['client-defaults', 'clients'],
  ['user-defaults', 'users'],
  ['broker-defaults', 'brokers'],
  ['ip-defaults', 'ips'],
] as const

const WITH_DEFAULTS: readonly EntityType[] = ['users', 'clients', 'brokers', 'ips']
const QUOTA_TYPES: { readonly [Type in EntityType]?: keyof QuotaEntity } = {
  users: 'user',
  clients: 'client-id',
  ips: 'ip',
}
const RESOURCE_TYPES: { readonly [Type in EntityType]?: ConfigResource['type'] } = {
  topics: 'topic',
  brokers: 'broker',
  'broker-loggers': 'broker-logger',
  'client-metrics': 'client-metrics',
  groups: 'group',
}

/** Undefined for the entities that have quotas instead of settings. */
export function resourceTypeOf({ type }: Entity): ConfigResource['type'] | undefined {
  return RESOURCE_TYPES[type]
}

export function quotaFilterOf(entities: Entities): QuotaFilter {
  return Object.fromEntries(
    entities.map(({ type, name }) => [QUOTA_TYPES[type]!, name === '' ? null : (name ?? ANY_NAME)]),
  )
}

/** All of `entities` must have names. */
export function quotaEntityOf(entities: Entities): QuotaEntity {
  return quotaFilterOf(entities) as QuotaEntity
}

export function entitiesOf(given: ConfigOptions): Entities {
  const short = SHORT.filter(([option]) => given.has(option))
  const types = checkedTypes([...given.all('entity-type'), ...short.map(([, type]) => type)])
  const longNames = given.inOrder.filter(
    ([option]) => option === 'entity-name' || option === 'entity-default',
  )
  if (short.length > 0 && (longNames.length > 0 || given.has('entity-type')))
    throw new ToolError(
      '--entity-{type,name,default} should not be used in conjunction with specific entity flags',
    )
  const names = [...longNames.map(([, name]) => name), ...short.map(([option]) => given.required(option))]
  const [first, ...others] = types.map((type, index) => ({ type, name: names[index] }))
  const entities: Entities = [first!, ...others]
  checkName(entities[0], given.has('alter'))
  if (given.has('alter') && names.length !== types.length)
    throw new ToolError('An entity name must be specified for every entity type')
  if (names.length > types.length) throw new ToolError('More entity names specified than entity types')
  return entities
}

function checkedTypes(typed: readonly string[]): EntityType[] {
  const repeated = typed.filter((type, index) => typed.indexOf(type) < index)
  if (repeated.length > 0) throw new ToolError(`Duplicate entity type(s) specified: ${repeated.join()}`)
  const types = typed.map((text) => {
    const type = ENTITY_TYPES.find((one) => one === text)
    if (type !== undefined) return type
    throw new ToolError(
      `Invalid entity type ${text}, the entity type must be one of ${ENTITY_TYPES.join(', ')} with a --bootstrap-server or --bootstrap-controller argument`,
    )
  })
  if (types.length === 0) throw new ToolError('At least one entity type must be specified')
  if (types.length > 1 && types.toSorted().join() !== 'clients,users')
    throw new ToolError("Only 'users' and 'clients' entity types may be specified together")
  return types
}

function checkName({ type, name }: Entity, isChange: boolean): void {
  if (name && type.startsWith('broker') && !/^-?\d{1,10}$/.test(name))
    throw new ToolError(`The entity name for ${type} must be a valid integer broker id, but it is: ${name}`)
  if (WITH_DEFAULTS.includes(type)) {
    if (isChange && name === undefined)
      throw new ToolError(
        'An entity-name or default entity must be specified with --alter of users, clients, brokers or ips',
      )
  } else if (!isChange && name === '')
    throw new ToolError(`--entity-default must not be specified with --describe of ${type}`)
  else if (!name && (isChange || type === 'broker-loggers'))
    throw new ToolError(
      `An entity name must be specified with --${isChange ? 'alter' : 'describe'} of ${type}`,
    )
}

const LABELS = { user: 'user-principal', 'client-id': 'client-id', ip: 'ip' } as const

/** `user-principal 'alice', the default client-id`. With `--zookeeper`, Kafka had other words. */
export function quotaEntityText(entity: QuotaEntity, isOld: boolean): string {
  const parts = (['user', 'client-id', 'ip'] as const).filter((type) => entity[type] !== undefined)
  return parts
    .map((type) => {
      const label = isOld && type === 'ip' ? 'ips' : LABELS[type]
      return entity[type] === null ? `${isOld ? '' : 'the '}default ${label}` : `${label} '${entity[type]}'`
    })
    .join(', ')
}

/** How Kafka named a topic or a broker with `--zookeeper`. */
export function oldResourceText({ type, name }: ConfigResource): string {
  const label = type === 'broker' ? 'brokers' : type
  return name === '' ? `default ${label}` : `${label} '${name}'`
}
