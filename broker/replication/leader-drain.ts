/**
 * Implements acks=1 for one partition. Normally the leader answers as soon as it has the records. Before a planned
 * change of leader it drains: it answers only when every replica that may lead next has them too. Unlike acks=all, this
 * does not depend on min.insync.replicas.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Outcome } from '../../common/runtime/outcome.ts'
import { notLeader } from './not-leader.ts'
import { OffsetWaiters } from './waiters.ts'

/** A drain ends by itself if the leader does not change. This is much longer than a commit to the quorum or a stop. */
const DRAIN_MS = 30_000

/** The partition's present values. */
interface Drained {
  readonly topic: string
  readonly index: number
  readonly isLeader: boolean
  readonly leaderEpoch: number
  readonly successorsEndOffset: number
}

export class LeaderDrain {
  readonly #partition: Drained
  readonly #clock: Clock
  readonly #waiters: OffsetWaiters
  /** The end of the records that were acknowledged without the followers. */
  #acknowledgedEnd = 0
  #lastEpoch = -1
  #untilMs = 0

  constructor(partition: Drained, clock: Clock) {
    this.#partition = partition
    this.#clock = clock
    this.#waiters = new OffsetWaiters(clock)
  }

  /** Drains until `leaderEpoch` is over. Returns whether the leader can now change without a loss. */
  begin(leaderEpoch: number): boolean {
    this.#lastEpoch = Math.max(this.#lastEpoch, leaderEpoch)
    this.#untilMs = this.#clock.monotonicMs() + DRAIN_MS
    return this.#acknowledgedEnd === 0 || this.#acknowledgedEnd <= this.#partition.successorsEndOffset
  }

  /** Whether the records before `endOffset` may be acknowledged at once. If so, they count as acknowledged. */
  tryAcknowledge(endOffset: number): boolean {
    const { isLeader, leaderEpoch } = this.#partition
    if (!isLeader || (leaderEpoch <= this.#lastEpoch && this.#clock.monotonicMs() < this.#untilMs))
      return false
    this.#acknowledgedEnd = Math.max(this.#acknowledgedEnd, endOffset)
    return true
  }

  /** Waits for the followers. Rejects `outcome` with NOT_LEADER_OR_FOLLOWER or REQUEST_TIMED_OUT. */
  whenReplicated(endOffset: number, timeoutMs: number, outcome: Outcome<void>): void {
    const { isLeader, topic, index } = this.#partition
    if (!isLeader) return outcome.reject(this.#moved())
    const timedOut = (): KafkaError =>
      new KafkaError(
        'REQUEST_TIMED_OUT',
        `${topic}-${index}: its leader is about to change, and after ${timeoutMs} ms the followers do not all have the records`,
      )
    this.#waiters.begin(endOffset, timeoutMs, timedOut, outcome)
    this.review()
  }

  /** Call this when a follower has fetched, or the in-sync replicas have changed. */
  review(): void {
    if (this.#waiters.size > 0) this.#waiters.reached(this.#partition.successorsEndOffset)
  }

  leadershipMoved(): void {
    this.#acknowledgedEnd = 0
    this.#waiters.fail(() => this.#moved())
  }

  #moved(): KafkaError {
    return notLeader(this.#partition, 'its leadership moved before the followers had the records')
  }
}
