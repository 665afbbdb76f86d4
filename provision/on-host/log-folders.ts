/** Asks one broker for its log directories, and moves its replicas between them. */
import { partitionName } from '../../client/admin/leaders.ts'
import { alterReplicaLogDirs, describeLogDirs, type LogDir } from '../../client/admin/log-dirs.ts'
import { check, only } from './admin-requests.ts'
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

/** The route chooses the broker, so its id does not count. */
const ANY_ID = -1

export function logDirs(route: Route): Promise<LogDir[]> {
  return describeLogDirs(only(route), ANY_ID).catch((error: Error) => {
    throw new Error(`${route.bootstrap.join(', ')}: ${error.message}`)
  })
}

export async function logFolders(route: Route): Promise<LogFolder[]> {
  return (await logDirs(route)).map(({ path, error, totalBytes, usableBytes, replicas }) => {
    const sizes = (isFuture: boolean): Size[] =>
      replicas.filter((one) => one.isFuture === isFuture).map((one) => [partitionName(one), one.sizeBytes])
    const space = { totalBytes: totalBytes ?? -1, freeBytes: usableBytes ?? -1 }
    return { path, isOnline: error === undefined, ...space, logs: sizes(false), futures: sizes(true) }
  })
}

/** It is no failure if a replica is still to come, or its topic was deleted. */
export async function moveToFolders(route: Route, orders: readonly FolderOrder[]): Promise<void> {
  check(
    await alterReplicaLogDirs(only(route), ANY_ID, orders),
    (one) => `${partitionName(one)} on ${route.bootstrap.join(', ')}`,
    'REPLICA_NOT_AVAILABLE',
    'UNKNOWN_TOPIC_OR_PARTITION',
  )
}
