/** kafka-log-dirs: the log directories of brokers, with the size of each replica. */
import { partitionName } from '../../client/admin/leaders.ts'
import { describeLogDirs, type LogDir } from '../../client/admin/log-dirs.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, javaClassOf, messageOf, ToolError } from '../failures.ts'
import { brokerIdsOf, inPartitionHashOrder } from '../partitions.ts'
import { inHashOrder, stringHash } from '../text/hash-order.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary: 'Shows the log directories of brokers, with the size of each replica in bytes.',
  examples: {
    '--bootstrap-server localhost:9092 --describe --topic-list orders':
      'Show where the replicas of a topic are',
    '--bootstrap-server localhost:9092 --describe --output json':
      'Print only JSON, with the free space of each disk',
  },
  options: {
    ...CONNECTION_OPTIONS,
    describe: { help: 'Show the log directories. This option is required.' },
    'topic-list': { value: 'TOPIC,…', help: 'Only the replicas of these topics.' },
    'broker-list': { value: 'ID,…', help: 'Only these brokers.' },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const cluster = await connect(given, terminal)
    if (!given.has('describe')) given.required('describe')
    const json = wantsJson(given)
    const topics = new Set(
      given
        .text('topic-list')
        ?.split(',')
        .map((topic) => topic.trim())
        .filter(Boolean),
    )
    const named = [...new Set(brokerIdsOf(given.text('broker-list') ?? ''))]
    const running = inHashOrder(
      (await cluster.metadata([])).brokers.map(({ nodeId }) => nodeId),
      Number,
    )
    const missing = inHashOrder(named, Number).filter((id) => !running.includes(id))
    if (missing.length > 0)
      throw new ToolError(
        `ERROR: The given brokers do not exist from --broker-list: ${missing.join()}. Current existent brokers: ${running.join()}`,
      )

    const ids = running.filter((id) => named.length === 0 || named.includes(id))
    if (!json) terminal.out('Querying brokers for log directories information')
    const brokers = await Promise.all(
      ids.map(async (broker) => {
        const dirs = await describeLogDirs(cluster, broker)
        const logDirs = inHashOrder(dirs, ({ path }) => stringHash(path)).map((dir) => ({
          ...entryOf(dir, topics),
          ...(json && { totalBytes: dir.totalBytes, usableBytes: dir.usableBytes }),
        }))
        return { broker, logDirs }
      }),
    )
    if (json) return terminal.json({ brokers, version: 1 })
    terminal.out(`Received log directory information from brokers ${ids.join()}`)
    terminal.out(JSON.stringify({ brokers, version: 1 }))
  },
  report: (error, terminal) =>
    terminal.err(error instanceof ToolError ? messageOf(error) : exceptionOf(error)),
})

function entryOf({ path, error, replicas }: LogDir, topics: ReadonlySet<string>): object {
  const shown = replicas.filter(({ topic }) => topics.size === 0 || topics.has(topic))
  return {
    partitions: inPartitionHashOrder(shown).map((replica) => ({
      partition: partitionName(replica),
      size: replica.sizeBytes,
      offsetLag: replica.offsetLag,
      isFuture: replica.isFuture,
    })),
    error: error === undefined ? null : javaClassOf(error),
    logDir: path,
  }
}
