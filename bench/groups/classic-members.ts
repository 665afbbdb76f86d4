/**
 * Members of a group of the classic protocol that rebalance as fast as the coordinator allows. A member that waits
 * for a rebalance sends heartbeats one after another, instead of one every three seconds.
 */
import { Heartbeat } from '../../common/protocol/apis/heartbeat.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../common/protocol/apis/leave-group.ts'
import { SyncGroup } from '../../common/protocol/apis/sync-group.ts'
import { type ErrorName, errorName } from '../../common/protocol/errors.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../common/protocol/records/consumer-protocol.ts'
import type { DecodedResponse, Encodable, Fields, Message } from '../../common/protocol/schema.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import { frame, decode, type LoadConnection } from '../load-connection.ts'

const JOIN_VERSION = 9
const SYNC_VERSION = 5
const HEARTBEAT_VERSION = 4
const LEAVE_VERSION = 5
const SESSION_TIMEOUT_MS = 60_000
const PROTOCOL = { protocolType: 'consumer', protocolName: 'range' }
const CONSUMER_PROTOCOL_VERSION = 1

/** The group size that the rebalance should reach, and the generation that reached it. */
export interface Goal {
  readonly size: number
  generationId?: number
}

type Joined = DecodedResponse<typeof JoinGroup>

export class ClassicMember {
  readonly #connection: LoadConnection
  readonly #groupId: string
  readonly #topic: string
  memberId = ''
  generationId = -1

  constructor(connection: LoadConnection, groupId: string, topic: string) {
    this.#connection = connection
    this.#groupId = groupId
    this.#topic = topic
  }

  /** Joins and syncs until the member is in a generation of the required size. */
  async settle(goal: Goal): Promise<void> {
    for (;;) {
      const joined = await this.#join()
      const leads = joined.leader === joined.memberId
      if (leads && joined.members.length === goal.size) goal.generationId = joined.generationId
      const error = await this.#sync(joined)
      if (error === 'REBALANCE_IN_PROGRESS') continue
      if (error !== 'NONE') throw new Error(`SyncGroup was answered with ${error}`)
      if (joined.generationId === goal.generationId) return
      await this.#untilRebalance()
    }
  }

  /** For a member of a stable group: waits for a rebalance, and takes part in it. */
  async rebalance(goal: Goal): Promise<void> {
    await this.#untilRebalance()
    await this.settle(goal)
  }

  async leave(): Promise<void> {
    const members = [{ memberId: this.memberId }]
    const answer = await this.#connection.ask(LeaveGroup, LEAVE_VERSION, { groupId: this.#groupId, members })
    const code = answer.errorCode || answer.members[0]!.errorCode
    if (code !== 0) throw new Error(`LeaveGroup was answered with ${errorName(code)}`)
    this.memberId = ''
  }

  async #join(): Promise<Joined> {
    const metadata = consumerMessage(ConsumerProtocolSubscription, { topics: [this.#topic] })
    for (;;) {
      const joined = await this.#connection.ask(JoinGroup, JOIN_VERSION, {
        groupId: this.#groupId,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
        memberId: this.memberId,
        protocolType: PROTOCOL.protocolType,
        protocols: [{ name: PROTOCOL.protocolName, metadata }],
      })
      const error = errorName(joined.errorCode)
      if (error !== 'NONE' && error !== 'MEMBER_ID_REQUIRED') {
        throw new Error(`JoinGroup was answered with ${error}`)
      }
      this.memberId = joined.memberId
      this.generationId = joined.generationId
      if (error === 'NONE') return joined
    }
  }

  async #sync({ generationId, members }: Joined): Promise<ErrorName> {
    const { errorCode } = await this.#connection.ask(SyncGroup, SYNC_VERSION, {
      groupId: this.#groupId,
      generationId,
      memberId: this.memberId,
      ...PROTOCOL,
      assignments: members.map(({ memberId }, index) => ({
        memberId,
        assignment: consumerMessage(ConsumerProtocolAssignment, {
          assignedPartitions: [{ topic: this.#topic, partitions: [index] }],
        }),
      })),
    })
    return errorName(errorCode)
  }

  async #untilRebalance(): Promise<void> {
    const { memberId, generationId } = this
    const asked = frame(Heartbeat, HEARTBEAT_VERSION, { groupId: this.#groupId, memberId, generationId })
    for (;;) {
      const error = errorName(decode(asked, await this.#connection.exchange(asked)).errorCode)
      if (error === 'REBALANCE_IN_PROGRESS') return
      if (error !== 'NONE') throw new Error(`Heartbeat was answered with ${error}`)
    }
  }
}

export function consumerMessage<F extends Fields>(message: Message<F>, value: Encodable<F>): Buffer {
  const writer = new ByteWriter()
  writer.int16(CONSUMER_PROTOCOL_VERSION)
  message.encode(CONSUMER_PROTOCOL_VERSION, value, writer)
  return writer.toBuffer()
}
