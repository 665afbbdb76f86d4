/**
 * A member of a group with the consumer protocol (KIP-848). Its heartbeats bring the partitions that it should have, and
 * report the partitions that it has. Each heartbeat has all fields, so a lost response needs no special care.
 */
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import type { KafkaError } from '../../../common/protocol/errors.ts'
import type { TopicPartition } from '../../cluster.ts'
import { checked } from '../../errors.ts'
import { Bell } from '../background.ts'
import { type GroupMetadata, isOneOf, Member } from './member.ts'
import { without } from './ownership.ts'

interface TopicShare {
  readonly topicId: string
  readonly partitions: readonly number[]
}

const JOINING = 0
const LEAVING = -1
/** A static member keeps its partitions until its session ends. */
const LEAVING_FOR_A_WHILE = -2
/** A member without partitions asks this often at first, because other members are about to give up some. */
const FIRST_INTERVAL_MS = 100
const HEARTBEAT_TIMEOUT_MS = 15_000

export class ConsumerMember extends Member {
  readonly #memberId = Buffer.from(crypto.getRandomValues(new Uint8Array(16))).toString('base64url')
  readonly #bell = new Bell()
  #epoch = JOINING
  /** Grows when the member drops out. The answers to earlier requests are then void. */
  #life = 0
  #topics: readonly string[] = []
  /** What the coordinator wants the member to have. */
  #target: readonly TopicShare[] = []
  /** What the application has, or is giving up. Undefined until it has heard of its first share. */
  #held: readonly (TopicPartition & { readonly topicId: string })[] | undefined
  #isChanging = false
  #isBeating = false
  #leaving: Promise<unknown> = Promise.resolve()

