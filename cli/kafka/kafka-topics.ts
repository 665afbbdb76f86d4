/** kafka-topics. With `--zookeeper` it follows the rules and prints the texts of Kafka 2.8, for which such scripts were written. */
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { listTopics, type TopicListing } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson, ZOOKEEPER_OPTION } from '../connect.ts'
import { exceptionOf, messageOf, ToolError, UsageError } from '../failures.ts'
import type { Given } from '../options.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  list: { help: 'Print the names of the topics.' },
  describe: { help: 'Print the settings of topics, and the leader and replicas of each partition.' },
  create: { help: 'Create a topic.' },
  alter: { help: 'Add partitions to topics. To change settings, use kafka-configs.' },
  delete: { help: 'Delete topics with all their records.' },
  topic: {
    value: 'NAME',
    help: 'The topic. Except for --create, this is a regular expression for the whole name.',
  },
  'topic-id': { value: 'ID', help: 'Describe the topic with this id.' },
  partitions: {
    value: 'N',
    help: "The number of partitions. Default: the broker's num.partitions. More partitions move keys to other partitions.",
  },
  'replication-factor': {
    value: 'N',
    help: "The number of replicas of each partition. Default: the broker's default.replication.factor.",
  },
  'replica-assignment': {
    value: '1:2,2:3,…',
    help: 'The brokers of each partition: colons between brokers, commas between partitions.',
  },
  config: { value: 'KEY=VALUE', help: 'A setting of the new topic. May be repeated.' },
  'delete-config': {
    value: 'KEY',
    help: 'Remove a setting. Works only with --zookeeper --alter; otherwise use kafka-configs.',
  },
  'if-exists': { help: 'Do not fail if the topic is missing.' },
  'if-not-exists': { help: 'Do not fail if the topic exists already.' },
  'exclude-internal': { help: 'Leave out internal topics, such as __consumer_offsets.' },
  'under-replicated-partitions': { help: 'Describe only partitions with a replica that is not in sync.' },
  'unavailable-partitions': { help: 'Describe only partitions without a leader.' },
  'under-min-isr-partitions': {
    help: 'Describe only partitions with fewer in-sync replicas than min.insync.replicas.',
  },
  'at-min-isr-partitions': {
    help: 'Describe only partitions with exactly min.insync.replicas in-sync replicas.',
  },
  'topics-with-overrides': { help: 'Describe only topics with settings that are not the defaults.' },
  'partition-size-limit-per-response': {
    value: 'N',
    help: 'The maximum number of partitions in one response of a broker. Default: 2000.',
  },
  ...ZOOKEEPER_OPTION,
  force: { help: 'For old scripts. It has no effect.' },
  'disable-rack-aware': { help: 'For old scripts. It has no effect.' },
  ...OUTPUT_OPTION,
} as const

type Name = keyof typeof OPTIONS

const ACTIONS = ['list', 'describe', 'create', 'alter', 'delete'] as const
const FILTERS = [
  'under-replicated-partitions',
  'under-min-isr-partitions',
  'at-min-isr-partitions',
  'unavailable-partitions',
] as const

/** The options that only some actions take. */
const ACTIONS_OF: Partial<Record<Name, readonly Name[]>> = {
  config: ['alter', 'create'],
  partitions: ['alter', 'create'],
  'replication-factor': ['create'],
  'replica-assignment': ['alter', 'create'],
  ...Object.fromEntries([...FILTERS, 'topics-with-overrides'].map((filter) => [filter, ['describe']])),
  'if-exists': ['alter', 'delete', 'describe'],
  'if-not-exists': ['create'],
  'exclude-internal': ['list', 'describe'],
}

