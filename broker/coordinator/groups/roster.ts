/**
 * The members of a classic group, and what they have agreed on: the leader, the protocol and the generation.
 *
 * Members are in the order in which they joined. They are found by member id, and static members also by instance id.
 * A member either waits for an answer (`joinTicket`, `syncTicket`) or has a running session timer.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { JoinMessage, JoinReply, MemberIdentity, Protocol, SyncReply, Ticket } from './messages.ts'
import { narrow, selectProtocol } from './protocol-selection.ts'
import type { StoredGroup } from './state-records.ts'

export interface Member {
  id: string
  readonly instanceId: string | null
  clientId: string
  clientHost: string
  sessionTimeoutMs: number
  rebalanceTimeoutMs: number
  /** Change them with `Roster.setProtocols`. */
  readonly protocols: readonly Protocol[]
  assignment: Buffer
  joinTicket: Ticket | undefined
  syncTicket: Ticket | undefined
  /** The member has never got an answer. It may not know its id yet, and cannot send heartbeats. */
  isNew: boolean
}

export const NO_ASSIGNMENT: Buffer = Buffer.alloc(0)

/** The heap of a member without its texts and bytes. Compare with `npm run bench -- state`. */
export const MEMBER_BYTES = 1_500

export function protocolBytes(protocols: readonly Protocol[]): number {
  return protocols.reduce((sum, { name, metadata }) => sum + name.length + metadata.length, 0)
}

/** Creates a member from its first join, with the id that the coordinator gave it. */
export function newMember(id: string, message: JoinMessage): Member {
  return {
    id,
    instanceId: message.instanceId,
    clientId: message.clientId,
    clientHost: message.clientHost,
    sessionTimeoutMs: message.sessionTimeoutMs,
    rebalanceTimeoutMs: message.rebalanceTimeoutMs,
    protocols: message.protocols,
    assignment: NO_ASSIGNMENT,
    joinTicket: message.ticket,
    syncTicket: undefined,
    isNew: true,
  }
}

export class Roster {
  generationId = 0
  /** The protocol type, such as "consumer"; null until a member has joined. */
  protocolType: string | null = null
  /** The protocol that this generation agreed on; null while there is none. */
  protocolName: string | null = null
  /**
   * The leader's member id. null if there are no members, or if the leader has left and no new one is elected yet.
   */
  leader: string | null = null
  readonly #byId = new Map<string, Member>()
  readonly #idByInstance = new Map<string, string>()
  #protocolBytes = 0
  /** Names of the protocols that every member supports. Undefined if they have to be found again. */
  #common: ReadonlySet<string> | undefined

  get size(): number {
    return this.#byId.size
  }

