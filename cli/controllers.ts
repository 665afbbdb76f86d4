/**
 * `--bootstrap-controller`, with which some of Kafka's tools bypass the brokers. The tool sends its requests to these
 * addresses. A brokerkit cluster has no controllers apart from its brokers.
 */
import type { Cluster } from '../client/cluster.ts'
import { clientProperties, connect } from './connect.ts'
import { UsageError } from './failures.ts'
import type { Given, OptionTable } from './options.ts'
import type { Terminal } from './tool.ts'

export const CONTROLLER_OPTION = {
  'bootstrap-controller': {
    value: 'HOST:PORT,…',
    help: 'Ask these controllers of Apache Kafka instead of brokers. For a brokerkit cluster, use --bootstrap-server.',
  },
} as const satisfies OptionTable

export async function connectToBrokersOrControllers(given: Given, terminal: Terminal): Promise<Cluster> {
  const controllers = given.text('bootstrap-controller')
  if (controllers === undefined) return connect(given, terminal)
  if (given.has('bootstrap-server'))
    throw new UsageError('Only one of --bootstrap-server or --bootstrap-controller can be specified')
  const overrides = [['bootstrap.servers', controllers] as const]
  return connect(given, terminal, await clientProperties(given, terminal, { overrides }))
}
