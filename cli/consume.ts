/** What the tools that read records share. */
import type { Cluster } from '../client/cluster.ts'
import type { ConsumedRecord } from '../client/consumer/partition-reader.ts'
import { Consumer } from '../client/consumer/consumer.ts'
import { consumerOptionsOf } from '../client/consumer/options.ts'
import { NoPositionError } from '../client/consumer/start-offsets.ts'
import type { ClientProperties } from '../client/properties.ts'
import type { Pairs } from './connect.ts'
import { exceptionOf, UsageError } from './failures.ts'
import { readProperties } from './files.ts'
import type { Given, OptionTable } from './options.ts'
import { nameMatcher } from './patterns.ts'
import type { Terminal } from './tool.ts'

export const TOPIC_OPTIONS = {
  topic: { value: 'TOPIC', help: 'The topic to read.' },
  include: {
    value: 'PATTERN',
    formerNames: ['whitelist'],
    help: 'Read all topics whose whole name matches this regular expression, also topics that appear later.',
  },
} as const satisfies OptionTable

export const CONSUMER_CONFIG_OPTION = {
  'consumer.config': { value: 'FILE', help: 'The deprecated name of --command-config.' },
} as const satisfies OptionTable

export const NEW_CONSUMER_OPTION = {
  'new-consumer': { help: 'For old scripts. It has no effect.' },
} as const satisfies OptionTable

/** A person who has pressed Ctrl+C does not wait longer for a broker that is gone. */
export const CLOSE_TIMEOUT_MS = 10_000

/** The settings in the file of `--consumer.config`. */
export async function consumerConfigOf(given: Given, option = 'consumer.config'): Promise<Pairs> {
  const file = given.text(option)
  return file === undefined ? [] : readProperties(file)
}

/** Throws a UsageError if an option is given under its deprecated name and under its present one. */
export function checkRenamed(given: Given, renamed: readonly (readonly [string, string])[]): void {
  for (const [former, present] of renamed)
    if (given.has(former) && given.has(present))
      throw new UsageError(`Options --${former} and --${present} cannot be specified together.`)
}

/** Kafka's console consumers print this on stdout since 4.2, where older scripts take it for a record. */
export function warnOfRenamed(
  given: Given,
  terminal: Terminal,
  renamed: readonly (readonly [string, string])[],
): void {
  for (const [former, present] of renamed.filter(([name]) => given.has(name)))
    terminal.err(
      `Option --${former} is deprecated and will be removed in a future version. Use --${present} instead.`,
    )
}

/** Returns the group that some of `sources` name. `fileOption` is the deprecated name of --command-config. */
export function agreedGroup(
  sources: readonly (string | undefined)[],
  fileOption: string,
): string | undefined {
  const groups = [...new Set(sources)].filter((group) => group !== undefined)
  if (groups.length > 1)
    throw new UsageError(
      "The group ids provided in different places (directly using '--group', via '--consumer-property', or via " +
        `'--${fileOption}') do not match. Detected group ids: ${groups.map((group) => `'${group}'`).join(', ')}`,
    )
  return groups[0]
}

/** Returns the one of two options that is given. */
export function exactlyOne<Name extends string>(given: Given, one: Name, other: Name): Name {
  if (given.has(one) !== given.has(other)) return given.has(one) ? one : other
  throw new UsageError(`Exactly one of the following arguments is required: [${one}], [${other}]`)
}

/** The topic of `--topic`, or the test of `--include`. */
export async function topicsOf(given: Given): Promise<string | ((topic: string) => boolean)> {
  const option = exactlyOne(given, 'topic', 'include')
  const text = given.required(option)
  if (text.trim() === '') throw new UsageError(`--${option} is empty.`)
  return option === 'topic' ? text : nameMatcher(text)
}

/** Returns a consumer that is closed when the tool ends. It has Java's defaults, except that it leaves out aborted transactions. */
export function openConsumer(cluster: Cluster, terminal: Terminal, properties: ClientProperties): Consumer {
  const consumer = new Consumer(cluster, {
    allowAutoCreateTopics: true,
    autoCommit: true,
    autoOffsetReset: 'latest',
    ...consumerOptionsOf(properties),
    onWarning: (message) => terminal.log('WARN', message),
  })
  terminal.atEnd(() => closeConsumer(consumer, terminal))
  return consumer
}

const closed = new WeakSet<Consumer>()

/** A tool has dealt with the records before its position. As with Kafka's tools, a failed last commit is only a warning. */
export async function closeConsumer(consumer: Consumer, terminal: Terminal): Promise<void> {
  if (closed.has(consumer)) return
  closed.add(consumer)
  await consumer
    .close({ timeoutMs: CLOSE_TIMEOUT_MS, commit: true })
    .catch((error: Error) => terminal.log('WARN', error.message))
}

/** A line of the verifiable consumers. */
export function event(name: string, fields: object = {}): string {
  return JSON.stringify({ timestamp: Date.now(), name, ...fields })
}

export function recordEvent({ key, value, topic, partition, offset }: ConsumedRecord): string {
  return event('record_data', {
    key: key && String(key),
    value: value && String(value),
    topic,
    partition,
    offset,
  })
}

const POSITION_EXCEPTIONS = {
  'no committed offset': 'NoOffsetForPartitionException',
  'out of range': 'OffsetOutOfRangeException',
  truncated: 'LogTruncationException',
}

/** Like `exceptionOf`, for the error of a poll. */
export function pollExceptionOf(error: unknown): string {
  if (!(error instanceof NoPositionError)) return exceptionOf(error)
  return `org.apache.kafka.clients.consumer.${POSITION_EXCEPTIONS[error.why]}: ${error.text}`
}

/** Resolves when stdout has taken the bytes, so a slow reader slows the tool. Resolves with false if the reader has gone. */
export function print({ streams }: Terminal, bytes: Buffer | string): Promise<boolean> {
  return new Promise((resolve) => streams.stdout.write(bytes, (error) => resolve(!error)))
}
