/**
 * A member of a classic group. One loop takes part in rebalances: it gives up partitions in a poll, joins, and takes its
 * share in a poll. Another loop sends heartbeats.
 */
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { errorCode, KafkaError } from '../../../common/protocol/errors.ts'
import type { DecodedResponse } from '../../../common/protocol/schema.ts'
import type { Connection, RequestOptions } from '../../connection.ts'
import { checked } from '../../errors.ts'
import { Bell, isRetriable } from '../background.ts'
import { type Assignor, kafkaJsAssignor, type Share } from './assignors.ts'
import { decodeShare, encodeShares, encodeSubscription, subscribersOf } from './classic-messages.ts'
import { type GroupMetadata, isOneOf, Member } from './member.ts'

type Joined = DecodedResponse<typeof JoinGroup>

/** A broker that takes longer for a heartbeat counts as gone, unless a third of the session is longer. */
const MIN_HEARTBEAT_TIMEOUT_MS = 3000

export class ClassicMember extends Member {
  readonly #joinBell = new Bell()
  readonly #heartbeatBell = new Bell()
  #memberId = ''
  #mustJoin = true
  #isJoining = false
  #joinConnection: Connection | undefined
  /** Grows when the member drops out. The answers to earlier requests are then void. */
  #life = 0
  #topics: readonly string[] = []
  /** In the leader: the partition counts from which it has made the shares. */
  #assignedCounts: string | undefined

  start(): this {
    this.background.signal.addEventListener('abort', () => this.wake())
    void this.#rebalances()
    void this.#heartbeats()
    return this
  }

