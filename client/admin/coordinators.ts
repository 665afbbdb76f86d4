/** Sends admin calls about groups and transactions to their coordinators, with retries. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import type { Cluster, CoordinatorKind, RetryOptions } from '../cluster.ts'
import type { Connection } from '../connection.ts'

const MAX_CALLS_AT_ONCE = 32

/** Returns what all running brokers answer, in the order of their ids. After a failure, it asks all of them again. */
export function askAllBrokers<Entry>(
  cluster: Cluster,
  what: string,
  options: RetryOptions,
  ask: (broker: Connection, nodeId: number) => Promise<Entry[]>,
): Promise<Entry[]> {
  const attempt = async (): Promise<Entry[]> => {
    const brokers = (await cluster.refresh([])).brokers.toSorted((a, b) => a.nodeId - b.nodeId)
    return (await Promise.all(brokers.map((broker) => ask(cluster.connection(broker), broker.nodeId)))).flat()
  }
  return cluster.retry(what, attempt, options)
}

/** `key` is a group id or a transactional id. */
export function askCoordinator<T>(
  cluster: Cluster,
  what: string,
  [kind, key]: readonly [CoordinatorKind, string],
  options: RetryOptions,
  ask: (coordinator: Connection) => Promise<T>,
): Promise<T> {
  const attempt = (): Promise<T> =>
    cluster.withCoordinator(kind, key, (address) => ask(cluster.connection(address)))
  return cluster.retry(what, attempt, options)
}

/** The id of the broker at the other end of a connection. */
export async function nodeIdOf(cluster: Cluster, { address }: Connection): Promise<number> {
  const find = (): number | undefined =>
    cluster.brokers.find(({ host, port }) => host === address.host && port === address.port)?.nodeId
  if (find() === undefined) await cluster.refresh([])
  const nodeId = find()
  if (nodeId === undefined) throw new KafkaError('COORDINATOR_NOT_AVAILABLE')
  return nodeId
}

/** Makes a call for each key, a few at a time, and returns the results in the same order. A failure ends the work. */
export async function forEachKey<Key, T>(keys: readonly Key[], call: (key: Key) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  await atOnce(MAX_CALLS_AT_ONCE, keys.entries(), async ([index, key]) => {
    results[index] = await call(key)
  })
  return results
}
