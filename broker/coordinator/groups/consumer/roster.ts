/**
 * The state of a consumer group that the log stores: members, their current and target assignments, epochs, and the
 * topics of regular expressions. The roster also tracks which changes the log does not have yet (`changes`), and
 * which member has each partition.
 */
import type { ErrorName } from '../../../../common/protocol/errors.ts'
import type { MemberIdentity } from '../messages.ts'
import { MEMBER_BYTES, protocolBytes } from '../roster.ts'
import type { ConsumerStateRecord, StoredRegex } from '../state-records.ts'
import { count, SubscribedNames } from '../subscribed-names.ts'
import { type Assignment, fromList, NO_PARTITIONS, sameAssignment } from './assignment.ts'
import { type ConsumerMember, newMember, sameCurrent, sameMetadata } from './member.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { fromStored, toStoredCurrent, toStoredMember, toStoredTarget } from './stored-member.ts'

/** Not 0: a member without partitions would otherwise get epoch 0, which means joining. */
const INITIAL_EPOCH = 1

/** The heap of a subscribed name beside its characters, and of a partition with its target and its owner. */
const NAME_BYTES = 50
const PARTITION_BYTES = 120

/** The topics that a regular expression matched. */
export interface ResolvedRegex {
  /** Sorted. */
  readonly topics: readonly string[]
  /** The revision of the metadata that was searched. */
  readonly version: number
  readonly timestampMs: number
}

/** Identifies one record of the group. */
export type RecordKey =
  | { readonly kind: 'epoch' | 'target-epoch' | 'partitions' }
  | { readonly kind: 'member' | 'target' | 'current'; readonly memberId: string }
  | { readonly kind: 'regex'; readonly regex: string }

export class ConsumerRoster {
  /** Grows when members join or leave, when their subscriptions change, and when the subscribed topics change. */
  epoch = INITIAL_EPOCH
  metadataHash = 0n
  /** The group epoch for which the targets were computed. It is behind `epoch` until they are computed again. */
  targetEpoch = INITIAL_EPOCH
  targetTimestampMs = 0
  /** An estimate of the members' memory. */
  bytes = 0
  readonly names = new SubscribedNames()
  /** Whether the log has the partition counts that releases before 4.1 stored. */
  #hasPartitionRecord = false
  readonly #members = new Map<string, ConsumerMember>()
  readonly #idByInstance = new Map<string, string>()
  readonly #targets = new Map<string, Assignment>()
  readonly #regexes = new Map<string, ResolvedRegex>()
  /** The number of members that subscribe to each regular expression. */
  readonly #regexSubscribers = new Map<string, number>()
  /** Member ids by topic id and partition. A member owns a partition until it confirms that it has given it up. */
  readonly #owners = new Map<string, Map<number, string>>()
  #isBlank = true
  /** Records to write, in this order. The map key is the JSON text of the record's key. */
  #changes = new Map<string, RecordKey>()

  static fromStored(stored: StoredConsumerGroup): ConsumerRoster {
    const roster = new ConsumerRoster()
    for (const [id, member] of stored.members) roster.put(fromStored(id, member, stored.currents.get(id)))
    for (const [id, { topicPartitions }] of stored.targets) roster.setTarget(id, fromList(topicPartitions))
    for (const [regex, { topics, version, timestamp }] of stored.regexes) {
      roster.setRegex(regex, { topics: topics.toSorted(), version, timestampMs: timestamp })
    }
    // The records of one step are appended together, so a member's epoch is normally not ahead of its group's epoch.
    // It can be ahead if an earlier append failed.
    const epochs = [...roster.all()].map(({ epoch }) => epoch)
    roster.targetEpoch = Math.max(stored.targetEpoch?.assignmentEpoch ?? INITIAL_EPOCH, ...epochs)
    roster.targetTimestampMs = stored.targetEpoch?.assignmentTimestamp ?? 0
    roster.epoch = Math.max(stored.epoch?.epoch ?? INITIAL_EPOCH, roster.targetEpoch)
    roster.metadataHash = stored.epoch?.metadataHash ?? 0n
    roster.#hasPartitionRecord = stored.hasPartitionRecord
    roster.#isBlank = false
    roster.#changes.clear()
    return roster
  }

  get size(): number {
    return this.#members.size
  }

  all(): Iterable<ConsumerMember> {
    return this.#members.values()
  }

  get(memberId: string): ConsumerMember | undefined {
    return this.#members.get(memberId)
  }

  /** The static member that now has this instance id. */
  byInstance(instanceId: string | null): ConsumerMember | undefined {
    const id = instanceId === null ? undefined : this.#idByInstance.get(instanceId)
    return id === undefined ? undefined : this.#members.get(id)
  }

  /** Returns the member that a classic-protocol request names, or the error that refuses the request. */
  find({ memberId, instanceId }: MemberIdentity): ConsumerMember | ErrorName {
    if (instanceId === null) return this.#members.get(memberId) ?? 'UNKNOWN_MEMBER_ID'
    const member = this.byInstance(instanceId)
    if (member === undefined) return 'UNKNOWN_MEMBER_ID'
    return member.id === memberId ? member : 'FENCED_INSTANCE_ID'
  }

