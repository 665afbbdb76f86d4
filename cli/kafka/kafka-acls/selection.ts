/** Turns the command line of kafka-acls into resources and their entries. */
import {
  OPERATIONS_OF,
  type Acl,
  ACL_OPERATION_CODES,
  CLUSTER_NAME,
  type ResourceType,
} from '../../../common/protocol/acl-codes.ts'
import { UsageError } from '../../failures.ts'
import { principalsOf } from '../../principals.ts'
import { type AclOptions, OPTIONS } from './options.ts'

export interface Resource {
  readonly resourceType: ResourceType
  readonly resourceName: string
  readonly patternType: Acl['patternType'] | 'any' | 'match'
}

export type Entry = Pick<Acl, 'principal' | 'host' | 'operation' | 'permission'>
type Operations = readonly Entry['operation'][]

export interface Selection {
  readonly resource: Resource
  readonly entries: readonly Entry[]
}

const RESOURCE_OPTIONS = [
  ['topic', 'Topic'],
  ['group', 'Group'],
  ['transactional-id', 'TransactionalId'],
  ['delegation-token', 'DelegationToken'],
  ['user-principal', 'User'],
] as const

type Role = { readonly [Type in ResourceType]?: Operations }
const ROLES: readonly (readonly ['producer' | 'idempotent' | 'consumer', Role])[] = [
  ['producer', { Topic: ['write', 'describe', 'create'], TransactionalId: ['write', 'describe'] }],
  ['idempotent', { Cluster: ['idempotentWrite'] }],
  ['consumer', { Topic: ['read', 'describe'], Group: ['read'] }],
]

/** `describeConfigs` becomes `DESCRIBE_CONFIGS`. */
export function constantOf(word: string): string {
  return word.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase()
}

export function patternTypeOf(given: AclOptions): Resource['patternType'] {
  const typed = given.text('resource-pattern-type') ?? 'literal'
  const type = OPTIONS['resource-pattern-type'].choices.find((choice) => choice === typed.toLowerCase())
  if (type === undefined)
    throw new UsageError(
      `Cannot parse argument '${typed}' of option resource-pattern-type`,
      'It must be literal, prefixed, any or match.',
    )
  return type
}

export function resourcesOf(given: AclOptions): Resource[] {
  const patternType = patternTypeOf(given)
  const resources: Resource[] = RESOURCE_OPTIONS.flatMap(([option, resourceType]) => {
    const names = given.all(option).map((name) => (option === 'transactional-id' ? name : name.trim()))
    return [...new Set(names)].map((resourceName) => ({ resourceType, resourceName, patternType }))
  })
  if (given.has('idempotent') || (given.has('cluster') && patternType === 'literal'))
    resources.push({ resourceType: 'Cluster', resourceName: CLUSTER_NAME, patternType: 'literal' })
  return resources
}

/** For `--add` and `--remove`. A selection has no entries if no principal is given. */
export function selectionsOf(given: AclOptions): Selection[] {
  const resources = resourcesOf(given)
  if (resources.length === 0)
    throw new UsageError(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>',
    )
  const roles = ROLES.filter(([option]) => given.has(option))
  return resources.flatMap((resource) => {
    const type = resource.resourceType
    const operations =
      roles.length > 0 ? roles.flatMap(([, role]) => role[type] ?? []) : operationsOf(given, type)
    return operations.length === 0 ? [] : [{ resource, entries: entriesOf(given, [...new Set(operations)]) }]
  })
}

function operationsOf(given: AclOptions, type: ResourceType): Operations {
  if (!given.has('operation')) return ['all']
  const possible = [...OPERATIONS_OF[type], 'all'] as const
  return given.all('operation').map((typed) => {
    const isTyped = (word: string): boolean =>
      word.toLowerCase() === typed.trim().replaceAll('_', '').toLowerCase()
    const operation = possible.find(isTyped)
    if (operation !== undefined) return operation
    throw new UsageError(
      `ResourceType ${constantOf(type)} only supports operations [${possible.map(constantOf).join(', ')}]`,
      Object.keys(ACL_OPERATION_CODES).some(isTyped) ? undefined : `There is no operation "${typed}".`,
    )
  })
}

function entriesOf(given: AclOptions, operations: Operations): Entry[] {
  return (['allow', 'deny'] as const).flatMap((permission) => {
    const named = given.all(`${permission}-host`).map((host) => host.trim())
    const hosts = named.length > 0 ? [...new Set(named)] : ['*']
    return principalsOf(given, `${permission}-principal`).flatMap((principal) =>
      hosts.flatMap((host) => operations.map((operation) => ({ principal, host, operation, permission }))),
    )
  })
}
