/** kafka-cluster: the id and the brokers of a cluster. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { type ClusterDescription, describeCluster, unregisterBroker } from '../../client/admin/brokers.ts'
import type { Cluster } from '../../client/cluster.ts'
import { commandOf } from '../actions.ts'
import { CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { connectToBrokersOrControllers, CONTROLLER_OPTION } from '../controllers.ts'
import { callFailureOf, ToolError, UsageError } from '../failures.ts'
import { defineTool, type Terminal } from '../tool.ts'

export const tool = defineTool({
  summary: 'Shows the id and the brokers of a cluster.',
  examples: {
    'cluster-id --bootstrap-server localhost:9092': 'Print the id',
    'list-endpoints --bootstrap-server localhost:9092': 'List the brokers',
  },
  commands: {
    'cluster-id': 'Print the id of the cluster.',
    'list-endpoints': 'List the brokers with their addresses.',
    unregister: 'Make Apache Kafka forget a broker that is gone. A brokerkit cluster does not need this.',
  },
  shortenedNames: true,
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], aliases: ['b'] },
    'bootstrap-controller': { ...CONTROLLER_OPTION['bootstrap-controller'], aliases: ['C'] },
    'command-config': { ...CONNECTION_OPTIONS['command-config'], aliases: ['c'] },
    config: { value: 'FILE', help: 'The old name of --command-config.' },
    id: { value: 'ID', aliases: ['i'], help: 'With unregister: the broker.' },
    'include-fenced-brokers': { help: 'With list-endpoints: also the registered brokers that do not serve.' },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const command = commandOf(given, {
      'cluster-id': [],
      'list-endpoints': ['include-fenced-brokers'],
      unregister: ['id'],
    })
    const [controllers, withFenced] = [given.has('bootstrap-controller'), given.has('include-fenced-brokers')]
    if (controllers && withFenced)
      throw new ToolError(
        'The option --include-fenced-brokers is only supported with --bootstrap-server option',
      )
    if (given.has('config')) {
      if (given.has('command-config'))
        throw new UsageError('--config and --command-config cannot be specified together.')
      const warning =
        'Option --config has been deprecated and will be removed in a future version. Use --command-config instead.'
      if (!wantsJson(given)) terminal.out(warning)
      given.inOrder.push(['command-config', given.required('config')])
    }
    const cluster = await connectToBrokersOrControllers(given, terminal)
    if (command === 'unregister')
      return unregister(cluster, given.integer('id') ?? Number(given.required('id')), terminal)
    const { clusterId, nodes } = await describeCluster(cluster, { controllers, withFenced })
    if (wantsJson(given)) terminal.json(command === 'cluster-id' ? { clusterId } : nodes)
    else if (command === 'cluster-id') terminal.out(`Cluster ID: ${clusterId}`)
    else terminal.out(tableOf(nodes, controllers))
  },
  report: (error, terminal) => terminal.err(callFailureOf(error)),
})

async function unregister(cluster: Cluster, id: number, terminal: Terminal): Promise<void> {
  try {
    await unregisterBroker(cluster, id)
  } catch (error) {
    if (!(error instanceof KafkaError && error.error === 'UNSUPPORTED_VERSION')) throw error
    return terminal.out('The target cluster does not support the broker unregistration API.')
  }
  terminal.out(`Broker ${id} is no longer registered.`)
}

function tableOf(nodes: ClusterDescription['nodes'], areControllers: boolean): string {
  const racks = nodes.flatMap(({ rack }) => rack?.length ?? [])
  const [hostWidth, rackWidth] = [
    Math.max(...nodes.map(({ host }) => host.length)),
    racks.length > 0 ? Math.max(...racks) : 10,
  ]
  const line = (id: string, host: string, port: string, rack: string, state: string, type: string): string =>
    [
      id.padEnd(10),
      host.padEnd(hostWidth),
      port.padEnd(10),
      rack.padEnd(rackWidth),
      ...(areControllers ? [] : [state.padEnd(10)]),
      type.padEnd(15),
    ].join(' ')
  const rows = nodes.map(({ nodeId, host, port, rack, isFenced }) =>
    line(
      `${nodeId}`,
      host,
      `${port}`,
      `${rack}`,
      isFenced ? 'fenced' : 'unfenced',
      areControllers ? 'controller' : 'broker',
    ),
  )
  return [line('ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE'), ...rows].join('\n')
}
