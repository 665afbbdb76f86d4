/** The command line of kafka-consumer-perf-test. kafka-share-consumer-perf-test has most of it too. */
import { CONNECTION_OPTIONS, OUTPUT_OPTION, ZOOKEEPER_OPTION } from '../../connect.ts'
import { CONSUMER_CONFIG_OPTION, exactlyOne, NEW_CONSUMER_OPTION, TOPIC_OPTIONS } from '../../consume.ts'
import { UsageError } from '../../failures.ts'
import type { Given, OptionTable } from '../../options.ts'
import { formatDate } from '../../text/date-format.ts'

export const OPTIONS = {
  ...CONNECTION_OPTIONS,
  'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], formerNames: ['broker-list'] },
  ...TOPIC_OPTIONS,
  'num-records': { value: 'COUNT', help: 'End after this many records.' },
  group: { value: 'GROUP', help: 'The group to join. Default: a new one.' },
  'from-latest': {
    help: 'Read only new records, unless the group has an offset. Default: from the oldest record.',
  },
  'fetch-size': {
    value: 'BYTES',
    help: 'The maximum bytes per partition in one fetch. Default: 1048576.',
  },
  timeout: {
    value: 'MS',
    optionalValue: true,
    help: 'End when no record has arrived for this long. Default: 10000.',
  },
  'command-property': {
    value: 'KEY=VALUE',
    help: 'A setting of the consumer. It replaces that of --command-config. May be repeated.',
  },
  'show-detailed-stats': { help: 'Print a row for each interval, instead of one row at the end.' },
  'reporting-interval': { value: 'MS', help: 'The length of that interval. Default: 5000.' },
  'date-format': {
    value: 'PATTERN',
    help: "The form of times, as Java's SimpleDateFormat reads it. Default: yyyy-MM-dd HH:mm:ss:SSS",
  },
  'hide-header': { help: 'Leave out the names of the columns.' },
  'print-metrics': { help: "Print the consumer's metrics at the end." },
  ...OUTPUT_OPTION,
  'socket-buffer-size': {
    value: 'BYTES',
    help: 'It has no effect. The system sizes the buffer for the connection.',
  },
  messages: { value: 'COUNT', help: 'The deprecated name of --num-records.' },
  ...CONSUMER_CONFIG_OPTION,
  ...ZOOKEEPER_OPTION,
  ...NEW_CONSUMER_OPTION,
  threads: { value: 'COUNT', aliases: ['num-fetch-threads'], help: 'For old scripts. It has no effect.' },
} as const satisfies OptionTable
export type Name = keyof typeof OPTIONS

const RENAMED = [
  ['messages', 'num-records'],
  ['consumer.config', 'command-config'],
] as const

export interface Plan {
  readonly records: number
  readonly timeoutMs: number
  readonly intervalMs: number
  readonly date: (timeMs: number) => string
}

export function planOf(given: Given): Plan {
  const records = given.integer(exactlyOne(given, 'messages', 'num-records'))!
  given.exclude('consumer.config', ['command-config'])
  given.integer('socket-buffer-size')
  const intervalMs = given.integer('reporting-interval') ?? 5000
  if (intervalMs <= 0) throw new UsageError('Reporting interval must be greater than 0.')
  const pattern = given.text('date-format') ?? 'yyyy-MM-dd HH:mm:ss:SSS'
  const date = (timeMs: number): string => formatDate(pattern, timeMs)
  // A wrong pattern must fail before the test.
  date(0)
  return { records, intervalMs, date, timeoutMs: given.text('timeout') ? given.integer('timeout')! : 10_000 }
}

export function deprecations(given: Given): string[] {
  return RENAMED.filter(([former]) => given.has(former)).map(
    ([former, present]) => `Warning: --${former} is deprecated. Use --${present} instead.`,
  )
}

export function timeoutWarning(plan: Plan): string {
  return `WARNING: Exiting before consuming the expected number of records: timeout (${plan.timeoutMs} ms) exceeded. You can use the --timeout option to increase the timeout.`
}
