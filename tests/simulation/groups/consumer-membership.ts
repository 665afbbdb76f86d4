/**
 * A member of a group by the consumer protocol (KIP-848). Each heartbeat reports the partitions that the member owns.
 * From the answer on, the member owns the partitions that the answer assigns. The next heartbeat confirms that the
 * member has given up the others.
 */
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import { randomUuid } from '../random.ts'
import { type MembershipOptions, SESSION_TIMEOUT_MS } from './classic-membership.ts'
import type { Assignment, Membership } from './membership.ts'

const REBALANCE_TIMEOUT_MS = 4_000
const JOINING = 0
const LEAVING = -1
/** The epoch with which a static member leaves. The coordinator keeps its place until the session ends. */
const LEAVING_FOR_NOW = -2

const PASSING = new Set<ErrorName>([
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
  'FENCED_INSTANCE_ID',
  'UNRELEASED_INSTANCE_ID',
  'GROUP_ID_NOT_FOUND',
])
/** The coordinator no longer knows the member, or no longer knows this epoch of the member. */
const OUT = new Set<ErrorName>([
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
  'FENCED_INSTANCE_ID',
  // The coordinator removed the member, and the group now has only members of the classic protocol.
  'GROUP_ID_NOT_FOUND',
])

export class ConsumerMembership implements Membership {
  readonly #o: MembershipOptions
  #memberId: string
  #epoch = JOINING
  #assignment: Assignment | undefined
  /** When the member sent the last heartbeat that was answered. */
  #confirmedMs = 0

  constructor(options: MembershipOptions) {
    this.#o = options
    this.#memberId = randomUuid(options.world.random)
  }

  async poll(): Promise<Assignment | undefined> {
    const { world, coordinator, story, groupId, instanceId, topic, topicId } = this.#o
    const sentMs = world.nowMs
    const owned = this.#assignment?.partitions ?? []
    const response = await coordinator.ask(ConsumerGroupHeartbeat, 1, {
      groupId,
      memberId: this.#memberId,
      instanceId,
      memberEpoch: this.#epoch,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      subscribedTopicNames: [topic],
      topicPartitions: owned.length === 0 ? [] : [{ topicId, partitions: owned }],
    })
    if (response !== undefined) {
      const error = errorName(response.errorCode)
      if (error === 'NONE') {
        this.#confirmedMs = sentMs
        this.#take(response.memberEpoch, response.assignment?.topicPartitions)
      } else if (!PASSING.has(error)) {
        const what = `heartbeat of ${this.#memberId} of group ${groupId} in epoch ${this.#epoch}`
        story.violation(`${what}: ${error}, ${response.errorMessage ?? 'without a reason'}`)
      }
      coordinator.told(error)
      if (OUT.has(error)) this.#leaveBehind()
    }
    if (world.nowMs - this.#confirmedMs > SESSION_TIMEOUT_MS) this.#leaveBehind()
    return this.#assignment
  }

  async renounce(): Promise<void> {
    await this.leave()
    this.#memberId = randomUuid(this.#o.world.random)
  }

  async leave(): Promise<void> {
    const { world, coordinator, groupId, instanceId } = this.#o
    const memberId = this.#memberId
    const wasIn = this.#epoch !== JOINING
    this.#leaveBehind()
    const memberEpoch = instanceId !== null && world.random() < 0.5 ? LEAVING_FOR_NOW : LEAVING
    const request = { groupId, memberId, instanceId, memberEpoch, topicPartitions: [] }
    if (wasIn) await coordinator.ask(ConsumerGroupHeartbeat, 1, request)
  }

  #leaveBehind(): void {
    this.#epoch = JOINING
    this.#assignment = undefined
  }

  /** Without `assigned` the member keeps its partitions. */
  #take(epoch: number, assigned: readonly { readonly partitions: readonly number[] }[] | undefined): void {
    const before = this.#assignment
    const partitions = assigned?.flatMap((each) => each.partitions) ?? before?.partitions ?? []
    this.#epoch = epoch
    if (before?.generation === epoch && before.partitions.join() === partitions.join()) return
    const { instanceId } = this.#o
    this.#assignment = { memberId: this.#memberId, instanceId, generation: epoch, partitions }
    for (const partition of partitions) {
      if (before?.partitions.includes(partition) !== true) {
        this.#o.history.assigned(this.#assignment, partition)
      }
    }
  }
}