export const tool = defineTool({
  summary: 'Lists, describes, creates, alters and deletes topics.',
  examples: {
    '--bootstrap-server localhost:9092 --list': 'List all topics',
    '--bootstrap-server localhost:9092 --create --topic orders --partitions 6': 'Create a topic',
    '--bootstrap-server localhost:9092 --describe --under-replicated-partitions':
      'Find partitions that lack an in-sync replica',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const action = actionOf(given, terminal)
    const cluster = await connect(given, terminal)
    try {
      await carryOut(action, { given, terminal, cluster })
      return 0
    } catch (error) {
      terminal.out(`Error while executing topic command : ${messageOf(error)}`)
      terminal.log('ERROR', exceptionOf(error))
      return 1
    }
  },
  report: (error, terminal) => terminal.err(messageOf(error)),
})

function actionOf(given: Given<Name>, terminal: Terminal): (typeof ACTIONS)[number] {
  const [action, second] = ACTIONS.filter((one) => given.has(one))
  if (action === undefined || second !== undefined)
    throw new UsageError(
      'Command must include exactly one action: --list, --describe, --create, --alter or --delete',
    )
  const isOld = given.has('zookeeper')
  if (isOld && given.has('bootstrap-server'))
    throw new UsageError('Only one of --bootstrap-server or --zookeeper must be specified')
  if (given.has('delete-config') && !isOld)
    terminal.err(
      'delete-config option is no longer supported and deprecated since version 4.0. The config will be fully removed in future releases.',
    )
  if (action === 'describe' && given.has('if-exists') && !given.has('topic') && !given.has('topic-id'))
    throw new UsageError('--topic or --topic-id is required to describe a topic')
  if (action !== 'list' && action !== 'describe') given.required('topic')
  if (action === 'alter' && !isOld) {
    if (given.has('config'))
      throw new UsageError(
        'Option combination "[[bootstrap-server], [config]]" can\'t be used with option "[alter]" (To alter topic configurations, the kafka-configs tool can be used.)',
        'Type: kafka-configs --bootstrap-server HOST:PORT --alter --topic NAME --add-config KEY=VALUE',
      )
    given.required('partitions')
  }
  for (const [name, actions] of Object.entries(ACTIONS_OF))
    if (!actions.includes(action)) given.exclude(name as Name, [action])
  if (action === 'create') given.exclude('replica-assignment', ['partitions', 'replication-factor'])
  for (const filter of FILTERS) given.exclude(filter, ['topics-with-overrides'])
  wantsJson(given)
  return action
}

/** What the actions in kafka-topics/ get. */
export interface Call {
  readonly given: Given<Name>
  readonly terminal: Terminal
  readonly cluster: Cluster
}

async function carryOut(action: (typeof ACTIONS)[number], call: Call): Promise<void> {
  if (action === 'create') return (await import('./kafka-topics/change.ts')).create(call)
  const { given, terminal } = call
  const topics = await chosenTopics(call, action !== 'list' && !given.has('if-exists'))
  if (action === 'describe') return (await import('./kafka-topics/describe.ts')).describe(call, topics)
  if (action !== 'list')
    return (await import('./kafka-topics/change.ts'))[action === 'alter' ? 'alter' : 'remove'](call, topics)
  if (wantsJson(given)) terminal.json(topics)
  else if (topics.length > 0 || !given.has('zookeeper'))
    terminal.out(topics.map(({ name }) => name).join('\n'))
}

async function chosenTopics({ given, cluster }: Call, mustExist: boolean): Promise<TopicListing[]> {
  const all = (await listTopics(cluster)).filter(
    ({ isInternal }) => !(isInternal && given.has('exclude-internal')),
  )
  const [pattern, id] = [given.text('topic'), given.has('describe') ? given.text('topic-id') : undefined]
  if (id !== undefined && id !== ZERO_UUID) {
    const found = all.filter(({ topicId }) => topicId === id)
    if (found.length === 0 && mustExist) throw new ToolError(`TopicId '${id}' does not exist as expected`)
    return found
  }
  if (pattern === undefined) return all
  const matches = await (await import('../patterns.ts')).topicMatcher(pattern)
  const found = all.filter(({ name }) => matches(name))
  if (found.length === 0 && mustExist && pattern !== '')
    throw new ToolError(`Topic '${pattern}' does not exist as expected`)
  return found
}
