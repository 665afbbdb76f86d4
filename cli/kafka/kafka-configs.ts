/** kafka-configs: the settings of topics, brokers and groups, the quotas of clients, and the passwords of users. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { actionOf } from '../actions.ts'
import { wantsJson, namesBrokers } from '../connect.ts'
import { connectToBrokersOrControllers } from '../controllers.ts'
import { exceptionOf, messageWithAdvice, ToolError, UsageError } from '../failures.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { entitiesOf, resourceTypeOf } from './kafka-configs/entities.ts'
import { type ConfigOptions, OPTIONS } from './kafka-configs/options.ts'

const MAY_HAVE_SECRET = /(?:password|secret|jaas\.config|keystore\.key|SCRAM-SHA-\d+)\s*=/i

export const tool = defineTool({
  summary:
    'Shows and changes the settings of topics, brokers and groups, the quotas of clients, and the passwords of users.',
  examples: {
    '--bootstrap-server localhost:9092 --describe --topic orders': 'List the settings of a topic',
    '--bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=86400000':
      'Keep its records for one day',
    '--bootstrap-server localhost:9092 --alter --user alice --add-config producer_byte_rate=1048576':
      'Let a user write 1 MiB a second to each broker',
    "--bootstrap-server localhost:9092 --alter --user alice --add-config 'SCRAM-SHA-512=[password=secret]'":
      'Set the password of a user',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const action = checkedAction(given, terminal)
    const [entities, isOld, asJson] = [entitiesOf(given), given.has('zookeeper'), wantsJson(given)]
    const changes =
      action === 'alter' ? await (await import('./kafka-configs/changes.ts')).changesOf(given) : undefined
    if (isOld && !asJson) {
      terminal.out('Warning: --zookeeper is deprecated and will be removed in a future version of Kafka.')
      terminal.out('Use --bootstrap-server instead to specify a broker to connect to.')
    }
    const call = { cluster: await connectToBrokersOrControllers(given, terminal), terminal, entities, isOld }
    if (changes !== undefined) return (await import('./kafka-configs/alter.ts')).alter(call, changes)
    const type = resourceTypeOf(entities[0])
    return type === undefined
      ? (await import('./kafka-configs/describe-quotas.ts')).describeQuotasAndUsers(call, asJson)
      : (await import('./kafka-configs/describe-settings.ts')).describeSettings(call, type, {
          all: given.has('all'),
          asJson,
        })
  },
  report(error, terminal) {
    if (error instanceof ToolError && error.javaClass.endsWith('IllegalArgumentException'))
      return terminal.err(messageWithAdvice(error))
    // A shell splits a password that has blanks, so the words after it are hidden too.
    const first = terminal.args.findIndex((word) => MAY_HAVE_SECRET.test(word))
    const args = first < 0 ? terminal.args : [...terminal.args.slice(0, first), '[hidden]']
    terminal.err(`Error while executing config command with args '${args.join(' ')}'`)
    terminal.err(
      `${error instanceof KafkaError ? 'java.util.concurrent.ExecutionException: ' : ''}${exceptionOf(error)}`,
    )
  },
})

function checkedAction(given: ConfigOptions, terminal: Terminal): 'describe' | 'alter' {
  const action = actionOf(
    given,
    ['describe', 'alter'],
    'Command must include exactly one action: --describe, --alter',
  )
  given.exclude('describe', ['add-config', 'delete-config'])
  given.exclude('zookeeper', ['bootstrap-server', 'bootstrap-controller'])
  if (!namesBrokers(given, terminal))
    throw new UsageError('Either --bootstrap-server or --bootstrap-controller must be specified.')
  if (given.has('all') && given.has('zookeeper'))
    throw new UsageError('--bootstrap-server must be specified for --all')
  return action
}
