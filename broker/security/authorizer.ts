/**
 * Gives each client its Access, by the ACLs in the image. Connections of one user without teams from one address share an Access. It
 * remembers its answers, so a repeated question costs one lookup in a map. A change of ACLs updates the rule for the
 * changed resources only, and drops all remembered answers.
 */
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { type Acl, blocksNobody, type Operation, type ResourceType } from '../../common/protocol/acl-codes.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { type Access, FULL_ACCESS, type Identity } from './access.ts'
import { AclRule, type Asker, bitOf, shortAddress } from './acl-rule.ts'

/** After this many, new connections stop sharing with older ones. */
const MAX_SHARED = 10_000
/** The memory for the answers of all clients together. Clients choose the names that they ask about. */
const MAX_REMEMBERED_BYTES = 32 * 1024 * 1024
/** About what an entry takes without its name, and what the empty maps of a client take. */
const ANSWER_BYTES = 64
const CLIENT_BYTES = 1024
const MAX_DENIED_CHARS = 300
const MAX_LOGGED_ACLS = 10

export interface Refusal {
  readonly user: string
  readonly clientHost: string
  readonly operation: Operation
  readonly type: ResourceType
  readonly name: string
}

export interface AuthorizerOptions {
  readonly config: Pick<Config, 'get'>
  readonly metadata: Pick<ClusterMetadata, 'subscribe'>
  /** Called each time that `Access.allows` says no. */
  readonly onRefusal: (refusal: Refusal) => void
  readonly logger?: Logger
}

/** Whether ACLs count on this broker. */
export function hasAuthorizer(config: Pick<Config, 'get'>): boolean {
  return Boolean(config.get('authorizer.class.name'))
}

/** Returns principals such as `User:alice`. */
export function superUsersOf(config: Pick<Config, 'get'>): ReadonlySet<string> {
  return new Set(
    config
      .get('super.users')
      .split(';')
      .map((principal) => principal.trim()),
  )
}

export class Authorizer {
  readonly #rule: AclRule
  readonly #onRefusal: AuthorizerOptions['onRefusal']
  readonly #memory = new AnswerMemory()
  readonly #shared = new Map<string, Access>()
  /** Undefined if ACLs do not count. */
  readonly #unsubscribe: (() => void) | undefined

  constructor({ config, metadata, onRefusal, logger }: AuthorizerOptions) {
    this.#onRefusal = onRefusal
    this.#rule = new AclRule({
      superUsers: superUsersOf(config),
      allowIfNoAcl: config.get('allow.everyone.if.no.acl.found'),
    })
    if (!hasAuthorizer(config)) return
    this.#unsubscribe = metadata.subscribe((image, delta, previous) => {
      const changed = image === previous ? image.acls.keys() : delta.acls
      if (changed === undefined) return
      const ineffective: Acl[] = []
      for (const key of changed) {
        this.#rule.removeResource(previous.acls.get(key) ?? [])
        for (const acl of image.acls.get(key) ?? []) {
          this.#rule.add(acl)
          if (blocksNobody(acl)) ineffective.push(acl)
        }
      }
      if (ineffective.length > 0)
        logger?.warn(
          { count: ineffective.length, acls: ineffective.slice(0, MAX_LOGGED_ACLS) },
          'these DENY ACLs block nobody, because host names and address ranges never match. Add one for each IP address with kafka-acls --deny-host',
        )
      this.#memory.outdate()
    })
  }

  accessOf({ user, teams, isBroker }: Identity, clientHost: string): Access {
    if (this.#unsubscribe === undefined || isBroker || this.#rule.isSuperUser(user)) return FULL_ACCESS
    const make = (): Access =>
      new AccessByAcls(
        { user, teams, host: shortAddress(clientHost) },
        this.#rule,
        this.#memory,
        this.#onRefusal,
      )
    if (teams?.length) return make()
    const key = `${clientHost} ${user}`
    let access = this.#shared.get(key)
    if (access === undefined) {
      if (this.#shared.size >= MAX_SHARED) this.#shared.clear()
      access = make()
      this.#shared.set(key, access)
    }
    return access
  }

  /** Whether an ACL names the user or one of the teams. True if ACLs do not count for the user. */
  knows(identity: Identity): boolean {
    return (
      this.#unsubscribe === undefined || this.#rule.isSuperUser(identity.user) || this.#rule.names(identity)
    )
  }

  /** Whether an ACL keeps OAuth tokens from naming the user. */
  isReserved(user: string): boolean {
    return this.#rule.isReserved(user)
  }

  close(): void {
    this.#unsubscribe?.()
  }
}

/** Counts what all clients remember, and makes them forget it. */
class AnswerMemory {
  /** Counts changes of ACLs. The tree's revision would not do: it goes back when a quorum is restored. */
  revision = 0
  readonly #holders = new Set<AccessByAcls>()
  #bytes = 0

  /** Must be called before `holder` stores an answer. */
  makeRoom(holder: AccessByAcls, name: string): void {
    if (this.#bytes + this.#holders.size * CLIENT_BYTES >= MAX_REMEMBERED_BYTES) this.#clear()
    this.#holders.add(holder)
    this.#bytes += ANSWER_BYTES + 2 * name.length
  }

  outdate(): void {
    this.revision += 1
    this.#clear()
  }

  #clear(): void {
    for (const holder of this.#holders) holder.forget()
    this.#holders.clear()
    this.#bytes = 0
  }
}

class AccessByAcls implements Access {
  lastDenied: Access['lastDenied']
  readonly #asker: Asker
  readonly #rule: AclRule
  readonly #memory: AnswerMemory
  readonly #onRefusal: AuthorizerOptions['onRefusal']
  /** The bits of the allowed operations, by the name of the resource. */
  #operations: Partial<Record<ResourceType, Map<string, number>>> = {}
  #onAny: Partial<Record<`${Operation} ${ResourceType}`, boolean>> = {}

  constructor(asker: Asker, rule: AclRule, memory: AnswerMemory, onRefusal: AuthorizerOptions['onRefusal']) {
    this.#asker = asker
    this.#rule = rule
    this.#memory = memory
    this.#onRefusal = onRefusal
  }

  get revision(): number {
    return this.#memory.revision
  }

  allows(operation: Operation, type: ResourceType, name: string): boolean {
    if (this.has(operation, type, name)) return true
    this.lastDenied = name.length > MAX_DENIED_CHARS ? undefined : { operation, type, name }
    this.#onRefusal({ user: this.#asker.user, clientHost: this.#asker.host, operation, type, name })
    return false
  }

  has(operation: Operation, type: ResourceType, name: string): boolean {
    return ((this.#operations[type]?.get(name) ?? this.#learn(type, name)) & bitOf(operation)) !== 0
  }

  allowsAny(operation: Operation, type: ResourceType): boolean {
    const key = `${operation} ${type}` as const
    if (this.#onAny[key] === undefined) this.#memory.makeRoom(this, key)
    return (this.#onAny[key] ??= this.#rule.allowsAny(this.#asker, operation, type))
  }

  forget(): void {
    this.#operations = {}
    this.#onAny = {}
  }

  #learn(type: ResourceType, name: string): number {
    const bits = this.#rule.operations(this.#asker, type, name)
    this.#memory.makeRoom(this, name)
    const ofType = (this.#operations[type] ??= new Map())
    ofType.set(name, bits)
    return bits
  }
}
