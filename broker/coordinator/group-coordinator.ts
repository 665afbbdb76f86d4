/**
 * Finds the coordinator of each consumer group, and serves the groups that this broker coordinates.
 *
 * A group belongs to one partition of `__consumer_offsets`. The leader of that partition is the group's coordinator.
 * When leadership moves, the new leader reads the groups from the log and continues them.
 */
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerRegistration, ImageDelta, MetadataImage } from '../metadata/image.ts'
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import type { BrokerClock } from '../../common/runtime/broker-clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import { Turns } from '../../common/runtime/event-loop.ts'
import type { OffsetReader } from './groups/consumer/commit-rules.ts'
import type { ConsumerGroupDescription } from './groups/consumer/description.ts'
import type { ClassicDescription } from './groups/description.ts'
import { ClusterTopics } from './groups/cluster-topics.ts'
import { groupSettings, searchTopics, shareGroupSettings } from './groups/group-settings.ts'
import { GroupShard, type ListedGroup } from './groups/group-shard.ts'
import type { GroupRequest } from './groups/live-group.ts'
import type { CommitMessage, Replies, Request, TopicFilter } from './groups/messages.ts'
import type { OffsetToCommit, OffsetOfGroup } from './groups/offset-store.ts'
import type { CommittedOffsets, TopicPartition } from './groups/offsets.ts'
import type { ShareGroups } from './groups/share/share-groups.ts'
import { InternalTopic, type InternalTopicSpec } from './internal-topic.ts'
import type { StateProducer } from './state-writer.ts'
import { type StateReplicas, StateTopic } from './state-topic.ts'
import type { StateLimits } from '../config/state-limits.ts'

export const OFFSETS_TOPIC = '__consumer_offsets'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS
const WEEK_MS = 7 * DAY_MS

/** The member that commits, and its generation. */
type CommittingMember = Pick<CommitMessage, 'memberId' | 'instanceId' | 'generationId'> & {
  readonly user?: string | undefined
}

/** How long a member's request waits while the log of its group is being read. */
const LOAD_PATIENCE_MS = 1000

export interface GroupCoordinatorOptions {
  readonly config: Config
  readonly replicas: StateReplicas
  readonly metadata: Pick<ClusterMetadata, 'image' | 'subscribe' | 'waitFor' | 'minInSyncReplicas'>
  readonly limits?: StateLimits | undefined
  readonly clock: BrokerClock
  readonly logger: Logger
  /** Makes the unique part of member ids. */
  readonly newUuid: () => string
  /** Assigns replicas to live brokers and commits the topic's metadata. */
  readonly createTopic: (spec: InternalTopicSpec) => Promise<unknown>
}

export class GroupCoordinator {
  readonly #metadata: GroupCoordinatorOptions['metadata']
  readonly #logger: Logger
  readonly #topic: InternalTopic
  readonly #shards: StateTopic<GroupShard>
  readonly #clusterTopics: ClusterTopics
  readonly #options: GroupCoordinatorOptions
  #unsubscribe: () => void = () => {}
  #stopExpiry: () => void = () => {}

