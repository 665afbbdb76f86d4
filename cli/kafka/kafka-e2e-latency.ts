/** kafka-e2e-latency: measures the time from a producer to a consumer, with one record under way at a time. */
import { isDeepStrictEqual } from 'node:util'

import { createTopics } from '../../client/admin/topic-changes.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { ConsumedRecord } from '../../client/consumer/partition-reader.ts'
import type { Consumer } from '../../client/consumer/consumer.ts'
import { Producer } from '../../client/producer/producer.ts'
import { producerOptionsOf } from '../../client/producer/options.ts'
import { clientProperties, connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { openConsumer } from '../consume.ts'
import { messageOf, ToolError, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { defineTool } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  topic: {
    value: 'TOPIC',
    help: 'The topic for the test. Nobody else may write to it. It is created if it does not exist.',
  },
  'num-records': { value: 'COUNT', help: 'The number of records to send.' },
  'producer-acks': { value: '1|all', choices: ['1', 'all'], help: 'Sets acks.' },
  'record-size': { value: 'BYTES', help: 'The size of each value.' },
  'record-key-size': { value: 'BYTES', help: 'The size of each key. Default: no key.' },
  'num-headers': { value: 'COUNT', help: 'The number of headers of each record. Default: 0.' },
  'record-header-key-size': { value: 'BYTES', help: 'The size of the key of each header. Default: 0.' },
  'record-header-size': {
    value: 'BYTES',
    help: 'The size of the value of each header, or -1 for null. Default: 0.',
  },
  ...OUTPUT_OPTION,
} as const satisfies OptionTable
type Name = keyof typeof OPTIONS
type Content = Pick<ConsumedRecord, 'topic' | 'key' | 'value' | 'headers'>

/** What the words of a command line without names stand for. */
const POSITIONS = [
  'bootstrap-server',
  'topic',
  'num-records',
  'producer-acks',
  'record-size',
  'command-config',
] as const
const POLL_TIMEOUT_MS = 60_000
const REPORT_EVERY = 1000
/** More would not fit into the memory, or into a request. */
const MAX_AMOUNT = 100_000_000

export const tool = defineTool({
  summary: 'Sends one record at a time, and prints how long each took to reach a consumer.',
  examples: {
    '--bootstrap-server localhost:9092 --topic latency --num-records 10000 --producer-acks all --record-size 100':
      'Measure with 10,000 records of 100 bytes',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const isJson = wantsJson(given)
    const say = (line: string): void => (isJson ? terminal.err(line) : terminal.out(line))
    if (!given.has('topic') && given.words.length > 0) namePositions(given, say)
    const { acks, count, content } = planOf(given)
    const overrides = Object.entries({
      acks,
      'linger.ms': '0',
      'auto.offset.reset': 'latest',
      'enable.auto.commit': 'false',
    })
    const properties = await clientProperties(given, terminal, { overrides })
    const cluster = await connect(given, terminal, properties)
    const consumer = openConsumer(cluster, terminal, properties)
    const producer = new Producer(cluster, producerOptionsOf(properties))
    terminal.atEnd(() => producer.close())
    await readFromEnd(cluster, consumer, content.topic, say)

    const latenciesMs = new Float64Array(count)
    for (let index = 0; index < count; index += 1) {
      latenciesMs[index] = await roundTrip(producer, consumer, content)
      if (index % REPORT_EVERY === 0) say(`${index}\t${Number(latenciesMs[index]!.toFixed(6))}`)
    }
    latenciesMs.sort()
    const averageMs = latenciesMs.reduce((sum, one) => sum + one) / count
    const [p50Ms = 0, p99Ms = 0, p999Ms = 0] = [0.5, 0.99, 0.999].map(
      (share) => latenciesMs[Math.floor(count * share)],
    )
    if (isJson) return terminal.json({ records: count, averageMs, p50Ms, p99Ms, p999Ms })
    say(`Avg latency: ${averageMs.toFixed(4)} ms`)
    say(
      `Percentiles: 50th = ${Math.floor(p50Ms)}, 99th = ${Math.floor(p99Ms)}, 99.9th = ${Math.floor(p999Ms)}`,
    )
  },
  report(error, terminal) {
    terminal.err(messageOf(error))
  },
})

function namePositions({ words, inOrder }: Given<Name>, say: (line: string) => void): void {
  if (words.length !== 5 && words.length !== 6)
    throw new UsageError(
      `Invalid number of arguments. Expected 5 or 6 positional arguments, but got ${words.length}. Usage: bootstrap-server topic num-records producer-acks record-size [optional] command-config`,
    )
  say(
    `WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named arguments instead: --${POSITIONS.join(', --')}`,
  )
  for (const [index, word] of words.entries()) if (word.trim() !== '') inOrder.push([POSITIONS[index]!, word])
}

function planOf(given: Given<Name>): { acks: string; count: number; content: Content } {
  const [topic = '', , acks = ''] = POSITIONS.slice(1, 5).map((name) => given.required(name))
  if (acks !== '1' && acks !== 'all')
    throw new UsageError(
      "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or 'all'.",
    )
  const amount = (name: Name, min = 0, rule = 'a non-negative integer'): number => {
    const value = given.integer(name) ?? 0
    if (value < min) throw new UsageError(`Value for --${name} must be ${rule}.`)
    if (value > MAX_AMOUNT) throw new UsageError(`Value for --${name} must be at most ${MAX_AMOUNT}.`)
    return value
  }
  const letters = (size: number): Buffer | null => (size < 0 ? null : Buffer.alloc(size, 'X'))
  const header = {
    key: 'X'.repeat(amount('record-header-key-size')),
    value: letters(amount('record-header-size', -1, 'a non-negative integer or -1 for null header value')),
  }
  const content = {
    topic,
    key: letters(amount('record-key-size') || -1),
    value: letters(amount('record-size')),
    headers: Array.from({ length: amount('num-headers') }, () => header),
  }
  return { acks, count: amount('num-records', 1, 'a positive integer'), content }
}

async function readFromEnd(
  cluster: Cluster,
  consumer: Consumer,
  topic: string,
  say: (line: string) => void,
): Promise<void> {
  let count = (await cluster.metadata([topic])).topics[0]!.partitions.length
  if (count === 0) {
    say(`Topic "${topic}" does not exist. Will create topic with 1 partition(s) and replication factor = 1`)
    const [created] = await createTopics(cluster, [
      { name: topic, partitions: (count = 1), replicationFactor: 1 },
    ])
    if (created!.error !== undefined) throw created!.error
  }
  consumer.assign(Array.from({ length: count }, (_, partition) => ({ topic, partition, offset: 'latest' })))
  await Promise.all(consumer.assignment().map((partition) => consumer.position(partition)))
}

/** Returns the milliseconds until the record is acknowledged and read. */
async function roundTrip(producer: Producer, consumer: Consumer, sent: Content): Promise<number> {
  const startedMs = performance.now()
  await producer.send(sent)
  const records = await consumer.poll({ timeoutMs: POLL_TIMEOUT_MS })
  const latencyMs = performance.now() - startedMs
  if (records.length === 0)
    throw new ToolError(`poll() timed out before finding a result (timeout:[${POLL_TIMEOUT_MS}ms])`)
  const { topic, key, value, headers } = records[0]!
  if (records.length > 1 || !isDeepStrictEqual({ topic, key, value, headers }, sent))
    throw new ToolError(
      `Topic ${topic} has records that this test has not sent. Use a topic that nobody else writes to.`,
    )
  return latencyMs
}
