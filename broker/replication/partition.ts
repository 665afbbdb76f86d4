/**
 * One partition on one broker: its log, its role and its high watermark.
 *
 * Invariants
 * - A leader appends records under its own leader epoch only. A follower appends only what the leader of the present
 *   epoch sent. A change of role waits for the write that is under way, so no epoch begins inside another one.
 * - On a leader, the high watermark never goes back. It is the lowest log end offset among all replicas that may be
 *   in the ISR. While a change to the ISR is under way, or if its outcome is unknown, the old and the new members
 *   count.
 * - The high watermark does not move while the ISR has fewer members than min.insync.replicas. It also does not move
 *   while the partition has eligible replicas outside the ISR, because those have every acknowledged record.
 * - With flush.messages=1, the high watermark passes only records that are durable on all those replicas.
 * - acks=all is answered when the high watermark has passed the records. So it never depends on the metadata quorum.
 *   While the quorum does not answer, the ISR does not change.
 */
import type { TopicConfig } from '../config/topic-config.ts'
import type { PartitionImage } from '../metadata/image.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { type Outcome, promised } from '../../common/runtime/outcome.ts'
import { Pending } from '../../common/runtime/pending.ts'
import type { RevertedRecords } from '../../common/runtime/symptoms.ts'
import type { EpochEnd } from '../storage/log/leader-epochs.ts'
import type { AppendInfo, PartitionLog } from '../storage/log/partition-log.ts'
import type { ProducerAppend } from '../storage/log/producer-state.ts'
import { Acknowledgements } from './acknowledgements.ts'
import type { Follower } from './isr.ts'
import { type FetchingReplica, hasEligible, Leadership, type PartitionMetadata } from './leadership.ts'
import { LeaderDrain } from './leader-drain.ts'
import type { LossReports } from './loss-reports.ts'
import { notLeader } from './not-leader.ts'
import {
  checkPosition,
  type FetchedRecords,
  type PartitionFetch,
  readableEnd,
  readLog,
  readMissing,
  readOutside,
  readTiered,
} from './partition-read.ts'
import { NO_BUCKET, type TieredRecords } from './tiered-records.ts'
import type { AcknowledgementPause } from './acknowledgement-pause.ts'

export type Role = 'leader' | 'follower' | 'none'

interface PartitionOptions {
  readonly brokerId: number
  readonly log: PartitionLog
  /** From the last checkpoint; 0 if unknown. */
  readonly highWatermark: number
  readonly topicConfig: TopicConfig
  /** `replica.lag.time.max.ms` */
  readonly lagMaxMs: number
  readonly metadata: PartitionMetadata
  readonly tier?: TieredRecords | undefined
  readonly pause?: AcknowledgementPause
  readonly reverted?: LossReports<RevertedRecords>
  readonly clock: Clock
  readonly logger: Logger
}

export interface AppendOutcome extends Outcome<AppendInfo> {
  /** Called when this broker has the batch. The wait for the replicas begins then. */
  written?(): void
}

export interface AppendOptions extends ProducerAppend {
  readonly acks: -1 | 0 | 1
  readonly timeoutMs: number
}

export interface CopyOptions {
  /** The `mirror.state` that the topic must have. */
  readonly state: string
  /** Only a request without batches may lack it. */
  readonly expectedEnd: AppendOptions['expectedEnd']
  readonly logStartOffset: number
  readonly timeoutMs: number
}

export interface ProgressListener {
  /** Called when the log, its start offset, the high watermark or the role has changed. */
  progressed(): void
}

/** The rest of an append that was answered before its sync. */
const UNHEARD: AppendOutcome = { resolve: () => {}, reject: () => {} }

export class Partition {
  readonly topic: string
  readonly index: number
  readonly topicId: string
  topicConfig: TopicConfig
  /** The backup says whether a follower that begins at the log start must wait for the upload of deleted records. */
  holdsFollowerBack: (() => boolean) | undefined
  #log: PartitionLog
  readonly #options: PartitionOptions
  readonly #logger: Logger
  readonly #acks: Acknowledgements
  readonly #drain: LeaderDrain
  readonly #listeners = new Set<ProgressListener>()
  #changes = 0
  #role: Role = 'none'
  #state: PartitionImage | undefined
  #isOnlyReplica = false
  #isSyncing = false
  #endAtEpochStart: number
  /** Set while this broker leads the partition. */
  #leadership: Leadership | undefined
  /** Writes that were handed to the log and are not finished. */
  readonly #writes = new Pending()
  /** The appends whose answers wait for this broker's disk. */
  readonly #unsynced = new Set<{ outcome: AppendOutcome }>()
  /**
   * Settles when this broker has taken over the leadership, or when a copy has replaced the log. Appends wait for it.
   */
  #takeOver: Promise<void> | undefined

