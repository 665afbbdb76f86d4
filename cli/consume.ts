/** What the tools that read records share. */
import type { Cluster } from '../client/cluster.ts'
import { Consumer, consumerOptionsOf } from '../client/consumer/consumer.ts'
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
export async function consumerConfigOf(given: Given): Promise<Pairs> {
  const file = given.text('consumer.config')
  return file === undefined ? [] : readProperties(file)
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

/** Returns a consumer that is closed when the tool ends. As in Java, it makes a missing topic if the broker allows that. */
export function openConsumer(cluster: Cluster, terminal: Terminal, properties: ClientProperties): Consumer {
  const consumer = new Consumer(cluster, {
    allowAutoCreateTopics: true,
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
