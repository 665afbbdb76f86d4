/** Describes where the replicas of a cluster lie and how large they are. The planner of `rebalance` knows nothing else. */

/** A data disk. All brokers of its node have a log directory on it. */
export interface Disk {
  readonly node: number
  /** Its entry in `log.dirs`. */
  readonly folder: string
  readonly totalBytes: number
  /** The free space that replicas may take. It is negative if the disk is too full already. */
  readonly roomBytes: number
  /** The operator wants to take the disk away, so its replicas must leave. */
  readonly isLeaving: boolean
}

export interface NodeLayout {
  readonly id: number
  readonly rack: string | null
  readonly brokers: readonly number[]
  readonly disks: readonly Disk[]
}

export interface Replica {
  readonly broker: number
  readonly disk: Disk
}

export interface PartitionLayout {
  readonly topic: string
  readonly partition: number
  /** The size of its largest replica. */
  readonly bytes: number
  /** The preferred leader comes first. */
  readonly replicas: readonly Replica[]
  /** Its replicas must stay as they are. */
  readonly isFixed: boolean
}

export interface Layout {
  readonly nodes: readonly NodeLayout[]
  readonly partitions: readonly PartitionLayout[]
}

/** A partition that gets other brokers, other disks, or another order of its replicas. */
export interface Shift extends Pick<PartitionLayout, 'topic' | 'partition' | 'bytes'> {
  readonly from: readonly Replica[]
  readonly to: readonly Replica[]
}

export function isSame(a: Replica, b: Replica): boolean {
  return a.broker === b.broker && a.disk === b.disk
}

/** Returns the replicas that have to be copied. */
export function arrivals({ from, to }: Shift): Replica[] {
  return to.filter((replica) => !from.some((former) => isSame(former, replica)))
}

export function copiedBytes(shifts: readonly Shift[]): number {
  return sumOf(shifts, (shift) => arrivals(shift).length * shift.bytes)
}

/** Adds up the sizes of the replicas by disk, broker or node. */
export function bytesBy<Key>(
  partitions: readonly PartitionLayout[],
  keyOf: (replica: Replica) => Key,
): Sums<Key> {
  const sums = new Sums<Key>()
  for (const { replicas, bytes } of partitions)
    for (const replica of replicas) sums.add(keyOf(replica), bytes)
  return sums
}

/** The disks that may get replicas. */
export function stayingDisks({ disks }: NodeLayout): Disk[] {
  return disks.filter(({ isLeaving }) => !isLeaving)
}

export function capacityOf(node: NodeLayout): number {
  return sumOf(stayingDisks(node), ({ totalBytes }) => totalBytes)
}

export function nameOf({ topic, partition }: Pick<Shift, 'topic' | 'partition'>): string {
  return `${topic}-${partition}`
}

export function sumOf<Item>(items: readonly Item[], numberOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + numberOf(item), 0)
}

/** A number for each key. Each one begins at 0. */
export class Sums<Key> {
  readonly #sums = new Map<Key, number>()

  of(key: Key): number {
    return this.#sums.get(key) ?? 0
  }

  add(key: Key, amount: number): void {
    this.#sums.set(key, this.of(key) + amount)
  }

  move(from: Key, to: Key, amount: number): void {
    this.add(from, -amount)
    this.add(to, amount)
  }
}
