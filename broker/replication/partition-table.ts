/** The partitions of a broker, by topic and index. A lookup makes no key, because requests need one for every batch. */
import type { Partition } from './partition.ts'

export class PartitionTable {
  readonly #byTopic = new Map<string, Map<number, Partition>>()
  readonly #all = new Set<Partition>()

  get(topic: string, index: number): Partition | undefined {
    return this.#byTopic.get(topic)?.get(index)
  }

  /** In the order in which they were added. */
  values(): Iterable<Partition> {
    return this.#all
  }

  /** Replaces the partition with the same topic and index. */
  add(partition: Partition): void {
    const { topic, index } = partition
    this.delete(topic, index)
    this.#byTopic.set(topic, (this.#byTopic.get(topic) ?? new Map<number, Partition>()).set(index, partition))
    this.#all.add(partition)
  }

  delete(topic: string, index: number): void {
    const ofTopic = this.#byTopic.get(topic)
    const partition = ofTopic?.get(index)
    if (ofTopic === undefined || partition === undefined) return
    this.#all.delete(partition)
    ofTopic.delete(index)
    if (ofTopic.size === 0) this.#byTopic.delete(topic)
  }
}
