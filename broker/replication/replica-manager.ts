/**
 * Keeps the partitions of this broker as the metadata image says. Every replica that is assigned to this broker has a
 * log here, and leads or follows in the epoch that the quorum decided. Partitions of deleted topics are removed.
 *
 * One task at a time reconciles each partition. It compares the partition with the latest image until both agree,
 * which includes images that arrive in the meantime. Topics are compared by id. So if a topic was deleted and created
 * again, its old records are never served under the new one.
 */

import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { DRAIN_POLL_MS } from '../metadata/drain-leaders.ts'
import { findPartition } from '../metadata/find-partition.ts'
import type {
  BrokerRegistration,
  ImageDelta,
  MetadataImage,
  PartitionImage,
  TopicImage,
} from '../metadata/image.ts'
import { type ReplicaSet, hasReplica } from '../metadata/unavailable-replicas.ts'
import { isSameAssignment } from '../metadata/reassignment.ts'
import { isSameState } from '../metadata/rewound.ts'
import { peerEndpointOf } from '../metadata/endpoints.ts'
import type { Network } from '../network/network.ts'
import type { Peer } from '../network/peer.ts'
import { countNodes } from '../metadata/nodes.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { BrokerClock } from '../../common/runtime/broker-clock.ts'
import { Turns } from '../../common/runtime/event-loop.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { RevertedRecords } from '../../common/runtime/symptoms.ts'
import type { DirectoryLoss, DirectoryView } from '../storage/directories/directory-view.ts'
import { partitionDirectoryName as keyOf } from '../storage/file-names.ts'
import type { LogManager } from '../storage/directories/log-manager.ts'
import type { Files } from '../storage/files.ts'
import { BatchRepairs } from './batch-repairs.ts'
import { ChangedPartitions } from './changed-partitions.ts'
import { Fetchers } from './fetchers.ts'
import { IncompleteReplicas } from './incomplete-replicas.ts'
import type { PartitionMetadata } from './leadership.ts'
import { LossReports } from './loss-reports.ts'
import { OfflineReplicas, MissingReplicas } from './unavailable-replicas.ts'
import { FailureDetector } from './failure-detector.ts'
import { Partition, type Role } from './partition.ts'
import { PartitionTable } from './partition-table.ts'
import { PartitionTasks } from './partition-tasks.ts'
import { ReplicaMoves } from './replica-moves.ts'
import type { ReplicationThrottles } from './replication-throttle.ts'
import type { TieredRecords } from './tiered-records.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import { StoreUnavailableError } from '../metadata/store.ts'
import { AcknowledgementPause } from './acknowledgement-pause.ts'
import { CANARY_TOPIC, namesWithoutCanary } from '../../common/canary.ts'

/** Longest time between two ISR reviews, unless half of `replica.lag.time.max.ms` is less. */
const MAX_ISR_REVIEW_MS = 1000
/** Delay before another attempt to set up a partition. */
const RETRY_MS = 1000
/** Delay before another attempt to repair damaged batches that no reader asks for. */
const REPAIR_RETRY_MS = 60_000
/** How many partitions a log line names. */
const NAMED_PARTITIONS = 10
/** Limit for the ids of deleted topics. The logs of a topic are deleted long before this many other topics are. */
const DELETED_TOPICS_REMEMBERED = 100_000

export interface LeadershipChange {
  readonly topic: string
  readonly index: number
  /** `none`: this broker no longer has the replica. */
  readonly role: Role
  readonly leaderEpoch: number
}

interface ReplicaManagerOptions {
  readonly brokerId: number
  /** Epoch of this broker's present registration. */
  readonly brokerEpoch: () => number
  readonly config: Config
  readonly logs: LogManager
  readonly files: Files
  readonly metadata: ClusterMetadata
  readonly peers: (broker: BrokerRegistration) => Peer
  readonly throttles: ReplicationThrottles
  readonly tier?: TieredRecords | undefined
  /** TCP by default. */
  readonly network?: Network
  readonly clock: BrokerClock
  readonly logger: Logger
}

