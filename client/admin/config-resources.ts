/** Lists the resources that have settings (KIP-1142). */
import { ListConfigResources } from '../../common/protocol/apis/list-config-resources.ts'
import type { Cluster } from '../cluster.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'
import { type ConfigResource, RESOURCE_TYPES } from './configs.ts'

/** Returns the names. Brokers before Kafka 4.1 list only client metrics. */
export function listConfigResources(
  cluster: Cluster,
  type: ConfigResource['type'],
  options: AnyBrokerOptions = {},
): Promise<string[]> {
  const request = { resourceTypes: [RESOURCE_TYPES[type]] }
  const minVersion = type === 'client-metrics' ? 0 : 1
  return askAnyBroker(cluster, ListConfigResources, request, { ...options, minVersion }, (response) =>
    checked(response).configResources.map(({ resourceName }) => resourceName),
  )
}
