/**
 * Decides what `rebalance` moves, as a pure function of the layout. It evens out bytes between the nodes, then between the
 * brokers of each node, then between the disks of each node. The preferred leaders come last.
 *
 * A round copies each replica at most once, and does not count on the room that its own moves set free. So its moves fit in any
 * order. Rounds follow each other until one finds nothing, which is why a second run finds nothing. Most plans have one round.
 */
import { canHaveFuture } from '../../../broker/storage/file-names.ts'
import { evenOut, type Holders } from './even-out.ts'
import { bytesBy, capacityOf, isSame, stayingDisks, Sums } from './layout.ts'
import type { Disk, Layout, NodeLayout, PartitionLayout, Replica, Shift } from './layout.ts'
import { withEvenLeaders } from './leaders.ts'

export interface Balance {
  /** A round must be complete before the next one begins. A replica keeps its position among the partition's replicas. */
  readonly rounds: readonly (readonly Shift[])[]
  /** The partitions that get another preferred leader after the last round. */
  readonly leaders: readonly Shift[]
  readonly after: Layout
}

/** Only disks that are almost full need many rounds. The next run does the rest. */
const MAX_ROUNDS = 100

/** `tolerance` is a part of the mean: with 0.1, disks that are 38 % and 42 % full count as even. */
export function planBalance(layout: Layout, tolerance: number): Balance {
  const before = bytesBy(layout.partitions, ({ disk }) => disk)
  const rounds: Shift[][] = []
  let { partitions } = layout
  while (rounds.length < MAX_ROUNDS) {
    const next = new Round({ ...layout, partitions }, before).plan(tolerance)
    const shifts = shiftsBetween(partitions, next)
    if (shifts.length === 0) break
    rounds.push(shifts)
    partitions = next
  }
  const led = withEvenLeaders(partitions)
  return { rounds, leaders: shiftsBetween(partitions, led), after: { ...layout, partitions: led } }
}

function shiftsBetween(before: readonly PartitionLayout[], after: readonly PartitionLayout[]): Shift[] {
  return before.flatMap(({ topic, partition, bytes, replicas: from }, index) => {
    const to = after[index]!.replicas
    return to.every((replica, at) => isSame(replica, from[at]!))
      ? []
      : [{ topic, partition, bytes, from, to }]
  })
}

/** The bytes of each node, broker and disk. */
export class Loads {
  readonly #nodes: Sums<number>
  readonly #brokers: Sums<number>
  readonly #disks: Sums<Disk>

  constructor(partitions: readonly PartitionLayout[]) {
    this.#nodes = bytesBy(partitions, ({ disk }) => disk.node)
    this.#brokers = bytesBy(partitions, ({ broker }) => broker)
    this.#disks = bytesBy(partitions, ({ disk }) => disk)
  }

  readonly ofNode = ({ id }: NodeLayout): number => this.#nodes.of(id)
  readonly ofBroker = (broker: number): number => this.#brokers.of(broker)
  readonly ofDisk = (disk: Disk): number => this.#disks.of(disk)

  nodes(holders: readonly NodeLayout[]): Holders<NodeLayout> {
    const capacities = new Map(holders.map((node) => [node, capacityOf(node)]))
    return { holders, weightOf: (node) => capacities.get(node)!, bytesOf: this.ofNode }
  }

  brokers(node: NodeLayout): Holders<number> {
    return { holders: node.brokers, weightOf: () => 1, bytesOf: this.ofBroker }
  }

  disks(node: NodeLayout): Holders<Disk> {
    return { holders: stayingDisks(node), weightOf: ({ totalBytes }) => totalBytes, bytesOf: this.ofDisk }
  }

  move(from: Replica, to: Replica, bytes: number): void {
    this.#nodes.move(from.disk.node, to.disk.node, bytes)
    this.#brokers.move(from.broker, to.broker, bytes)
    this.#disks.move(from.disk, to.disk, bytes)
  }
}

/** A replica whose place is being chosen. */
interface Item extends Pick<PartitionLayout, 'topic' | 'partition' | 'bytes'> {
  /** All replicas of its partition, including this one. */
  readonly siblings: readonly Item[]
  readonly origin: Replica
  place: Replica
}

const isCopied = ({ origin, place }: Item): boolean => !isSame(origin, place)

class Round {
  readonly #layout: Layout
  readonly #nodes: ReadonlyMap<number, NodeLayout>
  readonly #hasRacks: boolean
  readonly #loads: Loads
  readonly #room = new Sums<Disk>()
  /** The replicas of each partition. */
  readonly #items: readonly (readonly Item[])[]