export class ReplicaManager {
  readonly #options: ReplicaManagerOptions
  readonly #logger: Logger
  readonly #partitions = new PartitionTable()
  readonly #tasks: PartitionTasks
  readonly #fetchers: Fetchers
  readonly #changedPartitions: ChangedPartitions
  readonly #offline: OfflineReplicas
  readonly #missing: MissingReplicas
  readonly #moves: ReplicaMoves
  readonly #listeners = new Set<(change: LeadershipChange) => void>()
  readonly #partitionMetadata: PartitionMetadata
  readonly #failureDetector: FailureDetector
  readonly repairs: BatchRepairs
  readonly incomplete: IncompleteReplicas
  /** Records that are lost by an unclean election, or because a disk or the quorum went back. */
  readonly reverted: LossReports<RevertedRecords>
  readonly pause = new AcknowledgementPause()
  #unsubscribe: () => void = () => {}
  readonly #stopListening: () => void
  readonly #cancelTimers: (() => void)[] = []
  #closed = false
  #isStopping = false
  /**
   * Ids of topics that a user has deleted, latest last. Any other topic may be missing by mistake, so its
   * logs are kept.
   */
  readonly #deletedTopics = new Set<string>()
  /**
   * Partitions that are not assigned to this broker since the quorum went back to an earlier state. Their
   * logs must be kept.
   */
  readonly #unconfirmed = new WeakSet<Partition>()
  /** Epoch of the first registration of this process. */
  #bornAt = -1