  constructor(options: PartitionOptions) {
    this.#log = options.log
    this.topic = options.log.topic
    this.index = options.log.partition
    this.topicId = options.log.topicId
    this.topicConfig = options.topicConfig
    this.#endAtEpochStart = options.log.logEndOffset
    this.#options = options
    this.#logger = options.logger.child({ topic: this.topic, partition: this.index })
    this.#acks = new Acknowledgements(this, options)
    this.#drain = new LeaderDrain(this, options.clock)
    this.log.updateHighWatermark(Math.min(options.highWatermark, options.log.logEndOffset))
    this.log.onStartMoved(() => this.#notify())
  }

  /** The present log. A move between log directories replaces it. */
  get log(): PartitionLog {
    return this.#log
  }

  get tier(): TieredRecords {
    return this.#options.tier ?? NO_BUCKET
  }

  get role(): Role {
    return this.#role
  }

  get isLeader(): boolean {
    return this.#leadership !== undefined
  }

  get isAboutToLead(): boolean {
    return this.#takeOver !== undefined && this.#state?.leader === this.#options.brokerId
  }

  /** Whether the partition has no other replica, and this one is in sync. Then its ISR needs no review. */
  get isOnlyReplica(): boolean {
    return this.#isOnlyReplica
  }

  /** In-sync followers from which a consumer can read at `offset`. Empty if this broker does not lead. */
  followersReadableAt(offset: number): readonly Follower[] {
    return this.#leadership?.readableAt(offset) ?? []
  }

  /** -1 before the first state. */
  get leaderEpoch(): number {
    return this.#state?.leaderEpoch ?? -1
  }

  /**
   * Compares the leader epoch of a request with the present one. A negative epoch means that the request
   * names none. Throws FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH.
   */
  checkEpoch(currentLeaderEpoch: number): void {
    if (currentLeaderEpoch < 0 || currentLeaderEpoch === this.leaderEpoch) return
    throw new KafkaError(
      currentLeaderEpoch < this.leaderEpoch ? 'FENCED_LEADER_EPOCH' : 'UNKNOWN_LEADER_EPOCH',
      `${this.topic}-${this.index} is led in epoch ${this.leaderEpoch} here, the request says ${currentLeaderEpoch}`,
    )
  }

  /** The state that was applied last. */
  get state(): PartitionImage | undefined {
    return this.#state
  }

  /** Every in-sync replica has the records before this offset. Consumers may read them. */
  get highWatermark(): number {
    return this.log.highWatermark
  }

  /**
   * End of what read_committed consumers may read: the high watermark, or the start of an earlier undecided
   * transaction.
   */
  get lastStableOffset(): number {
    return this.log.lastStableOffset
  }

  /** False on a new leader until its high watermark covers everything that earlier leaders acknowledged. */
  get highWatermarkIsCurrent(): boolean {
    return this.highWatermark >= (this.#leadership?.epochStartOffset ?? 0)
  }

  /**
   * The replicas that would lead after this one have the records before this offset. These are the in-sync followers,
   * or else the eligible replicas. It can be ahead of the high watermark, which stops below min.insync.replicas.
   */
  get successorsEndOffset(): number {
    const { highWatermark, state } = this
    if (this.#leadership === undefined || (state?.isr.length === 1 && hasEligible(state)))
      return highWatermark
    return Math.max(highWatermark, this.#leadership.replicatedOffset(highWatermark))
  }

  /** Prepares a planned end of `leaderEpoch`. Returns whether the leader can now change without a loss. */
  drain(leaderEpoch: number): boolean {
    return this.#drain.begin(leaderEpoch)
  }

  subscribe(listener: ProgressListener): void {
    this.#listeners.add(listener)
  }

  unsubscribe(listener: ProgressListener): void {
    this.#listeners.delete(listener)
  }

  /** Number of changes so far. Code that does not listen can compare it to see whether anything has changed. */
  get changes(): number {
    return this.#changes
  }

  #notify(): void {
    this.#changes += 1
    for (const listener of this.#listeners) listener.progressed()
  }

  /** Applies a state that the quorum has decided. Calls must not overlap. */
  async apply(state: PartitionImage): Promise<void> {
    const before = this.#state
    const isSameEpoch = before?.leaderEpoch === state.leaderEpoch
    this.#state = state
    if (!isSameEpoch && state.leader !== -1) this.#endEpoch(state)
    const isAlone = (ids: readonly number[]): boolean => ids.length === 1 && ids[0] === this.#options.brokerId
    this.#isOnlyReplica = isAlone(state.replicas) && isAlone(state.isr) && !hasEligible(state)
    if (state.leader !== this.#options.brokerId) return this.#follow(state)
    if (isSameEpoch && this.#leadership !== undefined) this.#stateChanged(this.#leadership, state)
    else await this.#beginEpoch(state, before)
    const { uncleanElection: election } = state
    if (election?.away.size === 0)
      await this.#reportUnclean(this.log.endOffsetForEpoch(election.epoch - 1).endOffset)
  }

  async #reportUnclean(offset: number): Promise<void> {
    await this.#options.reverted?.add(this.log, { offset, isUnclean: true })
    this.#logger.error(
      { offset },
      'an unclean election may have lost records from this offset on. See docs/runbooks/restore-one-disk.md',
    )
  }

  async #beginEpoch(state: PartitionImage, before: PartitionImage | undefined): Promise<void> {
    // Another broker has led in between. So the records that wait here must not be acknowledged in this later
    // epoch. Where only the logs decide who leads, a log with a record of the epoch in between would win over
    // this one (docs/design/nodes-and-recovery.md).
    if (before !== undefined && state.leaderEpoch > before.leaderEpoch + 1) this.#leadershipMoved()
    this.#takeOver = this.#lead(state)
    try {
      await this.#takeOver
    } catch (error) {
      // The state counts as not applied, so it is tried again.
      this.resign()
      throw error
    } finally {
      this.#takeOver = undefined
    }
  }

  /** The epoch's leader may have been reverted with its memory. Only the in-sync replicas surely have the next leader's records. */
  #endEpoch({ isr }: PartitionImage): void {
    const { log } = this
    const hasGrown = this.#endAtEpochStart !== log.logEndOffset || this.isWriting
    if (hasGrown && !isr.includes(this.#options.brokerId)) log.mayShareEpochs = true
    this.#endAtEpochStart = log.logEndOffset
  }

  /**
   * Replaces the log with the one that `finish` resolves to, which must have the same records. Writes wait
   * meanwhile, and reads go on. If `finish` rejects, this rejects as well and the log stays. The role must
   * not change during the call.
   */
  async replaceLog(finish: () => Promise<PartitionLog>): Promise<void> {
    const replaced = this.#writes.settled().then(async () => {
      const log = await finish()
      const former = this.#log
      log.updateConfig(this.topicConfig)
      if (former.latestEpoch > log.latestEpoch) log.assignEpoch(former.latestEpoch, log.logEndOffset)
      if (former.logStartOffset > log.logStartOffset) await log.raiseLogStartOffset(former.logStartOffset)
      log.updateHighWatermark(former.highWatermark)
      former.onStartMoved(undefined)
      log.onStartMoved(() => this.#notify())
      this.#log = log
    })
    this.#takeOver = replaced.catch(() => {})
    try {
      await replaced
    } finally {
      this.#takeOver = undefined
    }
  }

  /** Stops the partition on this broker: its replica has moved, its topic was deleted, or the broker stops. */
  async close(): Promise<void> {
    this.log.onStartMoved(undefined)
    this.#stepDown('none')
    await this.#writes.settled()
  }

  /** Whether a change of the log is unfinished. */
  get isWriting(): boolean {
    return !this.#writes.isEmpty
  }

  /** Stops leading at once. The partition has no role until the next state is applied. */
  resign(): void {
    this.#state &&= { ...this.#state, leader: -1 }
    this.#stepDown('none')
  }

  /** From here on, only the write that is under way is still appended under the old epoch. */
  #stepDown(role: Role): void {
    this.#role = role
    this.#endLeadership()
    this.#leadershipMoved()
    this.#notify()
  }

  #leadershipMoved(): void {
    this.#acks.leadershipMoved()
    this.#drain.leadershipMoved()
    // A client learns of the next leader only from a refusal, and its later requests wait behind these.
    for (const append of this.#unsynced) {
      const { outcome } = append
      append.outcome = UNHEARD
      outcome.reject(notLeader(this, 'its leadership moved before the records were on disk'))
    }
    this.#unsynced.clear()
  }

  #endLeadership(): void {
    this.#leadership?.end()
    this.#leadership = undefined
  }

