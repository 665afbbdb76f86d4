/**
 * The rule by which ACLs decide, as in Kafka's StandardAuthorizer:
 *
 * 1. A super user may do everything.
 * 2. An ACL applies if it covers the resource (by its name, a prefix, or `*`), the user or one of the user's teams, and the user's address.
 * 3. If such an ACL denies the operation, the answer is no.
 * 4. If such an ACL allows the operation, or an operation that implies it, the answer is yes.
 * 5. Otherwise the answer is no. With `allow.everyone.if.no.acl.found` it is yes, if no ACL covers the resource.
 */
import { isIPv6, SocketAddress } from 'node:net'

import {
  type Acl,
  type AclResource,
  type Operation,
  OPERATION_CODES,
  RESOURCE_CODES,
  type ResourceType,
} from '../../common/protocol/acl-codes.ts'

/** A deny on the cluster for the principal `OAuth:NAME` keeps OAuth tokens from naming that user. */
export const OAUTH_PRINCIPAL = 'OAuth:'

export interface Asker {
  /** The name without `User:`. */
  readonly user: string
  /** The names without `Team:`. */
  readonly teams?: readonly string[] | undefined
  /** `operations` and `allowsAny` need it as `shortAddress` returns it. */
  readonly host: string
}

export interface Question extends Asker {
  readonly operation: Operation
  readonly type: ResourceType
  readonly name: string
}

export interface RuleOptions {
  /** Principals such as `User:alice`. */
  readonly superUsers?: ReadonlySet<string>
  readonly allowIfNoAcl?: boolean
}

export interface Decision {
  readonly allowed: boolean
  readonly reason: 'super user' | 'acl' | 'no acl on the resource' | 'no acl allows it'
  /** The ACL that has decided. */
  readonly acl?: Acl
}

/** Answers one question. For many questions, keep an AclRule. */
export function decide(acls: Iterable<Acl>, question: Question, options: RuleOptions = {}): Decision {
  const rule = new AclRule(options)
  for (const acl of acls) rule.add(acl)
  return rule.decide(question)
}

export const bitOf = (operation: Operation): number => 1 << OPERATION_CODES[operation]

const ALL_OPERATIONS = -1

/** An allow of the key also allows the value. A deny implies nothing. */
const IMPLIED: Partial<Record<Operation, Operation>> = {
  read: 'describe',
  write: 'describe',
  delete: 'describe',
  alter: 'describe',
  alterConfigs: 'describeConfigs',
}

/** The rule with a changing set of ACLs. The cost of a question does not grow with the ACLs of other resources. */
export class AclRule {
  readonly #options: RuleOptions
  /** By resource type and principal. The type alone has the ACLs of all principals, if step 5 needs them. */
  readonly #indexes = new Map<string, ByResource>()

  constructor(options: RuleOptions) {
    this.#options = options
  }

  add(given: Acl): void {
    const host = shortAddress(given.host)
    const acl = host === given.host ? given : { ...given, host }
    for (const key of this.#indexKeysOf(acl)) {
      const index = this.#indexes.get(key) ?? new ByResource()
      this.#indexes.set(key, index)
      index.add(acl)
    }
  }

  /** `acls` must be all ACLs of one resource. */
  removeResource(acls: readonly Acl[]): void {
    for (const acl of acls) {
      for (const key of this.#indexKeysOf(acl)) {
        const index = this.#indexes.get(key)
        index?.remove(acl)
        if (index?.isEmpty) this.#indexes.delete(key)
      }
    }
  }

  isSuperUser(user: string): boolean {
    return this.#options.superUsers?.has(`User:${user}`) === true
  }

  /** Whether an ACL names the user or one of the teams. `User:*` does not count. */
  names({ user, teams = [] }: Omit<Asker, 'host'>): boolean {
    const principals = [...(user === '*' ? [] : [`User:${user}`]), ...teams.map((team) => `Team:${team}`)]
    return Object.keys(RESOURCE_CODES).some((type) =>
      principals.some((principal) => this.#indexes.has(`${type} ${principal}`)),
    )
  }

  isReserved(user: string): boolean {
    const index = this.#indexes.get(`Cluster ${OAUTH_PRINCIPAL}${user}`)
    return index?.some(({ permission }) => permission === 'deny') === true
  }

  decide({ operation, type, name, user, teams, host }: Question): Decision {
    const asker = { user, teams, host: shortAddress(host) }
    if (this.isSuperUser(asker.user)) return { allowed: true, reason: 'super user' }
    const allowed = (this.operations(asker, type, name) & bitOf(operation)) !== 0
    const acl = this.#applying(asker, type, name).find(
      (found) => (found.permission === 'allow') === allowed && (bitsOf(found) & bitOf(operation)) !== 0,
    )
    if (acl !== undefined) return { allowed, reason: 'acl', acl }
    return { allowed, reason: allowed ? 'no acl on the resource' : 'no acl allows it' }
  }

