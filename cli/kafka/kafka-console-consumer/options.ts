/** The command line of kafka-console-consumer, and what it asks for. */
import type { Place } from '../../../client/consumer/partition-reader.ts'
import type { ClientProperties } from '../../../client/properties.ts'
import {
  clientProperties,
  CONNECTION_OPTIONS,
  OUTPUT_OPTION,
  type Pairs,
  ZOOKEEPER_OPTION,
  namesBrokers,
} from '../../connect.ts'
import {
  agreedGroup,
  checkRenamed,
  CONSUMER_CONFIG_OPTION,
  consumerConfigOf,
  NEW_CONSUMER_OPTION,
  TOPIC_OPTIONS,
  topicsOf,
  warnOfRenamed,
} from '../../consume.ts'
import { UsageError } from '../../failures.ts'
import type { Given, Option, OptionTable } from '../../options.ts'
import { REGISTRY_OPTION } from '../../schema-tools.ts'
import type { Terminal } from '../../tool.ts'
import { parseTime } from './times.ts'

export const OPTIONS = {
  ...CONNECTION_OPTIONS,
  ...TOPIC_OPTIONS,
  'from-beginning': {
    help: 'Start at the oldest record, unless the group has an offset. Default: only new records.',
  },
  partition: { value: 'NUMBER', help: 'Read only this partition of --topic, without a group.' },
  offset: {
    value: 'OFFSET|earliest|latest',
    choices: ['earliest', 'latest'],
    help: 'Where --partition starts. Default: latest.',
  },
  group: { value: 'GROUP', help: 'Share the partitions with this group, and commit what is printed.' },
  'max-messages': { value: 'COUNT', help: 'End after this many records.' },
  'timeout-ms': { value: 'MS', help: 'End when no record has arrived for this long.' },
  'isolation-level': {
    value: 'LEVEL',
    choices: ['read_uncommitted', 'read_committed'],
    help: 'read_uncommitted also prints aborted and open transactions. Default: read_committed.',
  },
  'command-property': {
    value: 'KEY=VALUE',
    help: 'A setting of the consumer. It replaces that of --command-config. May be repeated.',
  },
  formatter: {
    value: 'CLASS',
    help: "DefaultMessageFormatter, NoOpMessageFormatter, LoggingMessageFormatter, or for the internal topics OffsetsMessageFormatter, GroupMetadataMessageFormatter and TransactionLogMessageFormatter. Confluent's AvroMessageFormatter, ProtobufMessageFormatter and JsonSchemaMessageFormatter take the properties schema.registry.url and print.schema.ids.",
  },
  'formatter-property': {
    value: 'KEY=VALUE',
    help: 'What a line has: print.timestamp, print.partition, print.offset, print.headers, print.key and print.value (true or false); key.separator, line.separator, headers.separator and null.literal; key.deserializer, value.deserializer and headers.deserializer. May be repeated.',
  },
  'formatter-config': { value: 'FILE', help: 'A file with such properties.' },
  'key-deserializer': { value: 'CLASS', help: 'Like --value-deserializer, for keys.' },
  'value-deserializer': {
    value: 'CLASS',
    help: 'Print values as StringDeserializer, LongDeserializer, IntegerDeserializer, ShortDeserializer, DoubleDeserializer, FloatDeserializer, BooleanDeserializer, UUIDDeserializer or BytesDeserializer reads them. Default: their bytes.',
  },
  'skip-message-on-error': { help: 'Continue after a record that cannot be formatted.' },
  'enable-systest-events': { help: 'Print shutdown_complete at the end.' },
  property: { value: 'KEY=VALUE', help: 'The deprecated name of --formatter-property.' },
  'consumer-property': { value: 'KEY=VALUE', help: 'The deprecated name of --command-property.' },
  ...CONSUMER_CONFIG_OPTION,
  ...ZOOKEEPER_OPTION,
  ...NEW_CONSUMER_OPTION,
  tail: { value: 'COUNT', own: true, help: 'Start with the last COUNT records of each partition.' },
  'from-time': {
    value: 'TIME',
    own: true,
    help: 'Start at this time: 2026-03-01T14:30 (local, unless a zone follows), milliseconds since 1970, or how long ago, such as 90s, 15m, 2h or 1d.',
  },
  'to-time': {
    value: 'TIME',
    own: true,
    help: 'End each partition before its first record of this time or later, or at its present end.',
  },
  'exit-at-end': {
    own: true,
    help: 'End after the records that exist now. With this option or --to-time, the default start is the oldest record.',
  },
  grep: {
    value: 'PATTERN',
    own: true,
    help: 'Print only records with this regular expression in their key, their value or a header.',
  },
  schemas: {
    own: true,
    help: 'Print keys and values of Avro, Protobuf and JSON Schema as JSON. Other records are printed as usual.',
  },
  ...REGISTRY_OPTION,
  output: {
    ...OUTPUT_OPTION.output,
    help: 'With json, print each record with all its fields as one line of JSON.',
  },
} as const satisfies OptionTable

export type Name = keyof typeof OPTIONS

export interface Plan {
  readonly properties: ClientProperties
  readonly topics: string | ((topic: string) => boolean)
  /** Otherwise the tool chooses its partitions itself. */
  readonly joinsGroup: boolean
  readonly partition: number | undefined
  /** Without a group: where each partition starts. Undefined: as auto.offset.reset says. */
  readonly start: Place | undefined
  readonly tail: number | undefined
  /** Undefined: the tool waits for new records. */
  readonly end: 'latest' | { readonly timestamp: number } | undefined
  readonly maxRecords: number
  readonly timeoutMs: number
  readonly grep: string | undefined
  readonly skipsErrors: boolean
  /** No script for Kafka's tool has this command line, so a timeout is a failure. */
  readonly hasOwnOptions: boolean
}

