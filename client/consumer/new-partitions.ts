/**
 * Knows which partitions were made while the consumer ran: in a new topic, a topic that has grown, or a topic that was made again.
 * All their records are younger than the subscription, so a start at `latest` would skip records that the application expects.
 */
import type { Cluster } from '../cluster.ts'
import { errorOf } from '../errors.ts'
import type { PartitionReader } from './partition-reader.ts'

export class NewPartitions {
  readonly #cluster: Cluster
  /** For each watched topic, the partitions that are not new, with the id that the topic had. */
  #old = new Map<string, Map<number, string>>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Takes the watched topics after a refresh. `haveAppeared`: topics that the last refresh lacked did not exist then. */
  watch(names: readonly string[], haveAppeared: boolean): void {
    const former = this.#old
    this.#old = new Map()
    for (const name of names) {
      const old = former.get(name) ?? (haveAppeared ? new Map<number, string>() : this.#partitionsOf(name))
      if (old !== undefined) this.#old.set(name, old)
    }
  }

  /** Without this, a consumer that never commits would read the partition again after each rebalance. */
  haveBegun({ topic, partition, topicId }: PartitionReader): void {
    this.#old.get(topic)?.set(partition, topicId)
  }

  ageOf({ topic, partition, topicId }: PartitionReader): 'old' | 'new' | 'made again' {
    const old = this.#old.get(topic)
    if (old === undefined || old.get(partition) === topicId) return 'old'
    return old.has(partition) ? 'made again' : 'new'
  }

  /** Returns undefined if the broker does not tell, for example because a right is missing. */
  #partitionsOf(name: string): Map<number, string> | undefined {
    const topic = this.#cluster.topic(name)
    if (topic === undefined || errorOf(topic)?.retriable === false) return undefined
    return new Map(topic.partitions.map(({ partitionIndex }) => [partitionIndex, topic.topicId]))
  }
}

export function madeAgain({ topic, name }: PartitionReader): string {
  return `Topic ${topic} was deleted and recreated. Reading ${name} from its beginning.`
}
