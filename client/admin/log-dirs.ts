/** Describes the log directories of a broker, and moves replicas between them (KIP-113). */
import { AlterReplicaLogDirs } from '../../common/protocol/apis/alter-replica-log-dirs.ts'
import { DescribeLogDirs } from '../../common/protocol/apis/describe-log-dirs.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RetryOptions, TopicPartition } from '../cluster.ts'
import { checked, errorOf } from '../errors.ts'
import type { Brokers } from './any-broker.ts'
import { byTopic, type PartitionResult } from './leaders.ts'

export interface LogDir {
  readonly path: string
  /** Why the directory is offline. */
  readonly error: KafkaError | undefined
  /** The space of the file system. Brokers before Kafka 3.3 give null. */
  readonly totalBytes: number | null
  readonly usableBytes: number | null
  readonly replicas: readonly StoredReplica[]
}

export interface StoredReplica extends TopicPartition {
  readonly sizeBytes: number
  readonly offsetLag: number
  /** The replica is moving here from another directory, and this is the unfinished copy. */
  readonly isFuture: boolean
}

/** Returns all log directories of a broker. With `partitions`, they list only these replicas. */
export function describeLogDirs(
  cluster: Brokers,
  nodeId: number,
  options: RetryOptions & { readonly partitions?: readonly TopicPartition[] } = {},
): Promise<LogDir[]> {
  const wanted = options.partitions && byTopic(options.partitions, ({ partition }) => partition)
  const topics = wanted?.map(({ name, partitions }) => ({ topic: name, partitions })) ?? null
  const attempt = async (): Promise<LogDir[]> => {
    const { results } = checked(await (await cluster.broker(nodeId)).request(DescribeLogDirs, { topics }))
    // Before v3, this is how a broker refuses a user without the right.
    if (results.length === 0 && topics === null) throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED')
    return results.map((dir) => ({
      path: dir.logDir,
      error: errorOf(dir),
      totalBytes: dir.totalBytes < 0 ? null : dir.totalBytes,
      usableBytes: dir.usableBytes < 0 ? null : dir.usableBytes,
      replicas: dir.topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, partitionSize, offsetLag, isFutureKey }) => ({
          topic: name,
          partition: partitionIndex,
          sizeBytes: partitionSize,
          offsetLag,
          isFuture: isFutureKey,
        })),
      ),
    }))
  }
  return cluster.retry('DescribeLogDirs', attempt, options)
}

/**
 * Starts moves on one broker, and returns a result for each partition. If the broker does not have a replica yet, the
 * error is REPLICA_NOT_AVAILABLE. The broker then remembers the directory for that replica.
 */
export function alterReplicaLogDirs(
  cluster: Brokers,
  nodeId: number,
  moves: readonly (TopicPartition & { readonly path: string })[],
  options: RetryOptions = {},
): Promise<PartitionResult<object>[]> {
  const dirs = [...Map.groupBy(moves, ({ path }) => path)].map(([path, own]) => ({
    path,
    topics: byTopic(own, ({ partition }) => partition),
  }))
  const attempt = async (): Promise<PartitionResult<object>[]> => {
    const { results } = await (await cluster.broker(nodeId)).request(AlterReplicaLogDirs, { dirs })
    return results.flatMap(({ topicName, partitions }) =>
      partitions.map((answer) => {
        const error = errorOf(answer)
        return { topic: topicName, partition: answer.partitionIndex, ...(error && { error }) }
      }),
    )
  }
  return cluster.retry('AlterReplicaLogDirs', attempt, options)
}