  constructor(options: GroupCoordinatorOptions) {
    const { config, metadata, clock, createTopic } = options
    const logger = options.logger.child({ part: 'groups' })
    this.#options = options
    this.#metadata = metadata
    this.#logger = logger
    this.#topic = new InternalTopic({
      spec: offsetsTopic(config),
      replicationFactorKey: 'offsets.topic.replication.factor',
      replicationFactorIsSet: config.isSet('offsets.topic.replication.factor'),
      metadata,
      createTopic,
      clock,
      logger,
    })
    this.#clusterTopics = new ClusterTopics(metadata)
    this.#shards = createShards(options, this.#clusterTopics, logger)
    const stretch = (): number => this.#topic.loadOf(config.brokerId)
    options.limits?.watch('groups', { parts: () => this.#shards.owners().map(({ use }) => use), stretch })
    options.limits?.watch('group_members', {
      parts: () => this.#shards.owners().map(({ members }) => members),
      stretch,
    })
  }

  start(): void {
    this.#topic.start()
    this.#clusterTopics.seeBrokers(this.#metadata.image)
    this.#shards.start(this.#topic.partitionCount)
    this.#unsubscribe = this.#metadata.subscribe((image, delta, previous) => {
      this.#clusterTopics.seeBrokers(image)
      if (delta.acls !== undefined) this.#clusterTopics.seeAclChange(image)
      this.#forgetDeletedTopics(delta)
      this.#tellConsumers(image, delta, previous)
    })
    const { config, clock } = this.#options
    const periodMs = config.get('offsets.retention.check.interval.ms')
    this.#stopExpiry = repeat(
      clock,
      () => periodMs,
      () => this.#expire(),
    )
  }

  /** Answers waiting members with NOT_COORDINATOR. The groups stay in the topic for the next coordinator. */
  async close(): Promise<void> {
    this.#unsubscribe()
    this.#stopExpiry()
    this.#topic.close()
    this.#shards.close()
  }

  /** The broker that coordinates a group. Rejects with COORDINATOR_NOT_AVAILABLE while there is none. */
  coordinatorOf(groupId: string): Promise<BrokerRegistration> {
    return this.#topic.coordinatorOf(groupId)
  }

  /**
   * Passes a member's request to its group. Join and sync requests wait for the rebalance. Rejects with
   * INVALID_GROUP_ID, NOT_COORDINATOR or COORDINATOR_LOAD_IN_PROGRESS; all other errors are in the reply.
   *
   * If the partition is still being read, the request waits, usually for milliseconds. An immediate
   * COORDINATOR_LOAD_IN_PROGRESS would cost more: kafkajs treats it as a crash and restarts its consumer seconds
   * later.
   */
  async ask<Kind extends Request['kind']>(
    groupId: string,
    request: GroupRequest<Kind>,
    signal?: AbortSignal,
    user?: string,
  ): Promise<Replies[Kind]> {
    checkGroupId(groupId)
    const index = this.partitionOf(groupId)
    if (this.#shards.isBeingRead(index)) {
      await this.#shards.untilRead(index, LOAD_PATIENCE_MS)
      signal?.throwIfAborted()
    }
    return await this.#shard(groupId).ask(groupId, request, signal, user)
  }

  /**
   * Stores offsets, all or none. The client is a member of the group, or the group is empty and the client may commit
   * without being a member. `unknownGroup` is the error for a member of a group that does not exist; it depends on
   * the request version.
   */
  async commitOffsets(
    groupId: string,
    member: CommittingMember,
    offsets: readonly OffsetToCommit[],
    unknownGroup: 'ILLEGAL_GENERATION' | 'GROUP_ID_NOT_FOUND',
  ): Promise<void> {
    const shard = this.#shard(groupId)
    const knowsMemberEpochs = unknownGroup === 'GROUP_ID_NOT_FOUND'
    checkMember(shard, groupId, commitOf(member, offsets, { knowsMemberEpochs }), unknownGroup)
    await shard.commit(groupId, offsets, member.user)
  }

  /**
   * Stores offsets as part of a producer's transaction, all or none. They take effect when a marker commits the
   * transaction. Rejects like `commitOffsets`, and also with the errors that the log has for the producer.
   */
  async commitInTransaction(
    groupId: string,
    member: CommittingMember,
    offsets: readonly OffsetToCommit[],
    producer: StateProducer,
  ): Promise<void> {
    checkGroupId(groupId)
    const shard = this.#shard(groupId)
    const message = commitOf(member, offsets, { isTransactional: true })
    checkMember(shard, groupId, message, 'ILLEGAL_GENERATION')
    await shard.commitInTransaction(groupId, offsets, producer, member.user)
  }

  /**
   * Applies a transaction marker in a partition of `__consumer_offsets`, once all in-sync replicas have the marker.
   * If the partition is still being read, the marker is found there instead.
   */
  endTransaction(partition: number, producerId: number, _producerEpoch: number, committed: boolean): void {
    this.#shards.ownerIfRead(partition)?.endTransaction(producerId, committed)
  }

  /** The partition of `__consumer_offsets` that stores the group. This broker need not lead it. */
  partitionOf(groupId: string): number {
    return this.#topic.partitionOf(groupId)
  }

  /**
   * Waits a short time if the group's partition is being read. Rejects with INVALID_GROUP_ID, NOT_COORDINATOR or
   * COORDINATOR_LOAD_IN_PROGRESS if this broker does not serve the group after that.
   */
  async untilServed(groupId: string): Promise<void> {
    checkGroupId(groupId)
    await this.#shards.untilRead(this.partitionOf(groupId), LOAD_PATIENCE_MS)
    this.#shard(groupId)
  }

  /** The share groups among which this one is, to use in this turn. Rejects like `untilServed`. */
  async sharesOf(groupId: string): Promise<ShareGroups> {
    await this.untilServed(groupId)
    return this.#shard(groupId).shares
  }

  /**
   * Describes a classic group for admin tools. Throws GROUP_ID_NOT_FOUND, NOT_COORDINATOR or
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  describeClassic(groupId: string): ClassicDescription {
    return this.#shard(groupId).describeClassic(groupId)
  }

  /** Describes a consumer group for admin tools. Throws INVALID_GROUP_ID, and the errors of `describeClassic`. */
  describeConsumers(groupId: string): ConsumerGroupDescription {
    checkGroupId(groupId)
    return this.#shard(groupId).describeConsumers(groupId)
  }

  /**
   * Calls `tell` for each group that this broker coordinates. A long list takes several turns of the event loop, and
   * may or may not include groups that are created or deleted meanwhile. Rejects with COORDINATOR_LOAD_IN_PROGRESS
   * until all partitions have been read.
   */
  async list(tell: (group: ListedGroup) => void): Promise<void> {
    this.#shards.mustBeRead(this.#topic.partitionCount)
    const turns = new Turns(this.#options.clock)
    for (const shard of this.#shards.owners()) await shard.list(tell, turns)
  }

  /**
   * Deletes a group that has no members, together with its offsets. Rejects with GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP
   * or another error if the group cannot be deleted.
   */
  async delete(groupId: string): Promise<void> {
    await this.#shard(groupId).deleteGroup(groupId)
  }

  /**
   * Deletes the group's committed offsets of these partitions. Resolves with NONE or GROUP_SUBSCRIBED_TO_TOPIC for
   * each partition. Rejects with GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP or another error if the group does not allow it.
   */
  async deleteOffsets(groupId: string, partitions: readonly TopicPartition[]): Promise<readonly ErrorName[]> {
    checkGroupId(groupId)
    return await this.#shard(groupId).deleteOffsets(groupId, partitions)
  }

  /**
   * The committed offsets of a group; empty if the group does not exist. Throws UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH
   * or ILLEGAL_GENERATION if the reader's member id or epoch is wrong.
   */
  offsetsOf(groupId: string, reader?: OffsetReader): CommittedOffsets {
    return this.#shard(groupId).offsets(groupId, reader)
  }

  #shard(groupId: string): GroupShard {
    return this.#shards.owner(this.partitionOf(groupId))
  }

  /**
   * A group without its offsets skips or repeats records. So by default they expire only to make room for new groups, the oldest first.
   */
  async #expire(): Promise<void> {
    const minutes = this.#options.config.get('offsets.retention.minutes')
    if (minutes !== null) return void (await this.#expireAfter(minutes * MINUTE_MS))
    let oldestMs = await this.#expireAfter(Infinity)
    while (oldestMs >= WEEK_MS && this.#isHalfFull()) {
      const retentionMs = Math.max(WEEK_MS, 0.9 * oldestMs)
      this.#logger.warn(
        { unusedForDays: Math.floor(retentionMs / DAY_MS) },
        'groups fill half of their share of the heap, so the oldest unused offsets expire; make consumers reuse their group ids, or delete unused groups',
      )
      oldestMs = await this.#expireAfter(retentionMs)
    }
  }

  /** Resolves with the time for which the oldest remaining offset has been unused. If a shard fails, the next run tries again. */
  async #expireAfter(retentionMs: number): Promise<number> {
    let oldestMs = 0
    for (const shard of this.#shards.owners()) {
      try {
        oldestMs = Math.max(
          oldestMs,
          await shard.expire(retentionMs, this.#options.clock.timeOfDay().surelyMs),
        )
      } catch (error) {
        this.#logger.warn({ err: error }, 'expired offsets could not be removed')
      }
    }
    return oldestMs
  }

  #isHalfFull(): boolean {
    const bytes = this.#shards.owners().reduce((sum, { use }) => sum + use.bytes, 0)
    return bytes > (this.#options.limits?.limitBytes('groups') ?? Infinity) / 2
  }

  /** Tells consumer groups that topics were created, deleted or extended, so that they assign partitions again. */
  #tellConsumers(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    const changed = [...delta.topics].filter((name) => {
      const [before, after] = [previous.topics.get(name), image.topics.get(name)]
      return before?.id !== after?.id || before?.partitions.length !== after?.partitions.length
    })
    if (changed.length === 0) return
    const created = changed.some((name) => previous.topics.get(name)?.id !== image.topics.get(name)?.id)
    for (const shard of this.#shards.owners()) shard.noticeTopics(created)
  }

  /** What the groups that this broker coordinates have committed for a topic. */
  offsetsOfTopic(topic: string, topicId: string): OffsetOfGroup[] {
    return [...this.#shards.owners()].flatMap((shard) => shard.offsetsOfTopic(topic, topicId))
  }

  #forgetDeletedTopics({ deletedTopics }: ImageDelta): void {
    for (const [id, name] of deletedTopics ?? []) {
      for (const shard of this.#shards.owners()) {
        shard.forgetTopic(name, id).catch((error: unknown) => {
          this.#logger.warn({ topic: name, err: error }, 'offsets of a deleted topic could not be removed')
        })
      }
    }
  }
}

