/** kafka-verifiable-consumer: reads as a member of a group, and prints each event as a line of JSON. */
import { partitionName } from '../../client/admin/leaders.ts'
import type { ConsumedRecord } from '../../client/consumer/partition-reader.ts'
import type { Consumer } from '../../client/consumer/consumer.ts'
import type { ClientProperties } from '../../client/properties.ts'
import { clientProperties, connect, CONNECTION_OPTIONS } from '../connect.ts'
import {
  closeConsumer,
  CONSUMER_CONFIG_OPTION,
  consumerConfigOf,
  event,
  openConsumer,
  pollExceptionOf,
  print,
  recordEvent,
} from '../consume.ts'
import { messageOf, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], formerNames: ['broker-list'] },
  topic: { value: 'TOPIC', help: 'The topic to read.' },
  'group-id': { value: 'GROUP', help: 'The group to join.' },
  'group-instance-id': { value: 'ID', help: 'Join as a static member with this id.' },
  'group-protocol': {
    value: 'classic|consumer',
    choices: ['classic', 'consumer'],
    help: 'Who assigns the partitions: a member (classic, the default) or the coordinator.',
  },
  'assignment-strategy': {
    value: 'CLASS',
    help: 'For classic: RangeAssignor (the default), RoundRobinAssignor or CooperativeStickyAssignor.',
  },
  'session-timeout': {
    value: 'MS',
    help: 'For classic: the group drops a member that is silent for this long. Default: 45000.',
  },
  'group-remote-assignor': {
    value: 'NAME',
    help: "For consumer: one of the coordinator's assignors, such as uniform or range.",
  },
  'reset-policy': {
    value: 'earliest|latest|none',
    choices: ['earliest', 'latest', 'none'],
    help: 'Where to start without a committed offset. Default: earliest.',
  },
  'max-messages': {
    value: 'COUNT',
    help: 'End after this many records. Default: -1, which continues until Ctrl+C.',
  },
  'enable-autocommit': { help: 'Commit at intervals, and not after each poll.' },
  verbose: { help: 'Also print each record.' },
  ...CONSUMER_CONFIG_OPTION,
} as const satisfies OptionTable
type Name = keyof typeof OPTIONS

export const tool = defineTool({
  summary:
    'Reads a topic as a member of a group, and prints its rebalances, records and commits as lines of JSON.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --group-id checkers --verbose':
      'Watch one member of a group',
  },
  shortenedNames: true,
  options: OPTIONS,
  async run(given, terminal) {
    const [topic, maxRecords] = [given.required('topic'), given.integer('max-messages') ?? -1]
    const properties = await propertiesOf(given, terminal)
    const consumer = openConsumer(await connect(given, terminal, properties), terminal, properties)
    const signal = terminal.streams.stopSignal()
    const say = (name: string, fields?: object): void => terminal.out(event(name, fields))
    signal.addEventListener('abort', () => say('shutdown_requested'))
    say('startup_complete')
    let code = 0
    try {
      consumer.subscribe(topic, {
        onAssigned: (partitions) => say('partitions_assigned', { partitions }),
        onRevoked: (partitions) => say('partitions_revoked', { partitions }),
      })
      for (let left = maxRecords < 0 ? Infinity : maxRecords; left > 0 && !signal.aborted;) {
        const records = await consumer.poll({
          signal,
          maxRecords: Math.min(left, consumer.settings.maxPollRecords),
        })
        left -= records.length
        if (records.length > 0) await account(consumer, records, given.has('verbose'), terminal)
      }
    } catch (error) {
      code = 1
      terminal.log(
        'ERROR',
        `Error during processing, terminating consumer process: ${pollExceptionOf(error)}`,
      )
    }
    await closeConsumer(consumer, terminal)
    say('shutdown_complete')
    // Kafka's tool says this whenever its process ends.
    if (!signal.aborted) say('shutdown_requested')
    return code
  },
})

async function propertiesOf(given: Given<Name>, terminal: Terminal): Promise<ClientProperties> {
  const groupId = given.required('group-id')
  if (given.has('consumer.config') && given.has('command-config'))
    throw new UsageError('Options --consumer.config and --command-config are mutually exclusive.')
  if (given.has('consumer.config'))
    terminal.out(
      'Option --consumer.config has been deprecated and will be removed in a future version. Use --command-config instead.',
    )
  const chosen = Object.entries({
    'group.id': groupId,
    'group.instance.id': given.text('group-instance-id'),
    'group.protocol': given.text('group-protocol') ?? 'classic',
    'group.remote.assignor': given.text('group-remote-assignor'),
    'partition.assignment.strategy': given.text('assignment-strategy') ?? 'RangeAssignor',
    'session.timeout.ms': given.text('session-timeout'),
    'enable.auto.commit': String(given.has('enable-autocommit')),
    'auto.offset.reset': given.text('reset-policy') ?? 'earliest',
  }).filter((pair): pair is [string, string] => pair[1] !== undefined)
  return clientProperties(given, terminal, {
    defaults: [['client.id', `consumer-${groupId}-${given.text('group-instance-id') ?? 1}`]],
    overrides: [...(await consumerConfigOf(given)), ...chosen],
  })
}

/** Prints the records of one poll, and commits them. */
async function account(
  consumer: Consumer,
  records: readonly ConsumedRecord[],
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const lines = isVerbose ? records.map(recordEvent) : []
  const partitions = Array.from(Map.groupBy(records, partitionName).values(), (own) => {
    const { topic, partition, offset } = own[0]!
    return { topic, partition, count: own.length, minOffset: offset, maxOffset: own.at(-1)!.offset }
  })
  lines.push(event('records_consumed', { count: records.length, partitions }))
  if (!(await print(terminal, `${lines.join('\n')}\n`)) || consumer.settings.autoCommit) return
  const offsets = partitions.map(({ topic, partition, maxOffset }) => ({
    topic,
    partition,
    offset: maxOffset + 1,
  }))
  const error = await consumer.commit(offsets).then(() => undefined, messageOf)
  terminal.out(event('offsets_committed', { offsets, error, success: error === undefined }))
}
