/** The assignors of classic groups. They have the names of Java's and librdkafka's, so any member may lead a mixed group. */
import { partitionName } from '../../admin/leaders.ts'
import type { TopicPartition } from '../../cluster.ts'

export interface Subscriber {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly topics: readonly string[]
  /** The partitions that the member still reads, and the generation in which it had them (-1: unknown). */
  readonly owned: readonly TopicPartition[]
  readonly generationId: number
  readonly userData: Buffer | null
}

export interface Share {
  readonly partitions: readonly TopicPartition[]
  readonly userData?: Buffer | null
}

export interface Assignor {
  readonly name: string
  /** For a group that shares other work than partitions. That of the first assignor counts. Default: `consumer`. */
  readonly protocolType?: string
  /**
   * Members keep their partitions while they join again (KIP-429). The leader then holds back each partition that
   * `assign` moves, until its owner has given it up.
   */
  readonly isCooperative: boolean
  /** What this member tells the leader. */
  userData?(generationId: number): Buffer | null
  /**
   * Runs in the leader, and returns the shares by member id. Static members come first, by their instance ids, then the
   * others by their member ids. `partitionCounts` has the subscribed topics that exist, sorted by name.
   */
  assign(members: readonly Subscriber[], partitionCounts: ReadonlyMap<string, number>): Map<string, Share>
  /** Gets this member's share, before `onAssigned`. */
  onShare?(share: Share): void
}

/** Gives each member a range of each topic. Equal partition numbers of equally large topics go to the same member. */
export const rangeAssignor: Assignor = {
  name: 'range',
  isCooperative: false,
  assign(members, partitionCounts) {
    const hands = handsOf(members)
    for (const [topic, count] of partitionCounts) {
      const readers = hands.filter(({ topics }) => topics.has(topic))
      const free = partitionsOf(topic, count)
      for (const [index, { partitions }] of readers.entries())
        for (const one of free.splice(0, Math.ceil(free.length / (readers.length - index))))
          partitions.push(one)
    }
    return sharesOf(hands)
  },
}

/** Deals the partitions of all topics to the members in turn. */
export const roundRobinAssignor: Assignor = {
  name: 'roundrobin',
  isCooperative: false,
  assign(members, partitionCounts) {
    const hands = handsOf(members)
    let turn = 0
    for (const [topic, count] of partitionCounts)
      for (const partition of partitionsOf(topic, count)) {
        while (!hands[turn % hands.length]!.topics.has(topic)) turn += 1
        hands[turn++ % hands.length]!.partitions.push(partition)
      }
    return sharesOf(hands)
  },
}

/** KafkaJS has only this assignor, so a rolling deploy from KafkaJS needs its name. */
export const kafkaJsAssignor: Assignor = { ...roundRobinAssignor, name: 'RoundRobinAssigner' }

/** Gives the members equally many partitions, as far as their subscriptions allow, and moves few. */
export const cooperativeStickyAssignor: Assignor = {
  name: 'cooperative-sticky',
  isCooperative: true,
  /** Java's members before 3.4 read the generation from here. */
  userData(generationId) {
    const bytes = Buffer.alloc(4)
    bytes.writeInt32BE(generationId)
    return bytes
  },
  assign(members, partitionCounts) {
    const hands = handsOf(members)
    const owners = ownersOf(members)
    const byId = new Map(hands.map((hand) => [hand.memberId, hand]))
    const free: TopicPartition[] = []
    for (const [topic, count] of partitionCounts)
      for (const partition of partitionsOf(topic, count)) {
        const owner = byId.get(owners.get(partitionName(partition)) ?? '')
        ;(owner?.topics.has(topic) ? owner.partitions : free).push(partition)
      }
    for (const partition of free) emptiest(hands, partition.topic).partitions.push(partition)
    while (moveOne(hands));
    return sharesOf(hands)
  },
}

/** The member id of each partition's owner. Of two members that claim a partition, the one of the later generation has it. */
export function ownersOf(members: readonly Subscriber[]): Map<string, string> {
  return new Map(
    members
      .toSorted((a, b) => a.generationId - b.generationId)
      .flatMap(({ memberId, owned }) =>
        owned.map((partition) => [partitionName(partition), memberId] as const),
      ),
  )
}

interface Hand {
  readonly memberId: string
  readonly topics: ReadonlySet<string>
  readonly partitions: TopicPartition[]
}

function handsOf(members: readonly Subscriber[]): Hand[] {
  return members.map(({ memberId, topics }) => ({ memberId, topics: new Set(topics), partitions: [] }))
}

function sharesOf(hands: readonly Hand[]): Map<string, Share> {
  return new Map(hands.map(({ memberId, partitions }) => [memberId, { partitions }]))
}

function partitionsOf(topic: string, count: number): TopicPartition[] {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }))
}

function emptiest(hands: readonly Hand[], topic: string): Hand {
  let best: Hand | undefined
  for (const hand of hands)
    if (hand.partitions.length < (best?.partitions.length ?? Infinity) && hand.topics.has(topic)) best = hand
  return best!
}

/** Moves a partition to a member that has at least two fewer. Returns false if there is no such move. */
function moveOne(hands: Hand[]): boolean {
  hands.sort((a, b) => a.partitions.length - b.partitions.length)
  for (const giver of hands.toReversed())
    for (const taker of hands) {
      if (giver.partitions.length - taker.partitions.length < 2) break
      // The last partitions of a hand are the ones that its member did not own before.
      const index = giver.partitions.findLastIndex(({ topic }) => taker.topics.has(topic))
      if (index < 0) continue
      taker.partitions.push(...giver.partitions.splice(index, 1))
      return true
    }
  return false
}
