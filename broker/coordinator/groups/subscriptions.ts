/** Finds the topics that members of a classic group read, from the subscriptions in their protocol metadata. */
import { ByteReader } from '../../../common/protocol/reader.ts'
import { ConsumerProtocolSubscription } from '../../../common/protocol/records/consumer-protocol.ts'
import type { DecodedMessage } from '../../../common/protocol/schema.ts'
import type { Protocol } from './messages.ts'
import type { Roster } from './roster.ts'

/** The protocol type of consumers. Only their metadata can be read. */
export const CONSUMER = 'consumer'

export type Subscription = DecodedMessage<typeof ConsumerProtocolSubscription>

const HIGHEST_VERSION = ConsumerProtocolSubscription.versions.max

/** Also reads later versions, because they begin with the same fields. Throws if the bytes are not a subscription. */
export function decodeSubscription(metadata: Buffer): Subscription {
  const reader = new ByteReader(metadata)
  return ConsumerProtocolSubscription.decode(Math.min(reader.int16(), HIGHEST_VERSION), reader)
}

/**
 * The topics to which these members subscribe with the protocol `name`, or with their first protocol while none is
 * agreed on. undefined if a subscription cannot be read.
 */
export function subscribedTopics(
  members: readonly { readonly protocols: readonly Protocol[] }[],
  name: string | null,
): ReadonlySet<string> | undefined {
  try {
    return new Set(members.flatMap(({ protocols }) => topicsOf(protocols, name)))
  } catch {
    return undefined
  }
}

function topicsOf(protocols: readonly Protocol[], name: string | null): readonly string[] {
  const protocol = protocols.find((each) => each.name === name) ?? protocols[0]
  return protocol === undefined ? [] : decodeSubscription(protocol.metadata).topics
}

/** Whether a member reads this topic. Also true if it is not known what the members read. */
export function readTopic(roster: Roster, topic: string): boolean {
  if (roster.size === 0) return false
  const { protocolType, protocolName } = roster
  const topics = protocolType === CONSUMER ? subscribedTopics(roster.all(), protocolName) : undefined
  return topics?.has(topic) ?? true
}
