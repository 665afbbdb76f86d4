/**
 * What a leader knows about one partition during one leader epoch: how far its followers are, the in-sync
 * replica set (ISR), and the changes to it that are under way. Each epoch gets a new instance.
 */
import { NONE_ELIGIBLE } from '../metadata/eligible-replicas.ts'
import type { PartitionImage } from '../metadata/image.ts'
import type { PartitionState } from '../metadata/keys.ts'
import { isSameState } from '../metadata/rewound.ts'
import { StoreUnavailableError } from '../metadata/store.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { EpochEnd } from '../storage/log/leader-epochs.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'
import { type BrokerLiveness, decideIsr, Follower, type IsrView, lowestInSyncOffset } from './isr.ts'
import { notLeader } from './not-leader.ts'
import type { PartitionFetch } from './partition-read.ts'
import { OffsetWaiters } from './waiters.ts'

/** What a partition needs from the cluster's metadata. */
export interface PartitionMetadata extends BrokerLiveness {
  /** Whether the broker is alive and has its replica of the partition. */
  hasReplica(brokerId: number, topicId: string, index: number): boolean
  /** Whether this broker hears neither from the quorum nor from any other broker, so that others may lead by now. */
  isCutOff(): boolean
  /** Whether the other replicas may have gone on without this broker, and it has not heard of that yet. */
  mayBeBehind(): boolean
  /** On how many nodes these brokers run. */
  countNodes(brokerIds: readonly number[]): number
  /**
   * Writes `isr`, and `more` of a new state, to the quorum if the partition's state is still `expected`. Resolves to false if it is not.
   * Rejects if the outcome is unknown.
   */
  changeIsr(
    topic: string,
    expected: PartitionImage,
    isr: readonly number[],
    more?: Partial<PartitionState>,
  ): Promise<boolean>
  /**
   * Called before this broker truncates a log. Resolves once the quorum no longer counts on the log end that
   * this broker registered after a power cut. Returns undefined if it registered none.
   */
  logIsCut?(topicId: string, index: number): Promise<void> | undefined
  /** Called when a log has skipped records. Resolves once the quorum knows that. */
  logIsIncomplete?(): Promise<void> | undefined
}

/** A follower that fetches, as its request names it. */
export interface FetchingReplica {
  readonly id: number
  /** -1 from followers older than KIP-903. */
  readonly brokerEpoch: number
}

/** What a follower reports about itself with a fetch. */
type FollowerProgress = Pick<PartitionFetch, 'offset' | 'logStartOffset' | 'cannotAppend'>

export interface LeadershipOptions {
  readonly brokerId: number
  /** The present log. A move between log directories replaces it. */
  readonly log: () => PartitionLog
  /** `replica.lag.time.max.ms` */
  readonly lagMaxMs: number
  /** Whether fewer replicas are in sync than acks=all needs. */
  readonly isUnderMinIsr: () => boolean
  readonly metadata: PartitionMetadata
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Whether the state names eligible replicas. These are outside the ISR, but have every acknowledged record and may
 * lead. So the leader acknowledges no acks=all before a state without them is written (eligible-replicas.ts).
 */
export function hasEligible(state: PartitionImage | undefined): boolean {
  return state?.eligible !== undefined && state.eligible.size > 0
}

export class Leadership {
  /** Log end offset when the epoch began. Everything that earlier leaders acknowledged is before it. */
  readonly epochStartOffset: number
  readonly #options: LeadershipOptions
  readonly #followers = new Map<number, Follower>()
  /** A broker that lost its replica counts as not registered. */
  readonly #brokers: BrokerLiveness
  #state: PartitionImage
  /** Log end offset when it was last checked. */
  #seenEndOffset: number
  /**
   * All brokers that may be in the ISR: the members of the committed ISR, and of every change with an unknown
   * outcome.
   */
  #maximalIsr: Set<number>
  /** State for which a change was proposed last, so that a fetch does not repeat the proposal. */
  #proposedFor: PartitionImage | undefined
  #isProposing = false
  /** DeleteRecords requests that wait for the low watermark. */
  readonly #deletions: OffsetWaiters
  #isOver = false

