/** What the members of a classic group tell each other through the coordinator: subscriptions and shares. */
import type { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../common/protocol/records/consumer-protocol.ts'
import type { Decoded, DecodedResponse, Encodable, Fields, Message } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { byTopic, partitionName } from '../../admin/leaders.ts'
import type { TopicPartition } from '../../cluster.ts'
import {
  type Assignor,
  cooperativeStickyAssignor,
  ownersOf,
  type Share,
  type Subscriber,
} from './assignors.ts'

type Joined = DecodedResponse<typeof JoinGroup>

export function encodeSubscription(
  assignor: Assignor,
  topics: readonly string[],
  owned: readonly TopicPartition[],
  generationId: number,
): Buffer {
  const userData = assignor.userData?.(generationId) ?? null
  return encode(ConsumerProtocolSubscription, {
    topics,
    userData,
    ownedPartitions: nested(owned),
    generationId,
  })
}

/** Returns the members in the order that assignors expect. */
export function subscribersOf({ members, protocolName }: Joined): Subscriber[] {
  const rank = ({ memberId, groupInstanceId }: Subscriber): string =>
    groupInstanceId === null ? `1${memberId}` : `0${groupInstanceId}`
  return members
    .map(({ memberId, groupInstanceId, metadata }) => {
      const { topics, userData, ownedPartitions, generationId } = decode(
        ConsumerProtocolSubscription,
        metadata,
      )
      const isInUserData =
        generationId < 0 && protocolName === cooperativeStickyAssignor.name && userData?.length === 4
      return {
        memberId,
        groupInstanceId,
        topics,
        userData,
        owned: flat(ownedPartitions),
        generationId: isInUserData ? userData.readInt32BE() : generationId,
      }
    })
    .sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
}

/** Runs the assignor, and returns the assignments for SyncGroup. */
export function encodeShares(
  assignor: Assignor,
  members: readonly Subscriber[],
  partitionCounts: ReadonlyMap<string, number>,
): { memberId: string; assignment: Buffer }[] {
  const shares = assignor.assign(members, partitionCounts)
  const owners = ownersOf(assignor.isCooperative ? members : [])
  return members.map(({ memberId }) => {
    const { partitions = [], userData = null } = shares.get(memberId) ?? {}
    const free = partitions.filter(
      (partition) => (owners.get(partitionName(partition)) ?? memberId) === memberId,
    )
    return {
      memberId,
      assignment: encode(ConsumerProtocolAssignment, { assignedPartitions: nested(free), userData }),
    }
  })
}

/** A member that the leader has left out gets no bytes. */
export function decodeShare(bytes: Buffer): Share {
  if (bytes.length === 0) return { partitions: [], userData: null }
  const { assignedPartitions, userData } = decode(ConsumerProtocolAssignment, bytes)
  return { partitions: flat(assignedPartitions), userData }
}

function encode<F extends Fields>(message: Message<F>, value: Encodable<F>): Buffer {
  const writer = new ByteWriter()
  writer.int16(message.versions.max)
  message.encode(message.versions.max, value, writer)
  return writer.toBuffer()
}

/** Later versions begin with the same fields. */
function decode<F extends Fields>(message: Message<F>, bytes: Buffer): Decoded<F> {
  const reader = new ByteReader(bytes)
  return message.decode(Math.min(reader.int16(), message.versions.max), reader)
}

function nested(partitions: readonly TopicPartition[]): { topic: string; partitions: number[] }[] {
  return byTopic(partitions, ({ partition }) => partition).map(({ name, partitions }) => ({
    topic: name,
    partitions,
  }))
}

function flat(topics: readonly { topic: string; partitions: number[] }[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
}
