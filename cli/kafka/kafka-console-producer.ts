/** kafka-console-producer: writes each line of stdin as a record. */
import { CODECS } from '../../common/protocol/compression.ts'
import { clientProperties, CONNECTION_OPTIONS, type Pairs } from '../connect.ts'
import { ToolError, UsageError } from '../failures.ts'
import { readProperties } from '../files.ts'
import type { Given, OptionTable } from '../options.ts'
import { JAVA_DEFAULTS, openProducer, PRODUCER_CONFIG_OPTION, producerConfigOf } from '../produce.ts'
import { REGISTRY_OPTION, typeOfClass } from '../schema-tools.ts'
import { defineTool, type Terminal } from '../tool.ts'
import { JsonFormat } from './kafka-console-producer/json-format.ts'
import { LineFormat } from './kafka-console-producer/line-format.ts'
import { LineWriter, logFailure } from './kafka-console-producer/line-writer.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], formerNames: ['broker-list'] },
  topic: { value: 'TOPIC', help: 'The topic that gets the records.' },
  'reader-property': {
    value: 'KEY=VALUE',
    help:
      'How to read a line, which is [NAME:VALUE,…<TAB>][KEY<TAB>]VALUE. parse.key=true and parse.headers=true turn the ' +
      'parts on. key.separator, headers.delimiter, headers.separator and headers.key.separator replace the tabs, the ' +
      'comma and the colon. null.marker is the text that stands for null. ignore.error=true accepts lines that lack a separator.',
  },
  'reader-config': { value: 'FILE', help: 'A file with such properties. --reader-property replaces them.' },
  'command-property': {
    value: 'KEY=VALUE',
    help: 'A setting of the producer. It replaces the one in --command-config.',
  },
  input: {
    value: 'FORMAT',
    own: true,
    choices: ['text', 'json'],
    help: "With json, read what kafka-console-consumer --output json or the web UI has exported, and keep each record's key, headers and timestamp.",
  },
  'keep-partitions': {
    own: true,
    help: 'With --input json, write each record to the partition that its line names.',
  },
  sync: { help: 'Wait for each record before reading the next line, and end at the first failure.' },
  'fail-on-error': {
    own: true,
    help: 'Has no effect. The exit code is always 1 if a record was not delivered.',
  },
  'compression-codec': {
    value: 'CODEC',
    optionalValue: true,
    choices: CODECS,
    help: `One of ${CODECS.join(', ')}. Without a value: gzip.`,
  },
  'request-required-acks': { value: 'ACKS', choices: ['all', '1', '0'], help: 'Sets acks. Default: all.' },
  timeout: {
    value: 'MS',
    help: 'Sets linger.ms, the time that a batch waits for more lines. Default: 1000.',
  },
  'batch-size': { value: 'BYTES', help: 'Sets batch.size. Default: 16384.' },
  'message-send-max-retries': { value: 'COUNT', help: 'Sets retries. Default: 3.' },
  'retry-backoff-ms': { value: 'MS', help: 'Sets retry.backoff.ms. Default: 100.' },
  'request-timeout-ms': { value: 'MS', help: 'Sets request.timeout.ms. Default: 1500.' },
  'metadata-expiry-ms': { value: 'MS', help: 'Sets metadata.max.age.ms. Default: 300000.' },
  'max-block-ms': {
    value: 'MS',
    help: 'Sets max.block.ms, the wait for the topic or for memory. Default: 60000.',
  },
  'max-memory-bytes': { value: 'BYTES', help: 'Sets buffer.memory. Default: 33554432.' },
  'socket-buffer-size': { value: 'BYTES', help: 'Has no effect. The system sizes the buffers of sockets.' },
  'line-reader': {
    value: 'CLASS',
    help: "Kafka's LineMessageReader, or Confluent's AvroMessageReader, ProtobufMessageReader or JsonSchemaMessageReader. These three take the properties value.schema, value.schema.file or value.schema.id, the same for key, and schema.registry.url.",
  },
  schema: {
    value: 'FILE|ID|latest',
    own: true,
    help: "Read each value as JSON, and write it as Avro, Protobuf or JSON Schema. A file's schema is registered. latest is the newest version of the subject TOPIC-value.",
  },
  'key-schema': {
    value: 'FILE|ID|latest',
    own: true,
    help: 'Like --schema, for keys. It turns parse.key on.',
  },
  ...REGISTRY_OPTION,
  property: { value: 'KEY=VALUE', help: 'The deprecated name of --reader-property.' },
  'producer-property': { value: 'KEY=VALUE', help: 'The deprecated name of --command-property.' },
  ...PRODUCER_CONFIG_OPTION,
  'max-partition-memory-bytes': { value: 'BYTES', help: 'The deprecated name of --batch-size.' },
} as const satisfies OptionTable
type Name = keyof typeof OPTIONS

const DEFAULTS: Pairs = [
  ...JAVA_DEFAULTS,
  ['client.id', 'console-producer'],
  ['linger.ms', '1000'],
  ['request.timeout.ms', '1500'],
  ['retries', '3'],
]
/** The options that set a number of the producer. */
const NUMBERS: readonly (readonly [Name, string])[] = [
  ['timeout', 'linger.ms'],
  ['request-timeout-ms', 'request.timeout.ms'],
  ['message-send-max-retries', 'retries'],
  ['retry-backoff-ms', 'retry.backoff.ms'],
  ['socket-buffer-size', 'send.buffer.bytes'],
  ['max-memory-bytes', 'buffer.memory'],
  ['batch-size', 'batch.size'],
  ['max-partition-memory-bytes', 'batch.size'],
  ['metadata-expiry-ms', 'metadata.max.age.ms'],
  ['max-block-ms', 'max.block.ms'],
]
const RENAMED: readonly (readonly [Name, Name])[] = [
  ['producer-property', 'command-property'],
  ['producer.config', 'command-config'],
  ['property', 'reader-property'],
]

