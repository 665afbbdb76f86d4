/**
 * Decides which replicas move between the brokers of a node when their number changes, as a pure function of the metadata.
 *
 * Afterwards the brokers of a node differ by at most one in four counts: replicas and preferred leaderships, of each topic and
 * of all topics together. A replica stays on its node and keeps its position among the partition's replicas. So racks, and the
 * load of each node, stay as they are.
 *
 * All replicas of a partition move in one reassignment. That is safe, because the old replicas stay until all new ones are in
 * sync.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { placesOf, type Move, type Place, type Topics } from '../../common/replica-moves.ts'

export interface NodeBrokers {
  readonly id: number
  /** The brokers that the node shall have. */
  readonly brokers: readonly number[]
}

/**
 * Spreads each node's replicas over the brokers that the node shall have, and empties its other brokers. Returns nothing if the
 * replicas are spread already. Replicas on other nodes than `nodes` stay.
 */
export function movesWithinNodes(image: Topics, nodes: readonly NodeBrokers[]): Move[] {
  const places = placesOf(image)
  const topics = [...Map.groupBy(places, ({ topic }) => topic).values()]
  const ids = nodes.map(({ id }) => id)
  for (const { id, brokers } of nodes) {
    const shares = topics.map((topic) => new Share(replicasOn(id, topic), brokers))
    for (const share of shares) evenOut([share], brokers)
    evenOut(shares, brokers)
    for (const share of shares) share.assign()
  }
  return places.filter(({ from, to }) => from !== to)

  function replicasOn(node: number, topic: readonly Place[]): Replica[] {
    return topic.flatMap((place) =>
      place.from.flatMap((broker, at) => (nodeOfBroker(broker, ids) === node ? [{ place, at, broker }] : [])),
    )
  }
}

interface Replica {
  readonly place: Place
  /** The position among the partition's replicas. */
  readonly at: number
  /** The broker that has the replica now. */
  readonly broker: number
}

const ROLES = ['leaders', 'followers'] as const
type Role = (typeof ROLES)[number]
type Count = Role | 'replicas'

/** One replica goes to another broker. It is not yet decided of which partition. */
interface Shift {
  readonly share: Share
  readonly role: Role
  readonly from: number
  readonly to: number
}

/** Returns the shifts that take one of this topic's replicas from one broker to another, or none. */
type Way = (share: Share) => Shift[]

/** Evens out the sums of these topics. No shift makes a single topic less even. */
function evenOut(shares: readonly Share[], brokers: readonly number[]): void {
  const sums = new Map(
    brokers.map((broker) => {
      const sum = (count: Count): number => total(shares, (share) => share.count(count, broker))
      return [broker, { leaders: sum('leaders'), followers: sum('followers'), replicas: sum('replicas') }]
    }),
  )
  const gap = (count: Count, from: number, to: number): number =>
    sums.get(from)![count] - sums.get(to)![count]

  narrow('replicas', (from, to) => (share) => {
    const roles = ROLES.toSorted((a, b) => gap(b, from, to) - gap(a, from, to))
    const shifts = roles.flatMap((role) => evenShift(share, role, from, to))
    return shifts.toSorted((a, b) => share.cost(a) - share.cost(b)).slice(0, 1)
  })
  // If a leader would make the replicas uneven, a follower goes the other way.
  narrow('leaders', (from, to) => {
    const back: Way = (share) => evenShift(share, 'followers', to, from)
    const givers = cheapestFirst(shares, back).toReversed()
    return (share) => {
      if (share.gap('leaders', from, to) <= 0) return []
      const shift: Shift = { share, role: 'leaders', from, to }
      if (share.gap('replicas', from, to) <= 0)
        return [shift, { share, role: 'followers', from: to, to: from }]
      if (gap('replicas', from, to) > 0) return [shift]
      while (givers.length > 0 && back(givers.at(-1)!).length === 0) givers.pop()
      return givers.length === 0 ? [] : [shift, ...back(givers.at(-1)!)]
    }
  })

  /** Shifts from the broker with the most to the broker with the fewest, until they differ by less than two. */
  function narrow(count: Count, wayBetween: (from: number, to: number) => Way): void {
    const sumOf = (broker: number): number => sums.get(broker)![count]
    const gainOf = (broker: number): number => total(shares, (share) => share.gain(broker))
    const mean = total(brokers, sumOf) / brokers.length
    // Each round shifts at least one replica towards the mean.
    for (let left = total(brokers, sumOf); left > 0; left -= 1) {
      const ranked = brokers.toSorted((a, b) => sumOf(a) - sumOf(b) || gainOf(a) - gainOf(b))
      const [from, to] = [ranked.at(-1)!, ranked[0]!]
      if (gap(count, from, to) < 2) return
      const way = wayBetween(from, to)
      for (const share of cheapestFirst(shares, way)) {
        for (const shift of way(share)) make(shift)
        if (sumOf(from) <= Math.ceil(mean) || sumOf(to) >= Math.floor(mean)) break
      }
    }
  }

  function make(shift: Shift): void {
    shift.share.shift(shift)
    for (const count of [shift.role, 'replicas'] as const) {
      sums.get(shift.from)![count] -= 1
      sums.get(shift.to)![count] += 1
    }
  }
}

