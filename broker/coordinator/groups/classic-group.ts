/**
 * The state machine of a classic group: messages and time in, actions out, no I/O.
 *
 *            first join                    all joined, or time is up
 *   Empty ───────────────> PreparingRebalance ───────────────────────> CompletingRebalance
 *     ^                     │      ^       ^                              │           │
 *     │   nobody is left    │      │       └── join, leave, expiry ───────┘           │ the leader's assignment
 *     └─────────────────────┘      │                                                  v is stored
 *                                  └────── join, leave, expiry, new metadata ─────  Stable
 *
 * A group becomes Dead from any state when another broker coordinates it. A generation is one agreement on members
 * and assignment. It begins when PreparingRebalance ends. Rules: KIP-345 (static members), KIP-394 (member ids
 * first), KIP-134 (initial delay), KIP-559 (protocol in answers), KIP-814 (static leaders skip the assignment).
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import { failedHeartbeat } from './consumer/heartbeats.ts'
import {
  changesTheGroup,
  type GroupSettings,
  type GroupState,
  type GroupView,
  memberOfGeneration,
  memberToCommit,
  memberToSync,
  refuseJoin,
} from './request-checks.ts'
import type {
  Action,
  CommitMessage,
  HeartbeatMessage,
  JoinMessage,
  LeaveMessage,
  MemberIdentity,
  Message,
  SyncMessage,
} from './messages.ts'
import type { GroupMachine, RetentionStart, Subscriptions } from './group-machine.ts'
import { MemberSessions, SYNC_TIMER } from './member-sessions.ts'
import { classicRetentionStart } from './offset-expiry.ts'
import { Outbox } from './outbox.ts'
import { type ClassicDescription, describeClassic } from './description.ts'
import { failedJoin, failedSync, type Member, NO_ASSIGNMENT, Roster } from './roster.ts'
import type { GroupStateRecord, StoredGroup } from './state-records.ts'
import { isAssignmentOutdated, subscriptionsOf } from './subscriptions.ts'

const REBALANCE_TIMER = 'rebalance'

export class ClassicGroup implements GroupMachine {
  readonly kind = 'Classic'
  readonly id: string
  readonly #settings: GroupSettings
  #state: GroupState = 'Empty'
  /** Wall clock; undefined if the log does not have the time. */
  #stateSinceMs: number | undefined
  readonly #roster: Roster
  readonly #sessions: MemberSessions
  /**
   * Set during the first rebalance of an empty group. `remainingMs` is how much longer the rebalance may be extended.
   * `grew` says whether members have joined since the last extension, which is the reason for another one.
   */
  #initial: { remainingMs: number; grew: boolean } | undefined
  /** The generation whose assignment is being stored. */
  #storingGeneration = -1
  #nowMs = 0
  readonly #out: Outbox

  constructor(id: string, settings: GroupSettings, roster = new Roster(), out = new Outbox()) {
    this.id = id
    this.#out = out
    this.#settings = settings
    this.#roster = roster
    this.#sessions = new MemberSessions(roster, out)
    if (roster.size > 0) this.#state = 'Stable'
  }

  /** Restores a group from the log under a new coordinator. Members and generation stay. */
  static restore(id: string, settings: GroupSettings, stored: StoredGroup, out = new Outbox()): ClassicGroup {
    const group = new ClassicGroup(id, settings, Roster.fromStored(stored), out)
    if (stored.currentStateTimestamp >= 0) group.#stateSinceMs = stored.currentStateTimestamp
    return group
  }

  get roster(): Roster {
    return this.#roster
  }

  get state(): GroupState {
    return this.#state
  }

  get #view(): GroupView {
    return { state: this.#state, roster: this.#roster, settings: this.#settings }
  }

  /** The generation id. */
  get epoch(): number {
    return this.#roster.generationId
  }

  get protocolType(): string | null {
    return this.#roster.protocolType
  }

  get memberCount(): number {
    return this.#roster.size
  }

  get memberBytes(): number {
    return this.#roster.bytes + this.#sessions.promisedBytes
  }

  /**
   * Whether no state would be lost if the group were removed from memory. It has never had a generation, and no
   * member is about to join.
   */
  get isBlank(): boolean {
    return (
      this.#state === 'Empty' &&
      this.#roster.generationId === 0 &&
      this.#sessions.promisedCount === 0 &&
      !this.#out.hasStores
    )
  }

  /** The whole state of a group that has no members and waits for nothing. Undefined for any other group. */
  get atRest(): readonly GroupStateRecord[] | undefined {
    const rests = this.#state === 'Empty' && this.#sessions.promisedCount === 0 && this.#out.isSettled
    return rests
      ? [{ kind: 'classic', value: this.#roster.toStored(this.#stateSinceMs ?? -1, () => NO_ASSIGNMENT) }]
      : undefined
  }

  get retentionStart(): RetentionStart {
    return classicRetentionStart(this.#state, this.#stateSinceMs, this.#roster.protocolType)
  }

  /** Describes the group for admin tools. */
  describe(): ClassicDescription {
    return describeClassic(this.#state, this.#roster)
  }

  subscriptions(): Subscriptions {
    return subscriptionsOf(this.#roster)
  }

  /** Whether the group now has the entity that this record describes. */
  has({ kind }: GroupStateRecord): boolean {
    return kind === 'classic'
  }

  tombstones(): readonly GroupStateRecord[] {
    return [{ kind: 'classic', value: null }]
  }

  /** Processes one message at `nowMs` (wall clock). Returns the actions to carry out, in order. */
  step(message: Message, nowMs: number): readonly Action[] {
    this.#nowMs = nowMs
    this.#receive(message)
    return this.#out.take()
  }

  #receive(message: Message): void {
    switch (message.kind) {
      case 'join':
        return this.#join(message)
      case 'sync':
        return this.#sync(message)
      case 'heartbeat':
        return this.#out.reply(message.ticket, { error: this.#heartbeat(message) })
      case 'leave':
        return this.#leave(message)
      case 'commit':
        return this.#out.reply(message.ticket, { error: this.#commit(message) })
      case 'consumer-heartbeat':
        return this.#out.reply(
          message.ticket,
          failedHeartbeat('GROUP_ID_NOT_FOUND', `Group ${this.id} is not a consumer group.`),
        )
      case 'timer':
        return this.#expire(message.timer)
      case 'stored':
        return this.#out.finishStore(message.store, message.error)
      case 'topics-changed':
      case 'regexes-resolved':
        return
      case 'resume':
        return this.#resume(message.rebalances === true)
      case 'unload':
        return this.#unload()
    }
  }

  #store(assignmentOf: (member: Member) => Buffer, done: (error: ErrorName) => void = () => {}): void {
    const value = this.#roster.toStored(this.#stateSinceMs ?? this.#nowMs, assignmentOf)
    this.#out.store([{ kind: 'classic', value }], done)
  }

  #enter(state: GroupState): void {
    this.#state = state
    this.#stateSinceMs = this.#nowMs
  }

  // Joining

  #join(message: JoinMessage): void {
    const refusal = refuseJoin(this.#view, message)
    if (refusal !== undefined) this.#refuse(message, refusal)
    else if (message.memberId === '') this.#joinWithoutId(message)
    else this.#joinWithId(message)
  }

  #refuse(message: JoinMessage, error: ErrorName): void {
    this.#out.reply(
      message.ticket,
      failedJoin(error === 'GROUP_MAX_SIZE_REACHED' ? '' : message.memberId, error),
    )
    const member = this.#roster.get(message.memberId)
    if (error !== 'GROUP_MAX_SIZE_REACHED' || member === undefined) return
    this.#sessions.remove(member)
    this.#rebalanceOrComplete()
  }

  #joinWithoutId(message: JoinMessage): void {
    const { instanceId, clientId } = message
    const id = `${instanceId ?? clientId}-${this.#settings.newUuid()}`
    const predecessor = this.#roster.byInstance(instanceId)
    if (predecessor !== undefined) return this.#replaceStatic(predecessor, id, message)
    if (instanceId !== null || !message.needsMemberIdFirst) return this.#admit(id, message)
    this.#sessions.promise(id, message)
  }

  #joinWithId(message: JoinMessage): void {
    if (message.instanceId === null && this.#sessions.endPromise(message.memberId)) {
      return this.#admit(message.memberId, message)
    }
    const member = this.#roster.find(message)
    if (typeof member === 'string') return this.#refuse(message, member)
    if (!changesTheGroup(this.#view, member, message)) {
      this.#sessions.touch(member)
      return this.#out.reply(message.ticket, this.#roster.joined(member))
    }
    this.#sessions.update(member, message)
    this.#rebalanceOrComplete()
  }

  #admit(id: string, message: JoinMessage): void {
    if (this.#initial !== undefined) this.#initial.grew = true
    if (this.#roster.size === 0) this.#roster.protocolType = message.protocolType
    this.#sessions.admit(id, message)
    this.#rebalanceOrComplete()
  }

  /**
   * Puts a new process in the place of a static member. In a stable group the other members do not notice, unless the
   * new process changes the group's protocol, or its topics no longer fit the assignment.
   */
  #replaceStatic(member: Member, id: string, message: JoinMessage): void {
    const before = { ...member }
    const leaderBefore = this.#roster.leader
    this.#sessions.dismiss(member, 'FENCED_INSTANCE_ID')
    this.#sessions.rename(member, id)
    this.#sessions.update(member, message)
    this.#sessions.touch(member)
    if (
      this.#state === 'Stable' &&
      this.#roster.preferredProtocol() === this.#roster.protocolName &&
      !isAssignmentOutdated(this.#roster, member, this.#settings.partitionCountOf)
    ) {
      this.#store(
        (each) => each.assignment,
        (error) => this.#finishReplacement(member, before, leaderBefore, message, error),
      )
    } else {
      this.#rebalanceOrComplete()
    }
  }

  #finishReplacement(
    member: Member,
    before: Member,
    leaderBefore: string | null,
    message: JoinMessage,
    error: ErrorName,
  ): void {
    // If another rebalance has begun meanwhile, this join is part of it.
    if (this.#state !== 'Stable' || member.joinTicket !== message.ticket) return
    member.joinTicket = undefined
    if (error !== 'NONE') {
      this.#sessions.rename(member, before.id)
      this.#roster.setProtocols(member, before.protocols)
      Object.assign(member, before, { joinTicket: undefined, syncTicket: undefined })
      this.#out.reply(message.ticket, failedJoin('', error))
    } else {
      member.isNew = false
      this.#out.reply(message.ticket, this.#roster.rejoined(member, message.canSkipAssignment, leaderBefore))
    }
    this.#sessions.touch(member)
  }

  // Rebalancing

  #rebalanceOrComplete(): void {
    if (this.#state === 'PreparingRebalance') this.#completeIfAllJoined()
    else this.#prepareRebalance()
  }

  #prepareRebalance(): void {
    if (this.#state === 'CompletingRebalance') this.#sessions.failSyncs('REBALANCE_IN_PROGRESS')
    this.#out.cancelTimer(SYNC_TIMER)
    const wasEmpty = this.#state === 'Empty'
    this.#enter('PreparingRebalance')
    const timeoutMs = this.#roster.maxRebalanceTimeoutMs()
    if (wasEmpty) {
      const delayMs = this.#settings.initialRebalanceDelayMs
      this.#initial = { remainingMs: Math.max(timeoutMs - delayMs, 0), grew: false }
      this.#out.setTimer(REBALANCE_TIMER, delayMs)
    } else if (!this.#completeIfAllJoined()) {
      this.#out.setTimer(REBALANCE_TIMER, timeoutMs)
    }
  }

  /**
   * The first rebalance of an empty group always waits for its full delay, because more members are likely to join.
   */
  #completeIfAllJoined(): boolean {
    if (this.#state !== 'PreparingRebalance') return false
    const missing = this.#roster.size - this.#roster.waitingCount + this.#sessions.promisedCount
    if (this.#initial !== undefined || missing > 0) return false
    this.#completeJoin()
    return true
  }

  #rebalanceTimeIsUp(): void {
    if (this.#state !== 'PreparingRebalance') return
    const initial = this.#initial
    if (initial === undefined || !initial.grew || initial.remainingMs === 0) return this.#completeJoin()
    const delayMs = Math.min(this.#settings.initialRebalanceDelayMs, initial.remainingMs)
    this.#initial = { remainingMs: initial.remainingMs - delayMs, grew: false }
    this.#out.setTimer(REBALANCE_TIMER, delayMs)
  }

  /**
   * Ends PreparingRebalance. Members that have not joined are removed. Static members stay until their session ends.
   */
  #completeJoin(): void {
    this.#out.cancelTimer(REBALANCE_TIMER)
    for (const member of this.#roster.all()) {
      if (member.joinTicket === undefined && member.instanceId === null) this.#sessions.remove(member)
    }
    if (this.#roster.size > 0 && !this.#roster.electLeader()) {
      return this.#out.setTimer(REBALANCE_TIMER, this.#roster.maxRebalanceTimeoutMs())
    }
    this.#initial = undefined
    this.#roster.generationId += 1
    if (this.#roster.size === 0) this.#becomeEmpty()
    else this.#beginGeneration()
  }

  #becomeEmpty(): void {
    this.#enter('Empty')
    this.#roster.protocolName = null
    // No client waits for this store. If it is lost, the next coordinator restores the old members, and their
    // sessions expire.
    this.#store(() => NO_ASSIGNMENT)
  }

  #beginGeneration(): void {
    this.#enter('CompletingRebalance')
    this.#roster.protocolName = this.#roster.preferredProtocol()
    this.#sessions.beginGeneration()
  }

  #syncTimeIsUp(): void {
    const late = this.#sessions.unsynced()
    if (late.length === 0) return
    for (const member of late) this.#sessions.remove(member)
    this.#prepareRebalance()
  }

  // Synchronizing

  #sync(message: SyncMessage): void {
    const member = memberToSync(this.#view, message)
    if (typeof member === 'string') return this.#out.reply(message.ticket, failedSync(member))
    this.#sessions.markSynced(member)
    if (this.#state === 'Stable') {
      this.#sessions.touch(member)
      return this.#out.reply(message.ticket, this.#roster.synced(member))
    }
    if (member.syncTicket !== undefined) {
      this.#out.reply(member.syncTicket, failedSync('REBALANCE_IN_PROGRESS'))
    }
    member.syncTicket = message.ticket
    if (member.id === this.#roster.leader) this.#storeAssignment(message.assignments)
  }

  #storeAssignment(assignments: ReadonlyMap<string, Buffer>): void {
    const generationId = this.#roster.generationId
    if (this.#storingGeneration === generationId) return
    this.#storingGeneration = generationId
    const assignmentOf = (member: Member): Buffer => assignments.get(member.id) ?? NO_ASSIGNMENT
    this.#store(assignmentOf, (error) => {
      // Another rebalance may have begun while the record was being stored.
      if (this.#state !== 'CompletingRebalance' || this.#roster.generationId !== generationId) return
      if (error === 'NONE') return this.#handOut(assignments)
      this.#sessions.failSyncs(error)
      this.#prepareRebalance()
    })
  }

  #handOut(assignments: ReadonlyMap<string, Buffer>): void {
    this.#enter('Stable')
    for (const member of this.#roster.all()) {
      member.assignment = assignments.get(member.id) ?? NO_ASSIGNMENT
      this.#sessions.answerSync(member, this.#roster.synced(member))
    }
  }

  // Staying and leaving

  #heartbeat(message: HeartbeatMessage): ErrorName {
    const member = memberOfGeneration(this.#view, message)
    if (typeof member === 'string') return member
    this.#sessions.touch(member)
    return this.#state === 'PreparingRebalance' ? 'REBALANCE_IN_PROGRESS' : 'NONE'
  }

  #leave(message: LeaveMessage): void {
    const sizeBefore = this.#roster.size
    const members = message.members.map((identity) => ({ ...identity, error: this.#letGo(identity) }))
    this.#out.reply(message.ticket, { members })
    if (this.#roster.size < sizeBefore) this.#rebalanceOrComplete()
    else this.#completeIfAllJoined()
  }

  #letGo(identity: MemberIdentity): ErrorName {
    const { memberId, instanceId } = identity
    if (this.#state === 'Dead') return 'COORDINATOR_NOT_AVAILABLE'
    if (instanceId === null && this.#sessions.withdrawPromise(memberId)) return 'NONE'
    // An administrator names a static member by its instance id alone.
    const byInstance = memberId === '' ? this.#roster.byInstance(instanceId) : undefined
    const member = byInstance ?? this.#roster.find(identity)
    if (typeof member === 'string') return member
    this.#sessions.remove(member)
    return 'NONE'
  }

  #commit(message: CommitMessage): ErrorName {
    const member = memberToCommit(this.#view, message)
    if (typeof member === 'string') return member
    if (!message.isTransactional) this.#sessions.touch(member)
    return 'NONE'
  }

  #expire(timer: string): void {
    if (timer === REBALANCE_TIMER) return this.#rebalanceTimeIsUp()
    if (timer === SYNC_TIMER) return this.#syncTimeIsUp()
    const id = this.#sessions.idOf(timer)
    const member = this.#roster.get(id)
    if (this.#sessions.endPromise(id)) this.#completeIfAllJoined()
    if (member === undefined) return
    const waits = member.joinTicket !== undefined || member.syncTicket !== undefined
    if (waits && !member.isNew) return
    this.#sessions.remove(member)
    this.#rebalanceOrComplete()
  }

  #resume(rebalances: boolean): void {
    for (const member of this.#roster.all()) this.#sessions.touch(member)
    if (rebalances || this.#roster.size > this.#settings.maxSize) this.#prepareRebalance()
  }

  #unload(): void {
    this.#sessions.dismissAll('NOT_COORDINATOR')
    this.#enter('Dead')
  }

  /** Ends this state machine because the group changes its kind. Waiting members have to join again. */
  retire(nowMs: number): readonly Action[] {
    this.#nowMs = nowMs
    this.#sessions.dismissAll('REBALANCE_IN_PROGRESS')
    this.#enter('Dead')
    return this.#out.take()
  }
}
