/** What the tools that write records share. */
import { Producer } from '../client/producer/producer.ts'
import { type ProducerOptions, producerOptionsOf } from '../client/producer/options.ts'
import type { ClientProperties } from '../client/properties.ts'
import { connect, type Pairs } from './connect.ts'
import { ToolError } from './failures.ts'
import { readProperties } from './files.ts'
import type { Given, OptionTable } from './options.ts'
import type { Terminal } from './tool.ts'

export const PRODUCER_CONFIG_OPTION = {
  'producer.config': { value: 'FILE', help: 'The deprecated name of --command-config.' },
} as const satisfies OptionTable

/** Where our producer has other defaults, the tools keep Java's. So their figures can be compared with those of Kafka's tools. */
export const JAVA_DEFAULTS = [
  ['batch.size', '16384'],
  ['linger.ms', '5'],
  ['retry.backoff.ms', '100'],
] as const satisfies Pairs

/** The settings in the file of `--producer.config`. */
export async function producerConfigOf(given: Given): Promise<Pairs> {
  const file = given.text('producer.config')
  return file === undefined ? [] : readProperties(file)
}

/** Returns a producer that is flushed and closed when the tool ends, also after an error. */
export async function openProducer(
  given: Given,
  terminal: Terminal,
  properties: ClientProperties,
  options: ProducerOptions = {},
): Promise<Producer> {
  const producer = new Producer(await connect(given, terminal, properties), {
    ...producerOptionsOf(properties),
    ...options,
  })
  terminal.atEnd(() => producer.close())
  return producer
}

/** The line that the perf test and the verifiable producer print on stdout. */
export function deprecation(option: string, present: string): string {
  return `Option --${option} has been deprecated and will be removed in a future version. Use --${present} instead.`
}

/** Kafka's tools read some delimiters as regular expressions. `name` is the option or the property. */
export function delimiterOf(pattern: string, name: string): RegExp {
  try {
    return new RegExp(pattern)
  } catch {
    throw new ToolError(
      `${name} is a regular expression, and "${pattern}" is not a valid one. Put a backslash before each of ( ) [ * + ? |`,
      'java.util.regex.PatternSyntaxException',
    )
  }
}
