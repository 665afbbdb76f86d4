/**
 * Decides which replicas move when a node is added or removed. These are pure functions of the metadata. Each partition changes
 * at most one replica, and only if it has to. Replicas stay spread over racks as for new topics
 * (broker/metadata/assignment.ts). The choice is made between nodes first, and then between the brokers of the chosen node.
 */
import { nodeOfBroker } from './broker-ids.ts'

/** A running broker. Without `node`, it is a node of its own. */
export interface PlaceableBroker {
  readonly id: number
  readonly rack: string | null
  readonly node?: number | undefined
}

/** A partition that gets other replicas. */
export interface Move {
  readonly topic: string
  readonly partition: number
  /** Broker ids. The first one is the preferred leader. */
  readonly from: readonly number[]
  readonly to: readonly number[]
}

/** Returns the brokers that get a new replica. */
export function newBrokers({ from, to }: Move): number[] {
  return to.filter((id) => !from.includes(id))
}

/** A partition whose new replicas are still being chosen. */
export interface Place extends Omit<Move, 'to'> {
  to: readonly number[]
}

/** The part of the metadata that the plans need. */
export interface Topics {
  readonly topics: ReadonlyMap<string, { readonly name: string; readonly partitions: readonly Placed[] }>
}

interface Placed {
  readonly index: number
  readonly replicas: readonly number[]
  readonly removingReplicas: readonly number[]
}

/**
 * Gives a node its share of the replicas. It takes them from the nodes with the most, until no node has two more than this
 * node. The node also becomes the preferred leader of its share of the partitions. `brokers` has all brokers, including those
 * of this node. Returns nothing if the node already has its share.
 */
export function movesOnto(node: number, image: Topics, brokers: readonly PlaceableBroker[]): Move[] {
  return betweenNodes(node, image, brokers, takeShare)
}

/**
 * Moves all replicas of a node to the nodes of `brokers`, spread evenly. A partition that already has a replica on each of them
 * keeps its replica on the node.
 */
export function movesOff(node: number, image: Topics, brokers: readonly PlaceableBroker[]): Move[] {
  return betweenNodes(node, image, brokers, giveAway)
}

/** Chooses the nodes of the partitions. `places` has node ids where a Move has broker ids. */
type NodeChoice = (node: number, places: readonly Place[], nodes: readonly PlaceableBroker[]) => void

function betweenNodes(
  node: number,
  image: Topics,
  brokers: readonly PlaceableBroker[],
  choose: NodeChoice,
): Move[] {
  const byNode = Map.groupBy(brokers, (broker) => broker.node ?? broker.id)
  const nodes = [...byNode].map(([id, [first]]) => ({ id, rack: first!.rack }))
  const ids = [...byNode.keys(), node]
  const places = placesOf(image)
  const onNodes = places.map((place): Place => {
    const from = place.from.map((broker) => nodeOfBroker(broker, ids))
    return { ...place, from, to: from }
  })
  choose(node, onNodes, nodes)
  leadEvenly(onNodes)

  const arriving: Arriving[] = []
  for (const [index, { from, to }] of onNodes.entries()) {
    if (from === to) continue
    const place = places[index]!
    place.to = to.map((id, at) => {
      if (from.includes(id)) return place.from[from.indexOf(id)]!
      arriving.push({ place, at, brokers: byNode.get(id)!.map((broker) => broker.id) })
      return UNDECIDED
    })
  }
  chooseBrokers(arriving, places)
  return places.filter(({ from, to }) => from !== to)
}

/** A new replica, with its position among the partition's replicas and the brokers of its node. */
interface Arriving {
  readonly place: Place
  readonly at: number
  readonly brokers: readonly number[]
}

const UNDECIDED = -1

/** Each replica goes to the broker with the fewest of its topic, and then of all topics. Preferred leaders choose first. */
function chooseBrokers(arriving: readonly Arriving[], places: readonly Place[]): void {
  const byTopic = Map.groupBy(places, ({ topic }) => topic)
  for (const isLeader of [true, false]) {
    const countsOf = (those: readonly Place[]): Counts =>
      new Counts(those.flatMap(({ to }) => (isLeader ? to.slice(0, 1) : to)))
    const ofAll = countsOf(places)
    const inTurn = arriving.filter(({ at }) => (at === 0) === isLeader)
    for (const [topic, replicas] of Map.groupBy(inTurn, ({ place }) => place.topic)) {
      const ofTopic = countsOf(byTopic.get(topic)!)
      for (const { place, at, brokers } of replicas) {
        const broker = leastOf(
          brokers.toSorted((a, b) => ofAll.of(a) - ofAll.of(b)),
          ofTopic,
        )!
        place.to = place.to.with(at, broker)
        for (const counts of [ofAll, ofTopic]) counts.move(UNDECIDED, broker)
      }
    }
  }
}