/** Returns the shift if the topic stays at least as even as it is. */
function evenShift(share: Share, role: Role, from: number, to: number): Shift[] {
  return share.gap(role, from, to) > 0 && share.gap('replicas', from, to) > 0
    ? [{ share, role, from, to }]
    : []
}

/** Returns the topics that have such a way, ordered by the number of replicas that it copies. */
function cheapestFirst(shares: readonly Share[], way: Way): Share[] {
  return shares
    .map((share) => ({ share, shifts: way(share) }))
    .filter(({ shifts }) => shifts.length > 0)
    .map(({ share, shifts }) => ({ share, cost: total(shifts, (shift) => shift.share.cost(shift)) }))
    .toSorted((a, b) => a.cost - b.cost)
    .map(({ share }) => share)
}

function total<Item>(items: readonly Item[], numberOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + numberOf(item), 0)
}

/** The replicas of one topic that one broker has in one role, and the number that it shall have. */
interface Holding {
  readonly has: readonly Replica[]
  wanted: number
}

/** The replicas of one topic on one node. */
class Share {
  readonly #holdings: Record<Role, Map<number, Holding>>

  constructor(replicas: readonly Replica[], brokers: readonly number[]) {
    const { leaders = [], followers = [] } = Object.groupBy(replicas, ({ at }) => ROLES[Math.min(at, 1)]!)
    this.#holdings = { leaders: holdingsOf(leaders, brokers), followers: holdingsOf(followers, brokers) }
  }

  count(count: Count, broker: number): number {
    if (count === 'replicas') return this.count('leaders', broker) + this.count('followers', broker)
    return this.#holdings[count].get(broker)!.wanted
  }

  gap(count: Count, from: number, to: number): number {
    return this.count(count, from) - this.count(count, to)
  }

  /** How many more replicas the broker shall have than it has. */
  gain(broker: number): number {
    return (
      this.count('replicas', broker) - total(ROLES, (role) => this.#holdings[role].get(broker)!.has.length)
    )
  }

  /** How many more replicas are copied with this shift: 1, or 0 if the replica moves anyway, or -1 if it can stay after all. */
  cost({ role, from, to }: Shift): number {
    const [giver, taker] = [this.#holdings[role].get(from)!, this.#holdings[role].get(to)!]
    return Number(giver.wanted <= giver.has.length) - Number(taker.wanted < taker.has.length)
  }

  shift({ role, from, to }: Shift): void {
    this.#holdings[role].get(from)!.wanted -= 1
    this.#holdings[role].get(to)!.wanted += 1
  }

  /** Writes the new brokers into the partitions. Each broker keeps as many of its replicas as it may. */
  assign(): void {
    for (const holdings of Object.values(this.#holdings)) {
      const spare = [...holdings.values()].flatMap(({ has, wanted }) => has.slice(wanted))
      for (const [broker, { has, wanted }] of holdings) {
        for (const { place, at } of spare.splice(0, wanted - has.length)) place.to = place.to.with(at, broker)
      }
    }
  }
}

/** At the start, the first of `brokers` takes all replicas of the brokers that go. */
function holdingsOf(replicas: readonly Replica[], brokers: readonly number[]): Map<number, Holding> {
  const byBroker = Map.groupBy(replicas, ({ broker }) => broker)
  const holdings = new Map<number, Holding>()
  for (const broker of new Set([...brokers, ...byBroker.keys()])) {
    const has = byBroker.get(broker) ?? []
    holdings.set(broker, { has, wanted: 0 })
    holdings.get(brokers.includes(broker) ? broker : brokers[0]!)!.wanted += has.length
  }
  return holdings
}
