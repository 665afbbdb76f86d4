/** Reads the state of a Kafka cluster: its brokers, how many partitions each one leads, and which replicas are behind. */
import type { metadataV12 } from '@platformatic/kafka'

import { explain } from './client-errors.ts'
import { splitAddress, type ClientTls } from './broker-route.ts'

export interface BrokerState {
  readonly id: number
  readonly host: string
  readonly port: number
  /** Partitions that the broker leads, partitions that it has a replica of, and how many of these replicas are in sync. */
  readonly leads: number
  readonly replicas: number
  readonly inSync: number
}

export interface ClusterState {
  readonly clusterId: string
  readonly controllerId: number
  /** The registered brokers, ordered by id. */
  readonly brokers: readonly BrokerState[]
  readonly topics: number
  readonly partitions: number
  /** `topic-partition` of all partitions with replicas that are not in sync, and of all partitions without a leader. */
  readonly underReplicated: readonly string[]
  readonly offline: readonly string[]
}

type Metadata = metadataV12.MetadataResponse
type Partition = Metadata['topics'][number]['partitions'][number] & { readonly name: string }

/** Asks the `bootstrap` brokers (`host:port`) in turn, for up to `timeoutMs` each. Rejects if none of them answers. */
export async function readClusterState(
  bootstrap: readonly string[],
  timeoutMs: number,
  tls?: ClientTls,
): Promise<ClusterState> {
  const failures: string[] = []
  for (const address of bootstrap) {
    try {
      return stateOf(await askForMetadata(address, timeoutMs, tls))
    } catch (error) {
      failures.push(`${address}: ${explain(error)}`)
    }
  }
  throw new Error(`no broker answers: ${failures.join('; ')}`)
}

/** Uses a low-level call of the library, because its clients leave out internal topics and topics without a leader. */
async function askForMetadata(address: string, timeoutMs: number, tls?: ClientTls): Promise<Metadata> {
  // Loading the library takes half a second. This import spares that to callers that do not ask.
  const { Connection, ResponseError, metadataV12 } = await import('@platformatic/kafka')
  const { host, port } = splitAddress(address)
  const connection = new Connection('brokerkit-status', {
    connectTimeout: timeoutMs,
    requestTimeout: timeoutMs,
    ...(tls !== undefined && { tls }),
  })
  try {
    await connection.connect(host, port)
    return await metadataV12.api.async(connection, null, false, false)
  } catch (error) {
    // If a partition has no leader, the library throws. The error then contains the whole response.
    if (error instanceof ResponseError && 'response' in error) return error.response as Metadata
    throw error
  } finally {
    await connection.close().catch(() => {})
  }
}

function stateOf(metadata: Metadata): ClusterState {
  const partitions = metadata.topics.flatMap(({ name, partitions }) =>
    partitions.map((partition): Partition => ({ ...partition, name: `${name}-${partition.partitionIndex}` })),
  )
  return {
    clusterId: metadata.clusterId ?? '',
    controllerId: metadata.controllerId,
    brokers: metadata.brokers
      .map(({ nodeId, host, port }) => ({ id: nodeId, host, port, ...countOf(nodeId, partitions) }))
      .toSorted((a, b) => a.id - b.id),
    topics: metadata.topics.length,
    partitions: partitions.length,
    underReplicated: partitions
      .filter(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length)
      .map(({ name }) => name),
    offline: partitions.filter(({ leaderId }) => leaderId < 0).map(({ name }) => name),
  }
}

function countOf(
  id: number,
  partitions: readonly Partition[],
): Pick<BrokerState, 'leads' | 'replicas' | 'inSync'> {
  return {
    leads: partitions.filter(({ leaderId }) => leaderId === id).length,
    replicas: partitions.filter(({ replicaNodes }) => replicaNodes.includes(id)).length,
    inSync: partitions.filter(({ isrNodes }) => isrNodes.includes(id)).length,
  }
}
