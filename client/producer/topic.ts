/** What a producer knows of one topic: its leaders, a queue for each partition, and the records that wait for a batch. */
import type { Broker } from '../cluster.ts'
import type { Settings } from './options.ts'
import { PartitionQueue } from './partition-queue.ts'
import { drawPartition, partitionOfKey } from './partitioner.ts'
import type { Entry } from './record.ts'
import { WaitingLine } from './waiting-line.ts'

/** About the bytes that a record has in a batch besides its content. */
const RECORD_OVERHEAD_BYTES = 6

export class Topic {
  readonly name: string
  readonly waiting = new WaitingLine()
  /** The queues stay if the topic is deleted, because their sequences must go on. */
  readonly queues: PartitionQueue[] = []
  /** One for each partition. The list is empty while the topic is unknown. */
  leaders: readonly (Broker | undefined)[] = []
  refreshedMs = 0
  /** Why the last request for the topic's metadata failed. */
  problem: string | undefined
  /** Shrinks when a broker refuses a batch as too large. */
  batchBytes: number

  readonly #settings: Settings
  /** The queues for records without keys: those with a leader, or all if none has one. */
  #candidates: readonly PartitionQueue[] = []
  #stickyPartition = 0
  #stickyBytesLeft = 0

  constructor(name: string, settings: Settings) {
    this.name = name
    this.#settings = settings
    this.batchBytes = settings.batchBytes
  }

  setLeaders(leaders: readonly (Broker | undefined)[]): void {
    this.leaders = leaders
    this.refreshedMs = performance.now()
    while (this.queues.length < leaders.length)
      this.queues.push(new PartitionQueue(this.name, this.queues.length))
    const led = this.queues.filter(({ partition }) => leaders[partition] !== undefined)
    this.#candidates = led.length > 0 ? led : this.queues.slice(0, leaders.length)
    if (leaders[this.#stickyPartition] === undefined) this.#stickyBytesLeft = 0
  }

  /** Whether the metadata has the partition that the record needs. */
  knows({ partition = 0 }: Entry): boolean {
    return partition < this.leaders.length
  }

  /** Throws if the application's partitioner throws, or returns no partition of the topic. */
  queueFor(entry: Entry): PartitionQueue {
    return this.queues[entry.partition ?? this.#customPartition(entry) ?? this.#usualPartition(entry)]!
  }

  #customPartition(entry: Entry): number | undefined {
    const count = this.leaders.length
    const partition = this.#settings.partitioner?.(entry, count)
    if (partition === undefined || (Number.isInteger(partition) && partition >= 0 && partition < count))
      return partition
    throw new RangeError(`It chose partition ${partition}, but topic ${this.name} has 0 to ${count - 1}.`)
  }

  #usualPartition({ key, contentBytes }: Entry): number {
    if (this.leaders.length === 1) return 0
    if (key !== null && !this.#settings.ignoreKeys) return partitionOfKey(key, this.leaders.length)
    const bytes = contentBytes + RECORD_OVERHEAD_BYTES
    if (bytes > this.#stickyBytesLeft) {
      this.#stickyPartition = drawPartition(this.#candidates).partition
      this.#stickyBytesLeft = this.#settings.stickyBytes
    }
    this.#stickyBytesLeft -= bytes
    return this.#stickyPartition
  }
}