  constructor(state: PartitionImage, options: LeadershipOptions) {
    this.#options = options
    this.#state = state
    this.#maximalIsr = new Set(state.isr)
    this.#deletions = new OffsetWaiters(options.clock)
    const { metadata } = options
    const log = options.log()
    this.epochStartOffset = log.logEndOffset
    this.#seenEndOffset = log.logEndOffset
    this.#brokers = {
      epoch: (id) => (metadata.hasReplica(id, log.topicId, log.partition) ? metadata.epoch(id) : undefined),
      isLeaving: (id) => metadata.isLeaving(id),
    }
    this.#updateFollowers(state)
  }

  /**
   * Updates the followers after a reassignment has added or removed replicas. Every possible member of the ISR
   * stays a follower, because it may be elected: the assignment is out of date while the topic cannot be read.
   */
  #updateFollowers(state: PartitionImage): void {
    const { brokerId, clock } = this.#options
    const ids = new Set([...state.replicas, ...this.#maximalIsr])
    for (const id of this.#followers.keys()) if (!ids.has(id)) this.#followers.delete(id)
    for (const id of ids) {
      if (id === brokerId || this.#followers.has(id)) continue
      this.#followers.set(id, new Follower(id, this.#memberEpoch(id, state), clock.monotonicMs()))
    }
  }

  /**
   * Broker epoch with which `id` is in the ISR, or undefined. A broker that registered after the ISR was
   * decided has restarted, and does not count as a member.
   */
  #memberEpoch(id: number, { isr, isrRevision }: PartitionImage): number | undefined {
    const epoch = this.#brokers.epoch(id)
    return isr.includes(id) && epoch !== undefined && epoch <= isrRevision ? epoch : undefined
  }

  /** The quorum has changed the partition within this epoch. Proposals for earlier states are void. */
  stateChanged(state: PartitionImage): void {
    // If only the assignment has changed, the quorum may still carry out a proposal.
    if (!isSameState(state, this.#state)) this.#maximalIsr = new Set(state.isr)
    this.#state = state
    this.#updateFollowers(state)
    this.#reviewDeletions()
  }

  /** Proposes no more changes to the ISR, and fails the requests that wait. */
  end(): void {
    this.#isOver = true
    this.#deletions.fail(() => this.#endedDuringDeletion())
  }

  #view(highWatermark: number): IsrView {
    const { brokerId, log, clock, lagMaxMs } = this.#options
    const leaderEndOffset = log().logEndOffset
    const nowMs = clock.monotonicMs()
    this.#noteGrowth(leaderEndOffset, nowMs)
    return {
      leaderId: brokerId,
      replicas: this.#state.replicas,
      isr: this.#state.isr,
      followers: this.#followers,
      highWatermark,
      leaderEndOffset,
      epochStartOffset: this.epochStartOffset,
      nowMs,
      lagMaxMs,
      brokers: this.#brokers,
    }
  }

  /**
   * A follower that has everything does not name idle partitions in its fetches. So its lag starts when the
   * log grows.
   */
  #noteGrowth(endOffset: number, nowMs: number): void {
    if (endOffset <= this.#seenEndOffset) return
    for (const follower of this.#followers.values()) follower.leaderGrew(this.#seenEndOffset, nowMs)
    this.#seenEndOffset = endOffset
  }

  /** Where the high watermark may go: every replica that may be in sync has all records before this offset. */
  replicatedOffset(highWatermark: number): number {
    return lowestInSyncOffset(this.#view(highWatermark), this.#maximalIsr)
  }

  /**
   * How many records each follower lacks, by follower id. A follower that has not fetched in this epoch lacks
   * all records of the log.
   */
  *followerLags(): Iterable<readonly [follower: number, records: number]> {
    const { logStartOffset, logEndOffset } = this.#options.log()
    for (const { id, endOffset } of this.#followers.values())
      yield [id, logEndOffset - Math.max(endOffset, logStartOffset)]
  }

  /**
   * Notes that `replica` has everything from `logStartOffset` to before `offset`. Returns false if that
   * broker has no replica of the partition.
   */
  recordFetch(
    replica: FetchingReplica,
    { offset, logStartOffset = -1, cannotAppend = false }: FollowerProgress,
  ): boolean {
    const follower = this.#followers.get(replica.id)
    if (follower === undefined) return false
    const { log, clock, metadata } = this.#options
    // The broker has registered again while this fetch waited for the disk. It may have lost records since.
    if (replica.brokerEpoch !== -1 && replica.brokerEpoch < (metadata.epoch(replica.id) ?? -1)) return true
    follower.recordFetch(offset, replica.brokerEpoch, log().logEndOffset, clock.monotonicMs())
    follower.logStartOffset = logStartOffset
    follower.cannotAppend = cannotAppend
    this.#reviewDeletions()
    return true
  }

  /**
   * Returns where an in-sync follower's log parts from this one, if it has records of this epoch that it never got
   * from here. Then this broker was reverted with its memory, and may have written other records at those offsets.
   */
  forgottenAt({ replica, offset, lastFetchedEpoch, wantsSealed }: PartitionFetch): EpochEnd | undefined {
    const { isr, leaderEpoch: epoch } = this.#state
    const follower = replica && this.#followers.get(replica.id)
    if (follower === undefined || wantsSealed || lastFetchedEpoch !== epoch) return undefined
    const endOffset = Math.max(follower.sentUpTo, this.epochStartOffset)
    if (offset <= endOffset || !isr.includes(follower.id)) return undefined
    // Fetches from before a new registration are served, but not recorded.
    return follower.brokerEpoch === this.#brokers.epoch(follower.id) ? { epoch, endOffset } : undefined
  }

  /**
   * Hands the partition to a follower that has acknowledged records which this log lacks, because its disk or the quorum
   * went back. Returns false if the follower offers nothing, or lacks records that were acknowledged here.
   */
  yieldsTo(fetch: PartitionFetch): boolean {
    const { replica, offset, offeredEpoch = -1, logStartOffset = -1 } = fetch
    if (offeredEpoch < 0 || replica === undefined || !this.#followers.has(replica.id)) return false
    const log = this.#options.log()
    // Another follower's later records go with its next truncation, but only if this one has no others in their epoch.
    const sent = offeredEpoch < this.#state.leaderEpoch ? [] : [...this.#followers.values()]
    const hasAll =
      offset >= Math.max(log.highWatermark, this.epochStartOffset) &&
      sent.every(({ sentUpTo }) => sentUpTo <= offset) &&
      offset <= log.logEndOffset &&
      log.epochAt(offset - 1) === fetch.lastFetchedEpoch
    // Deleted records must not come back.
    if (!hasAll || logStartOffset < log.logStartOffset) return false
    if (this.#isProposing || this.#brokers.epoch(replica.id) !== replica.brokerEpoch) return true
    this.#options.logger.warn(
      { follower: replica.id, offset },
      'a follower has records that this leader lacks, so it takes over. See docs/runbooks/restore-one-disk.md',
    )
    // As a possible member of the ISR, the follower holds the high watermark until the outcome is known.
    this.#followers.get(replica.id)!.endOffset = -1
    const leaderEpoch = Math.max(this.#state.leaderEpoch, offeredEpoch) + 1
    void this.#propose(this.#state, [replica.id], {
      leader: replica.id,
      leaderEpoch,
      eligible: NONE_ELIGIBLE,
    })
    return true
  }

  /** Whether the fetch has an earlier offset or broker epoch than the follower's previous one. */
  setsBack({ id, brokerEpoch }: FetchingReplica, { offset }: FollowerProgress): boolean {
    const follower = this.#followers.get(id)
    if (follower === undefined || follower.endOffset === -1) return false
    return offset < follower.endOffset || brokerEpoch < follower.brokerEpoch
  }

  /** In-sync followers from which a consumer can read at `offset`. */
  readableAt(offset: number): Follower[] {
    return [...this.#followers.values()].filter(
      ({ id, logStartOffset, endOffset }) =>
        this.#state.isr.includes(id) &&
        logStartOffset !== -1 &&
        logStartOffset <= offset &&
        endOffset >= offset,
    )
  }

  /** Lowest log start offset among the leader and all followers whose broker is alive. */
  get lowWatermark(): number {
    const { log, metadata } = this.#options
    let lowest = log().logStartOffset
    for (const { id, logStartOffset } of this.#followers.values()) {
      if (metadata.epoch(id) !== undefined) lowest = Math.min(lowest, logStartOffset)
    }
    return lowest
  }

  /**
   * Resolves to the low watermark when it has reached `offset`. Rejects with REQUEST_TIMED_OUT, or with
   * NOT_LEADER_OR_FOLLOWER if this leadership ends first.
   */
  async reachLowWatermark(offset: number, timeoutMs: number): Promise<number> {
    if (this.#isOver) throw this.#endedDuringDeletion()
    if (this.lowWatermark < offset) {
      await this.#deletions.wait(offset, timeoutMs, () => this.#slowDeletion(offset))
    }
    return this.lowWatermark
  }

  #reviewDeletions(): void {
    if (this.#deletions.size > 0) this.#deletions.reached(this.lowWatermark)
  }

  #slowDeletion(offset: number): KafkaError {
    const { log, metadata } = this.#options
    const slow = [...this.#followers.values()].filter(
      (follower) => follower.logStartOffset < offset && metadata.epoch(follower.id) !== undefined,
    )
    return new KafkaError(
      'REQUEST_TIMED_OUT',
      `${log().topic}-${log().partition}: brokers ${slow.map(({ id }) => id).join(', ')} still have records before offset ${offset}`,
    )
  }

  #endedDuringDeletion(): KafkaError {
    const { topic, partition: index } = this.#options.log()
    return notLeader({ topic, index }, 'the leadership moved before every replica had dropped the records')
  }

  /** Whether this fetch of `replicaId` can mean that the follower joins or leaves the ISR. */
  concernsIsr(replicaId: number, fetch: FollowerProgress, highWatermark: number): boolean {
    const isBehind = fetch.offset < highWatermark
    return this.#state.isr.includes(replicaId) ? isBehind || fetch.cannotAppend === true : !isBehind
  }

  /**
   * Compares the ISR with what it should be, and proposes a change to the quorum. Does nothing if a change
   * was already proposed for the present state.
   */
  reviewIsr(highWatermark: number): void {
    if (this.#isOver || this.#proposedFor === this.#state) return
    // The same ISR is written again to drop the eligible replicas, or to void a proposal whose new member has gone.
    const isStale =
      (hasEligible(this.#state) && !this.#options.isUnderMinIsr()) ||
      this.#maximalIsr.size > this.#state.isr.length
    const isr = decideIsr(this.#view(highWatermark)) ?? (isStale ? this.#state.isr : undefined)
    if (isr !== undefined) void this.#propose(this.#state, isr)
  }

  /** Like reviewIsr(), but also repeats a proposal that got no answer, or whose change was never seen. */
  reviewIsrAndRetry(highWatermark: number): void {
    this.#reviewDeletions()
    if (!this.#isProposing) this.#proposedFor = undefined
    this.reviewIsr(highWatermark)
  }

  async #propose(
    state: PartitionImage,
    isr: readonly number[],
    more?: Partial<PartitionState>,
  ): Promise<void> {
    const { logger, metadata } = this.#options
    const log = this.#options.log()
    const fields = { from: state.isr, to: isr, leaderEpoch: state.leaderEpoch }
    this.#proposedFor = state
    this.#isProposing = true
    for (const id of isr) this.#maximalIsr.add(id)
    try {
      // The leader's log will be the only copy that counts. Records that other replicas had must survive a power cut.
      if (metadata.countNodes(isr) === 1 && log.recoveryPoint < log.logEndOffset) await log.flush()
      if (this.#isOver) return
      const committed = await metadata.changeIsr(log.topic, state, isr, more)
      if (committed) logger.info(fields, 'changed the in-sync replicas')
      else logger.debug(fields, 'another change to the partition came before the in-sync replicas')
    } catch (error) {
      // If the quorum does not answer, that is logged once elsewhere, and not as a warning for every partition.
      const level = error instanceof StoreUnavailableError ? 'debug' : 'warn'
      logger[level]({ error, ...fields }, 'cannot change the in-sync replicas')
    } finally {
      this.#isProposing = false
    }
  }
}