  constructor(options: ReplicaManagerOptions) {
    this.#options = options
    this.#logger = options.logger.child({ part: 'replication' })
    const { metadata, brokerId, config, clock, logs } = options
    this.#tasks = new PartitionTasks(clock)
    this.reverted = new LossReports('reverted', options)
    this.#failureDetector = new FailureDetector({
      ...(options.network && { network: options.network }),
      brokerId,
      nodeId: config.node.id,
      endpointOf: (broker) => peerEndpointOf(broker, config),
      sessionTimeoutMs: config.get('quorum.session.timeout.ms'),
      metadata,
      onCutOff: () => this.#sendWritersAway(),
      clock,
      logger: this.#logger,
    })
    this.repairs = new BatchRepairs({
      brokerId,
      metadata,
      connect: options.peers,
      clock,
      logger: this.#logger,
    })
    this.incomplete = new IncompleteReplicas({
      ...options,
      partition: (topic, index) => this.partition(topic, index),
      damage: this.repairs.reports,
      logger: this.#logger,
    })
    this.#fetchers = new Fetchers({ ...options, logger: this.#logger })
    this.#changedPartitions = new ChangedPartitions({
      image: () => metadata.image,
      changed: (topic, index) => this.#reconcileIfDifferent(topic, index),
      clock,
    })
    this.#offline = new OfflineReplicas({
      brokerId,
      logs,
      changed: (replicas) => void metadata.registration?.setOfflineReplicas(replicas),
    })
    this.#missing = new MissingReplicas({
      brokerId,
      logs,
      config,
      logger: this.#logger,
      changed: (replicas) => void metadata.registration?.setMissingReplicas(replicas),
    })
    this.#moves = new ReplicaMoves({
      logs: logs.moves,
      partition: (topic, index) => this.partition(topic, index),
      isKnown: (topic, index) => metadata.image.topics.get(topic)?.partitions[index] !== undefined,
      mustBeServed: (topic, index) => this.#mustBeServed(topic, index),
      undisturbed: (topic, index, action) => this.#undisturbed(topic, index, action),
      throttle: options.throttles.directories,
      clock,
      logger: this.#logger,
    })
    this.#stopListening = logs.onOffline((loss) => this.#directoryFailed(loss))
    this.#partitionMetadata = {
      ...partitionMetadata(metadata, () => this.#failureDetector),
      logIsIncomplete: () => this.incomplete.publish(),
    }
  }

  /**
   * Starts to follow the metadata image, and to do what it says about this broker's replicas. The broker must
   * be registered.
   */
  start(): void {
    const { config, metadata, logs, brokerId, brokerEpoch, clock } = this.#options
    this.#bornAt = brokerEpoch()
    for (const log of strayLogs(logs.logs(), metadata.image, brokerId, this.#logger))
      this.#reconcile(log.topic, log.partition)
    const stopFollowing = metadata.subscribe((image, delta, previous) =>
      this.#onImage(image, delta, previous),
    )
    const stopConfiguring = config.onChange(() => this.#configureAll())
    this.#unsubscribe = () => {
      stopFollowing()
      stopConfiguring()
    }
    const reviewMs = Math.min(config.get('replica.lag.time.max.ms') / 2, MAX_ISR_REVIEW_MS)
    const checkpointMs = config.get('replica.high.watermark.checkpoint.interval.ms')
    for (const health of logs.healths) {
      health.onDamage = (...place) => this.suspectDamage(...place)
      health.onSegmentDamage = (topic, index, file, problem) => {
        const partition = this.partition(topic, index)
        const segment = partition?.log.segments().find(({ path }) => path === file)
        if (partition && segment) this.repairs.reports.foundByReader(partition, segment, problem)
      }
    }
    this.#cancelTimers.push(
      this.incomplete.start(),
      repeat(
        clock,
        () => REPAIR_RETRY_MS,
        () => this.repairs.retry(),
      ),
      repeat(
        clock,
        () => reviewMs,
        () => this.#reviewIsrs(),
      ),
      repeat(
        clock,
        () => checkpointMs,
        () => this.#checkpoint(),
      ),
    )
  }

  /** Whether other brokers may lead in place of this one by now, without its knowledge. */
  get isCutOff(): boolean {
    return this.#failureDetector.areOutOfReach
  }

  /** Whether this broker was cut off a moment ago, and may not have heard yet that others lead in its place. */
  get wasCutOff(): boolean {
    return this.#failureDetector.wasCutOff
  }

  /**
   * Brokers that died a moment ago, or seem to have, so that others are about to lead in their place: by
   * broker id, the milliseconds until the doubt ends.
   */
  brokersInDoubt(): ReadonlyMap<number, number> {
    return this.#failureDetector.inDoubt()
  }

  /** Fails appends that wait for replicas that do not answer, so that their clients look for another leader. */
  #sendWritersAway(): void {
    for (const partition of this.#partitions.values()) partition.sendWritersAway()
  }

  /**
   * Ends the leaderships that the image gives to other brokers, and returns whether there were any. The tasks of the
   * partitions do that too, but they wait for the disk.
   */
  resignWhereReplaced(): boolean {
    const { metadata, brokerId } = this.#options
    const replaced = [...this.#partitions.values()].filter(
      ({ isLeader, topic, index }) =>
        isLeader && this.#wanted(metadata.image, topic, index)?.state.leader !== brokerId,
    )
    for (const partition of replaced) {
      partition.resign()
      this.#announce(partition)
      this.#reconcile(partition.topic, partition.index)
    }
    return replaced.length > 0
  }

  /** See Partition.drain(). */
  drain(topic: string, index: number, leaderEpoch: number): boolean {
    return this.partition(topic, index)?.drain(leaderEpoch) ?? true
  }

  /** Drains all partitions before the broker stops, including partitions that it starts to lead meanwhile. Warns after `timeoutMs`. */
  async drainAll(timeoutMs: number): Promise<void> {
    const { clock } = this.#options
    const deadlineMs = clock.monotonicMs() + timeoutMs
    this.#isStopping = true
    let left = [...this.#partitions.values()]
    for (;;) {
      left = left.filter((partition) => !partition.drain(Infinity))
      if (left.length === 0) return
      if (clock.monotonicMs() >= deadlineMs) break
      await clock.sleep(DRAIN_POLL_MS)
    }
    const partitions = left.slice(0, NAMED_PARTITIONS).map(({ topic, index }) => keyOf(topic, index))
    this.#logger.warn(
      { count: left.length, partitions },
      'stopping before the followers have all records that were acknowledged with acks=1: they are lost if another replica becomes the leader',
    )
  }

  async #reviewIsrs(): Promise<void> {
    const turns = new Turns(this.#options.clock)
    for (const partition of this.#partitions.values()) {
      if (!partition.isLeader || partition.isOnlyReplica) continue
      partition.reviewIsrAndRetry()
      if (turns.isOver()) await turns.next()
    }
  }

  partition(topic: string, index: number): Partition | undefined {
    return this.#partitions.get(topic, index)
  }

  suspectDamage(topic: string, index: number, offset: number): void {
    const partition = this.partition(topic, index)
    if (partition !== undefined) void this.repairs.suspect(partition, offset)
  }

  partitions(): Iterable<Partition> {
    return this.#partitions.values()
  }

  /** Describes every log directory of this broker and what it holds. */
  logDirectories(): Promise<DirectoryView[]> {
    return this.#options.logs.describe()
  }

  /** Starts to move a replica to another log directory. Rejects like ReplicaMoves.order(). */
  moveTo(topic: string, index: number, path: string): Promise<void> {
    return this.#moves.order(topic, index, path)
  }

  #mustBeServed(topic: string, index: number): void {
    if (!this.#offline.has(this.#options.metadata.image.topics.get(topic)?.id, index)) return
    throw new KafkaError('KAFKA_STORAGE_ERROR', `the log directory of ${topic}-${index} is offline`)
  }

  /**
   * Returns the partition if this broker leads it. `currentLeaderEpoch` is the epoch that the client knows; a
   * negative one means that it names none. Throws UNKNOWN_TOPIC_OR_PARTITION, KAFKA_STORAGE_ERROR,
   * NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH.
   */
  leader(topic: string, index: number, currentLeaderEpoch = -1): Partition {
    return this.#served(topic, index, currentLeaderEpoch, ({ isLeader }) => isLeader)
  }

  /** Like leader(), but also returns a partition whose take-over waits for a sync. Appends wait with it. */
  writable(topic: string, index: number): Partition {
    return this.#served(topic, index, -1, ({ isLeader, isAboutToLead }) => isLeader || isAboutToLead)
  }

  /**
   * Like leader(), but also returns a partition that follows another leader. A partition that has no leader
   * is not served: if this broker was the leader and lost records in its restart, it would tell consumers
   * that their offsets are out of range.
   */
  replica(topic: string, index: number, currentLeaderEpoch = -1): Partition {
    const isServed = ({ isLeader, role, state }: Partition): boolean =>
      isLeader || (role === 'follower' && state?.leader !== -1)
    return this.#served(topic, index, currentLeaderEpoch, isServed)
  }

  /** Whether the metadata names this broker as the leader, and it is still opening the log or taking over. */
  isTakingOver(topic: string, index: number): boolean {
    const { metadata, brokerId } = this.#options
    const { id, partitions } = metadata.image.topics.get(topic) ?? {}
    const partition = this.partition(topic, index)
    const isLeading = partition?.topicId === id && partition?.isLeader === true
    return !isLeading && partitions?.[index]?.leader === brokerId && !this.#offline.has(id, index)
  }

  #served(
    topic: string,
    index: number,
    currentLeaderEpoch: number,
    serves: (partition: Partition) => boolean,
  ): Partition {
    const { image } = this.#options.metadata
    const state = findPartition(image, topic, index)
    const partition = this.partition(topic, index)
    this.#mustBeServed(topic, index)
    // A deleted topic with the same name may still have its partition here. Records that it took now would be
    // deleted with it.
    const isFormer = partition?.topicId !== image.topics.get(topic)?.id
    if (partition === undefined || isFormer || !serves(partition)) {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', this.#describeLeader(`${topic}-${index}`, state.leader))
    }
    partition.checkEpoch(currentLeaderEpoch)
    return partition
  }

  #describeLeader(partition: string, leader: number): string {
    const { brokerId } = this.#options
    if (leader === brokerId)
      return `broker ${brokerId} is only just taking over the leadership of ${partition}`
    return `${leader === -1 ? 'no broker' : `broker ${leader}`} leads ${partition}, broker ${brokerId} does not`
  }

  /**
   * Calls `listener` after each change of this broker's role or leader epoch for a partition. Returns a
   * function that unsubscribes it.
   */
  onLeadership(listener: (change: LeadershipChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Stops all partitions and fails the requests that wait. The log manager closes the logs. */
  async close(): Promise<void> {
    this.#closed = true
    this.#unsubscribe()
    this.#changedPartitions.close()
    this.#stopListening()
    this.#failureDetector.close()
    for (const cancel of this.#cancelTimers.splice(0)) cancel()
    await this.#moves.close()
    await this.#fetchers.close()
    await this.#tasks.settled()
    await Promise.all([...this.#partitions.values()].map((partition) => partition.close()))
    await this.#checkpoint()
  }

  async #checkpoint(): Promise<void> {
    try {
      await this.#options.logs.checkpointHighWatermarks()
    } catch (error) {
      this.#logger.error({ error }, 'cannot write the high watermark checkpoint')
    }
  }

  #onImage(image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    if (delta.rewound) this.#rewind(image)
    if (delta.deletedTopics !== undefined) this.#rememberDeleted(delta.deletedTopics)
    const late = [...previous.unreadableTopics].filter((name) => !image.unreadableTopics.has(name))
    this.#offline.lookInLate(late.flatMap((name) => image.topics.get(name) ?? []))
    for (const name of delta.topics) {
      const [topic, before] = [image.topics.get(name), previous.topics.get(name)]
      if (topic !== undefined && before !== undefined && topic.configs !== before.configs)
        this.#configure(topic)
    }
    this.#changedPartitions.take(delta, image === previous ? undefined : previous)
    // The controller removes lost brokers from the ISR. If it does not, the next review does.
    if (delta.brokers.size > 0) this.#failureDetector.update(image.brokers)
  }

  #rememberDeleted(deleted: ReadonlyMap<string, string>): void {
    this.#offline.forget(deleted)
    for (const id of deleted.keys()) this.#deletedTopics.add(id)
    for (const id of this.#deletedTopics) {
      if (this.#deletedTopics.size <= DELETED_TOPICS_REMEMBERED) return
      this.#deletedTopics.delete(id)
    }
  }

  /**
   * The quorum went back to an earlier state, so revisions begin again from there. If it no longer assigns a
   * replica to this broker, that does not mean that its log may be deleted.
   */
  #rewind(image: MetadataImage): void {
    this.#bornAt = Math.min(this.#bornAt, image.revision + 1)
    for (const partition of this.#partitions.values()) {
      const { topic, index, topicId } = partition
      if (this.#wanted(image, topic, index)?.topic.id !== topicId) this.#unconfirmed.add(partition)
    }
  }

  /** The broker's settings apply to every topic that does not override them. */
  #configureAll(): void {
    for (const topic of this.#options.metadata.image.topics.values()) this.#configure(topic)
  }

  #configure(topic: TopicImage): void {
    const topicConfig = this.#options.config.topic(topic.configs)
    for (const { index } of topic.partitions) {
      const partition = this.partition(topic.name, index)
      if (partition?.topicId !== topic.id) continue
      partition.topicConfig = topicConfig
      partition.log.updateConfig(topicConfig)
    }
  }

  /**
   * What the image wants on this broker. undefined if this broker has no replica of the partition, or must
   * not create it yet.
   */
  #wanted(
    image: MetadataImage,
    name: string,
    index: number,
  ): { topic: TopicImage; state: PartitionImage } | undefined {
    const topic = image.topics.get(name)
    const state = topic?.partitions[index]
    if (topic === undefined || !state?.replicas.includes(this.#options.brokerId)) return undefined
    return this.#missing.mustWait(topic.id, state, this.#bornAt) ? undefined : { topic, state }
  }

  #differs(image: MetadataImage, name: string, index: number): boolean {
    const wanted = this.#wanted(image, name, index)
    const partition = this.partition(name, index)
    if (this.#offline.has(wanted?.topic.id, index)) return partition !== undefined
    if (wanted === undefined || partition === undefined) {
      // If a topic's metadata cannot be read, the log may belong to that topic.
      const isStray = !image.unreadableTopics.has(name) && this.#options.logs.get(name, index) !== undefined
      return wanted !== undefined || partition !== undefined || isStray
    }
    const { topicId, state } = partition
    if (topicId !== wanted.topic.id || state === undefined) return true
    if (!isSameState(state, this.#asOfThisLife(wanted.state))) return true
    // The assignment changes without the state when an unreadable topic is repaired.
    return !isSameAssignment(state, wanted.state)
  }

  /** Changes the partition to what the latest image wants. Each partition has one task at a time. */
  #reconcile(name: string, index: number): void {
    const task = async (): Promise<void> => {
      try {
        await this.#converge(name, index)
      } catch (error) {
        this.#logger.error({ error, topic: name, partition: index }, 'cannot set up the partition')
        this.#options.clock.after(RETRY_MS, () => this.#reconcileIfDifferent(name, index))
      }
    }
    this.#tasks.begin(keyOf(name, index), task, name)
  }

  /** Runs `action` as the partition's task. Changes that the image wants in the meantime come afterwards. */
  async #undisturbed(name: string, index: number, action: () => Promise<void>): Promise<void> {
    try {
      await this.#tasks.undisturbed(keyOf(name, index), action)
    } finally {
      this.#reconcileIfDifferent(name, index)
    }
  }

  #reconcileIfDifferent(name: string, index: number): void {
    if (!this.#closed && this.#differs(this.#options.metadata.image, name, index))
      this.#reconcile(name, index)
  }

  /**
   * The task ends in the same turn of the event loop in which it last agreed with the image. So later changes
   * start a new task.
   */
  async #converge(name: string, index: number): Promise<void> {
    try {
      while (!this.#closed && this.#differs(this.#options.metadata.image, name, index)) {
        const wanted = this.#wanted(this.#options.metadata.image, name, index)
        const partition = this.partition(name, index)
        if (partition !== undefined && this.#offline.has(partition.topicId, index))
          await this.#letGo(partition)
        else if (partition !== undefined && partition.topicId !== wanted?.topic.id)
          await this.#remove(partition)
        else if (partition !== undefined && wanted !== undefined) await this.#apply(partition, wanted.state)
        else await this.#prepareLog(name, index, wanted?.topic)
      }
    } finally {
      this.#tasks.end(keyOf(name, index))
    }
  }

  /**
   * Called while the partition does not exist here. Opens or creates the log of `topic`. If there is a log of
   * another topic with the same name, only sets that log aside.
   */
  async #prepareLog(name: string, index: number, topic: TopicImage | undefined): Promise<void> {
    const { logs, config, brokerId, clock } = this.#options
    const existing = logs.get(name, index)
    if (existing !== undefined && existing.topicId !== topic?.id) {
      if (name === CANARY_TOPIC) return logs.delete(name, index)
      const setAside = await logs.setAside(name, index)
      this.#logger.warn(
        { topic: name, partition: index, topicId: existing.topicId, setAside },
        'found the log of a replica that the metadata quorum does not know here: it is kept, but not served',
      )
      return
    }
    if (topic === undefined) return
    const log = existing ?? (await logs.create(name, index, topic.id, config.topic(topic.configs)))
    this.#missing.made(topic.id, index)
    // A restore brings a deleted topic back with its id.
    if (this.#options.metadata.image.topicNames.has(topic.id)) this.#deletedTopics.delete(topic.id)
    // The topic's settings may have changed in the meantime.
    const latest = this.#options.metadata.image.topics.get(name)
    const topicConfig = config.topic((latest?.id === topic.id ? latest : topic).configs)
    log.updateConfig(topicConfig)
    const partition = new Partition({
      brokerId,
      log,
      topicConfig,
      highWatermark: existing === undefined ? log.logEndOffset : logs.highWatermark(name, index),
      lagMaxMs: config.get('replica.lag.time.max.ms'),
      metadata: this.#partitionMetadata,
      tier: this.#options.tier,
      pause: this.pause,
      reverted: this.reverted,
      clock,
      logger: this.#logger,
    })
    if (this.#isStopping) partition.drain(Infinity)
    this.#partitions.add(partition)
    this.#moves.resume(partition)
  }

  async #apply(partition: Partition, decided: PartitionImage): Promise<void> {
    const state = this.#asOfThisLife(decided)
    const before = {
      role: partition.role,
      leaderEpoch: partition.leaderEpoch,
      leader: partition.state?.leader,
    }
    const moved =
      before.role === 'none' || before.leaderEpoch !== state.leaderEpoch || before.leader !== state.leader
    if (moved) this.#fetchers.unfollow(partition)
    await partition.apply(state)
    // A broker that stops would only make the new leader send records, at the moment when clients wait for it.
    const isOut = this.#isStopping && !state.isr.includes(this.#options.brokerId)
    if (partition.role === 'follower' && moved && state.leader !== -1 && !isOut) {
      this.#fetchers.follow(partition, state.leader)
    }
    if (partition.role !== before.role || before.leaderEpoch !== state.leaderEpoch) this.#announce(partition)
  }

  /**
   * A leadership from before this process registered is not taken up again, because the records that were not
   * flushed may be lost. The partition has no leader until the controller decides again.
   */
  #asOfThisLife(state: PartitionImage): PartitionImage {
    const isFormer = state.leader === this.#options.brokerId && state.isrRevision < this.#bornAt
    return isFormer ? { ...state, leader: -1 } : state
  }

  /** Stops serving the partition. Its log is set aside afterwards, unless it is known to be unneeded. */
  async #remove(partition: Partition): Promise<void> {
    await this.#letGo(partition)
    if (this.#isNeedless(partition)) await this.#options.logs.delete(partition.topic, partition.index)
  }

  /**
   * Whether the log may be deleted: a user has deleted the topic, or other brokers have taken over the
   * replica and are in sync without this one.
   */
  #isNeedless(partition: Partition): boolean {
    const { topic: name, topicId, index } = partition
    if (this.#deletedTopics.has(topicId)) return true
    const topic = this.#options.metadata.image.topics.get(name)
    const state = topic?.id === topicId ? topic.partitions[index] : undefined
    if (state === undefined || this.#unconfirmed.has(partition)) return false
    return state.isr.length > 0 && ![...state.isr, ...state.replicas].includes(this.#options.brokerId)
  }

  /** Stops serving the partition on this broker, and keeps its log. */
  async #letGo(partition: Partition): Promise<void> {
    this.#fetchers.unfollow(partition)
    await partition.close()
    this.#partitions.delete(partition.topic, partition.index)
    this.#announce(partition)
  }

  /**
   * Reports the replicas as offline in this broker's registration, so that other brokers lead and are in sync
   * without it.
   */
  #directoryFailed({ logs }: DirectoryLoss): void {
    this.#offline.add(logs)
    for (const { topic, partition } of logs) this.#reconcile(topic, partition)
  }

  /**
   * Finds the replicas that the quorum assigns to this broker but that it does not have. Called before the
   * broker registers.
   */
  unavailableReplicas(): Record<'offlineReplicas' | 'missingReplicas' | 'incompleteReplicas', ReplicaSet> {
    const { image } = this.#options.metadata
    const offlineReplicas = this.#offline.lookFor(image)
    return {
      offlineReplicas,
      missingReplicas: this.#missing.lookFor(image, offlineReplicas),
      incompleteReplicas: this.incomplete.all,
    }
  }

  #announce(partition: Partition): void {
    const { topic, index, role, leaderEpoch } = partition
    for (const listener of this.#listeners) listener({ topic, index, role, leaderEpoch })
  }
}