export const tool = defineTool({
  summary: 'Writes each line of its input to a topic as a record.',
  examples: {
    '--bootstrap-server localhost:9092 --topic orders': 'Type records, and end with Ctrl+D',
    '--bootstrap-server localhost:9092 --topic orders < orders.txt': 'Write a file',
    '--bootstrap-server localhost:9092 --topic orders --reader-property parse.key=true --reader-property key.separator=:':
      'Read lines of the form key:value',
    '--bootstrap-server localhost:9092 --topic orders --schema order.avsc < orders.jsonl':
      'Write lines of JSON as Avro',
    '--bootstrap-server localhost:9092 --topic orders --input json < export.jsonl': 'Import an export',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const topic = given.required('topic')
    checkOldNames(given, terminal)
    const readerType = typeOfClass(given.text('line-reader'), 'MessageReader')
    if (readerType === undefined) checkReader(given.text('line-reader'))
    const ofReader = await readerPropertiesOf(given, topic)
    const format = formatOf(given, ofReader, terminal)
    const properties = await clientProperties(given, terminal, {
      defaults: DEFAULTS,
      overrides: await overridesOf(given),
    })
    if (!properties.text('bootstrap.servers'))
      throw new UsageError(
        'Error while validating the bootstrap address',
        'Name a broker, for example: --bootstrap-server localhost:9092',
      )
    if (readerType !== undefined || given.has('schema') || given.has('key-schema')) {
      const { encodersOf } = await import('./kafka-console-producer/schemas.ts')
      format.encoders = await encodersOf(given, terminal, properties, ofReader, readerType)
    } else if (given.has('schema-registry'))
      throw new UsageError(
        '--schema-registry needs a schema to write with.',
        'Add --schema FILE, or --schema latest.',
      )
    const producer = await openProducer(given, terminal, properties, {
      onFailure: (error, { key, value }) =>
        logFailure(terminal, error, format.topic, key?.length, value?.length),
    })
    const writer = new LineWriter(producer, format, terminal)
    await writer.writeInput(given.has('sync'))
    if ('gaps' in format && format.gaps > 0 && writer.failures === 0) {
      terminal.err('The export is incomplete. All its records were delivered.')
      return 1
    }
    if (writer.failures === 0) return 0
    terminal.err(
      `${writer.failures} of ${writer.lineNumber} records were not delivered to topic ${format.topic}.`,
    )
    return 1
  },
})

function formatOf(
  given: Given<Name>,
  ofReader: Map<string, string>,
  terminal: Terminal,
): LineFormat | JsonFormat {
  const keepsPartitions = given.has('keep-partitions')
  if (given.text('input') === 'json')
    return new JsonFormat(ofReader.get('topic')!, keepsPartitions, (reason) => terminal.log('WARN', reason))
  if (keepsPartitions)
    throw new UsageError('--keep-partitions needs lines that name a partition.', 'Add --input json.')
  return new LineFormat(ofReader)
}

function checkOldNames(given: Given<Name>, terminal: Terminal): void {
  for (const [former, present] of RENAMED)
    if (given.has(former) && given.has(present))
      throw new UsageError(`Options --${present} and --${former} cannot be specified together.`)
  const warn = (former: Name, when: string, present: Name): void => {
    if (given.has(former))
      terminal.out(
        `Warning: --${former} is deprecated and will be removed in ${when}. Use --${present} instead.`,
      )
  }
  for (const [former, present] of RENAMED) warn(former, 'a future version', present)
  warn('max-partition-memory-bytes', 'Apache Kafka 5.0', 'batch-size')
}

function checkReader(reader: string | undefined): void {
  if (
    reader !== undefined &&
    !/^(org\.apache\.)?kafka\.tools\.(ConsoleProducer\$)?LineMessageReader$/.test(reader)
  )
    throw new ToolError(reader, 'java.lang.ClassNotFoundException')
}

async function readerPropertiesOf(given: Given<Name>, topic: string): Promise<Map<string, string>> {
  const file = given.text('reader-config')
  return new Map([
    ...(file === undefined ? [] : await readProperties(file)),
    ['topic', topic],
    ...given.pairs('property'),
    ...given.pairs('reader-property'),
    ...(given.has('key-schema') ? [['parse.key', 'true'] as const] : []),
  ])
}

async function overridesOf(given: Given<Name>): Promise<Pairs> {
  const acks = given.text('request-required-acks')
  return [
    ...(await producerConfigOf(given)),
    ...given.pairs('producer-property'),
    ...given.pairs('command-property'),
    // As in Kafka, only the option sets the codec.
    ['compression.type', (given.text('compression-codec') ?? 'none') || 'gzip'],
    ...(acks === undefined ? [] : [['acks', acks] as const]),
    ...NUMBERS.filter(([name]) => given.has(name)).map(
      ([name, key]) => [key, String(given.integer(name))] as const,
    ),
  ]
}
