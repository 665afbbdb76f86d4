/** kafka-leader-election: preferred and unclean elections of partitions' leaders. */
import type { ElectionType } from '../../client/admin/elections.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, UsageError } from '../failures.ts'
import { type Given, INT32 } from '../options.ts'
import { defineTool, type Terminal } from '../tool.ts'
import {
  connectForElection,
  elect,
  ELECTION_OPTIONS,
  namesOf,
  type Outcomes,
  readPartitions,
  reportFailure,
} from './kafka-leader-election/elect.ts'

const SCOPES = ['topic', 'all-topic-partitions', 'path-to-json-file']

export const tool = defineTool({
  summary: 'Elects the leaders of partitions.',
  examples: {
    '--bootstrap-server localhost:9092 --election-type preferred --all-topic-partitions':
      'Make the first replica of each partition its leader again',
    '--bootstrap-server localhost:9092 --election-type unclean --topic orders --partition 0':
      'Give a partition without a leader any running replica. This can lose records',
  },
  options: {
    ...CONNECTION_OPTIONS,
    'election-type': {
      value: 'preferred|unclean',
      choices: ['preferred', 'unclean'],
      help: 'preferred makes the first replica the leader, if it is in sync. unclean is for partitions without a leader: it also elects a replica that lacks records, and those records are lost.',
    },
    topic: { value: 'TOPIC', help: 'Elect the leader of one partition of this topic. It needs --partition.' },
    partition: { value: 'N', help: 'The number of that partition.' },
    'all-topic-partitions': { help: 'Elect the leaders of all partitions that need it.' },
    ...ELECTION_OPTIONS,
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const [type, json] = [typeOf(given), wantsJson(given)]
    given.exclude('admin.config', ['command-config'])
    const partitions = await chosenPartitions(given)
    if (given.has('admin.config') && !json)
      terminal.out(
        'Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead.',
      )
    const outcomes = await elect(await connectForElection(given, terminal), type, partitions)
    if (json) terminal.json(jsonOf(outcomes))
    else print(outcomes, type, terminal)
    if (outcomes.failed.length === 0) return 0
    terminal.err(`${outcomes.failed.length} replica(s) could not be elected`)
    return 1
  },
  report: reportFailure,
})

function typeOf(given: Given): ElectionType {
  const text = given.text('election-type')
  if (text === undefined)
    throw new UsageError('Missing required option(s): election-type', 'Add: --election-type preferred')
  const type = text.toLowerCase()
  if (type === 'preferred' || type === 'unclean') return type
  throw new UsageError(
    `Cannot parse argument '${text}' of option election-type`,
    'It must be preferred or unclean.',
  )
}

/** null stands for all partitions. */
async function chosenPartitions(given: Given): Promise<TopicPartition[] | null> {
  if (SCOPES.filter((name) => given.has(name)).length !== 1)
    throw new UsageError(`One and only one of the following options is required: ${SCOPES.join(', ')}`)
  const [topic, partition] = [given.text('topic'), given.integer('partition', INT32)]
  if (topic !== undefined) {
    if (partition === undefined) throw new UsageError('Missing required option(s): partition')
    return [{ topic, partition }]
  }
  if (partition !== undefined) throw new UsageError('Option partition is only allowed if topic is used')
  const file = given.text('path-to-json-file')
  return file === undefined ? null : readPartitions(file)
}

function print({ elected, notNeeded, failed }: Outcomes, type: ElectionType, terminal: Terminal): void {
  const election = `leader election (${type.toUpperCase()})`
  if (elected.length > 0)
    terminal.out(`Successfully completed ${election} for partitions ${namesOf(elected)}`)
  if (notNeeded.length > 0) terminal.out(`Valid replica already elected for partitions ${namesOf(notNeeded)}`)
  for (const result of failed)
    terminal.out(
      `Error completing ${election} for partition: ${partitionName(result)}: ${exceptionOf(result.error)}`,
    )
}

function jsonOf({ elected, notNeeded, failed }: Outcomes): object {
  return {
    elected,
    notNeeded: notNeeded.map(({ topic, partition }) => ({ topic, partition })),
    failed: failed.map(({ topic, partition, error }) => ({ topic, partition, error: messageOf(error) })),
  }
}