  onMetadata(): void {
    const { topics, othersTopics } = this.watch
    if (topics === undefined) return
    const hasGrown =
      this.#assignedCounts !== undefined && this.#assignedCounts !== String([...this.#countsOf(othersTopics)])
    if (hasGrown || String(topics) !== String(this.#topics)) this.#mustJoin = true
    this.#joinBell.ring()
  }

  joinAgain(): void {
    this.#mustJoin = true
    this.#joinBell.ring()
  }

  mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean {
    if (error.error !== 'FENCED_INSTANCE_ID' && (this.#isJoining || sentAs !== this.identity)) return true
    this.#onRefusal(error)
    return false
  }

  async leave(reason: string): Promise<void> {
    const { groupId, groupInstanceId } = this.identity
    const memberId = this.#memberId
    this.#dropOut('')
    if (memberId === '' || groupInstanceId !== null) return
    await this.tellLeaving(async (connection) =>
      checked(await connection.request(LeaveGroup, { groupId, memberId, members: [{ memberId, reason }] })),
    )
  }

  protected wake(): void {
    this.#joinBell.ring()
    this.#heartbeatBell.ring()
  }

  async #rebalances(): Promise<void> {
    for (let failures = 0; !this.isStopped;) {
      if (!this.#mustJoin || this.watch.topics === undefined) await this.#joinBell.wait()
      else
        try {
          await this.#rebalance()
          failures = 0
        } catch (error) {
          this.#mustJoin = true
          if (!this.#onRefusal(error)) this.background.report(error)
          await this.background.backOff((failures += 1))
        }
    }
  }

  async #rebalance(): Promise<void> {
    const { ownership } = this
    const isCooperative = this.background.settings.assignors.every((assignor) => assignor.isCooperative)
    await ownership.atPoll(async () => {
      this.#topics = this.watch.topics ?? this.#topics
      await ownership.keepOnly(
        ownership.partitions.filter(({ topic }) => isCooperative && this.#topics.includes(topic)),
      )
    })
    if (ownership.isLost) return
    const life = this.#life
    const isVoid = (): boolean => life !== this.#life || this.isStopped
    this.#mustJoin = String(this.watch.topics) !== String(this.#topics)
    const outcome = await this.#joinUntilAnswered(isVoid)
    if (outcome === undefined) return
    await ownership.atPoll(async () => {
      if (isVoid()) return
      const { assignor, share } = outcome
      assignor.onShare?.(share)
      // The leader hands out the revoked partitions in a second rebalance.
      if (await ownership.keepOnly(share.partitions)) this.#mustJoin = true
      if (!isVoid()) await ownership.take(share.partitions)
    })
  }

  /** Needs no poll between its tries, because the application may be waiting for a commit that needs the new generation. */
  async #joinUntilAnswered(isVoid: () => boolean): Promise<{ assignor: Assignor; share: Share } | undefined> {
    this.#isJoining = true
    try {
      for (let failures = 1; !isVoid(); failures += 1)
        try {
          return await this.ask('join', (connection) => this.#joinAndSync(connection, isVoid))
        } catch (error) {
          if (isVoid() || isOneOf(error, 'MEMBER_ID_REQUIRED', 'REBALANCE_IN_PROGRESS')) continue
          if (!isRetriable(error)) throw error
          this.background.report(error)
          await this.background.backOff(failures)
        }
      return undefined
    } finally {
      this.#isJoining = false
      this.#joinConnection = undefined
    }
  }

  async #joinAndSync(
    connection: Connection,
    isVoid: () => boolean,
  ): Promise<{ assignor: Assignor; share: Share } | undefined> {
    const { settings } = this.background
    const { groupId, groupInstanceId, generationId } = this.identity
    const { protocolType = 'consumer' } = settings.assignors[0]!
    const held: RequestOptions = { heldMs: settings.maxPollIntervalMs }
    if (isVoid()) return undefined
    this.#joinConnection = connection
    this.#assignedCounts = undefined
    const joined = await connection.request(
      JoinGroup,
      {
        groupId,
        groupInstanceId,
        memberId: this.#memberId,
        sessionTimeoutMs: settings.sessionTimeoutMs,
        rebalanceTimeoutMs: settings.maxPollIntervalMs,
        protocolType,
        protocols: settings.assignors.map((assignor) => ({
          name: assignor.name,
          metadata: encodeSubscription(assignor, this.#topics, this.ownership.partitions, generationId),
        })),
      },
      held,
    )
    if (isVoid()) return undefined
    if (joined.errorCode === errorCode('MEMBER_ID_REQUIRED')) this.#memberId = joined.memberId
    this.#memberId = checked(joined).memberId
    this.identity = { groupId, groupInstanceId, memberId: joined.memberId, generationId: joined.generationId }
    const assignor = settings.assignors.find(({ name }) => name === joined.protocolName)!
    this.watch.othersTopics = []
    const assignments = joined.leader === joined.memberId ? await this.#lead(joined, assignor) : []
    const sync = { ...this.identity, protocolType, protocolName: assignor.name, assignments }
    const share = decodeShare(checked(await connection.request(SyncGroup, sync, held)).assignment)
    return { assignor, share: assignor.name === kafkaJsAssignor.name ? this.#subscribedPartOf(share) : share }
  }

  /** A leader that runs KafkaJS deals out its own topics, whatever the other members have subscribed to. */
  #subscribedPartOf(share: Share): Share {
    const others = new Set(share.partitions.map(({ topic }) => topic))
    for (const topic of this.#topics) others.delete(topic)
    if (others.size > 0)
      this.background.warn(
        `The leader of group ${this.identity.groupId} has assigned partitions of ${[...others].join(', ')} to this consumer, which has not subscribed to that. Nobody reads them. With KafkaJS in a group, give all members the same topics.`,
      )
    return { ...share, partitions: share.partitions.filter(({ topic }) => !others.has(topic)) }
  }

  async #lead(joined: Joined, assignor: Assignor): Promise<ReturnType<typeof encodeShares>> {
    const members = subscribersOf(joined)
    const topics = [...new Set(members.flatMap((member) => member.topics))].sort()
    await this.background.cluster.metadata(topics, { signal: this.background.signal })
    const counts = this.#countsOf(topics)
    this.watch.othersTopics = topics
    this.#assignedCounts = String([...counts])
    // A static leader that has returned finds the shares made already (KIP-814).
    return joined.skipAssignment ? [] : encodeShares(assignor, members, counts)
  }

  #countsOf(topics: readonly string[]): Map<string, number> {
    const counts = topics.map(
      (topic) => [topic, this.background.cluster.topic(topic)?.partitions.length ?? 0] as const,
    )
    return new Map(counts.filter(([, count]) => count > 0))
  }

  /** Heartbeats go on during a join. They are the only way to notice that the coordinator that holds it has gone silent. */
  async #heartbeats(): Promise<void> {
    const { heartbeatIntervalMs, sessionTimeoutMs } = this.background.settings
    const timeoutMs = Math.max(MIN_HEARTBEAT_TIMEOUT_MS, Math.ceil(sessionTimeoutMs / 3))
    for (let failures = 0; ;) {
      await (failures === 0
        ? this.#heartbeatBell.wait(heartbeatIntervalMs)
        : this.background.backOff(failures))
      if (this.isStopped) return
      const [sentAs, wasJoining, life] = [this.identity, this.#isJoining, this.#life]
      const joinConnection = this.#joinConnection
      try {
        if (wasJoining || this.#memberId !== '')
          await this.ask('group', async (connection) =>
            checked(await connection.request(Heartbeat, sentAs, { timeoutMs })),
          )
        failures = 0
      } catch (error) {
        failures = isRetriable(error) ? failures + 1 : 0
        if (isRetriable(error)) joinConnection?.close(error)
        else if (wasJoining || this.#isJoining || sentAs !== this.identity || life !== this.#life) continue
        if (!this.#onRefusal(error)) this.background.report(error)
      }
    }
  }

  /** Returns false if the error is not about the membership. */
  #onRefusal(error: unknown): boolean {
    if (isOneOf(error, 'FENCED_INSTANCE_ID')) this.giveWay()
    else if (isOneOf(error, 'UNKNOWN_MEMBER_ID')) this.#dropOut('')
    else if (isOneOf(error, 'ILLEGAL_GENERATION')) this.#dropOut(this.#memberId)
    else if (isOneOf(error, 'REBALANCE_IN_PROGRESS')) this.#mustJoin = true
    else return false
    this.#joinBell.ring()
    return true
  }

  #dropOut(memberId: string): void {
    this.#life += 1
    this.#memberId = memberId
    this.#mustJoin = true
    this.#joinConnection?.close(new KafkaError('NETWORK_EXCEPTION', 'The member has left its group.'))
    this.ownership.lose()
    this.#joinBell.ring()
  }
}
