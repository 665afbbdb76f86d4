/** Asks one broker for its log directories, and moves its replicas between them. */
import { AlterReplicaLogDirs } from '../../common/protocol/apis/alter-replica-log-dirs.ts'
import { DescribeLogDirs } from '../../common/protocol/apis/describe-log-dirs.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { TIMEOUT_MS } from './admin-requests.ts'
import { requestOfAny } from './broker-request.ts'
import type { Route } from './broker-route.ts'

/** The name of a partition, such as `orders-0`, and the bytes of its log. */
type Size = readonly [string, number]

export interface LogFolder {
  readonly path: string
  readonly isOnline: boolean
  /** Of its file system. Both are negative if the broker cannot tell. */
  readonly totalBytes: number
  readonly freeBytes: number
  readonly logs: readonly Size[]
  /** The unfinished copies of logs that are moving here from other folders. */
  readonly futures: readonly Size[]
}

/** If the broker has no replica of the partition yet, it will create the replica in this folder. */
export interface FolderOrder {
  readonly topic: string
  readonly partition: number
  readonly path: string
}

/** The replica is still to come, or its topic was deleted. */
const NOT_FAILURES: ReadonlySet<string> = new Set([
  'NONE',
  'REPLICA_NOT_AVAILABLE',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export async function logFolders(route: Route): Promise<LogFolder[]> {
  const { errorCode, results } = await requestOfAny(route, DescribeLogDirs, { topics: null }, TIMEOUT_MS)
  if (errorCode !== 0) throw new Error(`${route.bootstrap.join(', ')}: ${errorName(errorCode)}`)
  return results.map(({ logDir: path, errorCode, totalBytes, usableBytes: freeBytes, topics }) => {
    const sizes = (isFuture: boolean): Size[] =>
      topics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ isFutureKey }) => isFutureKey === isFuture)
          .map(({ partitionIndex, partitionSize }): Size => [`${name}-${partitionIndex}`, partitionSize]),
      )
    return {
      path,
      isOnline: errorCode === 0,
      totalBytes,
      freeBytes,
      logs: sizes(false),
      futures: sizes(true),
    }
  })
}

export async function moveToFolders(route: Route, orders: readonly FolderOrder[]): Promise<void> {
  const dirs = [...Map.groupBy(orders, ({ path }) => path)].map(([path, there]) => ({
    path,
    topics: [...Map.groupBy(there, ({ topic }) => topic)].map(([name, those]) => {
      return { name, partitions: those.map(({ partition }) => partition) }
    }),
  }))
  const { results } = await requestOfAny(route, AlterReplicaLogDirs, { dirs }, TIMEOUT_MS)
  for (const { topicName, partitions } of results) {
    for (const { partitionIndex, errorCode } of partitions) {
      if (NOT_FAILURES.has(errorName(errorCode))) continue
      throw new Error(
        `${topicName}-${partitionIndex} on ${route.bootstrap.join(', ')}: ${errorName(errorCode)}`,
      )
    }
  }
}