  start(): this {
    this.background.signal.addEventListener('abort', this.#bell.ring)
    void this.#heartbeats()
    return this
  }

  onMetadata(): void {
    if (this.#epoch === JOINING || String(this.watch.topics) !== String(this.#topics)) this.#bell.ring()
    void this.#reconcile()
  }

  mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean {
    if (error.error === 'STALE_MEMBER_EPOCH' || sentAs !== this.identity) {
      this.#bell.ring()
      return true
    }
    this.#onRefusal(error)
    return false
  }

  async leave(): Promise<void> {
    const { groupId, groupInstanceId: instanceId } = this.identity
    const memberEpoch = instanceId === null ? LEAVING : LEAVING_FOR_A_WHILE
    const hasAsked = this.#epoch !== JOINING || this.#isBeating
    this.#dropOut()
    if (hasAsked)
      this.#leaving = this.tellLeaving(async (connection) =>
        checked(
          await connection.request(ConsumerGroupHeartbeat, {
            groupId,
            memberId: this.#memberId,
            memberEpoch,
            instanceId,
          }),
        ),
      )
    await this.#leaving
  }

  protected wake(): void {
    this.#bell.ring()
  }

  async #heartbeats(): Promise<void> {
    let [failures, pauseMs] = [0, FIRST_INTERVAL_MS]
    while (!this.isStopped) {
      if (this.#epoch === JOINING) {
        pauseMs = FIRST_INTERVAL_MS
        await this.#leaving
        await this.ownership.atPoll()
        while (this.watch.topics === undefined && !this.isStopped) await this.#bell.wait()
      }
      const life = this.#life
      try {
        const intervalMs = await this.#heartbeat(life)
        failures = 0
        pauseMs = this.#target.length === 0 ? Math.min(2 * pauseMs, intervalMs) : intervalMs
        if (life === this.#life) await this.#bell.wait(pauseMs)
      } catch (error) {
        if (life === this.#life && !this.#onRefusal(error)) this.background.report(error)
        await this.background.backOff((failures += 1))
      }
    }
  }

  /** Returns the interval that the coordinator asks for. */
  async #heartbeat(life: number): Promise<number> {
    const { settings } = this.background
    const { groupId, groupInstanceId } = this.identity
    const isVoid = (): boolean => life !== this.#life || this.isStopped
    this.#topics = this.watch.topics ?? this.#topics
    this.#isBeating = true
    const response = await this.ask('group', async (connection) => {
      if (isVoid()) return undefined
      const request = {
        groupId,
        memberId: this.#memberId,
        memberEpoch: this.#epoch,
        instanceId: groupInstanceId,
        rebalanceTimeoutMs: settings.maxPollIntervalMs,
        subscribedTopicNames: this.#topics,
        serverAssignor: settings.remoteAssignor ?? null,
        topicPartitions: this.#claimed(),
      }
      return checked(
        await connection.request(ConsumerGroupHeartbeat, request, { timeoutMs: HEARTBEAT_TIMEOUT_MS }),
      )
    }).finally(() => (this.#isBeating = false))
    if (response === undefined || isVoid()) return FIRST_INTERVAL_MS
    this.#epoch = response.memberEpoch
    if (this.#epoch !== this.identity.generationId)
      this.identity = { groupId, groupInstanceId, memberId: this.#memberId, generationId: this.#epoch }
    this.#target = response.assignment?.topicPartitions ?? this.#target
    void this.#reconcile()
    return response.heartbeatIntervalMs
  }

  /** The target counts as owned, because a poll may take it while the heartbeat is on its way. */
  #claimed(): TopicShare[] {
    const all = [
      ...(this.#held ?? []),
      ...this.#target.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => ({ topicId, partition })),
      ),
    ]
    return Array.from(
      Map.groupBy(all, ({ topicId }) => topicId),
      ([topicId, own]) => ({
        topicId,
        partitions: [...new Set(own.map(({ partition }) => partition))],
      }),
    )
  }

  /** The target, as far as the metadata knows its topic ids. */
  #namedTarget(): (TopicPartition & { topicId: string })[] {
    const names = new Map(this.#topics.map((topic) => [this.background.cluster.topic(topic)?.topicId, topic]))
    for (const { topicId, topic } of this.#held ?? []) names.set(topicId, topic)
    return this.#target.flatMap(({ topicId, partitions }) => {
      const topic = names.get(topicId)
      if (topic === undefined) this.watch.refreshSoon()
      return topic === undefined ? [] : partitions.map((partition) => ({ topic, topicId, partition }))
    })
  }

  #isSettled(): boolean {
    const text = (partitions: readonly { topicId: string; partition: number }[]): string =>
      String(partitions.map(({ topicId, partition }) => `${topicId}${partition}`).sort())
    return (
      this.#epoch === JOINING ||
      this.isStopped ||
      (this.#held !== undefined && text(this.#held) === text(this.#namedTarget()))
    )
  }

  async #reconcile(): Promise<void> {
    if (this.#isChanging) return
    this.#isChanging = true
    while (!this.#isSettled())
      await this.ownership.atPoll(async () => {
        if (this.#isSettled()) return
        const life = this.#life
        const ids = new Set(this.#target.map(({ topicId }) => topicId))
        const stillHeld = (this.#held ?? []).filter(({ topicId }) => ids.has(topicId))
        const kept = without(stillHeld, without(stillHeld, this.#namedTarget()))
        await this.ownership.keepOnly(kept)
        if (life !== this.#life) return
        // A heartbeat may have changed the target meanwhile. The next round revokes what is too much.
        const added = without(this.#namedTarget(), kept)
        this.#held = [...kept, ...added]
        this.#bell.ring()
        await this.ownership.take(added.map(({ topic, partition }) => ({ topic, partition })))
      })
    this.#isChanging = false
  }

  /** Returns false if the error is not about the membership. */
  #onRefusal(error: unknown): boolean {
    const isGone = isOneOf(error, 'UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH')
    if (isOneOf(error, 'FENCED_INSTANCE_ID')) this.giveWay()
    else if (isGone || (this.#epoch !== JOINING && isOneOf(error, 'GROUP_ID_NOT_FOUND'))) this.#dropOut()
    else return false
    return true
  }

  #dropOut(): void {
    this.#life += 1
    this.#epoch = JOINING
    this.#target = []
    this.#held = undefined
    this.ownership.lose()
    this.#bell.ring()
  }
}
