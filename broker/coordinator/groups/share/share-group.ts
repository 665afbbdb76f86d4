/**
 * The members of a share group, and its stored progress in each partition. It does no I/O: a change returns the records to
 * store. Partitions are shared, so no member has to give one up before another gets it.
 */
import { KafkaError } from '../../../../common/protocol/errors.ts'
import type { TopicsView } from '../consumer/topics-view.ts'
import type { OffsetOfGroup } from '../offset-store.ts'
import { SubscribedNames } from '../subscribed-names.ts'
import { type AssignedTopic, assignShares, type ShareAssignment } from './assignor.ts'
import type { ShareMember, ShareRecord, StoredPartition } from './records.ts'

export const [JOIN_EPOCH, LEAVE_EPOCH] = [0, -1]

export interface ShareHeartbeat extends Pick<ShareMember, 'clientId' | 'clientHost' | 'rackId'> {
  readonly memberId: string
  readonly memberEpoch: number
  /** null: unchanged. */
  readonly topicNames: readonly string[] | null
  readonly user: string | undefined
}

export interface PartitionOfGroup {
  readonly topicId: string
  readonly partition: number
  readonly value: StoredPartition
}

/** About the heap of a group, of a member without its topics, of a topic's name, and of a partition without its states. */
const [GROUP_BYTES, MEMBER_BYTES, NAME_BYTES, PARTITION_BYTES] = [1000, 1500, 300, 600]

export class ShareGroup {
  readonly id: string
  epoch = 1
  user = ''
  /** An estimate of the members' heap. */
  memberBytes = 0
  /** The topics to which share.auto.offset.reset has been applied. Their later partitions begin at offset 0. */
  begunTopics: readonly string[] = []
  readonly members = new Map<string, ShareMember>()
  readonly #names = new SubscribedNames()
  readonly #partitions = new Map<string, PartitionOfGroup>()
  #partitionBytes = 0
  /** The assignments for the present epoch. Undefined after a change of the members, and under a new coordinator. */
  #target: { assignments: Map<string, ShareAssignment>; topics: string; revision: number } | undefined
  /** The assignments before, which members keep where they can. */
  #former: Map<string, ShareAssignment> | undefined

  constructor(id: string) {
    this.id = id
  }

  get state(): 'Stable' | 'Empty' {
    return this.members.size > 0 ? 'Stable' : 'Empty'
  }

  get bytes(): number {
    return GROUP_BYTES + this.begunTopics.length * NAME_BYTES + this.#partitionBytes
  }

  partitions(): PartitionOfGroup[] {
    return [...this.#partitions.values()]
  }

  partition(topicId: string, partition: number): StoredPartition | undefined {
    return this.#partitions.get(`${topicId}-${partition}`)?.value
  }

  apply(record: ShareRecord): ShareRecord {
    const { kind, key, value } = record
    if (kind === 'group') Object.assign(this, value)
    else if (kind === 'partition') this.#setPartition(key.topicId, key.partition, value)
    else {
      const bytesOf = (member?: ShareMember | null): number =>
        member ? MEMBER_BYTES + member.topicNames.length * NAME_BYTES : 0
      const before = this.members.get(key.memberId)
      this.memberBytes += bytesOf(value) - bytesOf(before)
      this.#names.replace(before?.topicNames, value?.topicNames)
      if (value === null) this.members.delete(key.memberId)
      else this.members.set(key.memberId, value)
    }
    return record
  }

  #setPartition(topicId: string, partition: number, value: StoredPartition | null): void {
    const bytesOf = (stored?: StoredPartition | null): number =>
      stored ? PARTITION_BYTES + stored.progress.states.length + stored.progress.laterStates.length : 0
    this.#partitionBytes += bytesOf(value) - bytesOf(this.partition(topicId, partition))
    if (value === null) this.#partitions.delete(`${topicId}-${partition}`)
    else this.#partitions.set(`${topicId}-${partition}`, { topicId, partition, value })
  }

  record(): ShareRecord {
    const { epoch, user, begunTopics } = this
    return { kind: 'group', key: { group: this.id }, value: { epoch, user, begunTopics: [...begunTopics] } }
  }

