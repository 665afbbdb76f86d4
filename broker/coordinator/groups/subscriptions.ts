/** Finds the topics that members of a classic group read, from the subscriptions in their protocol metadata. */
import { ByteReader } from '../../../common/protocol/reader.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../common/protocol/records/consumer-protocol.ts'
import type { DecodedMessage } from '../../../common/protocol/schema.ts'
import type { Subscriptions } from './group-machine.ts'
import type { Member, Roster } from './roster.ts'

/** The protocol type of consumers. Only their metadata can be read. */
export const CONSUMER = 'consumer'

export type Subscription = DecodedMessage<typeof ConsumerProtocolSubscription>

const HIGHEST_VERSION = ConsumerProtocolSubscription.versions.max

/** The most topics and owned partitions that are read in one turn of the event loop. They fill a group's record of 1 MiB. */
const MAX_ELEMENTS = 50_000

export const NO_TOPICS: Subscriptions = new Set()
const ALL_TOPICS: Subscriptions = { has: () => true }

/**
 * Also reads later versions, because they begin with the same fields. Throws if some bytes are not a subscription, and
 * LongMessageError if the subscriptions are too long together. Neighbours with equal bytes share one result.
 */
export function decodeSubscriptions(all: readonly Buffer[]): Subscription[] {
  let left = MAX_ELEMENTS
  let last: { metadata: Buffer; subscription: Subscription; elements: number } | undefined
  return all.map((metadata) => {
    if (last === undefined || last.elements > left || !last.metadata.equals(metadata)) {
      const reader = new ByteReader(metadata, 0, left)
      const version = Math.min(reader.int16(), HIGHEST_VERSION)
      const subscription = ConsumerProtocolSubscription.decode(version, reader)
      last = { metadata, subscription, elements: reader.elements }
    }
    left -= last.elements
    return last.subscription
  })
}

/** Throws if the bytes are not an assignment. */
export function decodeAssignment(assignment: Buffer): DecodedMessage<typeof ConsumerProtocolAssignment> {
  const reader = new ByteReader(assignment)
  const version = Math.min(reader.int16(), ConsumerProtocolAssignment.versions.max)
  return ConsumerProtocolAssignment.decode(version, reader)
}

/** Whether the member holds a topic that it no longer reads, or nobody has a partition of a topic that it reads. False if that is not known. */
export function isAssignmentOutdated(
  roster: Roster,
  member: Member,
  partitionCountOf: (topic: string) => number,
): boolean {
  if (roster.protocolType !== CONSUMER) return false
  const assignedTo = ({ assignment }: Member): { topic: string; partitions: readonly number[] }[] =>
    assignment.length === 0 ? [] : [...decodeAssignment(assignment).assignedPartitions]
  try {
    const topics = new Set(decodeSubscriptions([metadataOf(member, roster)])[0]!.topics)
    if (assignedTo(member).some(({ topic, partitions }) => partitions.length > 0 && !topics.has(topic)))
      return true
    const counts = new Map<string, number>()
    for (const { topic, partitions } of roster.all().flatMap(assignedTo))
      counts.set(topic, (counts.get(topic) ?? 0) + partitions.length)
    return topics.values().some((topic) => (counts.get(topic) ?? 0) < partitionCountOf(topic))
  } catch {
    return false
  }
}

/** A member that has just joined may lack the agreed protocol. */
function metadataOf({ protocols }: Member, { protocolName }: Roster): Buffer {
  return (protocols.find(({ name }) => name === protocolName) ?? protocols[0]!).metadata
}

/** The topics that the members read. Has every topic if that is not known. */
export function subscriptionsOf(roster: Roster): Subscriptions {
  if (roster.size === 0) return NO_TOPICS
  if (roster.protocolType !== CONSUMER) return ALL_TOPICS
  const all = roster.all().map((member) => metadataOf(member, roster))
  try {
    return new Set(decodeSubscriptions(all).flatMap(({ topics }) => topics))
  } catch {
    return ALL_TOPICS
  }
}
