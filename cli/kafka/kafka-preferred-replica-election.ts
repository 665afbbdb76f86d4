/** kafka-preferred-replica-election: the tool that kafka-leader-election replaced, with the output of Kafka 2.8. */
import { partitionName } from '../../client/admin/leaders.ts'
import { CONNECTION_OPTIONS, ZOOKEEPER_OPTION, namesBrokers } from '../connect.ts'
import { exceptionOf, UsageError } from '../failures.ts'
import { defineTool } from '../tool.ts'
import {
  connectForElection,
  elect,
  ELECTION_OPTIONS,
  namesOf,
  readPartitions,
  reportFailure,
} from './kafka-leader-election/elect.ts'

export const tool = defineTool({
  summary:
    'Makes the first replica of each partition its leader. For old scripts: kafka-leader-election does the same.',
  examples: { '--bootstrap-server localhost:9092': 'Elect the preferred leaders of all partitions' },
  options: { ...CONNECTION_OPTIONS, ...ZOOKEEPER_OPTION, ...ELECTION_OPTIONS },
  async run(given, terminal) {
    terminal.out('This tool is deprecated. Please use kafka-leader-election tool. Tracking issue: KAFKA-8405')
    if (!namesBrokers(given, terminal) || (given.has('zookeeper') && given.has('bootstrap-server')))
      throw new UsageError("Exactly one of '[bootstrap-server]' or '[zookeeper]' must be provided")
    const file = given.text('path-to-json-file')
    const partitions = file === undefined ? null : await readPartitions(file)
    const cluster = await connectForElection(given, terminal)
    const { elected, notNeeded, failed } = await elect(cluster, 'preferred', partitions)

    if (given.has('zookeeper')) {
      // Kafka's tool only left a request in ZooKeeper, so an election that fails is no failure of the tool.
      const missing = failed.filter(({ error }) => error?.error === 'UNKNOWN_TOPIC_OR_PARTITION')
      const refused = failed.filter((result) => !missing.includes(result))
      const asked = [...elected, ...notNeeded, ...refused]
      terminal.out('Warning: --zookeeper is deprecated and will be removed in a future version of Kafka.')
      terminal.out('Use --bootstrap-server instead to specify a broker to connect to.')
      terminal.out(`Created preferred replica election path with ${asked.map(partitionName).join()}`)
      terminal.out(`Successfully started preferred replica election for partitions Set(${namesOf(asked)})`)
      for (const name of missing.map(partitionName))
        terminal.out(
          `Skipping preferred replica leader election for partition ${name} since it doesn't exist.`,
        )
      for (const result of refused)
        terminal.log('WARN', `${partitionName(result)}: ${exceptionOf(result.error)}`)
      return 0
    }
    if (elected.length > 0)
      terminal.out(`Successfully completed preferred leader election for partitions ${namesOf(elected)}`)
    if (notNeeded.length > 0)
      terminal.out(`Preferred replica already elected for partitions ${namesOf(notNeeded)}`)
    for (const result of failed)
      terminal.out(
        `Error completing preferred leader election for partition: ${partitionName(result)}: ${exceptionOf(result.error)}`,
      )
    if (failed.length === 0) return 0
    terminal.err(`${failed.length} preferred replica(s) could not be elected`)
    return 1
  },
  report: reportFailure,
})
