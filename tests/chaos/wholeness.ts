/** Waits until a cluster is whole, and reads the records of its logs. */
import { readClusterState } from '../../provision/on-host/cluster-state.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import { logBytes } from '../support/log-bytes.ts'
import { waitUntil } from '../support/wait-until.ts'
import type { ChaosCluster } from './cluster.ts'
import { committedIn } from './copies.ts'
import type { Placed } from './history.ts'
import { recordValue } from './readers.ts'

const ASK_TIMEOUT_MS = 3_000

/**
 * Resolves when every broker knows all brokers and sees every replica in sync, and the quorum has all its members. The
 * result names the condition that was missing last. Rejects with the missing condition after `timeoutMs`.
 */
export async function untilWhole(cluster: ChaosCluster, timeoutMs: number): Promise<string> {
  let missing = ''
  const isWhole = async (): Promise<boolean> => {
    const found = await whatIsMissing(cluster)
    if (found !== '') missing = found
    return found === ''
  }
  await waitUntil(isWhole, 'the cluster is whole', timeoutMs).catch((error: unknown) => {
    throw new Error(`${(error as Error).message}: ${missing}`)
  })
  return missing
}

async function whatIsMissing(cluster: ChaosCluster): Promise<string> {
  for (const address of cluster.bootstrap) {
    try {
      const state = await readClusterState([address], ASK_TIMEOUT_MS)
      const { brokers, offline, underReplicated } = state
      if (brokers.length < cluster.nodes.length)
        return `${address} knows of the brokers ${brokers.map(({ id }) => id).join(', ')}`
      if (offline.length > 0) return `${address}: without a leader: ${offline.join(', ')}`
      if (underReplicated.length > 0) return `${address}: under-replicated: ${underReplicated.join(', ')}`
    } catch (error) {
      return (error as Error).message
    }
  }
  return (await cluster.isQuorumWhole()) ? '' : 'not all members of the quorum answer and agree on a leader'
}

/** Resolves when all nodes have the same bytes of every partition. After `timeoutMs` rejects with a partition that differs. */
export async function untilIdentical(
  cluster: ChaosCluster,
  topic: string,
  partitions: number,
  timeoutMs: number,
): Promise<void> {
  for (let partition = 0; partition < partitions; partition += 1) {
    let lengths: readonly number[] = []
    const areTheSame = (): boolean => {
      const replicas = cluster.nodes.map(({ logDir }) => logBytes(logDir, topic, partition))
      lengths = replicas.map(({ length }) => length)
      return replicas.every((bytes) => bytes.equals(replicas[0]!))
    }
    await waitUntil(areTheSame, 'the replicas are the same', timeoutMs).catch((error: unknown) => {
      const sizes = `${topic}-${partition} has ${lengths.join(', ')} bytes on the nodes`
      throw new Error(`${(error as Error).message}: ${sizes}`)
    })
  }
}

/** The records of a partition on the disk of a node. */
export function recordsOf(logDir: string, topic: string, partition: number): Placed[] {
  return splitBatches(logBytes(logDir, topic, partition)).flatMap((batch) =>
    decodeRecords(batch).map(({ offset, value }): Placed => [offset, recordValue(value?.toString() ?? '')]),
  )
}

/** Only the records of committed transactions. */
export function committedRecordsOf(logDir: string, topic: string, partition: number): Placed[] {
  return committedIn(splitBatches(logBytes(logDir, topic, partition))).map(({ offset, value }): Placed => [
    offset,
    recordValue(value),
  ])
}