  /** Steps 2 to 5 for all operations at once. The result has `bitOf` each allowed operation. */
  operations(asker: Asker, type: ResourceType, name: string): number {
    if (this.#options.allowIfNoAcl && !this.#indexes.get(type)?.covering(name).length) return ALL_OPERATIONS
    const bits = { allow: 0, deny: 0 }
    for (const acl of this.#applying(asker, type, name)) bits[acl.permission] |= bitsOf(acl)
    return bits.allow & ~bits.deny
  }

  /** Whether some ACL allows the operation, and no deny covers all resources of that ACL (KIP-679). */
  allowsAny(asker: Asker, operation: Operation, type: ResourceType): boolean {
    // Apache Kafka first asks about a resource with this name. That lets step 5 count.
    if ((this.operations(asker, type, 'hardcode') & bitOf(operation)) !== 0) return true
    const says = (acl: Acl, permission: Acl['permission']): boolean =>
      acl.permission === permission && (acl.operation === operation || acl.operation === 'all')
    const isOverruled = (allow: Acl): boolean =>
      this.#applying(asker, type, allow.resourceName).some((acl) => says(acl, 'deny') && includes(acl, allow))
    return this.#indexesOf(asker, type).some((index) =>
      index.some((acl) => says(acl, 'allow') && isFor(acl, asker.host) && !isOverruled(acl)),
    )
  }

  #applying(asker: Asker, type: ResourceType, name: string): Acl[] {
    const applying: Acl[] = []
    for (const index of this.#indexesOf(asker, type)) {
      for (const acls of index.covering(name)) {
        for (const acl of acls) if (isFor(acl, asker.host)) applying.push(acl)
      }
    }
    return applying
  }

  #indexesOf({ user, teams = [] }: Asker, type: ResourceType): ByResource[] {
    return [`User:${user}`, 'User:*', ...teams.map((team) => `Team:${team}`)]
      .map((principal) => this.#indexes.get(`${type} ${principal}`))
      .filter((index) => index !== undefined)
  }

  #indexKeysOf({ resourceType, principal }: Acl): string[] {
    const key = `${resourceType} ${principal}`
    return this.#options.allowIfNoAcl ? [key, resourceType] : [key]
  }
}

/** ACLs of one resource type, by the names and prefixes that they cover. */
class ByResource {
  readonly #acls = { literal: new Map<string, Acl[]>(), prefixed: new Map<string, Acl[]>() }
  /** The lengths that prefixes have, or once had. */
  readonly #lengths: number[] = []

  get isEmpty(): boolean {
    return this.#acls.literal.size + this.#acls.prefixed.size === 0
  }

  add(acl: Acl): void {
    const { patternType, resourceName: name } = acl
    const others = this.#acls[patternType].get(name)
    if (others === undefined) this.#acls[patternType].set(name, [acl])
    else others.push(acl)
    if (patternType === 'prefixed' && !this.#lengths.includes(name.length)) this.#lengths.push(name.length)
  }

  remove({ patternType, resourceName }: AclResource): void {
    this.#acls[patternType].delete(resourceName)
  }

  /** Returns the ACLs of each pattern that covers the name. */
  covering(name: string): (readonly Acl[])[] {
    const { literal, prefixed } = this.#acls
    const ofPrefixes = this.#lengths.map((length) =>
      length <= name.length ? prefixed.get(name.slice(0, length)) : undefined,
    )
    return [literal.get(name), ...ofPrefixes, literal.get('*')].filter((acls) => acls !== undefined)
  }

  some(isWanted: (acl: Acl) => boolean): boolean {
    return Object.values(this.#acls).some((byName) => byName.values().some((acls) => acls.some(isWanted)))
  }
}

/** The operations that an ACL allows or denies. */
function bitsOf({ operation, permission }: Acl): number {
  if (operation === 'all') return ALL_OPERATIONS
  const implied = permission === 'allow' ? IMPLIED[operation] : undefined
  return bitOf(operation) | bitOf(implied ?? operation)
}

/** Whether `outer` covers all resources of `inner`. It must cover the name of `inner`. */
function includes(outer: AclResource, inner: AclResource): boolean {
  if (isWildcard(outer)) return true
  return !isWildcard(inner) && (outer.patternType === 'prefixed' || inner.patternType === 'literal')
}

function isWildcard({ patternType, resourceName }: AclResource): boolean {
  return patternType === 'literal' && resourceName === '*'
}

function isFor({ host }: Acl, clientHost: string): boolean {
  return host === '*' || host === clientHost
}

/** Java writes `0:0:0:0:0:0:0:1` where Node writes `::1`. This also drops a zone, and unwraps an IPv4 address. */
export function shortAddress(host: string): string {
  if (!host.includes(':') || !isIPv6(host)) return host
  const { address } = new SocketAddress({ address: host.replace(/%.*/, ''), family: 'ipv6' })
  return address.replace(/^::ffff:(?=\d+\.)/, '')
}