/**
 * Returns the logs for which the quorum has no replica on this broker. Their topic was deleted or moved away while the broker
 * was down, so they are set aside.
 *
 * A quorum that knows no topics at all has probably lost them: it is less
 * likely that an operator deleted the last one just then. So all logs are kept in that case. The log of a
 * topic whose metadata cannot be read is kept, too.
 */
function strayLogs(
  logs: Iterable<PartitionLog>,
  image: MetadataImage,
  brokerId: number,
  logger: Logger,
): PartitionLog[] {
  const strays = [...logs].filter(({ topic: name, topicId, partition }) => {
    if (image.unreadableTopics.has(name)) return false
    const topic = image.topics.get(name)
    const isAssigned = topic?.partitions[partition]?.replicas.includes(brokerId) === true
    return topic?.id !== topicId || !isAssigned
  })
  if (strays.length === 0 || namesWithoutCanary(image.topics).length > 0) return strays
  logger.warn(
    { logs: strays.length },
    'the metadata quorum knows no topics, but there are logs here: they are kept',
  )
  return []
}

/** If the quorum has not answered for this long, a change to the ISR is not even tried. */
const QUORUM_SILENT_MS = 3000

/** Gives partitions what they need from the cluster's metadata, always from the latest image. */
function partitionMetadata(metadata: ClusterMetadata, detector: () => FailureDetector): PartitionMetadata {
  return {
    isCutOff: () => detector().areOutOfReach,
    mayBeBehind: () => detector().mayBeBehind,
    countNodes: (ids) => countNodes(ids, metadata.image.brokers),
    epoch: (id) => metadata.image.brokers.get(id)?.epoch,
    hasReplica: (id, topicId, index) => hasReplica(metadata.image.brokers.get(id), topicId, index),
    isLeaving(id) {
      const broker = metadata.image.brokers.get(id)
      return broker?.stalled ?? broker?.shuttingDown ?? false
    },
    logIsCut: (topicId, index) => metadata.registration?.forgetLogEnd(topicId, index),
    async changeIsr(topic, expected, isr, more) {
      const silentMs = metadata.silentMs()
      if (silentMs > QUORUM_SILENT_MS) {
        throw new StoreUnavailableError(`the metadata quorum has not answered for ${Math.round(silentMs)} ms`)
      }
      const { leader, leaderEpoch } = expected
      return metadata.changePartition(topic, expected, { leader, leaderEpoch, isr: [...isr], ...more })
    },
  }
}
