/**
 * The controller: the broker that holds `/controller` decides which replica leads each partition
 * (controller-decisions.ts). Every broker runs this class and tries to take the key when it is free. The key has the
 * lease of the broker's registration, so a broker that loses its registration also stops being the controller.
 *
 * Holding the key does not exclude a deposed controller that has not noticed yet. So each commit compares the revision
 * of the controller's own election, and of every state that it replaces.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import {
  decideEach,
  decideIntact,
  decidePreferred,
  type Decision,
  type TopicPartition,
} from './controller-decisions.ts'
import { DRAIN_POLL_MS } from './drain-leaders.ts'
import type { ControllerImage, MetadataImage } from './image.ts'
import { brokerKey, CONTROLLER_EPOCH_KEY, CONTROLLER_KEY, encodeController } from './keys.ts'
import { imbalanced } from './leader-imbalance.ts'
import { decideReassignments, MAX_REASSIGNED_AT_ONCE } from './reassignment.ts'
import { commitStates } from './state-commits.ts'
import type { Condition } from './store.ts'

const RETRY_MS = 500
/** A planned change of leader that has waited this long is logged, and from then on tried at this interval. */
const SLOW_DRAIN_MS = 10_000
/** After a power cut, a replica waits between one and two of these for the only machine with which it can compare its log. */
const BOOT_WAIT_MS = 30_000
/** These take one or two milliseconds. */
const DECISIONS_PER_TURN = 500

export interface ControllerOptions {
  readonly brokerId: number
  readonly metadata: ClusterMetadata
  readonly clock: Clock
  readonly logger: Logger
  readonly config: Pick<Config, 'get'>
  /** See drainLeaders(). Default: no decision waits. */
  readonly drain?: (
    image: MetadataImage,
    decisions: readonly Decision[],
  ) => Promise<ReadonlyMap<Decision, string>>
}

export class Controller {
  readonly #options: ControllerOptions
  readonly #logger: Logger
  readonly #closing = new AbortController()
  #wasActive = false
  #wanted = false
  /** Topics to look at in the next round: the changed ones, or all topics after any other change. */
  #topics: Set<string> | 'all' = 'all'
  #running: Promise<void> | undefined
  #unsubscribe = (): void => {}
  #imbalanceIsDue = false
  /** The partitions that get their preferred leader as soon as the present one is drained. */
  #toPrefer: readonly TopicPartition[] = []
  /** Set while planned changes wait for their leaders: when the last one was made, or the first one began to wait. */
  #drainingSinceMs: number | undefined
  #cancelRetry = (): void => {}
  #stopChecking = (): void => {}
  #stopWaiting = (): void => {}
  /** The latest epoch of a broker at the last two ends of `BOOT_WAIT_MS`. */
  #waitingEpoch = 0
  #waitedEpoch = 0

  constructor(options: ControllerOptions) {
    this.#options = options
    this.#logger = options.logger.child({ part: 'controller' })
  }

  /** Whether this broker is the controller, as far as it knows. */
  get isActive(): boolean {
    return this.#election !== undefined
  }

