/** The share groups of one partition of `__consumer_offsets`, while this broker leads it. */
import { KafkaError } from '../../../../common/protocol/errors.ts'
import { PlainBatch } from '../../../../common/protocol/plain-batch.ts'
import type { RequestOf } from '../../../../common/protocol/schema.ts'
import type { ShareProgress, StoreShareState } from '../../../../common/protocol/share-state.ts'
import type { Clock } from '../../../../common/runtime/clock.ts'
import type { Logger } from '../../../../common/runtime/logger.ts'
import { NO_PROGRESS, withOwnMemory } from '../../shares/record-states.ts'
import type { ShareSettings } from '../../shares/share-settings.ts'
import type { AppendState } from '../../state-writer.ts'
import type { TopicsView } from '../consumer/topics-view.ts'
import { GroupTimers } from '../group-timers.ts'
import type { ShareAssignment } from './assignor.ts'
import { encodeShareRecord, type ShareRecord, type StoredPartition } from './records.ts'
import { MAX_TOPICS } from '../subscribed-names.ts'
import {
  JOIN_EPOCH,
  LEAVE_EPOCH,
  type PartitionOfGroup,
  replayShare,
  ShareGroup,
  type ShareHeartbeat,
} from './share-group.ts'

export type StateEntry = RequestOf<typeof StoreShareState>['entries'][number]

export interface StartOffset {
  readonly topicId: string
  readonly partition: number
  readonly startOffset: number
}

/** The time for a new connection and its login. */
const RECONNECT_MS = 2000

export interface ShareGroupSettings {
  readonly of: (groupId: string) => ShareSettings
  readonly maxSize: number
  readonly topics: () => TopicsView
  /** Undefined if the partition does not exist. */
  readonly leaderEpochOf: (topicId: string, partition: number) => number | undefined
}

export interface ShareGroupsOptions {
  readonly settings: ShareGroupSettings
  readonly append: AppendState
  /** Whether a group of another kind has this id. */
  readonly isTaken: (groupId: string) => boolean
  /** Throws if the limits of state refuse a new group, or a new partition of a group. */
  readonly mustHaveRoomForMember: (groupId: string, user: string | undefined) => void
  readonly mustHaveRoom: (groupId: string, user: string | undefined, isNewGroup: boolean) => void
  readonly onChange: (groupId: string, user: string | undefined) => void
  readonly clock: Clock
  readonly logger: Logger
}

export interface ShareHeartbeatReply {
  readonly memberEpoch: number
  readonly heartbeatIntervalMs: number
  /** null: unchanged. */
  readonly assignment: ShareAssignment | null
}

export class ShareGroups {
  readonly #options: ShareGroupsOptions
  readonly #groups = new Map<string, ShareGroup>()
  /** The sessions of the members. */
  readonly #timers: GroupTimers
  /** Ends the watch over the connection of a member's last heartbeat, by the name of its timer. */
  readonly #unwatch = new Map<string, () => void>()

