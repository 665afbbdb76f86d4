/** An application for other platforms. It writes a word with each codec, counts the words with Streams, and prints the counts. */
import path from 'node:path'
import process from 'node:process'

import { Cluster, Consumer, createTopics, Producer } from 'brokerkit/client'
import { KafkaStreams, StreamsBuilder } from 'brokerkit/streams'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
const [bootstrap, folder] = process.argv.slice(2) as [string, string]

const cluster = new Cluster({ bootstrap: [bootstrap] })
await createTopics(cluster, [{ name: 'words' }, { name: 'counts' }])
for (const compression of CODECS) {
  const producer = new Producer(cluster, { compression })
  await producer.send({ topic: 'words', key: compression, value: compression.repeat(1_000) })
  await producer.close()
}

const builder = new StreamsBuilder()
builder.stream('words').groupByKey().count('counts').toStream().mapValues(String).to('counts')
const streams = new KafkaStreams(builder.build(), {
  'application.id': 'word-count',
  'bootstrap.servers': bootstrap,
  'state.dir': path.join(folder, 'state'),
})
await streams.start()

const consumer = new Consumer(cluster, { groupId: 'reader', autoCommit: true })
consumer.subscribe(['counts'])
const counts: string[] = []
for await (const { key, value } of consumer)
  if (counts.push(`${String(key)}=${String(value)}`) === CODECS.length) break
await Promise.all([consumer.close({ commit: true }), streams.close()])
cluster.close()
console.log(counts.toSorted().join())