  /** Adds a member, or replaces its previous state. */
  put(member: ConsumerMember): void {
    const before = this.#members.get(member.id)
    const changesMetadata = before === undefined || !sameMetadata(before, member)
    const changesCurrent = !sameCurrent(before ?? newMember(member.id), member)
    if (changesMetadata) this.#change({ kind: 'member', memberId: member.id })
    if (changesCurrent) this.#change({ kind: 'current', memberId: member.id })
    if (!changesMetadata && !changesCurrent) return
    if (before !== undefined) this.#release(before)
    this.#members.set(member.id, member)
    this.names.replace(before?.topicNames, member.topicNames)
    this.#count(member, 1)
    if (member.instanceId !== null) this.#idByInstance.set(member.instanceId, member.id)
    for (const [topicId, partition] of partitionsOf(member)) this.#own(topicId, partition, member.id)
  }

  /** The tombstones are in the order that Apache Kafka expects when it reads this log. */
  remove(member: ConsumerMember): void {
    const memberId = member.id
    this.#release(member)
    this.#members.delete(memberId)
    this.names.replace(member.topicNames, [])
    if (this.byInstance(member.instanceId) === undefined && member.instanceId !== null) {
      this.#idByInstance.delete(member.instanceId)
    }
    this.#targets.delete(memberId)
    this.#change({ kind: 'current', memberId })
    this.#change({ kind: 'target', memberId })
    this.#change({ kind: 'member', memberId })
  }

  ownerOf(topicId: string, partition: number): string | undefined {
    return this.#owners.get(topicId)?.get(partition)
  }