  /** `first`: the bytes of the disks when their room was measured. */
  constructor(layout: Layout, first: Sums<Disk>) {
    this.#layout = layout
    this.#nodes = new Map(layout.nodes.map((node) => [node.id, node]))
    this.#hasRacks = layout.nodes.every(({ rack }) => rack !== null)
    this.#loads = new Loads(layout.partitions)
    for (const disk of layout.nodes.flatMap(({ disks }) => disks))
      this.#room.add(disk, disk.roomBytes + first.of(disk) - this.#loads.ofDisk(disk))
    this.#items = layout.partitions.map(({ topic, partition, bytes, replicas }) => {
      const siblings: Item[] = []
      siblings.push(
        ...replicas.map((origin) => ({ topic, partition, bytes, siblings, origin, place: origin })),
      )
      return siblings
    })
  }

  plan(tolerance: number): PartitionLayout[] {
    const { nodes, partitions } = this.#layout
    const items = this.#items
      .filter((_, index) => !partitions[index]!.isFixed)
      .toSorted((a, b) => b[0]!.bytes - a[0]!.bytes)
      .flat()
    this.#betweenNodes(items, tolerance)
    const byNode = Map.groupBy(items, ({ place }) => place.disk.node)
    for (const node of nodes) this.#withinNode(node, byNode.get(node.id) ?? [], tolerance)
    return partitions.map((one, index) => ({
      ...one,
      replicas: this.#items[index]!.map(({ place }) => place),
    }))
  }

  #betweenNodes(items: readonly Item[], tolerance: number): void {
    const loads = this.#loads
    const nodes = loads.nodes(this.#layout.nodes)
    const holderOf = ({ place }: Item): NodeLayout => this.#nodes.get(place.disk.node)!
    const wayTo = (item: Item, node: NodeLayout) => {
      if (!this.#staysApart(item, node)) return undefined
      if (node.id === item.origin.disk.node) return this.#way(item, item.origin)
      return this.#wayToEmptiest(item, node, leastOf(node.brokers, loads.ofBroker)!)
    }
    const helpsTwice = (item: Item): boolean => {
      const [node, { broker, disk }] = [holderOf(item), item.place]
      const isFullDisk = loads.ofDisk(disk) / disk.totalBytes >= loads.ofNode(node) / nodes.weightOf(node)
      return (
        disk.isLeaving || (isFullDisk && loads.ofBroker(broker) >= loads.ofNode(node) / node.brokers.length)
      )
    }
    evenOut({ ...nodes, items, holderOf, wayTo, isCopied, helpsTwice }, tolerance)
  }

  #withinNode(node: NodeLayout, items: readonly Item[], tolerance: number): void {
    for (const item of items)
      if (item.place.disk.isLeaving) this.#wayToEmptiest(item, node, item.place.broker)?.()
    const toBroker = (item: Item, broker: number) =>
      this.#way(item, { ...item.place, broker }) ?? this.#wayToEmptiest(item, node, broker)
    const brokerOf = ({ place }: Item): number => place.broker
    evenOut({ ...this.#loads.brokers(node), items, holderOf: brokerOf, wayTo: toBroker, isCopied }, tolerance)
    const toDisk = (item: Item, disk: Disk) => this.#way(item, { ...item.place, disk })
    const diskOf = ({ place }: Item): Disk => place.disk
    evenOut({ ...this.#loads.disks(node), items, holderOf: diskOf, wayTo: toDisk, isCopied }, tolerance)
  }

  /** No other replica of the partition is on the node or leaves it, and the partition stays in as many racks. */
  #staysApart(item: Item, { id }: NodeLayout): boolean {
    const others = item.siblings.filter((other) => other !== item)
    if (others.some(({ origin, place }) => origin.disk.node === id || place.disk.node === id)) return false
    const sharesRack = (node: number): boolean =>
      others.some(({ place }) => this.#nodes.get(place.disk.node)!.rack === this.#nodes.get(node)!.rack)
    return !this.#hasRacks || !sharesRack(id) || sharesRack(item.place.disk.node)
  }

  #wayToEmptiest(item: Item, node: NodeLayout, broker: number): (() => void) | undefined {
    const usable = node.disks.filter((disk) => this.#fits(item, { broker, disk }))
    const disk = leastOf(usable, (one) => (this.#loads.ofDisk(one) + item.bytes) / one.totalBytes)
    return disk && this.#way(item, { broker, disk })
  }

  #way(item: Item, place: Replica): (() => void) | undefined {
    if (!this.#fits(item, place)) return undefined
    return () => {
      if (isCopied(item)) this.#room.add(item.place.disk, item.bytes)
      this.#loads.move(item.place, place, item.bytes)
      item.place = place
      if (isCopied(item)) this.#room.add(place.disk, -item.bytes)
    }
  }

  #fits(item: Item, place: Replica): boolean {
    if (place.disk.isLeaving) return false
    if (isSame(place, item.origin) || (isCopied(item) && place.disk === item.place.disk)) return true
    if (place.broker === item.origin.broker && !canHaveFuture(item.topic, item.partition)) return false
    return item.bytes <= this.#room.of(place.disk)
  }
}

function leastOf<One>(all: readonly One[], numberOf: (one: One) => number): One | undefined {
  return all.length < 2 ? all[0] : all.reduce((least, one) => (numberOf(one) < numberOf(least) ? one : least))
}