  async #lead(state: PartitionImage): Promise<void> {
    // A leader that continues in the next epoch keeps its waiters, because the records that they wait for
    // stay in its log.
    this.#role = 'none'
    this.#endLeadership()
    await this.#writes.settled()
    // No in-sync replica has more. The lost offsets are not used again, because consumers may have committed them.
    if (this.log.formerEnd > this.log.logEndOffset) {
      this.#logger.warn(
        { endOffset: this.log.formerEnd },
        'the last segments were removed. The log continues at endOffset. If the broker was killed, later records may be lost too. See docs/runbooks/removed-files.md',
      )
      await this.log.skipTo(this.log.formerEnd, -1, true)
    }
    this.log.formerEnd = 0
    this.log.mayShareEpochs = false
    this.log.assignEpoch(state.leaderEpoch, this.log.logEndOffset)
    this.#leadership = new Leadership(state, {
      ...this.#options,
      log: () => this.#log,
      isUnderMinIsr: () => this.isUnderMinIsr,
      logger: this.#logger,
    })
    this.#role = 'leader'
    const { leaderEpoch, isr } = state
    this.#logger.info(
      { leaderEpoch, isr, logEndOffset: this.log.logEndOffset, highWatermark: this.highWatermark },
      'leads the partition',
    )
    this.#advanceHighWatermark()
    this.#notify()
    if (hasEligible(state)) this.reviewIsr()
  }

  async #follow({ leader, leaderEpoch }: PartitionImage): Promise<void> {
    if (this.isLeader) this.#logger.info({ leader, leaderEpoch }, 'no longer leads the partition')
    this.#stepDown('follower')
    await this.#writes.settled()
  }

  #stateChanged(leadership: Leadership, state: PartitionImage): void {
    leadership.stateChanged(state)
    this.#acks.isrChanged()
    this.#advanceHighWatermark()
    this.reviewIsr()
  }

  /** Whether fewer replicas are in sync than acks=all needs. */
  get isUnderMinIsr(): boolean {
    return this.#acks.isUnderMinIsr
  }

  /** Whether acks=all would be refused with one in-sync replica fewer. */
  get isAtMinIsr(): boolean {
    return this.#acks.isAtMinIsr
  }

  /** How many records each follower lacks, by follower id. Empty if this broker does not lead. */
  followerLags(): Iterable<readonly [follower: number, records: number]> {
    return this.#leadership?.followerLags() ?? []
  }

  /**
   * Appends one batch as leader. `outcome` resolves when the batch is acknowledged as `acks` asks: 0 and 1 need only
   * this log (but see leader-drain.ts), -1 needs the whole ISR. The batch is handed to the log before this returns,
   * unless a take-over is under way.
   *
   * Rejects with the errors of the log, and with NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS,
   * NOT_ENOUGH_REPLICAS_AFTER_APPEND or REQUEST_TIMED_OUT. After the last two, the records are in the log and may
   * still be committed.
   */
  beginAppend(records: Buffer, options: AppendOptions, outcome: AppendOutcome): void {
    if (this.#takeOver !== undefined)
      return this.#afterTakeOver(() => this.beginAppend(records, options, outcome), outcome)
    try {
      this.#mustTake(options.acks, options.expectedEnd)
    } catch (error) {
      return outcome.reject(error)
    }
    const append = { outcome }
    this.#writes.begin()
    this.log.beginAppend(records, this.leaderEpoch, options, {
      syncing: (info) => {
        // Followers fetch and sync the batch while this broker syncs it.
        this.#notify()
        if (options.acks !== 0) return void this.#unsynced.add(append)
        append.outcome = UNHEARD
        outcome.written?.()
        outcome.resolve(info)
      },
      resolve: (info) => {
        this.#unsynced.delete(append)
        this.#writes.end()
        append.outcome.written?.()
        this.#acknowledge(info, options, append.outcome)
      },
      reject: (error) => {
        this.#unsynced.delete(append)
        this.#writes.end()
        append.outcome.reject(error)
      },
    })
  }

  /** Like `beginAppend`, with a promise. */
  append(records: Buffer, options: AppendOptions): Promise<AppendInfo> {
    return promised((outcome) => this.beginAppend(records, options, outcome))
  }

  /** Appends batches of another cluster with acks=all, and then raises the log start offset. Rejects like `beginAppend`. */
  async appendCopied(records: Buffer, options: CopyOptions): Promise<AppendInfo> {
    const { state, expectedEnd, timeoutMs } = options
    if (this.#takeOver !== undefined) await this.#takenOver()
    this.#mustTake(-1, expectedEnd)
    const info = await this.#writes.track(
      this.log.appendCopied(records, this.leaderEpoch, state, expectedEnd?.offset),
    )
    await promised<AppendInfo>((outcome) => this.#acknowledge(info, { acks: -1, timeoutMs }, outcome))
    const start = Math.min(options.logStartOffset, info.lastOffset + 1)
    if (start <= this.log.logStartOffset) return info
    if (this.#takeOver !== undefined) await this.#takenOver()
    this.#mustTake(1, expectedEnd)
    await this.#writes.track(this.log.raiseLogStartOffset(start))
    return info
  }

  #mustTake(acks: number, expectedEnd: AppendOptions['expectedEnd']): void {
    if (!this.isLeader) throw notLeader(this, `broker ${this.#options.brokerId} does not lead it`)
    if (expectedEnd !== undefined) this.checkEpoch(expectedEnd.leaderEpoch)
    if (acks === -1) this.#acks.mustBePossible()
  }

  /** Called when the batch is in the log. */
  #acknowledge(info: AppendInfo, options: AppendOptions, outcome: Outcome<AppendInfo>): void {
    if (this.#takeOver !== undefined)
      return this.#afterTakeOver(() => this.#acknowledge(info, options, outcome), outcome)
    try {
      if (this.highWatermark < this.log.logEndOffset) this.#advanceHighWatermark()
      this.#notify()
    } catch (error) {
      return outcome.reject(error)
    }
    const { acks, timeoutMs } = options
    const endOffset = info.lastOffset + 1
    if (acks === 0) return outcome.resolve(info)
    if (acks === -1) return this.#acks.whenReplicated(endOffset, timeoutMs, info, outcome)
    if (this.#drain.tryAcknowledge(endOffset)) return this.#resolveAfterPause(info, outcome)
    this.#drain.whenReplicated(endOffset, timeoutMs, {
      resolve: () => this.#resolveAfterPause(info, outcome),
      reject: (error) => outcome.reject(error),
    })
  }

  #resolveAfterPause(info: AppendInfo, outcome: Outcome<AppendInfo>): void {
    const { pause } = this.#options
    if (pause?.isOn === true) pause.afterwards(() => outcome.resolve(info))
    else outcome.resolve(info)
  }

  #afterTakeOver(goOn: () => void, outcome: Outcome<AppendInfo>): void {
    this.#takenOver().then(goOn, (error: unknown) => outcome.reject(error))
  }

  /** Whether this broker counts itself as leader, but another one may have been elected without its knowledge. */
  get isCutOff(): boolean {
    return this.#acks.isCutOff
  }

  /** Whether this broker has lost touch with the quorum, so that its settings and states may be old. */
  get mayBeBehind(): boolean {
    return this.#options.metadata.mayBeBehind()
  }

  /** If this broker is cut off from the other replicas, fails all appends that wait for them. */
  sendWritersAway(): void {
    this.#acks.sendWritersAway()
  }

  async #takenOver(): Promise<void> {
    while (this.#takeOver !== undefined) await this.#takeOver
  }

  /**
   * Deletes the records before `offset` (-1: before the high watermark). Resolves to the low watermark when every
   * live replica has deleted them.
   *
   * Rejects with OFFSET_OUT_OF_RANGE or POLICY_VIOLATION before anything is deleted. NOT_LEADER_OR_FOLLOWER and
   * REQUEST_TIMED_OUT can also come when this replica has deleted the records and others may still have them.
   */
  async deleteRecords(offset: number, timeoutMs: number): Promise<number> {
    if (this.#takeOver !== undefined) await this.#takenOver()
    const leadership = this.#leadership
    if (leadership === undefined) throw notLeader(this, `broker ${this.#options.brokerId} does not lead it`)
    const end = deletionEnd(this, offset)
    await this.#writes.track(this.log.raiseLogStartOffset(end))
    return leadership.reachLowWatermark(end, timeoutMs)
  }

  /** Offset where a reader reaches the end: the log end for a follower, the high watermark or less for a consumer. */
  readableEnd(replica: FetchingReplica | undefined, readCommitted = false): number {
    return readableEnd(this.log, replica !== undefined, readCommitted)
  }

  /**
   * Reads whole batches from the requested offset on. For a follower, that offset is also its progress: it
   * has everything before it. Throws OFFSET_OUT_OF_RANGE. Throws NOT_LEADER_OR_FOLLOWER to a follower if this
   * broker does not lead, or if the follower has no replica of this partition.
   */
  fetch(request: PartitionFetch): FetchedRecords {
    if (this.#leadership?.yieldsTo(request) === true)
      throw notLeader(this, 'a follower has acknowledged records that this replica lacks, and takes over')
    const outside = request.wantsSealed ? readOutside(this.log, request) : undefined
    if (outside !== undefined) return outside
    if (this.#skipsDeleted(request) && !this.isUnderMinIsr && this.holdsFollowerBack?.() === true)
      throw new KafkaError('OFFSET_NOT_AVAILABLE', 'deleted records go to the bucket first')
    const divergingEpoch = this.#leadership?.forgottenAt(request) ?? this.#checkPosition(request)
    if (divergingEpoch === undefined && request.replica !== undefined && !request.wantsSealed)
      this.#recordFetch(request.replica, request)
    const missing = this.log.missing.isEmpty || divergingEpoch ? undefined : readMissing(this.log, request)
    if (missing !== undefined) return missing
    if (request.offset < this.log.localStartOffset && divergingEpoch === undefined)
      return readTiered(this, request)
    return readLog(this.log, request, divergingEpoch, this.#state?.isr)
  }

  /** Such a follower lacks the records before the log start, or has some that can no longer be compared. */
  #skipsDeleted({ replica, offset, wantsSealed }: PartitionFetch): boolean {
    if (replica === undefined || wantsSealed || offset > this.log.logStartOffset) return false
    return this.#state?.isr.includes(replica.id) === false
  }

  /**
   * If this broker is cut off, or may have missed a change of leader, another replica may know a position that is
   * unknown here. So the reader must look for it.
   */
  #checkPosition(request: PartitionFetch): ReturnType<typeof checkPosition> {
    try {
      return checkPosition(this.log, request)
    } catch (error) {
      if (this.#acks.isCutOff) throw this.#acks.cutOff()
      const mayBeElsewhere =
        request.offset >= this.log.logStartOffset && (this.#state?.replicas.length ?? 0) > 1
      if (request.replica !== undefined || !mayBeElsewhere || !this.mayBeBehind) throw error
      throw notLeader(
        this,
        `broker ${this.#options.brokerId} has lost touch with the metadata quorum, and another replica may have offset ${request.offset}`,
      )
    }
  }

  #recordFetch(replica: FetchingReplica, fetch: PartitionFetch): void {
    const leadership = this.#leadership
    if (leadership === undefined) throw notLeader(this, `broker ${this.#options.brokerId} does not lead it`)
    const setsBack = leadership.setsBack(replica, fetch)
    if (!leadership.recordFetch(replica, fetch)) {
      throw notLeader(this, `broker ${replica.id} is not one of its replicas`)
    }
    this.#advanceHighWatermark()
    if (leadership.concernsIsr(replica.id, fetch, this.highWatermark)) this.reviewIsr()
    // This may be a late fetch that the follower has given up. Its session does not repeat the offset of an idle
    // partition, so it would stay out of sync until the next record.
    if (setsBack) this.#notify()
  }

  /**
   * Appends what the leader of `leaderEpoch` sent. Returns false and appends nothing if this replica does not
   * follow in that epoch.
   */
  async appendFromLeader(records: Buffer, leaderEpoch: number, writtenMs?: number): Promise<boolean> {
    if (this.#takeOver !== undefined) await this.#takenOver()
    if (!this.#isFollowerIn(leaderEpoch)) return false
    await this.#writes.track(this.log.appendAsFollower(records, writtenMs))
    return true
  }

  /** Goes on after records that the leader lacks. This replica then lacks them too, and looks for them like the leader. */
  async skipMissing(
    leader: { missingUpTo: number; missingEpoch: number; isLossProven: boolean },
    leaderEpoch: number,
  ): Promise<void> {
    if (this.#takeOver !== undefined) await this.#takenOver()
    if (!this.#isFollowerIn(leaderEpoch)) return
    await this.#writes.track(this.log.skipTo(leader.missingUpTo, leader.missingEpoch, leader.isLossProven))
    await this.#options.metadata.logIsIncomplete?.()
  }

  /** Takes over the leader's high watermark, up to the end of this log. The journal notes it with the next records. */
  followHighWatermark(offset: number, leaderEpoch: number): void {
    if (this.#isFollowerIn(leaderEpoch)) this.#raiseHighWatermark(Math.min(offset, this.log.logEndOffset))
  }

  /** Takes over the leader's high watermark and log start offset, up to the end of this log. */
  async followLeader(
    leader: { highWatermark: number; logStartOffset: number },
    leaderEpoch: number,
  ): Promise<void> {
    if (this.#takeOver !== undefined) await this.#takenOver()
    if (!this.#isFollowerIn(leaderEpoch)) return
    // Until the records are copied again, the leader may lose them too.
    const owedEnd = Math.min(this.log.formerEnd, leader.highWatermark)
    this.log.formerEnd = owedEnd > this.log.logEndOffset ? owedEnd : 0
    this.followHighWatermark(leader.highWatermark, leaderEpoch)
    const start = Math.min(leader.logStartOffset, this.log.logEndOffset)
    if (start > this.log.logStartOffset) await this.#writes.track(this.log.raiseLogStartOffset(start))
  }

  /**
   * Returns where the records begin that the leader does not have (KIP-279). `diverging` is where this follower's last
   * epoch ended on the leader. They begin there, or where that epoch ends here if that is earlier. If the epoch is
   * unknown here, the next lower one counts.
   */
  divergesAt(diverging: EpochEnd): number {
    const own = this.log.endOffsetForEpoch(diverging.epoch)
    return own.epoch === -1 ? diverging.endOffset : Math.min(own.endOffset, diverging.endOffset)
  }

  /** The records before this offset may have been acknowledged. After a crash, the high watermark can be 5 s old. */
  get #acknowledgedEnd(): number {
    const isPassedOver = this.#state?.passedOver?.includes(this.#options.brokerId) === true
    return isPassedOver ? this.log.logEndOffset : this.highWatermark
  }

  /** Whether a truncation at `offset` may remove acknowledged records, and the topic does not allow that. */
  losesRecordsAt(offset: number): boolean {
    return offset < this.#acknowledgedEnd && !this.topicConfig.get('unclean.leader.election.enable')
  }

  /**
   * Does its work even if the log already ends at `wantedOffset`: an epoch that began there without a record
   * must be forgotten. With `startsOver`, the leader wants a new copy of a compacted log.
   */
  async truncateTo(wantedOffset: number, leaderEpoch: number, startsOver = false): Promise<void> {
    if (wantedOffset < this.log.logEndOffset)
      await this.#options.metadata.logIsCut?.(this.topicId, this.index)
    if (this.#takeOver !== undefined) await this.#takenOver()
    if (this.#isFollowerIn(leaderEpoch) && !startsOver && wantedOffset < this.#acknowledgedEnd) {
      const isKept = this.losesRecordsAt(wantedOffset)
      await this.#writes.track(isKept ? this.#keepTail(wantedOffset) : this.#reportUnclean(wantedOffset))
    }
    if (!this.#isFollowerIn(leaderEpoch)) return
    const { logEndOffset, highWatermark } = this.log
    const offset = Math.min(wantedOffset, logEndOffset)
    this.log.updateHighWatermark(Math.min(highWatermark, offset))
    await this.#writes.track(this.log.truncateTo(offset))
    // A full disk may refuse the truncation several times a second, so only a finished one is logged.
    const fields = { offset, logEndOffset, highWatermark, leaderEpoch }
    if (offset < highWatermark) this.#logger.warn(fields, 'truncates below the high watermark')
    else this.#logger.info(fields, 'truncates to the leader')
    this.#notify()
  }

  async #keepTail(offset: number): Promise<void> {
    const { log, highWatermark } = this
    const endOffset = this.#acknowledgedEnd
    const files = await log.keepTail(offset)
    const isUnsure = offset >= highWatermark
    await this.#options.reverted?.add(log, {
      offset,
      setAside: { endOffset, files, ...(isUnsure && { isUnsure }) },
    })
    this.#logger[isUnsure ? 'warn' : 'error'](
      { offset, endOffset, highWatermark, files },
      `the leader lacks ${isUnsure ? 'records that may have been acknowledged' : 'acknowledged records'}, so this replica sets them aside. See docs/runbooks/restore-one-disk.md`,
    )
  }

  /** Drops all records, because the leader's log begins after the end of this one. */
  async restartAt(offset: number, leaderEpoch: number): Promise<void> {
    if (this.#takeOver !== undefined) await this.#takenOver()
    if (!this.#isFollowerIn(leaderEpoch)) return
    const { logEndOffset } = this.log
    this.log.updateHighWatermark(offset)
    await this.#writes.track(this.log.truncateFullyAndStartAt(offset))
    this.#logger.warn({ offset, logEndOffset }, 'drops its log, which ends before the start of the leader')
  }

  /** Drops all records, and goes on at an offset that the leader has on disk. The bucket has those before it. */
  async skipTiered(leaderLocalStart: number, leaderEpoch: number): Promise<void> {
    const past = await this.tier.pastOf(this, leaderLocalStart)
    // The log is empty for a moment, and stays so if its disk is full.
    await this.#options.metadata.logIsCut?.(this.topicId, this.index)
    if (this.#takeOver !== undefined) await this.#takenOver()
    const { logEndOffset } = this.log
    if (!this.#isFollowerIn(leaderEpoch) || logEndOffset >= leaderLocalStart) return
    await this.#writes.track(this.log.startAfter(past))
    this.#logger.info({ offset: past.localStartOffset, logEndOffset }, 'begins after the tiered records')
    this.#notify()
  }

  #isFollowerIn(leaderEpoch: number): boolean {
    return this.#role === 'follower' && this.leaderEpoch === leaderEpoch
  }

  #raiseHighWatermark(offset: number): void {
    if (offset <= this.highWatermark) return
    this.log.updateHighWatermark(offset)
    this.#acks.reached(offset)
    this.#notify()
  }

  #advanceHighWatermark(): void {
    this.#drain.review()
    if (this.#leadership === undefined || this.isUnderMinIsr || hasEligible(this.#state)) return
    const { pause } = this.#options
    if (pause?.isOn === true) return pause.afterwards(() => this.#advanceHighWatermark())
    const replicated = this.#leadership.replicatedOffset(this.highWatermark)
    const { confirmableOffset } = this.log
    this.#raiseHighWatermark(Math.min(replicated, confirmableOffset))
    if (confirmableOffset < replicated && !this.#isSyncing) void this.#syncAndAdvance()
  }

  /** No append may be waiting for this sync: its own has failed, or `flush.messages` was set after it. */
  async #syncAndAdvance(): Promise<void> {
    this.#isSyncing = true
    try {
      await this.log.sync().finally(() => (this.#isSyncing = false))
      this.#advanceHighWatermark()
    } catch (error) {
      this.#logger.debug({ error }, 'cannot sync the log; the high watermark waits')
    }
  }

  /** Proposes a change to the ISR if one is due. */
  reviewIsr(): void {
    this.#leadership?.reviewIsr(this.highWatermark)
  }

  /**
   * Like reviewIsr(), but called at intervals. A follower that stops fetching triggers no review, and a lost
   * proposal must be made again.
   */
  reviewIsrAndRetry(): void {
    this.#advanceHighWatermark()
    this.#leadership?.reviewIsrAndRetry(this.highWatermark)
  }
}

const HIGH_WATERMARK = -1

/** Checks what DeleteRecords may delete from a partition (KIP-107). */
interface DeletablePartition {
  readonly topic: string
  readonly index: number
  readonly highWatermark: number
  readonly topicConfig: TopicConfig
}

/** Returns the offset before which records are deleted. Throws POLICY_VIOLATION or OFFSET_OUT_OF_RANGE. */
function deletionEnd(partition: DeletablePartition, offset: number): number {
  const { topic, index, highWatermark, topicConfig } = partition
  const policies = topicConfig.get('cleanup.policy')
  if (policies.includes('compact') && !policies.includes('delete')) {
    throw new KafkaError(
      'POLICY_VIOLATION',
      `${topic} is only compacted: its cleanup.policy does not let records be deleted by offset`,
    )
  }
  if (offset === HIGH_WATERMARK) return highWatermark
  if (offset >= 0 && offset <= highWatermark) return offset
  throw new KafkaError(
    'OFFSET_OUT_OF_RANGE',
    `${topic}-${index}: offset ${offset} is not between 0 and ${highWatermark}, the high watermark`,
  )
}
