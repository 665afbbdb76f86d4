/** Reads the state of a Kafka cluster: its brokers, how many partitions each one leads, and which replicas are behind. */
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import type { ClusterMetadata, TopicMetadata } from '../../client/cluster.ts'
import { requestOfAny } from './broker-request.ts'
import type { ClientTls } from './broker-route.ts'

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

type Partition = TopicMetadata['partitions'][number] & { readonly name: string }

/** Asks the `bootstrap` brokers (`host:port`) in turn, for up to `timeoutMs` each. Rejects if none of them answers. */
export async function readClusterState(
  bootstrap: readonly string[],
  timeoutMs: number,
  tls?: ClientTls,
): Promise<ClusterState> {
  const request = { topics: null, allowAutoTopicCreation: false }
  return stateOf(await requestOfAny({ bootstrap, tls }, Metadata, request, timeoutMs))
}

function stateOf(metadata: ClusterMetadata): ClusterState {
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
