/**
 * Implements acks=all for one partition. Enough replicas must be in sync when the records arrive. The client
 * gets its answer when all in-sync replicas have the records.
 */
import type { TopicConfig } from '../config/topic-config.ts'
import type { PartitionImage } from '../metadata/image.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Outcome } from '../../common/runtime/outcome.ts'
import { notLeader } from './not-leader.ts'
import { OffsetWaiters } from './waiters.ts'

/** The partition's present values. */
export interface Acknowledged {
  readonly topic: string
  readonly index: number
  readonly topicConfig: TopicConfig
  readonly state: PartitionImage | undefined
  readonly isLeader: boolean
  readonly highWatermark: number
}

export interface AcknowledgementsOptions {
  readonly brokerId: number
  readonly metadata: { isCutOff(): boolean; countNodes(brokerIds: readonly number[]): number }
  readonly clock: Clock
}

export class Acknowledgements {
  readonly #partition: Acknowledged
  readonly #options: AcknowledgementsOptions
  readonly #waiters: OffsetWaiters

  constructor(partition: Acknowledged, options: AcknowledgementsOptions) {
    this.#partition = partition
    this.#options = options
    this.#waiters = new OffsetWaiters(options.clock)
  }

  /**
   * The smaller one of min.insync.replicas and the number of replicas. Replicas that a reassignment adds do
   * not count yet.
   */
  get #minInSyncReplicas(): number {
    const { state, topicConfig } = this.#partition
    const { replicas, addingReplicas } = state ?? { replicas: [0], addingReplicas: [] }
    return Math.min(topicConfig.get('min.insync.replicas'), replicas.length - addingReplicas.length)
  }

  /** While a replica moves to another broker of its node, the two copies count as one. */
  get #isrSize(): number {
    const { state } = this.#partition
    if (state === undefined) return 0
    return state.addingReplicas.length === 0 ? state.isr.length : this.#options.metadata.countNodes(state.isr)
  }

  /** Whether fewer replicas are in sync than acks=all needs. */
  get isUnderMinIsr(): boolean {
    return this.#isrSize < this.#minInSyncReplicas
  }

  /** Whether acks=all would be refused with one in-sync replica fewer. */
  get isAtMinIsr(): boolean {
    return this.#isrSize === this.#minInSyncReplicas
  }

  /**
   * Whether another broker may have become leader without this one's knowledge. In that case no in-sync
   * follower answers this broker, so acks=all could not succeed here anyway (docs/design/failover.md).
   */
  get isCutOff(): boolean {
    return this.#partition.isLeader && this.#isrSize > 1 && this.#options.metadata.isCutOff()
  }

  /**
   * Called before records are appended. Throws NOT_LEADER_OR_FOLLOWER or NOT_ENOUGH_REPLICAS if acks=all
   * cannot succeed.
   */
  mustBePossible(): void {
    if (this.isCutOff) throw this.cutOff()
    if (this.isUnderMinIsr) throw new KafkaError('NOT_ENOUGH_REPLICAS', this.#tooFew('nothing was appended:'))
  }

  /**
   * Resolves `outcome` with `result` when every in-sync replica has the records before `endOffset`. Rejects it with
   * NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS_AFTER_APPEND or REQUEST_TIMED_OUT.
   */
  whenReplicated<T>(endOffset: number, timeoutMs: number, result: T, outcome: Outcome<T>): void {
    const partition = this.#partition
    if (!partition.isLeader)
      return outcome.reject(notLeader(partition, 'the leadership moved while the records were appended'))
    const resolve = (): void =>
      this.isUnderMinIsr ? outcome.reject(this.#tooFewAfterAppend()) : outcome.resolve(result)
    if (partition.highWatermark >= endOffset) return resolve()
    const reject = (error: unknown): void => outcome.reject(error)
    this.#waiters.begin(endOffset, timeoutMs, () => this.#timedOut(endOffset, timeoutMs), { resolve, reject })
  }

  #timedOut(endOffset: number, timeoutMs: number): KafkaError {
    const { topic, index, state } = this.#partition
    return new KafkaError(
      'REQUEST_TIMED_OUT',
      `${topic}-${index}: after ${timeoutMs} ms the in-sync replicas [${state?.isr.join(', ')}] do not all have the records up to offset ${endOffset - 1}`,
    )
  }

  /** The high watermark has reached `offset`. */
  reached(offset: number): void {
    this.#waiters.reached(offset)
  }

  /** Fails all waiting appends if too few replicas are left in sync. */
  isrChanged(): void {
    if (this.isUnderMinIsr) this.#waiters.fail(() => this.#tooFewAfterAppend())
  }

  leadershipMoved(): void {
    this.#waiters.fail(() =>
      notLeader(this.#partition, 'its leadership moved before every in-sync replica had the records'),
    )
  }

  /** Fails all waiting appends if this broker is cut off from the other replicas. */
  sendWritersAway(): void {
    if (this.isCutOff) this.#waiters.fail(() => this.cutOff())
  }

  cutOff(): KafkaError {
    return notLeader(
      this.#partition,
      `broker ${this.#options.brokerId} reaches neither the metadata quorum nor another replica, and another broker may be the leader now`,
    )
  }

  #tooFewAfterAppend(): KafkaError {
    return new KafkaError('NOT_ENOUGH_REPLICAS_AFTER_APPEND', this.#tooFew('the records are kept, but'))
  }

  #tooFew(prefix: string): string {
    const { topic, index, state } = this.#partition
    return `${topic}-${index}: ${prefix} only brokers [${state?.isr.join(', ') ?? ''}] are in sync, min.insync.replicas asks for ${this.#minInSyncReplicas}`
  }
}