  #setMember(memberId: string, value: ShareMember | null): ShareRecord {
    return this.apply({ kind: 'member', key: { group: this.id, memberId }, value })
  }

  /** Throws UNKNOWN_MEMBER_ID. */
  leave(memberId: string): ShareRecord[] {
    this.#member(memberId)
    this.#membersChanged()
    return [this.#setMember(memberId, null), this.record()]
  }

  /**
   * Lets a member join or stay. `records` is empty if the member knows all there is. Throws UNKNOWN_MEMBER_ID,
   * FENCED_MEMBER_EPOCH or GROUP_MAX_SIZE_REACHED.
   */
  heartbeat(
    request: ShareHeartbeat,
    topics: TopicsView,
    maxSize: number,
  ): { member: ShareMember; records: ShareRecord[] } {
    const { memberId, memberEpoch, clientId, clientHost } = request
    const before = this.#admit(request, maxSize)
    if (request.topicNames) this.#names.check(before?.topicNames, request.topicNames)
    const topicNames = request.topicNames ? [...new Set(request.topicNames)].toSorted() : before!.topicNames
    const isOther = before === undefined || JSON.stringify(topicNames) !== JSON.stringify(before.topicNames)
    const rackId = request.rackId ?? before?.rackId ?? null
    const known = { epoch: 0, previousEpoch: memberEpoch, clientId, clientHost, rackId, topicNames }
    if (isOther) {
      this.#setMember(memberId, { ...known, assignment: before?.assignment ?? [] })
      this.#membersChanged()
      this.user = request.user ?? ''
    }
    const assignment = this.#assignments(topics).get(memberId)!
    if (memberEpoch === this.epoch) return { member: before!, records: [] }
    const member = { ...known, epoch: this.epoch, assignment }
    return { member, records: [this.record(), this.#setMember(memberId, member)] }
  }

  #admit({ memberId, memberEpoch }: ShareHeartbeat, maxSize: number): ShareMember | undefined {
    if (memberEpoch === JOIN_EPOCH) {
      if (this.members.has(memberId) || this.members.size < maxSize) return this.members.get(memberId)
      throw new KafkaError(
        'GROUP_MAX_SIZE_REACHED',
        `The share group has reached its maximum capacity of ${maxSize} members.`,
      )
    }
    const member = this.#member(memberId)
    if (memberEpoch === member.epoch || memberEpoch === member.previousEpoch) return member
    throw new KafkaError(
      'FENCED_MEMBER_EPOCH',
      `the member's epoch is ${member.epoch}, not ${memberEpoch}. It must join again`,
    )
  }

  #member(memberId: string): ShareMember {
    const member = this.members.get(memberId)
    if (member !== undefined) return member
    throw new KafkaError('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${this.id}.`)
  }

  #membersChanged(): void {
    this.epoch += 1
    this.#former = this.#target?.assignments ?? this.#former
    this.#target = undefined
  }

  /** Assigns again if the members or their topics have changed. No two assignments have the same epoch. */
  #assignments(view: TopicsView): Map<string, ShareAssignment> {
    if (this.#target?.revision === view.revision) return this.#target.assignments
    const existing = [...this.#names].filter((name) => view.topic(name) !== undefined)
    const topics = new Map<string, AssignedTopic>(
      existing.toSorted().map((name) => [name, view.topic(name)!]),
    )
    const text = JSON.stringify([...topics.values()])
    if (this.#target?.topics !== text) {
      if (this.#target !== undefined || [...this.members.values()].some(({ epoch }) => epoch === this.epoch))
        this.#membersChanged()
      const members = Array.from(this.members, ([id, { topicNames, assignment }]) => ({
        id,
        topicNames,
        current: this.#former?.get(id) ?? assignment,
      }))
      this.#target = { assignments: assignShares(members, topics), topics: text, revision: view.revision }
    }
    this.#target.revision = view.revision
    return this.#target.assignments
  }
}

/** Applies a record of the log. */
export function replayShare(groups: Map<string, ShareGroup>, record: ShareRecord): void {
  const id = record.key.group
  if (record.value !== null && !groups.has(id)) groups.set(id, new ShareGroup(id))
  groups.get(id)?.apply(record)
  if (record.kind === 'group' && record.value === null) groups.delete(id)
}

export function startOffsets(groups: Iterable<ShareGroup>, ofTopicId: string): OffsetOfGroup[] {
  return [...groups].flatMap((group) =>
    group
      .partitions()
      .flatMap(({ topicId, partition, value: { progress } }) =>
        topicId === ofTopicId && progress.startOffset >= 0
          ? { group: group.id, partition, offset: progress.startOffset, metadata: '', isShare: true as const }
          : [],
      ),
  )
}
