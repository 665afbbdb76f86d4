/** kafka-cluster: the id and the brokers of a cluster. */
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { UsageError } from '../failures.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary: 'Shows the id of a cluster.',
  examples: { 'cluster-id --bootstrap-server localhost:9092': 'Print the id' },
  commands: { 'cluster-id': 'Print the id of the cluster.' },
  shortenedNames: true,
  options: { ...CONNECTION_OPTIONS, ...OUTPUT_OPTION },
  async run(given, terminal) {
    if (given.words[0] !== 'cluster-id') throw new UsageError('Name a command: cluster-id.')
    const { clusterId } = await (await connect(given, terminal)).metadata([])
    if (wantsJson(given)) terminal.json({ clusterId })
    else terminal.out(`Cluster ID: ${clusterId}`)
  },
})