  #own(topicId: string, partition: number, memberId: string): void {
    const owners = this.#owners.get(topicId)
    if (owners === undefined) this.#owners.set(topicId, new Map([[partition, memberId]]))
    else owners.set(partition, memberId)
  }

  /** Removes the member's partitions and regular expression from the indexes, before the member is removed or replaced. */
  #release(member: ConsumerMember): void {
    this.#count(member, -1)
    for (const [topicId, partition] of partitionsOf(member)) {
      const owners = this.#owners.get(topicId)
      if (owners?.get(partition) !== member.id) continue
      owners.delete(partition)
      if (owners.size === 0) this.#owners.delete(topicId)
    }
  }

  target(memberId: string): Assignment {
    return this.#targets.get(memberId) ?? NO_PARTITIONS
  }

  setTarget(memberId: string, target: Assignment): void {
    const before = this.#targets.get(memberId)
    if (before !== undefined && sameAssignment(before, target)) return
    this.#targets.set(memberId, target)
    this.#change({ kind: 'target', memberId })
  }

  /** The targets now belong to this epoch. */
  reachTarget(epoch: number, timestampMs: number): void {
    this.targetEpoch = epoch
    this.targetTimestampMs = timestampMs
    this.#change({ kind: 'target-epoch' })
  }

  /** Starts a new group epoch with the current hash of the topics. New targets have to be computed for it. */
  bump(metadataHash: bigint): void {
    this.epoch += 1
    this.metadataHash = metadataHash
    this.#change({ kind: 'epoch' })
    if (!this.#hasPartitionRecord) return
    this.#hasPartitionRecord = false
    this.#change({ kind: 'partitions' })
  }

  get regexes(): ReadonlyMap<string, ResolvedRegex> {
    return this.#regexes
  }

  setRegex(regex: string, resolved: ResolvedRegex): void {
    this.#regexes.set(regex, resolved)
    this.#change({ kind: 'regex', regex })
  }

  deleteRegex(regex: string): void {
    if (this.#regexes.delete(regex)) this.#change({ kind: 'regex', regex })
  }

  /** The number of members that subscribe to each regular expression. */
  get regexSubscribers(): ReadonlyMap<string, number> {
    return this.#regexSubscribers
  }

  #count(member: ConsumerMember, change: 1 | -1): void {
    const { topicRegex } = member
    this.bytes += change * bytesOf(member)
    if (topicRegex !== null && topicRegex !== '') count(this.#regexSubscribers, topicRegex, change)
  }

  /** Names of the topics that a member reads, by name or by its resolved regular expression. A name may come twice. */
  topicsOf({ topicNames, topicRegex }: ConsumerMember): readonly string[] {
    const matched = topicRegex === null ? undefined : this.#regexes.get(topicRegex)
    return matched === undefined ? topicNames : topicNames.concat(matched.topics)
  }

  /** Names of the topics that at least one member reads. Use them before the roster changes. */
  topics(): SubscribedNames | ReadonlySet<string> {
    if (this.#regexSubscribers.size === 0) return this.names
    const names = new Set(this.names)
    for (const regex of this.#regexSubscribers.keys()) {
      for (const name of this.#regexes.get(regex)?.topics ?? []) names.add(name)
    }
    return names
  }

  /** Whether the log has never had a record of the group. */
  get isBlank(): boolean {
    return this.#isBlank
  }

  #change(key: RecordKey): void {
    this.#isBlank = false
    this.#changes.set(JSON.stringify(key), key)
  }

  /** Marks every record as changed, for a group that the log does not have as a consumer group yet. */
  changeAll(): void {
    for (const memberId of this.#members.keys()) this.#change({ kind: 'member', memberId })
    this.#change({ kind: 'epoch' })
    for (const memberId of this.#members.keys()) this.#change({ kind: 'target', memberId })
    this.#change({ kind: 'target-epoch' })
    for (const memberId of this.#members.keys()) this.#change({ kind: 'current', memberId })
  }

  /** The whole state, if the roster has only its epochs, and no change to store. */
  get atRest(): ConsumerStateRecord[] | undefined {
    const maps = [this.#members, this.#targets, this.#regexes, this.#changes]
    if (this.#hasPartitionRecord || maps.some(({ size }) => size > 0)) return undefined
    return [this.record({ kind: 'epoch' }), this.record({ kind: 'target-epoch' })]
  }

  /** Returns the changes since the last call. */
  takeChanges(): readonly RecordKey[] {
    const changes = [...this.#changes.values()]
    this.#changes = new Map()
    return changes
  }

  /** Marks these records as changed again, because they did not reach the log. */
  giveBack(keys: readonly RecordKey[]): void {
    const later = this.#changes
    this.#changes = new Map(keys.map((key) => [JSON.stringify(key), key]))
    for (const [text, key] of later) this.#changes.set(text, key)
  }

  /** The current record for this key; a tombstone if the roster does not have the entity. */
  record(key: RecordKey): ConsumerStateRecord {
    if (key.kind === 'regex') return { ...key, value: storedRegex(this.#regexes.get(key.regex)) }
    if ('memberId' in key) return this.#memberRecord(key.kind, key.memberId)
    if (key.kind === 'partitions') return { kind: key.kind, value: null }
    if (key.kind === 'epoch') {
      return { kind: key.kind, value: { epoch: this.epoch, metadataHash: this.metadataHash } }
    }
    const value = { assignmentEpoch: this.targetEpoch, assignmentTimestamp: this.targetTimestampMs }
    return { kind: key.kind, value }
  }

  #memberRecord(kind: 'member' | 'target' | 'current', memberId: string): ConsumerStateRecord {
    if (kind === 'target') {
      const target = this.#targets.get(memberId)
      return { kind, memberId, value: target === undefined ? null : toStoredTarget(target) }
    }
    const member = this.#members.get(memberId)
    if (member === undefined) return { kind, memberId, value: null }
    return kind === 'member'
      ? { kind, memberId, value: toStoredMember(member) }
      : { kind, memberId, value: toStoredCurrent(member) }
  }

  /** Whether the roster has the entity that the record describes. */
  has(record: ConsumerStateRecord): boolean {
    if (record.kind === 'regex') return this.#regexes.has(record.regex)
    if ('memberId' in record) return this.#members.has(record.memberId)
    return record.kind !== 'partitions'
  }

  /**
   * The tombstones that remove the group from the log, in the order that Apache Kafka expects when it reads the log.
   * They include members that have left if the log may still have them. `underWay` names the records whose store is
   * in progress.
   */
  tombstones(underWay: readonly RecordKey[]): readonly ConsumerStateRecord[] {
    const changed = [...underWay, ...this.#changes.values()]
    const gone = changed.flatMap((key) => ('memberId' in key ? [key.memberId] : []))
    const ids = new Set([...this.#members.keys(), ...this.#targets.keys(), ...gone])
    const each = (kind: 'current' | 'target' | 'member'): ConsumerStateRecord[] =>
      Array.from(ids, (memberId) => ({ kind, memberId, value: null }))
    return [
      ...each('current'),
      ...each('target'),
      { kind: 'target-epoch', value: null },
      ...each('member'),
      ...Array.from(this.#regexes.keys(), (regex) => ({ kind: 'regex', regex, value: null }) as const),
      ...(this.#hasPartitionRecord ? [{ kind: 'partitions', value: null } as const] : []),
      { kind: 'epoch', value: null },
    ]
  }
}

function bytesOf({ id, clientId, topicNames, classic, assigned }: ConsumerMember): number {
  let bytes = MEMBER_BYTES + id.length + clientId.length + protocolBytes(classic?.protocols ?? [])
  for (const name of topicNames) bytes += NAME_BYTES + name.length
  for (const partitions of assigned.values()) bytes += PARTITION_BYTES * (1 + partitions.size)
  return bytes
}

function storedRegex(resolved: ResolvedRegex | undefined): StoredRegex | null {
  if (resolved === undefined) return null
  const { topics, version, timestampMs } = resolved
  return { topics: [...topics], version, timestamp: timestampMs }
}

/** The member's partitions. A revoked partition counts until the member confirms that it gave it up. */
function* partitionsOf({
  assigned,
  pendingRevocation,
}: ConsumerMember): Generator<readonly [string, number]> {
  for (const assignment of [assigned, pendingRevocation]) {
    for (const [topicId, partitions] of assignment) {
      for (const partition of partitions.keys()) yield [topicId, partition]
    }
  }
}