  /**
   * The election that this process has won, if no other followed. The key must be newer than this broker's
   * registration: an older one was written before the broker restarted.
   */
  get #election(): ControllerImage | undefined {
    const { brokerId, metadata } = this.#options
    const { controller } = metadata.image
    const registeredAt = metadata.registration?.epoch ?? Infinity
    return controller?.brokerId === brokerId && controller.revision > registeredAt ? controller : undefined
  }

  /** Takes part in elections from now on. The broker must have been registered. */
  start(): void {
    this.#unsubscribe = this.#options.metadata.subscribe((_image, delta) => {
      this.#reportElection()
      // A changed setting of the cluster may allow unclean elections.
      if (delta.brokers.size > 0 || delta.controllerChanged || delta.brokerConfigsChanged)
        this.#topics = 'all'
      else if (delta.topics.size === 0) return
      else if (this.#topics !== 'all') for (const name of delta.topics) this.#topics.add(name)
      this.#wake()
    })
    const { clock, config } = this.#options
    this.#stopWaiting = repeat(
      clock,
      () => BOOT_WAIT_MS,
      () => this.#endWait(),
    )
    if (!config.get('auto.leader.rebalance.enable')) return
    this.#stopChecking = repeat(
      clock,
      () => config.get('leader.imbalance.check.interval.seconds') * 1_000,
      () => {
        this.#imbalanceIsDue = true
        this.#wake()
      },
    )
  }

  /** Stops deciding. The key disappears with the broker's registration. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#unsubscribe()
    this.#stopChecking()
    this.#stopWaiting()
    await this.#running
    this.#cancelRetry()
  }

  #endWait(): void {
    if (this.#waitedEpoch < this.#waitingEpoch) {
      this.#waitedEpoch = this.#waitingEpoch
      this.#lookAtAll()
      this.#wake()
    }
    const { brokers } = this.#options.metadata.image
    this.#waitingEpoch = Math.max(0, ...brokers.values().map(({ epoch }) => epoch))
  }

  #reportElection(): void {
    if (this.isActive === this.#wasActive) return
    this.#wasActive = this.isActive
    const { controller } = this.#options.metadata.image
    this.#logger.info({ controller }, this.isActive ? 'elected controller' : 'no longer the controller')
  }

  #wake(): void {
    if (this.#closing.signal.aborted) return
    this.#wanted = true
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined
      if (this.#wanted) this.#wake()
    })
  }

  /** Works on the newest image until nothing is left to do. */
  async #run(): Promise<void> {
    const { clock } = this.#options
    while (this.#wanted && !this.#closing.signal.aborted) {
      // Other subscribers get the image first, because a round over a large image takes long.
      await nextTurn()
      this.#wanted = false
      try {
        await this.#round(this.#options.metadata.image)
      } catch (error) {
        this.#logger.warn(
          { error },
          'cannot reach the metadata quorum to act as the controller, trying again',
        )
        this.#lookAtAll()
        await clock.sleep(RETRY_MS, this.#closing.signal).catch(() => {})
      }
    }
  }

  async #round(image: MetadataImage): Promise<void> {
    if (image.controller === undefined) await this.#campaign(image)
    if (!this.isActive) return
    const unclean = this.#options.config.get('unclean.leader.election.enable')
    const topics = this.#topics === 'all' ? undefined : this.#topics
    this.#topics = new Set()
    const { minInSyncReplicas } = this.#options.metadata
    const now = this.#options.metadata.image
    const decisions: Decision[] = []
    // A newer image may arrive meanwhile. The conditions of the commit refuse a decision that no longer fits.
    const options = { uncleanElection: unclean, minInSyncReplicas, waitedEpoch: this.#waitedEpoch }
    for (const decision of decideEach(now, options, topics)) {
      if (decisions.push(decision) % DECISIONS_PER_TURN === 0) await nextTurn()
    }
    await this.#commitAll(now, decisions)
    await this.#makePlannedChanges(topics)
  }

  /** Completes reassignments, and elects intact and preferred leaders. A change whose leader is not drained waits for a later round. */
  async #makePlannedChanges(topics: Iterable<string> | undefined): Promise<void> {
    const { metadata, config } = this.#options
    const reassigned = decideReassignments(metadata.image, topics)
    const moving = await this.#commitDrained(metadata.image, reassigned)
    if (reassigned.length === MAX_REASSIGNED_AT_ONCE && moving.size === 0) this.#lookAtAll()
    if (moving.size > 0) this.#topics = 'all'
    const yielding = await this.#commitDrained(metadata.image, decideIntact(metadata.image))
    if (this.#imbalanceIsDue)
      this.#toPrefer = imbalanced(metadata.image, config.get('leader.imbalance.per.broker.percentage'))
    this.#imbalanceIsDue = false
    const electing = await this.#commitDrained(
      metadata.image,
      decidePreferred(metadata.image, this.#toPrefer),
    )
    this.#toPrefer = Array.from(electing.keys(), ({ topic, expected: { index } }) => ({ topic, index }))
    this.#retryLater([...moving.values(), ...yielding.values(), ...electing.values()])
  }

  /** Resolves to the decisions that must wait, with the reason. */
  async #commitDrained(
    image: MetadataImage,
    decisions: readonly Decision[],
  ): Promise<ReadonlyMap<Decision, string>> {
    const waiting = (await this.#options.drain?.(image, decisions)) ?? new Map<Decision, string>()
    if (waiting.size < decisions.length) this.#drainingSinceMs = undefined
    await this.#commitAll(
      image,
      decisions.filter((decision) => !waiting.has(decision)),
    )
    return waiting
  }

  #retryLater(reasons: readonly string[]): void {
    const { clock } = this.#options
    this.#cancelRetry()
    this.#drainingSinceMs = reasons.length === 0 ? undefined : (this.#drainingSinceMs ?? clock.monotonicMs())
    if (this.#drainingSinceMs === undefined) return
    const isSlow = clock.monotonicMs() - this.#drainingSinceMs >= SLOW_DRAIN_MS
    if (isSlow)
      this.#logger.warn(
        { count: reasons.length, reason: reasons[0] },
        'planned changes of leader are waiting',
      )
    this.#cancelRetry = clock.after(isSlow ? SLOW_DRAIN_MS : DRAIN_POLL_MS, () => this.#wake())
  }

  async #campaign(image: MetadataImage): Promise<void> {
    const { metadata, brokerId, clock } = this.#options
    const registered = image.brokers.get(brokerId)
    const { lease, epoch: ownEpoch } = metadata.registration ?? {}
    if (lease === undefined || registered === undefined || registered.epoch !== ownEpoch) {
      // The broker is registering again. The image may show that shortly before `registration` does.
      clock.after(RETRY_MS, () => this.#wake())
      return
    }
    if (registered.shuttingDown) return
    const last = metadata.entry(CONTROLLER_EPOCH_KEY)
    // The key exists here only if its value cannot be read. If it names a controller, that broker sees that it was
    // replaced.
    const unreadable = metadata.entry(CONTROLLER_KEY)
    const epoch = metadata.controllerEpoch + 1
    await metadata.commit(
      [
        { key: CONTROLLER_KEY, modRevision: unreadable?.modRevision ?? 0 },
        { key: CONTROLLER_EPOCH_KEY, modRevision: last?.modRevision ?? 0 },
        { key: brokerKey(brokerId), modRevision: registered.revision },
      ],
      [
        { key: CONTROLLER_KEY, value: encodeController(brokerId, clock.now()), lease },
        { key: CONTROLLER_EPOCH_KEY, value: String(epoch) },
      ],
    )
  }

  /** `decisions` were made on `image`. Those that no longer fit are decided again. */
  async #commitAll(image: MetadataImage, decisions: readonly Decision[]): Promise<void> {
    if (decisions.length === 0) return
    const committed = await commitStates(image, decisions, {
      metadata: this.#options.metadata,
      fence: () => this.#fence(),
      signal: this.#closing.signal,
    })
    for (const { topic, expected, next } of committed) {
      const { index, leader, isr } = expected
      this.#logger.debug({ topic, index, from: { leader, isr }, to: next }, 'partition changed')
    }
    if (committed.size < decisions.length) this.#lookAtAll()
  }

  /** Makes the next round look at all topics, and start at once. */
  #lookAtAll(): void {
    this.#topics = 'all'
    this.#wanted = true
  }

  /** The condition that this broker's election is still the last one, or undefined if it is not. */
  #fence(): Condition | undefined {
    const election = this.#election
    return election && { key: CONTROLLER_KEY, modRevision: election.revision }
  }
}
