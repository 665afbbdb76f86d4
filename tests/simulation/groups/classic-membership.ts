/**
 * A member of a group by the classic protocol, static or dynamic. The member joins, sends heartbeats, and assigns the
 * partitions if it leads the group. It rebalances eagerly, so it owns no partition during a rebalance.
 */
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../common/protocol/records/consumer-protocol.ts'
import type { DecodedResponse } from '../../../common/protocol/schema.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import type { Coordinator } from '../coordinators.ts'
import { pick } from '../random.ts'
import type { Story } from '../story.ts'
import type { World } from '../world.ts'
import type { GroupHistory } from './group-history.ts'
import type { Assignment, Membership } from './membership.ts'

export const SESSION_TIMEOUT_MS = 5_000
const REBALANCE_TIMEOUT_MS = 4_000
/** Longer than a rebalance may take. */
const JOIN_PATIENCE_MS = 8_000
const PROTOCOL = 'simulated'
const PROTOCOL_TYPE = 'consumer'
const RECORD_VERSION = 0

/** Errors after which the member only has to try again. */
const PASSING = new Set<ErrorName>([
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'REBALANCE_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'MEMBER_ID_REQUIRED',
  'FENCED_INSTANCE_ID',
])
/** The coordinator no longer knows the member. */
const OUT = new Set<ErrorName>(['UNKNOWN_MEMBER_ID', 'FENCED_INSTANCE_ID'])
/** The member has lost its partitions. */
const WITHOUT_PARTITIONS = new Set<ErrorName>([...OUT, 'REBALANCE_IN_PROGRESS', 'ILLEGAL_GENERATION'])

export interface MembershipOptions {
  readonly world: World
  readonly story: Story
  readonly coordinator: Coordinator
  readonly history: GroupHistory
  readonly groupId: string
  /** null for a dynamic member. */
  readonly instanceId: string | null
  readonly topic: string
  readonly topicId: string
  /** The number of partitions of the topic. */
  readonly partitions: number
}

type Joined = DecodedResponse<typeof JoinGroup>

export class ClassicMembership implements Membership {
  readonly #o: MembershipOptions
  #memberId = ''
  #assignment: Assignment | undefined
  /** When the member sent the last request that the coordinator accepted as a sign of life. */
  #confirmedMs = 0

  constructor(options: MembershipOptions) {
    this.#o = options
  }

  async poll(): Promise<Assignment | undefined> {
    if (this.#assignment !== undefined) await this.#beat(this.#assignment)
    if (this.#assignment === undefined) await this.#join()
    return this.#assignment
  }

  async renounce(): Promise<void> {
    await this.leave()
    this.#memberId = ''
  }

  async leave(): Promise<void> {
    const { coordinator, groupId, instanceId } = this.#o
    this.#assignment = undefined
    if (this.#memberId === '') return
    const members = [{ memberId: this.#memberId, groupInstanceId: instanceId }]
    await coordinator.ask(LeaveGroup, 5, { groupId, members })
  }

  /** Whether the answer has no error. After some errors the member needs a new id. */
  #isFine(what: string, errorCode: number): boolean {
    const { coordinator, story, groupId } = this.#o
    const error = errorName(errorCode)
    if (error === 'NONE') return true
    if (!PASSING.has(error)) story.violation(`${what} of ${this.#memberId} of group ${groupId}: ${error}`)
    coordinator.told(error)
    if (OUT.has(error)) this.#memberId = ''
    return false
  }

  /** Sends a heartbeat. While the coordinator is unreachable, the member keeps its partitions until its session ends. */
  async #beat({ generation, memberId }: Assignment): Promise<void> {
    const { world, coordinator, groupId, instanceId: groupInstanceId } = this.#o
    const sentMs = world.nowMs
    const request = { groupId, generationId: generation, memberId, groupInstanceId }
    const response = await coordinator.ask(Heartbeat, 4, request)
    if (response !== undefined && this.#isFine('heartbeat', response.errorCode)) this.#confirmedMs = sentMs
    const isOut = response !== undefined && WITHOUT_PARTITIONS.has(errorName(response.errorCode))
    if (isOut || world.nowMs - this.#confirmedMs > SESSION_TIMEOUT_MS) this.#assignment = undefined
  }

  async #join(): Promise<void> {
    const { world, coordinator, groupId, topic, instanceId: groupInstanceId } = this.#o
    const sentMs = world.nowMs
    const metadata = encoded((writer) =>
      ConsumerProtocolSubscription.encode(RECORD_VERSION, { topics: [topic] }, writer),
    )
    const request = {
      groupId,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      memberId: this.#memberId,
      groupInstanceId,
      protocolType: PROTOCOL_TYPE,
      protocols: [{ name: PROTOCOL, metadata }],
    }
    const joined = await coordinator.ask(JoinGroup, 9, request, JOIN_PATIENCE_MS)
    if (joined === undefined) return
    if (errorName(joined.errorCode) === 'MEMBER_ID_REQUIRED') this.#memberId = joined.memberId
    if (!this.#isFine('join', joined.errorCode)) return
    this.#memberId = joined.memberId
    this.#confirmedMs = sentMs
    await this.#sync(joined)
  }

  async #sync(joined: Joined): Promise<void> {
    const { world, coordinator, groupId, instanceId, history, topic } = this.#o
    const { generationId: generation, memberId } = joined
    const sentMs = world.nowMs
    const request = {
      groupId,
      generationId: generation,
      memberId,
      groupInstanceId: instanceId,
      protocolType: PROTOCOL_TYPE,
      protocolName: PROTOCOL,
      assignments: joined.members.length > 0 && !joined.skipAssignment ? this.#assign(joined) : [],
    }
    const synced = await coordinator.ask(SyncGroup, 5, request, JOIN_PATIENCE_MS)
    if (synced === undefined || !this.#isFine('sync', synced.errorCode)) return
    this.#confirmedMs = sentMs
    const partitions = partitionsOf(synced.assignment, topic)
    this.#assignment = { memberId, instanceId, generation, partitions }
    for (const partition of partitions) history.assigned(this.#assignment, partition)
  }

  /** Assigns each partition to a random member. Only the group leader does so, because only the leader learns the members. */
  #assign({ members }: Joined): { memberId: string; assignment: Buffer }[] {
    const { world, topic } = this.#o
    const owners = Array.from({ length: this.#o.partitions }, () => pick(world.random, members).memberId)
    return members.map(({ memberId }) => {
      const partitions = [...owners.keys()].filter((partition) => owners[partition] === memberId)
      const assignedPartitions = [{ topic, partitions }]
      const assignment = encoded((writer) =>
        ConsumerProtocolAssignment.encode(RECORD_VERSION, { assignedPartitions }, writer),
      )
      return { memberId, assignment }
    })
  }
}

function encoded(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter()
  writer.int16(RECORD_VERSION)
  write(writer)
  return writer.toBuffer()
}

function partitionsOf(assignment: Buffer, topic: string): readonly number[] {
  if (assignment.length === 0) return []
  const reader = new ByteReader(assignment)
  const { assignedPartitions } = ConsumerProtocolAssignment.decode(reader.int16(), reader)
  return assignedPartitions.find((each) => each.topic === topic)?.partitions ?? []
}
