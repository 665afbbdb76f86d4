/** What the tools for partitions and replicas share: lists of them, and the orders in which Kafka's tools print them. */
import { partitionName } from '../client/admin/leaders.ts'
import type { TopicMetadata, TopicPartition } from '../client/cluster.ts'
import { checked } from '../client/errors.ts'
import { UsageError } from './failures.ts'
import { inHashOrder, stringHash } from './text/hash-order.ts'

export interface PlacedPartition extends TopicPartition {
  readonly replicas: readonly number[]
}

/** Throws the error of a topic that does not exist, or that the user may not see. */
export function partitionsOf(topic: TopicMetadata): PlacedPartition[] {
  return checked(topic).partitions.map(({ partitionIndex, replicaNodes }) => ({
    topic: topic.name!,
    partition: partitionIndex,
    replicas: replicaNodes,
  }))
}

/** Java's order of strings. */
export function compareTexts(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}

export function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  return compareTexts(a.topic, b.topic) || a.partition - b.partition
}

/** The order of a Java HashMap with TopicPartition keys. */
export function inPartitionHashOrder<T extends TopicPartition>(entries: readonly T[]): T[] {
  return inHashOrder(entries, ({ topic, partition }) => (31 * (31 + partition) + stringHash(topic)) | 0)
}

/** Returns each partition once. */
export function distinctPartitions<T extends TopicPartition>(entries: readonly T[]): T[] {
  return [...new Map(entries.map((entry) => [partitionName(entry), entry])).values()]
}

/** Returns the values that occur more than once. */
export function repeated<T>(values: readonly T[]): T[] {
  return [...Map.groupBy(values, (value) => value)]
    .filter(([, all]) => all.length > 1)
    .map(([value]) => value)
}

/** Reads the value of `--broker-list`. */
export function brokerIdsOf(list: string): number[] {
  const ids = list
    .split(',')
    .map((id) => id.trim())
    .filter(Boolean)
  const wrong = ids.find((id) => !/^\d{1,10}$/.test(id))
  if (wrong !== undefined)
    throw new UsageError(
      `For input string: "${wrong}"`,
      '--broker-list takes the ids of brokers, such as 1,2,3.',
    )
  return ids.map(Number)
}