function takeShare(node: number, places: readonly Place[], nodes: readonly PlaceableBroker[]): void {
  const load = new Counts(places.flatMap(({ from }) => from))
  const racks = racksOf(nodes)
  const others = nodes.map(({ id }) => id).filter((id) => id !== node)
  const givenBy = new Map(
    others.map((id) => [id, places.filter(({ from }) => from.includes(id) && canTake(from, id)).values()]),
  )
  for (let taken = true; taken;) {
    taken = others
      .toSorted((a, b) => load.of(b) - load.of(a))
      .filter((id) => load.of(id) - load.of(node) >= 2)
      .some((id) => {
        const place = givenBy.get(id)!.find(({ to }) => !to.includes(node))
        if (place === undefined) return false
        place.to = replaced(place.to, id, node)
        load.move(id, node)
        return true
      })
  }

  function canTake(replicas: readonly number[], id: number): boolean {
    return !replicas.includes(node) && apart(replaced(replicas, id, node), racks) >= apart(replicas, racks)
  }
}

function giveAway(node: number, places: readonly Place[], nodes: readonly PlaceableBroker[]): void {
  const load = new Counts(places.flatMap(({ from }) => from))
  const racks = racksOf(nodes)
  const leaving = places
    .filter(({ from }) => from.includes(node))
    .map((place) => ({ place, at: place.from.indexOf(node) }))
  // A node may have got too many replicas because the others could not take them. Repeat until nothing improves.
  for (let changed = true; changed;) {
    changed = false
    for (const { place, at } of leaving) {
      const holder = place.to[at]!
      const next = leastOf(receivers(place.to, holder), load)
      if (next === undefined || (holder !== node && load.of(holder) - load.of(next) < 2)) continue
      place.to = replaced(place.to, holder, next)
      load.move(holder, next)
      changed = true
    }
  }

  /** Returns the nodes that can take the replica and keep the partition spread over the most racks. */
  function receivers(replicas: readonly number[], holder: number): number[] {
    const free = nodes.map(({ id }) => id).filter((id) => !replicas.includes(id))
    const racksWith = (id: number): number => apart(replaced(replicas, holder, id), racks)
    const most = Math.max(...free.map(racksWith), holder === node ? 0 : apart(replicas, racks))
    return free.filter((id) => racksWith(id) === most)
  }
}

/**
 * Sorts the partitions by their relative position in their topic, so that the first half of the list has half of each topic.
 */
export function placesOf({ topics }: Topics): Place[] {
  return [...topics.values()]
    .flatMap(({ name: topic, partitions }) =>
      partitions.map((partition) => {
        const replicas = partition.replicas.filter((id) => !partition.removingReplicas.includes(id))
        const place: Place = { topic, partition: partition.index, from: replicas, to: replicas }
        return { place, turn: (partition.index + 0.5) / partitions.length }
      }),
    )
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ place }) => place)
}

/** In each partition that changes, a node that is preferred leader of fewer partitions comes first. */
function leadEvenly(places: readonly Place[]): void {
  const moved = places.filter(({ from, to }) => from !== to)
  const leads = new Counts(places.flatMap(({ to }) => to.slice(0, 1)))
  for (let changed = true; changed;) {
    changed = false
    for (const place of moved) {
      const first = place.to[0]!
      const next = leastOf(place.to, leads)!
      if (leads.of(first) - leads.of(next) < 2) continue
      place.to = [next, ...place.to.filter((id) => id !== next)]
      leads.move(first, next)
      changed = true
    }
  }
}

/** The number of replicas, or of partitions to lead, of each node or broker. */
export class Counts {
  readonly #counts = new Map<number, number>()

  constructor(nodes: readonly number[]) {
    for (const node of nodes) this.#add(node, 1)
  }

  of(node: number): number {
    return this.#counts.get(node) ?? 0
  }

  move(from: number, to: number): void {
    this.#add(from, -1)
    this.#add(to, 1)
  }

  #add(node: number, count: number): void {
    this.#counts.set(node, this.of(node) + count)
  }
}

export function leastOf(nodes: readonly number[], counts: Counts): number | undefined {
  return nodes.toSorted((a, b) => counts.of(a) - counts.of(b))[0]
}

function replaced(replicas: readonly number[], former: number, next: number): number[] {
  return replicas.map((id) => (id === former ? next : id))
}

type Racks = ReadonlyMap<number, string | null>

/** If any broker has no rack, all brokers count as being in one rack. */
function racksOf(brokers: readonly PlaceableBroker[]): Racks {
  const known = brokers.every(({ rack }) => rack !== null)
  return new Map(brokers.map(({ id, rack }) => [id, known ? rack : null]))
}

/** Returns the number of racks that the replicas are spread over. */
function apart(replicas: readonly number[], racks: Racks): number {
  return new Set(replicas.map((id) => racks.get(id))).size
}