/** Only admin requests may name the group with the empty id. Old consumers could be members of it. */
function checkGroupId(groupId: string): void {
  if (groupId === '') throw new KafkaError('INVALID_GROUP_ID', 'the group id is empty')
}

function commitOf(
  { memberId, instanceId, generationId }: CommittingMember,
  offsets: readonly OffsetToCommit[],
  { knowsMemberEpochs = false, isTransactional = false },
): GroupRequest<'commit'> {
  return { kind: 'commit', memberId, instanceId, generationId, isTransactional, knowsMemberEpochs, offsets }
}

/** Throws the error that says why the member may not commit now. */
function checkMember(
  shard: GroupShard,
  groupId: string,
  member: GroupRequest<'commit'>,
  unknownGroup: 'ILLEGAL_GENERATION' | 'GROUP_ID_NOT_FOUND',
): void {
  if (member.generationId >= 0 && !shard.has(groupId)) {
    throw new KafkaError(unknownGroup, `there is no group "${groupId}"`)
  }
  const error = shard.checkCommit(groupId, member)
  if (error !== 'NONE') throw new KafkaError(error)
}

function offsetsTopic(config: Config): InternalTopicSpec {
  return {
    name: OFFSETS_TOPIC,
    partitions: config.get('offsets.topic.num.partitions'),
    replicationFactor: config.get('offsets.topic.replication.factor'),
    configs: new Map([
      ['cleanup.policy', 'compact'],
      ['compression.type', 'producer'],
      ['segment.bytes', String(config.get('offsets.topic.segment.bytes'))],
    ]),
  }
}

function createShards(
  options: GroupCoordinatorOptions,
  topics: ClusterTopics,
  logger: Logger,
): StateTopic<GroupShard> {
  const { config, replicas, metadata, limits, clock, newUuid } = options
  const settings = groupSettings(config, metadata, topics, newUuid)
  const shareSettings = shareGroupSettings(config, metadata, topics)
  const findTopics = (regexes: readonly string[], mayDescribe: TopicFilter) =>
    searchTopics(metadata, regexes, mayDescribe)
  return new StateTopic({
    topic: OFFSETS_TOPIC,
    replicas,
    createOwner: (index, append) =>
      new GroupShard({
        settings,
        shareSettings,
        append,
        findTopics,
        limits,
        clock,
        logger: logger.child({ partition: index }),
      }),
    isLeaderOf: (index) =>
      metadata.image.topics.get(OFFSETS_TOPIC)?.partitions[index]?.leader === config.brokerId,
    appendTimeoutMs: config.get('offsets.commit.timeout.ms'),
    limits,
    loadBufferBytes: config.get('offsets.load.buffer.size'),
    clock,
    logger,
  })
}
