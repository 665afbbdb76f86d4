/** Our side of the benchmark, with the built library: `node count-words.ts INPUT OUTPUT KEY=VALUE…`. CountWords.java is the other side. */
import { KafkaStreams, long, StreamsBuilder, type StreamsConfig, text } from 'brokerkit/streams'

const [input, output, ...settings] = process.argv.slice(2)

const builder = new StreamsBuilder()
builder
  .stream(input!)
  .flatMapValues((line) => line.split(' '))
  .groupBy((word) => word)
  .count('counts')
  .toStream()
  .to(output!, { key: text, value: long })

await new KafkaStreams(builder.build(), {
  ...(Object.fromEntries(settings.map((pair) => pair.split(/=(.*)/))) as StreamsConfig),
  onRestore({ restored, total, elapsedMs }) {
    if (restored === total) console.log(`restored in ${elapsedMs}`)
  },
}).run()