const RENAMED = [
  ['consumer-property', 'command-property'],
  ['consumer.config', 'command-config'],
  ['property', 'formatter-property'],
] as const
const RANGE_OPTIONS = ['tail', 'from-time', 'to-time'] as const

export async function planOf(given: Given<Name>, terminal: Terminal): Promise<Plan> {
  const topics = await topicsOf(given)
  checkCombinations(given)
  if (!namesBrokers(given, terminal)) given.required('bootstrap-server')
  const hasOwnOptions = given.inOrder.some(([name]) => name !== 'cluster' && (OPTIONS[name] as Option).own)
  warnOfRenamed(given, terminal, RENAMED)
  const [fromMs, toMs] = (['from-time', 'to-time'] as const).map((name) => parseTime(name, given.text(name)))
  if (fromMs !== undefined && toMs !== undefined && fromMs > toMs)
    throw new UsageError('--from-time is later than --to-time.')
  const [maxRecords = -1, timeoutMs = -1] = [given.integer('max-messages'), given.integer('timeout-ms')]
  const { properties, joinsGroup } = await settingsOf(given, terminal)
  return {
    properties,
    topics,
    joinsGroup,
    partition: notNegative(given, 'partition'),
    start: fromMs === undefined ? startOf(given) : { timestamp: fromMs },
    tail: notNegative(given, 'tail'),
    end: toMs === undefined ? (given.has('exit-at-end') ? 'latest' : undefined) : { timestamp: toMs },
    maxRecords: maxRecords === -1 ? Infinity : maxRecords,
    timeoutMs: timeoutMs < 0 ? Infinity : timeoutMs,
    grep: given.text('grep'),
    skipsErrors: given.has('skip-message-on-error'),
    hasOwnOptions,
  }
}

function checkCombinations(given: Given<Name>): void {
  if (given.has('partition') && !given.has('topic'))
    throw new UsageError('The topic is required when partition is specified.')
  if (given.has('offset') && !given.has('partition'))
    throw new UsageError('The partition is required when offset is specified.')
  if (given.has('offset') && given.has('from-beginning'))
    throw new UsageError('Options from-beginning and offset cannot be specified together.')
  for (const name of ['tail', 'from-time'] as const)
    given.exclude(name, ['from-beginning', 'offset', 'from-time'])
  checkRenamed(given, RENAMED)
}

function notNegative(given: Given<Name>, name: Name): number | undefined {
  const value = given.integer(name)
  if (value === undefined || (value >= 0 && value < 2 ** 31)) return value
  throw new UsageError(`--${name} must be a number from 0 to ${2 ** 31 - 1}, not ${given.text(name)}.`)
}

function startOf(given: Given<Name>): Place | undefined {
  const text = given.text('offset')
  if (text === undefined) {
    const ends = given.has('to-time') || given.has('exit-at-end')
    return given.has('from-beginning') || ends ? 'earliest' : given.has('partition') ? 'latest' : undefined
  }
  const word = text.toLowerCase()
  if (word === 'earliest' || word === 'latest') return word
  if (/^\+?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
  throw new UsageError(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.`,
  )
}

async function settingsOf(
  given: Given<Name>,
  terminal: Terminal,
): Promise<Pick<Plan, 'properties' | 'joinsGroup'>> {
  const inFile = [...(await consumerConfigOf(given))]
  const typed = [...given.pairs('consumer-property'), ...given.pairs('command-property')]
  const ofFiles = await clientProperties(given, terminal, { overrides: inFile })
  const group = groupOf(given, [
    ofFiles.text('group.id'),
    new Map(typed).get('group.id'),
    given.text('group'),
  ])
  const reset = new Map(typed).get('auto.offset.reset') ?? ofFiles.text('auto.offset.reset') ?? 'earliest'
  if (given.has('from-beginning') && reset !== 'earliest')
    throw new UsageError(
      `Can't simultaneously specify --from-beginning and 'auto.offset.reset=${reset}', please remove one option`,
    )

  // Kafka's tool joins a group of its own. Our options need none, which spares them its delay and its rights.
  const isPeek = RANGE_OPTIONS.some((name) => given.has(name)) || given.has('exit-at-end')
  const joinsGroup = group !== undefined || !(isPeek || given.has('partition'))
  const defaults = setOf({
    'client.id': 'console-consumer',
    'auto.offset.reset': given.has('from-beginning') || isPeek ? 'earliest' : 'latest',
    'enable.auto.commit': String(group !== undefined),
    'allow.auto.create.topics': String(!isPeek),
  })
  const chosen = setOf({
    'isolation.level': given.text('isolation-level'),
    'group.id': group ?? (joinsGroup ? `console-consumer-${Math.floor(Math.random() * 100_000)}` : undefined),
  })
  const overrides = [...inFile, ...typed, ...chosen]
  return { properties: await clientProperties(given, terminal, { defaults, overrides }), joinsGroup }
}

function groupOf(given: Given<Name>, sources: readonly (string | undefined)[]): string | undefined {
  const group = agreedGroup(sources, 'consumer.config')
  const other = (['partition', ...RANGE_OPTIONS] as const).find((name) => given.has(name))
  if (group !== undefined && other !== undefined)
    throw new UsageError(`Options group and ${other} cannot be specified together.`)
  return group
}

function setOf(settings: Readonly<Record<string, string | undefined>>): Pairs {
  return Object.entries(settings).filter((pair): pair is [string, string] => pair[1] !== undefined)
}
