/** Measures compressed batches: with our check of their records, without it, and on Apache Kafka's server. */
import { randomBytes, randomInt } from 'node:crypto'
import { Produce } from '../common/protocol/apis/produce.ts'
import { type Codec, CODECS } from '../common/protocol/compression.ts'
import { errorName } from '../common/protocol/errors.ts'
import { encodeBatch } from '../common/protocol/record-codec.ts'
import { underLoad } from './cases.ts'
import type { ClientResult } from './clients.ts'
import { type Contender, startContender } from './contenders.ts'
import { decode, frame, LoadConnection } from './load-connection.ts'
import { markdownTable } from './markdown.ts'
import { median } from './measures.ts'
import type { ClusterPart, PartOptions, PartResults } from './parts.ts'
import { withTopics } from './topics.ts'

const ROUNDS = 3
const MB = 1_000_000
const CONNECTIONS = 4
const JSON_BYTES = 200

export const COMPRESSION: ClusterPart = {
  name: 'compression',
  doc: 'producers of compressed batches, with and without the check of their records',
  run,
}

interface Load {
  readonly name: string
  readonly bytes: number
  send(address: string, topic: string, bytes: number): Promise<ClientResult>
}

type Sample = ClientResult & { readonly cpu: number }
const SIDES = ['checked', 'unchecked', 'kafka'] as const
type Samples = Record<(typeof SIDES)[number], Sample[]>

function order(): Buffer {
  const lines = [1, 2, 3].map(() => ({
    article: randomInt(10_000),
    count: randomInt(9),
    cents: randomInt(9999),
  }))
  return Buffer.from(
    JSON.stringify({ id: randomBytes(8).toString('hex'), state: 'paid', lines }).padEnd(JSON_BYTES),
  )
}

function jsonLoad(codec: Codec, batchBytes: number): Load {
  const record = () => ({ timestamp: Date.now(), key: null, value: order() })
  const records = encodeBatch(Array.from({ length: batchBytes / JSON_BYTES }, record), { codec })
  return {
    name: `batches of ${batchBytes / 1000} KB, ${codec}`,
    bytes: 80 * MB,
    async send(address, name, bytes) {
      const topicData = [{ name, partitionData: [{ index: 0, records }] }]
      const request = frame(Produce, 9, { acks: -1, timeoutMs: 30_000, topicData })
      const connections = await LoadConnection.openMany(address, CONNECTIONS)
      const startedMs = performance.now()
      let left = bytes / batchBytes
      const work = async (connection: LoadConnection): Promise<void> => {
        while (left-- > 0) {
          const { errorCode } = decode(request, await connection.exchange(request)).responses[0]!
            .partitionResponses[0]!
          if (errorCode !== 0) throw new Error(`the server answered ${errorName(errorCode)}`)
        }
        connection.close()
      }
      await Promise.all(connections.map(work))
      return { bytesPerSecond: (1000 * bytes) / (performance.now() - startedMs) }
    },
  }
}

async function run({
  tools,
  against,
  only,
  quick,
  trials = ROUNDS,
  report,
}: PartOptions): Promise<PartResults> {
  const loads = [16_000, 800_000]
    .flatMap((size) => CODECS.slice(1).map((codec) => jsonLoad(codec, size)))
    .filter(({ name }) => name.includes(only))
  const servers: Contender[] = []
  const values: Record<string, Samples> = {}
  try {
    for (const name of ['ours', 'kafka'] as const)
      servers.push(await startContender(name, tools, { against }))
    for (let round = 0; round <= trials; round += 1) {
      for (const load of loads) {
        const samples = (values[load.name] ??= { checked: [], unchecked: [], kafka: [] })
        for (const side of round % 2 === 0 ? SIDES : SIDES.toReversed()) {
          if (round === 0 && side === 'unchecked') continue
          const configs = side === 'unchecked' ? { 'compression.check.enable': 'false' } : {}
          const sample = await measure(
            servers[side === 'kafka' ? 1 : 0]!,
            load,
            (load.bytes * (round === 0 && side === 'kafka' ? 2 : 1)) / (quick ? 4 : 1),
            configs,
          )
          report(`${load.name}, round ${round}, ${side}: ${sample.cpu.toFixed(2)} CPU-s/GB`)
          if (round > 0) samples[side].push(sample)
        }
      }
    }
  } finally {
    for (const server of servers) await server.stop()
  }
  return { text: describe(values, trials), values }
}

function measure(
  server: Contender,
  load: Load,
  bytes: number,
  configs: Record<string, string>,
): Promise<Sample> {
  const topic = `compressed-${randomBytes(4).toString('hex')}`
  return withTopics(server.address, async (client) => {
    await client.createTopic(topic, { replicationFactor: 1, configs })
    await client.waitUntilServed(topic)
    const sample = await underLoad(server, bytes, () => load.send(server.address, topic, bytes))
    await client.deleteTopic(topic)
    return sample
  })
}

const MEASURES: readonly (readonly [string, number, (sample: Sample) => number])[] = [
  ['CPU, CPU-s/GB', 1, ({ cpu }) => cpu],
  ['produced, MB/s', 1, ({ bytesPerSecond }) => bytesPerSecond / MB],
]

function spread(values: readonly number[], digits: number): string {
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)]
  return `${middle.toFixed(digits)} (${least.toFixed(digits)} to ${most.toFixed(digits)})`
}

function describe(values: Record<string, Samples>, rounds: number): string {
  const rows = MEASURES.flatMap(([title, digits, valueOf]) =>
    Object.entries(values).flatMap(([name, samples]) => {
      const [ours = [], unchecked = [], kafka = []] = SIDES.map((side) => samples[side].map(valueOf))
      const ratios = [kafka, unchecked].map((other) => ours.map((value, round) => value / other[round]!))
      return [
        [name, title, spread(ours, digits), spread(kafka, digits), ...ratios.map((each) => spread(each, 2))],
      ]
    }),
  )
  return `${markdownTable([['case', 'measure', 'ours', 'Apache Kafka', 'ratio', 'check on / off'], ...rows])}

- Both servers decompress each batch and check its records. The last column compares our broker with itself, on a topic with \`compression.check.enable=false\`.
- Both servers stay up, and take turns. A cell has the median and the range of ${rounds} rounds, after one for warming up. Ratios are taken within each round.
- A sample has 80 MB, and Apache Kafka warms up with twice that. Its JVM may still compile in so short a run, which favours brokerkit.
- A topic has one partition, and producers use acks=all.
- ${CONNECTIONS} connections repeat a ready-made batch of JSON orders of ${JSON_BYTES} B. Sizes are before compression.`
}