  constructor(options: ShareGroupsOptions) {
    this.#options = options
    this.#timers = new GroupTimers(options.clock, (name) =>
      this.#timeOut(...(JSON.parse(name) as [string, string])),
    )
  }

  get all(): ReadonlyMap<string, ShareGroup> {
    return this.#groups
  }

  replay(record: ShareRecord): void {
    const id = record.key.group
    replayShare(this.#groups, record)
    this.#options.onChange(id, this.#groups.get(id)?.user || undefined)
  }

  start(): void {
    for (const { id, members } of this.#groups.values())
      for (const memberId of members.keys()) this.#keepAlive(id, memberId)
  }

  stop(): void {
    this.#timers.cancelAll()
    for (const unwatch of this.#unwatch.values()) unwatch()
  }

  /** Throws GROUP_ID_NOT_FOUND. */
  get(groupId: string): ShareGroup {
    this.#mustBeFree(groupId)
    const group = this.#groups.get(groupId)
    if (group !== undefined) return group
    throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`)
  }

  #mustBeFree(groupId: string): void {
    if (this.#options.isTaken(groupId))
      throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a share group.`)
  }

  #getOrCreate(groupId: string, user: string | undefined): ShareGroup {
    this.#mustBeFree(groupId)
    if (!this.#groups.has(groupId)) {
      this.#options.mustHaveRoom(groupId, user, true)
      this.#groups.set(groupId, Object.assign(new ShareGroup(groupId), { user: user ?? '' }))
    }
    return this.#groups.get(groupId)!
  }

  async heartbeat(
    groupId: string,
    request: ShareHeartbeat,
    connection: AbortSignal,
  ): Promise<ShareHeartbeatReply> {
    const { memberId, memberEpoch } = request
    if (memberEpoch !== LEAVE_EPOCH && request.topicNames !== null)
      this.#options.mustHaveRoomForMember(groupId, request.user)
    const group = memberEpoch === JOIN_EPOCH ? this.#getOrCreate(groupId, request.user) : this.get(groupId)
    if (memberEpoch === LEAVE_EPOCH) {
      await this.#remove(group, memberId)
      return { memberEpoch, heartbeatIntervalMs: 0, assignment: null }
    }
    const { of, topics, maxSize } = this.#options.settings
    const { member, records } = group.heartbeat(request, topics(), maxSize)
    this.#keepAlive(groupId, memberId)
    this.#watch(groupId, memberId, connection)
    if (records.length > 0) await this.#write(group, records)
    const isTold = records.length > 0 || request.topicNames !== null
    return {
      memberEpoch: member.epoch,
      heartbeatIntervalMs: of(groupId).heartbeatIntervalMs,
      assignment: isTold ? member.assignment : null,
    }
  }

  #keepAlive(groupId: string, memberId: string): void {
    this.#timers.set(JSON.stringify([groupId, memberId]), this.#options.settings.of(groupId).sessionTimeoutMs)
  }

  /**
   * A killed worker would keep its partitions for a whole session. So a member whose connection ends must come back with
   * its next heartbeat. One that comes later joins again, and loses no lock by that.
   */
  #watch(groupId: string, memberId: string, connection: AbortSignal): void {
    const name = JSON.stringify([groupId, memberId])
    const onEnd = (): void => {
      const { heartbeatIntervalMs, sessionTimeoutMs } = this.#options.settings.of(groupId)
      this.#timers.set(name, Math.min(sessionTimeoutMs, heartbeatIntervalMs + RECONNECT_MS))
    }
    this.#unwatch.get(name)?.()
    connection.addEventListener('abort', onEnd)
    this.#unwatch.set(name, () => {
      connection.removeEventListener('abort', onEnd)
      this.#unwatch.delete(name)
    })
  }

  #remove(group: ShareGroup, memberId: string): Promise<void> {
    const name = JSON.stringify([group.id, memberId])
    this.#timers.cancel(name)
    this.#unwatch.get(name)?.()
    return this.#write(group, group.leave(memberId))
  }

  /** If the write fails, the next coordinator lets the member time out again. */
  #timeOut(groupId: string, memberId: string): void {
    const group = this.#groups.get(groupId)
    if (!group?.members.has(memberId)) return
    this.#options.logger.info({ group: groupId, member: memberId }, 'member of a share group timed out')
    this.#remove(group, memberId).catch(() => {})
  }

  /**
   * Lets a partition's leader claim the state and read it, or write it. Rejects with FENCED_STATE_EPOCH if the state has been
   * claimed by another, reset or deleted.
   */
  async store(entry: StateEntry): Promise<ShareProgress | null> {
    const { groupId, topicId, partition, leaderEpoch, token, sequence, progress } = entry
    const present = this.#groups.get(groupId)?.partition(topicId, partition)
    if (progress === null) this.#mayClaim(entry, present)
    else if (present?.token !== token) throw new KafkaError('FENCED_STATE_EPOCH')
    const group = this.get(groupId)
    const isLate = present?.token === token && present.sequence > sequence
    const next = progress
      ? withOwnMemory(progress)
      : (present?.progress ?? this.#firstProgress(group, topicId))
    const value = isLate ? present : { token, sequence, leaderEpoch, progress: next }
    await this.#write(group, [
      group.apply({ kind: 'partition', key: { group: groupId, topicId, partition }, value }),
    ])
    return progress === null ? value.progress : null
  }

  /** A partition that is younger than the group's subscription has only records that the group must get. */
  #firstProgress({ id, begunTopics }: ShareGroup, topicId: string): ShareProgress {
    const { of, topics } = this.#options.settings
    const isLater = of(id).reset !== 'earliest' && begunTopics.includes(topics().nameOf(topicId) ?? '')
    return isLater ? { ...NO_PROGRESS, startOffset: 0 } : NO_PROGRESS
  }

  /** Notes that the group has begun these topics, at these offsets where it has no state yet. */
  async begin(groupId: string, names: readonly string[], offsets: readonly StartOffset[]): Promise<void> {
    const group = this.get(groupId)
    const missing = offsets.filter(({ topicId, partition }) => !group.partition(topicId, partition))
    this.#options.mustHaveRoom(groupId, group.user || undefined, false)
    group.begunTopics = [...new Set([...group.begunTopics, ...names])].slice(-MAX_TOPICS)
    await this.#write(group, [...missing.map((offset) => startAt(group, offset)), group.record()])
  }

  /** The stored epoch is no yardstick: a restore may lower the partition's. */
  #mayClaim(
    { groupId, topicId, partition, leaderEpoch }: StateEntry,
    present: StoredPartition | undefined,
  ): void {
    const { user } = this.get(groupId)
    const known = this.#options.settings.leaderEpochOf(topicId, partition) ?? -1
    if (known !== leaderEpoch)
      throw new KafkaError(known < leaderEpoch ? 'UNKNOWN_LEADER_EPOCH' : 'FENCED_LEADER_EPOCH')
    if (present === undefined) this.#options.mustHaveRoom(groupId, user || undefined, false)
  }

  /** Sets start offsets. Creates the group if it does not exist. Rejects with NON_EMPTY_GROUP. */
  async reset(groupId: string, offsets: readonly StartOffset[], user: string | undefined): Promise<void> {
    const group = mustBeEmpty(this.#getOrCreate(groupId, user))
    if (offsets.some(({ topicId, partition }) => group.partition(topicId, partition) === undefined))
      this.#options.mustHaveRoom(groupId, user, false)
    await this.#write(group, [group.record(), ...offsets.map((offset) => startAt(group, offset))])
  }

  /** Stores a bookmark, before it first waits. Creates the group if it does not exist. Rejects with NON_EMPTY_GROUP. */
  async replace(
    groupId: string,
    { topicId, partition, value }: PartitionOfGroup,
    user: string | undefined,
  ): Promise<void> {
    const group = mustBeEmpty(this.#getOrCreate(groupId, user))
    if (group.partition(topicId, partition) === undefined) this.#options.mustHaveRoom(groupId, user, false)
    const key = { group: groupId, topicId, partition }
    await this.#write(group, [group.record(), group.apply({ kind: 'partition', key, value })])
  }

  /** Rejects with GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
  async deleteOffsets(groupId: string, topicIds: ReadonlySet<string>): Promise<void> {
    const [group, topics] = [mustBeEmpty(this.get(groupId)), this.#options.settings.topics()]
    group.begunTopics = group.begunTopics.filter((name) => !topicIds.has(topics.topic(name)?.id ?? ''))
    await this.#forget(group, ({ topicId }) => topicIds.has(topicId), group.record())
  }

  /** Rejects with NON_EMPTY_GROUP. If a member joins meanwhile, the group stays. */
  async delete(groupId: string): Promise<void> {
    const group = mustBeEmpty(this.get(groupId))
    await this.#forget(group, () => true, { kind: 'group', key: { group: groupId }, value: null })
    if (group.members.size === 0 && group.partitions().length === 0) this.#groups.delete(groupId)
    this.#options.onChange(groupId, undefined)
  }

  async forgetTopic(topicId: string): Promise<void> {
    await Promise.all(
      [...this.#groups.values()].map((group) => this.#forget(group, (each) => each.topicId === topicId)),
    )
  }

  /** The state stays in memory until its tombstones are stored, so that a failed call can be repeated. */
  async #forget(
    group: ShareGroup,
    isMeant: (each: PartitionOfGroup) => boolean,
    ...more: ShareRecord[]
  ): Promise<void> {
    const meant = group.partitions().filter(isMeant)
    // No leader may write from now on.
    for (const { value } of meant) Object.assign(value, { token: '' })
    const tombstones = meant.map(
      ({ topicId, partition }) =>
        ({ kind: 'partition', key: { group: group.id, topicId, partition }, value: null }) as const,
    )
    await this.#write(group, [...tombstones, ...more])
    tombstones.forEach((tombstone, index) => {
      if (group.partition(tombstone.key.topicId, tombstone.key.partition) === meant[index]!.value)
        group.apply(tombstone)
    })
    this.#options.onChange(group.id, undefined)
  }

  async #write(group: ShareGroup, records: readonly ShareRecord[]): Promise<void> {
    this.#options.onChange(group.id, group.user || undefined)
    if (records.length > 0) await this.#options.append(PlainBatch.of(records.map(encodeShareRecord)))
  }
}

/** Forgets all deliveries, but not the totals. */
function startAt(group: ShareGroup, { topicId, partition, startOffset }: StartOffset): ShareRecord {
  const { deadLetters, discarded, expired, letterTopics } =
    group.partition(topicId, partition)?.progress ?? NO_PROGRESS
  const progress = { ...NO_PROGRESS, startOffset, deadLetters, discarded, expired, letterTopics }
  const value = { token: '', sequence: 0, leaderEpoch: 0, progress }
  return group.apply({ kind: 'partition', key: { group: group.id, topicId, partition }, value })
}

function mustBeEmpty(group: ShareGroup): ShareGroup {
  if (group.members.size === 0) return group
  throw new KafkaError(
    'NON_EMPTY_GROUP',
    `the share group "${group.id}" has ${group.members.size} members. Stop them first`,
  )
}