  /** An estimate of the members' memory. */
  get bytes(): number {
    let bytes = this.#protocolBytes
    for (const { id, clientId, assignment } of this.#byId.values())
      bytes += MEMBER_BYTES + id.length + clientId.length + assignment.length
    return bytes
  }

  get(memberId: string): Member | undefined {
    return this.#byId.get(memberId)
  }

  /** The static member that now has this instance id. */
  byInstance(instanceId: string | null): Member | undefined {
    if (instanceId === null) return undefined
    const id = this.#idByInstance.get(instanceId)
    return id === undefined ? undefined : this.#byId.get(id)
  }

  all(): Member[] {
    return [...this.#byId.values()]
  }

  add(member: Member): void {
    this.#byId.set(member.id, member)
    if (member.instanceId !== null) this.#idByInstance.set(member.instanceId, member.id)
    this.leader ??= member.id
    this.#protocolBytes += protocolBytes(member.protocols)
    this.#common &&= narrow(this.#common, member.protocols)
  }

  remove(member: Member): void {
    this.#byId.delete(member.id)
    if (member.instanceId !== null) this.#idByInstance.delete(member.instanceId)
    if (member.id === this.leader) this.leader = null
    this.#protocolBytes -= protocolBytes(member.protocols)
    this.#common = undefined
  }

  setProtocols(member: Member, protocols: readonly Protocol[]): void {
    const keepsNames =
      protocols.length === member.protocols.length &&
      protocols.every(({ name }, at) => name === member.protocols[at]!.name)
    if (!keepsNames) this.#common = undefined
    this.#protocolBytes += protocolBytes(protocols) - protocolBytes(member.protocols)
    Object.assign(member, { protocols })
  }

  /** Gives a static member the member id of its new process. */
  rename(member: Member, id: string): void {
    const leads = member.id === this.leader
    this.remove(member)
    member.id = id
    this.add(member)
    if (leads) this.leader = id
  }

  /** The longest rebalance timeout of all members; 0 without members. */
  maxRebalanceTimeoutMs(): number {
    return this.all().reduce((longest, member) => Math.max(longest, member.rebalanceTimeoutMs), 0)
  }

  /** The number of members that wait for an answer to their join. */
  get waitingCount(): number {
    let count = 0
    for (const { joinTicket } of this.#byId.values()) if (joinTicket !== undefined) count += 1
    return count
  }

  waitingToJoin(): Member[] {
    return this.all().filter((member) => member.joinTicket !== undefined)
  }

  /**
   * Returns the member that a request names, or the error that refuses the request. A static member must match both
   * its instance id and its member id, because another process with that instance id may have replaced it.
   */
  find({ memberId, instanceId }: MemberIdentity): Member | ErrorName {
    if (instanceId === null) return this.#byId.get(memberId) ?? 'UNKNOWN_MEMBER_ID'
    const member = this.byInstance(instanceId)
    if (member === undefined) return 'UNKNOWN_MEMBER_ID'
    return member.id === memberId ? member : 'FENCED_INSTANCE_ID'
  }

  /** Whether a client with these protocols can join: at least one protocol must be known to all members. */
  agreesWith(protocolType: string, protocols: readonly Protocol[]): boolean {
    if (protocolType === '' || protocols.length === 0) return false
    if (this.size === 0) return true
    return (
      protocolType === this.protocolType && protocols.some(({ name }) => this.#commonProtocols().has(name))
    )
  }

  #commonProtocols(): ReadonlySet<string> {
    if (this.#common === undefined)
      for (const { protocols } of this.#byId.values()) this.#common = narrow(this.#common, protocols)
    return this.#common ?? new Set()
  }

  /** The protocol that the members would select now. */
  preferredProtocol(): string {
    return selectProtocol(this.#byId.values(), this.#commonProtocols())
  }

  /** Keeps the leader if it has joined again, or elects the first member that has. Returns false if none has. */
  electLeader(): boolean {
    const joined = this.waitingToJoin()
    const leader = joined.find((member) => member.id === this.leader) ?? joined[0]
    if (leader === undefined) return false
    this.leader = leader.id
    return true
  }

  /** The reply to a join at the end of a rebalance. Only the leader gets the list of members. */
  joined(member: Member): JoinReply {
    return {
      error: 'NONE',
      generationId: this.generationId,
      protocolType: this.protocolType,
      protocolName: this.protocolName,
      leader: this.leader ?? '',
      skipAssignment: false,
      memberId: member.id,
      members: member.id === this.leader ? this.#described() : [],
    }
  }

  /**
   * The reply to a static member whose new process takes its place in a stable group. A leader must not assign
   * partitions again, because that would move them. From v9 on, `skipAssignment` tells it so (`canSkipAssignment`).
   * In earlier versions the reply names the member's previous id as the leader.
   */
  rejoined(member: Member, canSkipAssignment: boolean, leaderBefore: string | null): JoinReply {
    const reply = this.joined(member)
    if (canSkipAssignment) return { ...reply, skipAssignment: member.id === this.leader }
    return { ...reply, leader: leaderBefore ?? '', members: [] }
  }

  #described(): JoinReply['members'] {
    return this.all().map((member) => ({
      memberId: member.id,
      instanceId: member.instanceId,
      metadata: this.metadataOf(member),
    }))
  }

  /** The member's metadata for the agreed protocol, or for its first protocol while none is agreed on. */
  metadataOf({ protocols }: Member): Buffer {
    const agreed =
      this.protocolName === null ? protocols[0] : protocols.find(({ name }) => name === this.protocolName)
    return agreed?.metadata ?? NO_ASSIGNMENT
  }

  /** The reply to a SyncGroup request after the leader's assignment is stored. */
  synced(member: Member): SyncReply {
    const { protocolType, protocolName } = this
    return { error: 'NONE', protocolType, protocolName, assignment: member.assignment }
  }

  /** The group's record for the log. `stateSinceMs` is wall-clock time. */
  toStored(stateSinceMs: number, assignmentOf: (member: Member) => Buffer): StoredGroup {
    return {
      protocolType: this.protocolType ?? '',
      generation: this.generationId,
      protocol: this.protocolName,
      leader: this.leader,
      currentStateTimestamp: stateSinceMs,
      members: this.all().map((member) => ({
        memberId: member.id,
        groupInstanceId: member.instanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        rebalanceTimeout: member.rebalanceTimeoutMs,
        sessionTimeout: member.sessionTimeoutMs,
        subscription: this.metadataOf(member),
        assignment: assignmentOf(member),
      })),
    }
  }

  static fromStored(stored: StoredGroup): Roster {
    const roster = new Roster()
    roster.generationId = stored.generation
    roster.protocolType = stored.protocolType === '' ? null : stored.protocolType
    roster.protocolName = stored.protocol
    roster.leader = stored.leader
    for (const member of stored.members) {
      roster.add({
        id: member.memberId,
        instanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        sessionTimeoutMs: member.sessionTimeout,
        rebalanceTimeoutMs: member.rebalanceTimeout < 0 ? member.sessionTimeout : member.rebalanceTimeout,
        // Copies the bytes. A reference would keep the whole read buffer of the log in memory.
        protocols: [{ name: stored.protocol ?? '', metadata: Buffer.from(member.subscription) }],
        assignment: Buffer.from(member.assignment),
        joinTicket: undefined,
        syncTicket: undefined,
        isNew: false,
      })
    }
    return roster
  }
}

export function failedJoin(memberId: string, error: ErrorName): JoinReply {
  return {
    error,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  }
}

export function failedSync(error: ErrorName): SyncReply {
  return { error, protocolType: null, protocolName: null, assignment: NO_ASSIGNMENT }
}
