/** The word count of Kafka's quickstart. It has the topology of Java's WordCountDemo, so each can go on with the other's counts. */
import { ClientProperties, readClientProperties } from '../../client/api.ts'
import { KafkaStreams, long, StreamsBuilder, text, type Topology } from '../api.ts'

export function wordCount(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream('streams-plaintext-input')
    .flatMapValues(wordsOf)
    .groupBy((word) => word)
    .count()
    .toStream()
    .to('streams-wordcount-output', { key: text, value: long })
  return builder.build()
}

/** Java's `split` drops the empty words at the end of a line, and keeps one at its start. */
function wordsOf(line: string): string[] {
  const words = line.toLowerCase().split(/\W+/)
  return line === '' ? words : words.slice(0, words.findLastIndex(Boolean) + 1)
}

/** Runs until Ctrl+C. The settings in `file` replace the defaults. */
export async function main([file, ...ignored]: readonly string[]): Promise<void> {
  const properties = file === undefined ? new ClientProperties({}) : readClientProperties(file)
  if (ignored.length > 0)
    process.stdout.write(
      'Warning: Some command line arguments were ignored. This demo only accepts an optional configuration file.\n',
    )
  const streams = new KafkaStreams(wordCount(), {
    properties,
    'application.id': properties.text('application.id') ?? 'streams-wordcount',
    'bootstrap.servers': properties.text('bootstrap.servers') ?? 'localhost:9092',
    'statestore.cache.max.bytes': properties.integer('statestore.cache.max.bytes') ?? 0,
    'auto.offset.reset': properties.text('auto.offset.reset') ?? 'earliest',
    onWarning(message) {
      // The store has no name in Java's demo, so it must have none here.
      if (!message.includes('Give each store a name')) process.stderr.write(`${message}\n`)
    },
  })
  await streams.run()
}
