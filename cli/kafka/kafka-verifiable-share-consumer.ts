/** kafka-verifiable-share-consumer: reads as a member of a share group, and prints each event as a line of JSON. */
import { alterConfigs } from '../../client/admin/configs.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import type { ShareRecord } from '../../client/share/acquired.ts'
import { clientProperties, connect, CONNECTION_OPTIONS } from '../connect.ts'
import { closeShareConsumer, openShareConsumer } from '../consume-shares.ts'
import { event, print, recordEvent } from '../consume.ts'
import { exceptionOf, messageOf, UsageError } from '../failures.ts'
import { defineTool } from '../tool.ts'

const MODES = ['auto', 'sync', 'async']

export const tool = defineTool({
  summary:
    'Reads a topic as a member of a share group, and prints its records and acknowledgements as lines of JSON.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --group-id checkers --offset-reset-strategy earliest --verbose':
      'Watch one member of a new share group',
  },
  shortenedNames: true,
  options: {
    ...CONNECTION_OPTIONS,
    topic: { value: 'TOPIC', help: 'The topic to read.' },
    'group-id': { value: 'GROUP', help: 'The share group to join.' },
    'max-messages': {
      value: 'COUNT',
      help: 'End when this many records are accepted. Default: -1, which continues until Ctrl+C.',
    },
    'acknowledgement-mode': {
      value: MODES.join('|'),
      choices: MODES,
      help: 'sync waits for the acknowledgements of a poll. auto (the default) and async send them with the next poll.',
    },
    'offset-reset-strategy': {
      value: 'earliest|latest',
      choices: ['earliest', 'latest'],
      help: "First set the group's share.auto.offset.reset to this value.",
    },
    verbose: { help: 'Also print each record.' },
  },
  async run(given, terminal) {
    const [topic, groupId] = [given.required('topic'), given.required('group-id')]
    const maxRecords = given.integer('max-messages') ?? -1
    const mode = given.text('acknowledgement-mode')?.toLowerCase() ?? 'auto'
    const reset = given.text('offset-reset-strategy')?.toLowerCase()
    if (!MODES.includes(mode))
      throw new UsageError(`--acknowledgement-mode is "${mode}". It must be one of ${MODES.join(', ')}.`)
    const properties = await clientProperties(given, terminal, {
      defaults: [['client.id', `consumer-${groupId}-1`]],
      overrides: [['group.id', groupId]],
    })
    const say = (name: string, fields?: object): void => terminal.out(event(name, fields))
    /** The records to accept, without those whose acknowledgements are under way. */
    let left = maxRecords < 0 ? Infinity : maxRecords
    const cluster = await connect(given, terminal, properties)
    const consumer = openShareConsumer(cluster, terminal, properties, {
      acknowledgement: 'implicit',
      onAcknowledged({ offsets, error, ...partition }) {
        if (error !== undefined) left += offsets.length
        const outcome = { success: error === undefined, error: error && messageOf(error) }
        say('offsets_acknowledged', {
          count: offsets.length,
          partitions: [summaryOf(partition, offsets)],
          ...outcome,
        })
      },
    })
    const signal = terminal.streams.stopSignal()
    say('startup_complete')
    let code = 0
    try {
      if (reset) {
        const changes = [{ name: 'share.auto.offset.reset', operation: 'set', value: reset }] as const
        allChecked(await alterConfigs(cluster, [{ type: 'group', name: groupId, changes }]))
        say('offset_reset_strategy_set', { offsetResetStrategy: reset })
      }
      consumer.subscribe(topic)
      while (left > 0 && !signal.aborted) {
        const records = await consumer.poll({ signal })
        if (records.length === 0 || !(await print(terminal, linesOf(records, given.has('verbose'))))) break
        left -= records.length
        // A failure has its own event.
        if (mode === 'sync' || left <= 0) await consumer.commit().catch(() => {})
      }
    } catch (error) {
      code = 1
      terminal.log(
        'ERROR',
        `Error during processing, terminating share consumer process: ${exceptionOf(error)}`,
      )
    }
    await closeShareConsumer(consumer, terminal)
    say('shutdown_complete')
    return code
  },
})

function summaryOf({ topic, partition }: TopicPartition, offsets: readonly number[]): object {
  return { topic, partition, count: offsets.length, offsets }
}

function linesOf(records: readonly ShareRecord[], isVerbose: boolean): string {
  const partitions = Array.from(Map.groupBy(records, partitionName).values(), (own) =>
    summaryOf(
      own[0]!,
      own.map(({ offset }) => offset).sort((a, b) => a - b),
    ),
  )
  const consumed = event('records_consumed', { count: records.length, partitions })
  return `${[...(isVerbose ? records.map(recordEvent) : []), consumed].join('\n')}\n`
}
