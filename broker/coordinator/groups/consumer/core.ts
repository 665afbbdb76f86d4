/**
 * The steps that all requests of consumer groups share: bump the group epoch, assign partitions, reconcile a member,
 * fence a member, and answer only after the log has everything that the answer depends on.
 *
 * The roster in memory is authoritative, and the log follows it. If a store fails, its clients get the error, and the
 * unstored changes go with the next store.
 */
import { type ErrorName, KafkaError } from '../../../../common/protocol/errors.ts'
import type { GroupState } from '../request-checks.ts'
import type { Replies, Ticket } from '../messages.ts'
import type { Outbox } from '../outbox.ts'
import type { ConsumerStateRecord } from '../state-records.ts'
import type { Assignment, TopicPartitions } from './assignment.ts'
import type { Assignor } from './assignors/assignor.ts'
import { type ConsumerMember, isReconciled, sameCurrent } from './member.ts'
import { reconcile } from './reconciliation.ts'
import type { ConsumerRoster, RecordKey } from './roster.ts'
import type { MixedGroupSettings } from './settings.ts'
import { hashTopics } from './topic-hash.ts'
import { topicIdsOf } from './topics-view.ts'

const SESSION_TIMER = 'session/'
/** A consumer-protocol member has to give up partitions within this time. */
export const REBALANCE_TIMER = 'rebalance/'
/** A classic-protocol member has been told to join again, and has to do so within this time. */
const JOIN_TIMER = 'join/'
/** A classic-protocol member has joined, and has to ask for its assignment within this time. */
export const SYNC_TIMER = 'sync/'
const MEMBER_TIMERS = [SESSION_TIMER, REBALANCE_TIMER, JOIN_TIMER, SYNC_TIMER]

type Reply = Replies[keyof Replies]

interface MadeReply {
  readonly ticket: Ticket
  readonly reply: Reply
  /** The reply if the store fails. */
  readonly failed: (error: ErrorName) => Reply
}

interface HeldReply extends MadeReply {
  /** The last store that the reply waits for. */
  readonly store: number
}

export class ConsumerCore {
  readonly id: string
  readonly settings: MixedGroupSettings
  readonly roster: ConsumerRoster
  readonly out: Outbox
  nowMs = 0
  /** Whether the topics may have changed since the metadata hash was computed. */
  topicsMayDiffer = true
  #state: GroupState
  /** Replies made in the current step. */
  #made: MadeReply[] = []
  /** Replies that wait for a store, in the order of the stores. */
  #held: HeldReply[] = []
  #lastStore = 0
  /** The records of each store in progress, oldest first. */
  readonly #stores = new Map<number, readonly RecordKey[]>()
  /** Classic-protocol members that were told to join again and have not done so yet. */
  readonly #awaited = new Set<string>()

  constructor(id: string, settings: MixedGroupSettings, roster: ConsumerRoster, out: Outbox) {
    this.id = id
    this.settings = settings
    this.roster = roster
    this.out = out
    this.#state = this.#computeState()
  }

  get state(): GroupState {
    return this.#state
  }

  // Replies

  /** Sends the reply after all changes up to the end of this step are stored. */
  reply(ticket: Ticket, reply: Reply, failed: (error: ErrorName) => Reply): void {
    this.#made.push({ ticket, reply, failed })
  }

  /** Ends a step: stores the changes, and sends the replies that do not wait for a store. */
  finishStep(): void {
    const keys = this.roster.takeChanges()
    if (keys.length > 0) {
      this.#state = this.#computeState()
      this.#store(keys)
    }
    for (const made of this.#made) this.#held.push({ ...made, store: this.#lastStore })
    this.#made = []
    this.#release()
  }

  #store(keys: readonly RecordKey[]): void {
    this.#lastStore += 1
    const store = this.#lastStore
    this.#stores.set(store, keys)
    const records = keys.map((key) => this.roster.record(key))
    this.out.store(records, (error) => {
      this.#stores.delete(store)
      if (error !== 'NONE') this.#failStore(store, keys, error)
      this.#release()
    })
  }

