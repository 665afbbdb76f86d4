/** Turns a user's entry in cluster.yaml into Kafka's ACLs, and ACLs into words. The functions are pure. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { OAUTH_PRINCIPAL } from '../../broker/security/acl-rule.ts'
import { CLUSTER_NAME, RESOURCE_CODES, type Acl, type ResourceType } from '../../common/protocol/acl-codes.ts'
import { streamsRights } from '../../common/security/streams-rights.ts'
import type { TeamSettings } from '../cluster-file/oauth.ts'
import type { UserSettings, UsersFile } from '../cluster-file/security.ts'
import { inLine } from '../../diagnosis/words.ts'
import { toConsumeAs, toDescribe, toWrite, workerGrants, type Grant } from '../plan/connect-rights.ts'

/** What each list of an entry allows. In Kafka, both `read` and `write` include `describe`. */
export const GRANTS = [
  { list: 'read', operation: 'read', type: 'Topic' },
  { list: 'write', operation: 'write', type: 'Topic' },
  { list: 'groups', operation: 'read', type: 'Group' },
  { list: 'transactions', operation: 'write', type: 'TransactionalId' },
  { list: 'create', operation: 'create', type: 'Topic' },
  { list: 'delete', operation: 'delete', type: 'Topic' },
  { list: 'alter', operation: 'alter', type: 'Topic' },
  { list: 'describeConfigs', operation: 'describeConfigs', type: 'Topic' },
  { list: 'alterConfigs', operation: 'alterConfigs', type: 'Topic' },
] as const

export const TEAM = 'Team:'

type List = (typeof GRANTS)[number]['list']

/** For mirrors, lag monitors and web pages. They show no record, and change nothing. */
export const TO_MONITOR: readonly Grant[] = [
  ['describe', 'Cluster', CLUSTER_NAME],
  ['describeConfigs', 'Cluster', CLUSTER_NAME],
  ['describe', 'Topic', '*'],
  ['describeConfigs', 'Topic', '*'],
  ['describe', 'Group', '*'],
  ['describe', 'TransactionalId', '*'],
]

export function entryOf({ users = {} }: Pick<UsersFile, 'users'>, name: string): UserSettings | undefined {
  return Object.hasOwn(users, name) ? users[name] : undefined
}

/** Fills in the group of a reader, because most consumers cannot work without one. */
export function withGroup(name: string, user: UserSettings): UserSettings {
  return user.groups === undefined && (user.read ?? []).length > 0 ? { ...user, groups: [name] } : user
}

/** Adds names to one list of an entry. */
export function withNames(user: UserSettings, list: List, names: readonly string[]): UserSettings {
  return names.length === 0 ? user : { ...user, [list]: [...new Set([...(user[list] ?? []), ...names])] }
}

export function isPrefix(pattern: string): boolean {
  return pattern.endsWith('*')
}

export function matches(pattern: string, name: string): boolean {
  return isPrefix(pattern) ? name.startsWith(pattern.slice(0, -1)) : pattern === name
}

export function wantedAcls(name: string, user: UserSettings): Acl[] {
  if (user.admin === true) {
    const types = Object.keys(RESOURCE_CODES) as ResourceType[]
    return aclsOf(
      name,
      types.map((type) => ['all', type, type === 'Cluster' ? CLUSTER_NAME : '*']),
    )
  }
  const lists = withGroup(name, user)
  return aclsOf(name, [
    ...GRANTS.flatMap(({ list, operation, type }) =>
      (lists[list] ?? []).map((pattern): Grant => [operation, type, pattern]),
    ),
    ...(user.streams ?? [])
      .flatMap(streamsRights)
      .map(({ operation, resourceType, resourceName, patternType }): Grant => [
        operation,
        resourceType,
        patternType === 'prefixed' ? `${resourceName}*` : resourceName,
      ]),
    // An application checks whether its inputs keep all rows of a table.
    ...(user.streams?.length ? (user.read ?? []).flatMap(toDescribe) : []),
    ...grantsForWorkers(user),
    ...(user.monitor ? TO_MONITOR : []),
  ])
}

/** Connectors create the topics that they write, and check what their topics keep. A sink's group is connect-NAME. */
function grantsForWorkers({ connect = [], read = [], write = [], groups = [] }: UserSettings): Grant[] {
  if (connect.length === 0) return []
  const ofSinks = groups.filter((group) => group.startsWith('connect-'))
  return [
    ...connect.flatMap(workerGrants),
    ...write.flatMap(toWrite),
    ...[...read, ...write].flatMap(toDescribe),
    ...ofSinks.flatMap(toConsumeAs),
  ]
}

/** A grant that is repeated gives one ACL. */
export function aclsOf(user: string, grants: readonly Grant[]): Acl[] {
  const distinct = new Map(grants.map((grant) => [grant.join(' '), grant]))
  return [...distinct.values()].map(([operation, resourceType, pattern]) => {
    const isPrefixed = pattern !== '*' && isPrefix(pattern)
    return {
      resourceType,
      resourceName: isPrefixed ? pattern.slice(0, -1) : pattern,
      patternType: isPrefixed ? 'prefixed' : 'literal',
      operation,
      principal: `User:${user}`,
      host: '*',
      permission: 'allow',
    }
  })
}

/** The cluster's ACLs by user. The user `*` stands for all users. */
export function aclsByUser({ acls }: Pick<MetadataImage, 'acls'>): Map<string, Acl[]> {
  const ofUsers = [...acls.values()]
    .flat()
    .filter(({ principal }) => ![TEAM, OAUTH_PRINCIPAL].some((type) => principal.startsWith(type)))
  return Map.groupBy(ofUsers, ({ principal }) => principal.replace(/^User:/, ''))
}

export function aclsByTeam({ acls }: Pick<MetadataImage, 'acls'>): Map<string, Acl[]> {
  const ofTeams = [...acls.values()].flat().filter(({ principal }) => principal.startsWith(TEAM))
  return Map.groupBy(ofTeams, ({ principal }) => principal.slice(TEAM.length))
}

/** Brokers do not know who has a certificate. This ACL tells them that no OAuth token may name the user. */
export function reservationOf(user: string): Acl {
  return {
    resourceType: 'Cluster',
    resourceName: CLUSTER_NAME,
    patternType: 'literal',
    operation: 'all',
    principal: OAUTH_PRINCIPAL + user,
    host: '*',
    permission: 'deny',
  }
}

export function wantedTeamAcls(name: string, team: TeamSettings): Acl[] {
  return wantedAcls(name, team).map((acl) => ({ ...acl, principal: TEAM + name }))
}

/** "write Topic:orders", "deny read Group:shop-* from 10.0.0.7". */
export function ruleText(acl: Acl): string {
  return inLine(`${acl.permission === 'deny' ? 'deny ' : ''}${acl.operation} ${scopeText(acl)}`)
}

/** The resources and hosts that an ACL covers. A * at the end marks a prefix, so a name that ends in * gets quotes. */
export function scopeText({ resourceType, resourceName, patternType, host }: Acl): string {
  const literal = /^"|.\*$/s.test(resourceName) ? JSON.stringify(resourceName) : resourceName
  const name = patternType === 'prefixed' ? `${resourceName}*` : literal
  return `${resourceType}:${name}${host === '*' ? '' : ` from ${host}`}`
}

export function rulesText(acls: readonly Acl[]): string {
  return acls.map(ruleText).join(', ')
}
