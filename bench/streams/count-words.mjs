/**
 * Our side of the benchmark, with the built library: `node count-words.mjs INPUT OUTPUT KEY=VALUE…`. CountWords.java is the other side.
 * This file is JavaScript, because Node's loader of TypeScript would add to the memory and to the time of the start.
 */
import { KafkaStreams, long, StreamsBuilder, text } from 'brokerkit/streams'

const [input, output, ...settings] = process.argv.slice(2)

const builder = new StreamsBuilder()
builder
  .stream(input)
  .flatMapValues((line) => line.split(' '))
  .groupBy((word) => word)
  .count('counts')
  .toStream()
  .to(output, { key: text, value: long })

await new KafkaStreams(builder.build(), {
  ...Object.fromEntries(settings.map((pair) => pair.split(/=(.*)/))),
  onRestore({ restored, total, elapsedMs }) {
    if (restored === total) console.log(`restored in ${elapsedMs}`)
  },
}).run()
