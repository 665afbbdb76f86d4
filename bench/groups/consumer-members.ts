/**
 * Members of a group of the consumer protocol (KIP-848). They send heartbeats one after another, instead of one every
 * five seconds, until all members have the assignment that the coordinator wants.
 */
import { randomUUID } from 'node:crypto'
import { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { errorName } from '../../common/protocol/errors.ts'
import type { RequestToSend } from '../../common/protocol/schema.ts'
import type { LoadConnection } from '../load-connection.ts'

const VERSION = 1
const LEAVING_EPOCH = -1
const REBALANCE_TIMEOUT_MS = 60_000

type Heartbeat = RequestToSend<typeof ConsumerGroupHeartbeat>
type Owned = NonNullable<Heartbeat['topicPartitions']>

export class ConsumerMember {
  readonly #connection: LoadConnection
  readonly #groupId: string
  readonly #topic: string
  readonly #memberId = randomUUID()
  epoch = 0
  #owned: Owned = []
  /** Whether the coordinator knows which partitions the member owns. */
  #told = false

  constructor(connection: LoadConnection, groupId: string, topic: string) {
    this.#connection = connection
    this.#groupId = groupId
    this.#topic = topic
  }

  /** Number of partitions that the member owns; undefined until the coordinator knows them. */
  get partitions(): number | undefined {
    if (!this.#told) return undefined
    return this.#owned.reduce((sum, { partitions }) => sum + partitions.length, 0)
  }

  /** Sends heartbeats until `isReached` holds. */
  async settle(isReached: () => boolean): Promise<void> {
    while (!isReached()) await this.#beat()
  }

  async leave(): Promise<void> {
    await this.#send({ memberEpoch: LEAVING_EPOCH })
    this.epoch = 0
    this.#owned = []
    this.#told = false
  }

  async #beat(): Promise<void> {
    const joins = this.epoch === 0
    const { memberEpoch, assignment } = await this.#send({
      memberEpoch: this.epoch,
      ...(joins ? { subscribedTopicNames: [this.#topic], rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS } : {}),
      topicPartitions: this.#told ? null : this.#owned,
    })
    this.epoch = memberEpoch
    this.#told = assignment === null
    if (assignment !== null) this.#owned = assignment.topicPartitions
  }

  async #send(rest: Partial<Heartbeat> & Pick<Heartbeat, 'memberEpoch'>): Promise<Beat> {
    const answer = await this.#connection.ask(ConsumerGroupHeartbeat, VERSION, {
      groupId: this.#groupId,
      memberId: this.#memberId,
      ...rest,
    })
    if (answer.errorCode === 0) return answer
    throw new Error(
      `ConsumerGroupHeartbeat was answered with ${errorName(answer.errorCode)}: ${answer.errorMessage}`,
    )
  }
}

interface Beat {
  readonly memberEpoch: number
  readonly assignment: { readonly topicPartitions: Owned } | null
}

/**
 * Whether all members are in the same epoch and each of them owns its share of the partitions. There must be at least
 * as many partitions as members.
 */
export function areSettled(members: readonly ConsumerMember[], partitions: number): boolean {
  const [first] = members
  let owned = 0
  for (const member of members) {
    const own = member.partitions
    if (own === undefined || own === 0 || member.epoch !== first!.epoch) return false
    owned += own
  }
  return owned === partitions
}
