/** Describes the brokers of a cluster, and the APIs that each of them serves. */
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { defineApi, t } from '../../common/protocol/schema.ts'
import type { Broker, Cluster } from '../cluster.ts'
import { type BrokerVersions, SOFTWARE } from '../connection.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'

export interface ClusterDescription {
  readonly clusterId: string | null
  /** -1 if there is none. */
  readonly controllerId: number
  /** Sorted by id. */
  readonly nodes: readonly (Broker & { readonly isFenced: boolean })[]
}

export interface DescribeClusterOptions extends AnyBrokerOptions {
  /** Also lists the brokers that are registered but do not serve (KIP-1073). */
  readonly withFenced?: boolean
  /** The client's addresses are controllers of Apache Kafka. The result lists the controllers (KIP-919). */
  readonly controllers?: boolean
}

const ENDPOINT_TYPES = { broker: 1, controller: 2 } as const

/** Only Apache Kafka serves this API. The registration of one of our brokers ends with its lease. */
const UnregisterBroker = defineApi({
  key: 64,
  name: 'UnregisterBroker',
  versions: '0',
  flexible: '0+',
  request: { brokerId: t.int32 },
  response: { throttleTimeMs: t.int32, errorCode: t.int16, errorMessage: t.string.nullable() },
})

export async function describeCluster(
  cluster: Cluster,
  { withFenced = false, controllers = false, ...options }: DescribeClusterOptions = {},
): Promise<ClusterDescription> {
  const request = {
    includeClusterAuthorizedOperations: false,
    endpointType: controllers ? ENDPOINT_TYPES.controller : ENDPOINT_TYPES.broker,
    includeFencedBrokers: withFenced,
  }
  const minVersion = withFenced ? 2 : Number(controllers)
  const { clusterId, controllerId, brokers } =
    minVersion === 0
      ? await cluster.metadata([], options)
      : await askAnyBroker(cluster, DescribeCluster, request, { ...options, minVersion }, checked)
  const nodes = brokers.map(({ host, port, rack, ...node }) =>
    'nodeId' in node
      ? { nodeId: node.nodeId, host, port, rack, isFenced: false }
      : { nodeId: node.brokerId, host, port, rack, isFenced: node.isFenced },
  )
  return { clusterId, controllerId, nodes: nodes.sort((a, b) => a.nodeId - b.nodeId) }
}

/** Asks again, because a connection knows only an old version of the answer, from the time when it was opened. */
export function describeVersions(cluster: Cluster, options: AnyBrokerOptions = {}): Promise<BrokerVersions> {
  return askAnyBroker(cluster, ApiVersions, SOFTWARE, options, checked)
}

/** Returns the address of a running broker, for the option `at`. */
export async function brokerWithId(cluster: Cluster, nodeId: number): Promise<Broker> {
  const { brokers } = await cluster.metadata([])
  const broker = brokers.find((one) => one.nodeId === nodeId)
  if (broker !== undefined) return broker
  const running = brokers.map((one) => one.nodeId).join(', ')
  throw new KafkaError(
    'BROKER_NOT_AVAILABLE',
    `The cluster has no running broker ${nodeId}, only ${running}.`,
  )
}

export async function unregisterBroker(
  cluster: Cluster,
  brokerId: number,
  options: AnyBrokerOptions = {},
): Promise<void> {
  await askAnyBroker(cluster, UnregisterBroker, { brokerId }, options, checked)
}
