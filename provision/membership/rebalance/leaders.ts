/**
 * Evens out the preferred leaders between the brokers: first within each topic, because topics differ in their traffic, and
 * then over all topics. It changes only the order of replicas, so nothing is copied.
 */
import { Sums, type PartitionLayout } from './layout.ts'

interface Seat {
  readonly partition: PartitionLayout
  /** The brokers that may lead. */
  readonly brokers: readonly number[]
  /** How many partitions of this topic each broker leads. */
  readonly ofTopic: Sums<number>
  leader: number
}

/** A broker takes the lead of a partition. */
type Step = readonly [Seat, number]

/** Returns the partitions in the same order. A partition whose preferred leader stays is the same object. */
export function withEvenLeaders(partitions: readonly PartitionLayout[]): PartitionLayout[] {
  const topics = new Map(partitions.map(({ topic }) => [topic, new Sums<number>()]))
  const ofAll = new Sums<number>()
  const seats = partitions.map((partition): Seat => {
    const brokers = partition.replicas.map(({ broker }) => broker)
    const [leader, ofTopic] = [brokers[0]!, topics.get(partition.topic)!]
    for (const counts of [ofAll, ofTopic]) counts.add(leader, 1)
    return { partition, brokers: partition.isFixed ? [leader] : brokers, ofTopic, leader }
  })
  const take = ([seat, broker]: Step): void => {
    for (const counts of [ofAll, seat.ofTopic]) counts.move(seat.leader, broker, 1)
    seat.leader = broker
  }
  for (const [ofTopic, those] of Map.groupBy(seats, (seat) => seat.ofTopic))
    level(those, ofTopic, () => true, take)
  level(seats, ofAll, ([{ ofTopic, leader }, broker]) => ofTopic.of(leader) > ofTopic.of(broker), take)
  return seats.map(({ partition, leader }) => {
    const { replicas } = partition
    const at = replicas.findIndex(({ broker }) => broker === leader)
    return at === 0 ? partition : { ...partition, replicas: [replicas[at]!, ...replicas.toSpliced(at, 1)] }
  })
}

/** Goes on until no broker can pass a lead to a broker that has two fewer, neither directly nor through other brokers. */
function level(
  seats: readonly Seat[],
  counts: Sums<number>,
  isAllowed: (step: Step) => boolean,
  take: (step: Step) => void,
): void {
  for (;;) {
    // Direct steps do most of the work, and need no search.
    for (const seat of seats) {
      const fewest = seat.brokers
        .filter((broker) => counts.of(seat.leader) - counts.of(broker) >= 2 && isAllowed([seat, broker]))
        .toSorted((a, b) => counts.of(a) - counts.of(b))[0]
      if (fewest !== undefined) take([seat, fewest])
    }
    const chain = chainOf(seats, counts, isAllowed)
    if (chain === undefined) return
    chain.forEach(take)
  }
}

/** Searches breadth first, from the brokers that lead most. A broker that an earlier search has reached is a dead end. */
function chainOf(
  seats: readonly Seat[],
  counts: Sums<number>,
  isAllowed: (step: Step) => boolean,
): readonly Step[] | undefined {
  const ledBy = Map.groupBy(seats, ({ leader }) => leader)
  const reached = new Set<number>()
  for (const first of [...ledBy.keys()].toSorted((a, b) => counts.of(b) - counts.of(a))) {
    if (reached.has(first)) continue
    reached.add(first)
    const chains = new Map<number, readonly Step[]>([[first, []]])
    for (const [giver, chain] of chains) {
      if (counts.of(first) - counts.of(giver) >= 2) return chain
      for (const seat of ledBy.get(giver) ?? []) {
        for (const broker of seat.brokers) {
          if (reached.has(broker) || !isAllowed([seat, broker])) continue
          reached.add(broker)
          chains.set(broker, [...chain, [seat, broker]])
        }
      }
    }
  }
  return undefined
}