  /** Also fails the replies that wait for later stores, because they build on records that the log does not have. */
  #failStore(store: number, keys: readonly RecordKey[], error: ErrorName): void {
    this.roster.giveBack(keys)
    for (const { ticket, failed, store: last } of this.#held) {
      if (last >= store) this.out.reply(ticket, failed(error))
    }
    this.#held = this.#held.filter((held) => held.store < store)
  }

  #release(): void {
    const [open = Infinity] = this.#stores.keys()
    const stored = this.#held.findIndex(({ store }) => store >= open)
    const free = this.#held.splice(0, stored < 0 ? this.#held.length : stored)
    for (const { ticket, reply } of free) this.out.reply(ticket, reply)
  }

  /** The tombstones that remove the group from the log. They include records whose store is in progress. */
  tombstones(): readonly ConsumerStateRecord[] {
    return this.roster.tombstones([...this.#stores.values()].flat())
  }

  /** Answers waiting members with NOT_COORDINATOR, so that they look for the new coordinator. */
  unload(): void {
    for (const { ticket, failed } of this.#held) this.out.reply(ticket, failed('NOT_COORDINATOR'))
    this.#held = []
    this.#state = 'Dead'
  }

  // The group

  #computeState(): GroupState {
    const { size, epoch, targetEpoch } = this.roster
    if (size === 0) return 'Empty'
    if (epoch > targetEpoch) return 'Assigning'
    for (const member of this.roster.all()) if (!isReconciled(member, targetEpoch)) return 'Reconciling'
    return 'Stable'
  }

  /** Starts a new group epoch if `changed` is true, or if the topics differ from those of the last epoch. */
  bumpIf(changed: boolean): void {
    if (!changed && !this.topicsMayDiffer) return
    this.topicsMayDiffer = false
    const topicsHash = hashTopics(this.roster.topics(), this.settings.consumer.topics())
    if (changed || topicsHash !== this.roster.metadataHash) this.roster.bump(topicsHash)
  }

  /**
   * Computes the target assignments for the current group epoch. Waits with that if the last assignment is younger
   * than the assignment interval.
   */
  assign(): void {
    const { roster, settings } = this
    if (roster.targetEpoch >= roster.epoch) return
    const sinceMs = this.nowMs - roster.targetTimestampMs
    const isFirst = roster.targetTimestampMs === 0
    if (!isFirst && sinceMs >= 0 && sinceMs < settings.consumer.assignmentIntervalMs(this.id)) return
    for (const [memberId, target] of this.#computeTargets()) roster.setTarget(memberId, target)
    roster.reachTarget(roster.epoch, this.nowMs)
  }

  #computeTargets(): Map<string, Assignment> {
    const { roster, settings } = this
    const topics = settings.consumer.topics()
    const counts = new Map<string, number>()
    // Keys are made of these numbers, because a long string is a slow key of a Map.
    const numbers = new Map<string, number>()
    for (const name of roster.topics()) {
      const topic = topics.topic(name)
      if (topic === undefined) continue
      counts.set(topic.id, topic.partitionCount)
      numbers.set(name, numbers.size)
    }
    const regexes = new Map(Array.from(roster.regexes.keys(), (regex, number) => [regex, number]))
    const shared = new Map<string, Set<string>>()
    const topicIds = (member: ConsumerMember): Set<string> => {
      let key = `${regexes.get(member.topicRegex ?? '')}`
      for (const name of member.topicNames) if (numbers.has(name)) key += ` ${numbers.get(name)}`
      return shared.getOrInsertComputed(key, () => topicIdsOf(roster.topicsOf(member), topics))
    }
    const members = Array.from(roster.all(), (member) => ({
      id: member.id,
      instanceId: member.instanceId,
      topicIds: topicIds(member),
      current: roster.target(member.id),
    }))
    return this.assignor.assign(members, counts)
  }

  /** The assignor that most members ask for. If several have equally many votes, the first one asked for wins. */
  get assignor(): Assignor {
    const { assignors } = this.settings.consumer
    const votes = new Map<string, number>()
    for (const { assignor } of this.roster.all()) {
      if (assignor !== null) votes.set(assignor, (votes.get(assignor) ?? 0) + 1)
    }
    const most = Math.max(...votes.values())
    const name = [...votes].find(([, count]) => count === most)?.[0]
    return assignors.find((each) => each.name === name) ?? assignors[0]!
  }

  // Members

  /** Takes a member one step towards its target assignment. Stores the result in the roster and returns it. */
  reconcile(
    member: ConsumerMember,
    request: { readonly subscriptionChanged: boolean; readonly owned: readonly TopicPartitions[] | null },
  ): ConsumerMember {
    const { roster, settings } = this
    const next = reconcile(member, {
      ...request,
      targetEpoch: roster.targetEpoch,
      target: roster.target(member.id),
      subscribedTopicIds: () => topicIdsOf(roster.topicsOf(member), settings.consumer.topics()),
      isTaken: (topicId, partition) => roster.ownerOf(topicId, partition) !== undefined,
    })
    if (sameCurrent(member, next)) return member
    roster.put(next)
    if (next.classic === null) this.boundRevocation(next)
    return next
  }

  /** Limits the time for giving up partitions to the member's rebalance timeout. */
  boundRevocation({ id, state, rebalanceTimeoutMs }: ConsumerMember): void {
    if (state === 'UnrevokedPartitions') this.out.setTimer(REBALANCE_TIMER + id, rebalanceTimeoutMs)
    else this.out.cancelTimer(REBALANCE_TIMER + id)
  }

  /** Restarts the member's session, because the member has shown that it is alive. */
  touch({ id, classic }: ConsumerMember): void {
    const timeoutMs = classic?.sessionTimeoutMs ?? this.settings.consumer.sessionTimeoutMs(this.id)
    this.out.setTimer(SESSION_TIMER + id, timeoutMs)
  }

  /** Tells a classic-protocol member to join again. Its time for that runs from the first answer that says so. */
  awaitJoin({ id, rebalanceTimeoutMs }: ConsumerMember): void {
    if (this.#awaited.has(id)) return
    this.#awaited.add(id)
    this.out.setTimer(JOIN_TIMER + id, rebalanceTimeoutMs)
  }

  hasJoined({ id }: ConsumerMember): void {
    if (this.#awaited.delete(id)) this.out.cancelTimer(JOIN_TIMER + id)
  }

  /**
   * Removes members and starts a new group epoch, unless the group becomes a classic group instead. That happens if
   * only classic-protocol members remain.
   */
  fence(members: readonly ConsumerMember[]): void {
    if (members.length === 0) return
    for (const member of members) this.forget(member)
    if (!this.canBecomeClassic) this.bumpIf(true)
  }

  forget(member: ConsumerMember): void {
    this.roster.remove(member)
    this.forgetTimers(member.id)
    this.dropRegex(member.topicRegex)
  }

  forgetTimers(memberId: string): void {
    this.#awaited.delete(memberId)
    for (const timer of MEMBER_TIMERS) this.out.cancelTimer(timer + memberId)
  }

  /** Deletes the resolved topics of a regular expression when no member subscribes by it. */
  dropRegex(regex: string | null): void {
    if (regex !== null && !this.roster.regexSubscribers.has(regex)) this.roster.deleteRegex(regex)
  }

  get canBecomeClassic(): boolean {
    const { roster, settings } = this
    if (!settings.consumer.migration.downgrade || roster.size === 0 || roster.size > settings.maxSize)
      return false
    for (const { classic } of roster.all()) if (classic === null) return false
    return true
  }

  refuseManyTopics(memberId: string, instanceId: string | null, topics: readonly string[]): void {
    const { roster } = this
    roster.names.check((roster.byInstance(instanceId) ?? roster.get(memberId))?.topicNames, topics)
  }

  refuseIfFull(memberId: string): void {
    const { maxSize } = this.settings.consumer
    if (this.roster.size < maxSize || this.roster.get(memberId) !== undefined) return
    throw new KafkaError(
      'GROUP_MAX_SIZE_REACHED',
      `The consumer group has reached its maximum capacity of ${maxSize} members.`,
    )
  }
}
