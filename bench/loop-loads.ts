/** The loads that may block the event loop of a broker for long, each with its preparation. */
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Peer } from '../broker/network/peer.ts'
import { CreateTopics } from '../common/protocol/apis/create-topics.ts'
import { DeleteTopics } from '../common/protocol/apis/delete-topics.ts'
import { DescribeConfigs } from '../common/protocol/apis/describe-configs.ts'
import { DescribeLogDirs } from '../common/protocol/apis/describe-log-dirs.ts'
import { DescribeTopicPartitions } from '../common/protocol/apis/describe-topic-partitions.ts'
import { Fetch } from '../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../common/protocol/apis/incremental-alter-configs.ts'
import { ListOffsets } from '../common/protocol/apis/list-offsets.ts'
import { Metadata } from '../common/protocol/apis/metadata.ts'
import { OffsetFetch } from '../common/protocol/apis/offset-fetch.ts'
import { Produce } from '../common/protocol/apis/produce.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../common/protocol/schema.ts'
import { encodeBatch } from '../common/protocol/record-codec.ts'
import { systemClock } from '../common/runtime/clock.ts'
import type { BrokerProcess } from '../tests/support/start-broker.ts'

const MIB = 2 ** 20
const TIMEOUT_MS = 120_000
const MAX_ATTEMPTS = 300
const RETRY_MS = 100
const TOPIC_RESOURCE = 2
const EARLIEST = -2

export class LoadClient {
  readonly #peer: Peer
  readonly broker: BrokerProcess
  /** Factor for the sizes. */
  readonly scale: number

  constructor(broker: BrokerProcess, scale: number) {
    this.broker = broker
    this.scale = scale
    this.#peer = new Peer({
      host: '127.0.0.1',
      port: broker.port,
      clientId: 'bench-loop',
      maxFrameBytes: 2 ** 30,
      clock: systemClock,
    })
  }

  ask<A extends AnyApi>(api: A, version: number, request: RequestToSend<A>): Promise<DecodedResponse<A>> {
    return this.#peer.request(api, version, request, TIMEOUT_MS)
  }

  async createTopics(
    names: readonly string[],
    numPartitions: number,
    configs: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const { topics } = await this.ask(CreateTopics, 7, {
      topics: names.map((name) => ({
        name,
        numPartitions,
        replicationFactor: 1,
        assignments: [],
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      })),
      timeoutMs: TIMEOUT_MS,
    })
    const failed = topics.find(({ errorCode }) => errorCode !== 0)
    if (failed !== undefined) throw new Error(`${failed.name}: ${failed.errorMessage}`)
  }

  /**
   * Sends one request with a batch for each partition, beginning with partition 0. Repeats it for the partitions
   * whose leader is not ready.
   */
  async produce(topic: string, batches: readonly Buffer[]): Promise<void> {
    let partitionData = batches.map((records, index) => ({ index, records }))
    for (let attempt = 0; partitionData.length > 0; attempt += 1) {
      const { responses } = await this.ask(Produce, 9, {
        acks: 1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: topic, partitionData }],
      })
      const failed = responses[0]!.partitionResponses.filter(({ errorCode }) => errorCode !== 0)
      const [first] = failed
      if (first !== undefined && attempt === MAX_ATTEMPTS) {
        throw new Error(`${topic}-${first.index}: ${first.errorMessage ?? first.errorCode}`)
      }
      const left = new Set(failed.map(({ index }) => index))
      partitionData = partitionData.filter(({ index }) => left.has(index))
      if (first !== undefined) await delay(RETRY_MS)
    }
  }

  /** Returns the number of bytes in the response to one request. */
  async fetch(topic: string, partitions: number, fetchOffset: number, maxBytes: number): Promise<number> {
    const { responses } = await this.ask(Fetch, 12, {
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes,
      topics: [
        {
          topic,
          partitions: sequence(partitions).map((partition) => ({
            partition,
            fetchOffset,
            partitionMaxBytes: MIB,
          })),
        },
      ],
    })
    const answered = responses.flatMap((response) => response.partitions)
    return answered.reduce((sum, { records }) => sum + (records?.length ?? 0), 0)
  }

  async close(): Promise<void> {
    await this.#peer.close()
  }
}

export interface Load {
  readonly name: string
  prepare?(client: LoadClient): Promise<void>
  run(client: LoadClient): Promise<void>
}

function sequence(count: number): number[] {
  return Array.from({ length: Math.max(1, Math.round(count)) }, (_, index) => index)
}

function names(prefix: string, count: number): string[] {
  return sequence(count).map((index) => `${prefix}-${index}`)
}

/** Bytes that no codec can compress. */
function noise(sizeBytes: number): Buffer {
  let state = 0x2545f491
  const bytes = Buffer.allocUnsafe(sizeBytes)
  for (let at = 0; at + 4 <= sizeBytes; at += 4) {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    bytes.writeInt32LE(state | 0, at)
  }
  return bytes
}

const MANY_PARTITIONS = 10_000
const NOISE = noise(MIB)

/** A batch of `count` records with `sizeBytes` each. */
function batchOf(count: number, sizeBytes: number): Buffer {
  const timestamp = Date.now()
  return encodeBatch(
    sequence(count).map((index) => {
      const at = (index * 7919) % (MIB - sizeBytes)
      return { timestamp, key: null, value: NOISE.subarray(at, at + sizeBytes) }
    }),
  )
}

/** Removes what the broker has written from the page cache. */
function forgetPages({ logDir }: BrokerProcess, topic: string): void {
  for (const directory of readdirSync(logDir).filter((name) => name.startsWith(`${topic}-`))) {
    for (const file of readdirSync(path.join(logDir, directory))) {
      const name = path.join(logDir, directory, file)
      execFileSync('dd', [`of=${name}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0', 'status=none'])
    }
  }
}

async function fill(client: LoadClient, topic: string, partitions: number, mebibytes: number): Promise<void> {
  const batch = batchOf(900, 1000)
  for (let written = 0; written < mebibytes; written += partitions) {
    await client.produce(
      topic,
      sequence(partitions).map(() => batch),
    )
  }
}

async function readThrough(client: LoadClient, topic: string, partitions: number): Promise<void> {
  for (let offset = 0; ; offset += 900) {
    if ((await client.fetch(topic, partitions, offset, 50 * MIB)) === 0) return
  }
}

/** The order matters, because later loads use the topics of earlier ones. */
export const LOADS: readonly Load[] = [
  { name: 'nothing, for 5 s', run: () => delay(5000) },
  {
    name: 'small batches of 12 partitions, produced and fetched',
    prepare: (client) => client.createTopics(['small'], 12),
    async run(client) {
      const batch = batchOf(16, 1000)
      const batches = sequence(12).map(() => batch)
      for (let round = 0; round < 1500 * client.scale; round += 1) {
        await client.produce('small', batches)
        await client.fetch('small', 12, round * 16, 50 * MIB)
      }
    },
  },
  {
    name: 'requests of 90 MB: 90 partitions, a batch of 1 MB each',
    prepare: (client) => client.createTopics(['wide'], 90),
    async run(client) {
      const batch = batchOf(1000, 1000)
      const batches = sequence(90).map(() => batch)
      for (let round = 0; round < 4; round += 1) await client.produce('wide', batches)
    },
  },
  {
    name: 'fetches of 50 MiB: 90 partitions, from the page cache',
    run: (client) => readThrough(client, 'wide', 90),
  },
  {
    name: 'a batch of 80 MB',
    prepare: (client) =>
      client.createTopics(['huge'], 1, { 'max.message.bytes': '90000000', 'segment.bytes': '1000000000' }),
    async run(client) {
      const batch = batchOf(80, 1_000_000)
      for (let round = 0; round < 2; round += 1) await client.produce('huge', [batch])
    },
  },
  { name: 'a batch of 80 MB, fetched', run: async (client) => void (await client.fetch('huge', 1, 0, MIB)) },
  {
    name: 'batches of 1 MB with 50,000 records, not compressed',
    async run(client) {
      const batch = batchOf(50_000, 10)
      for (let round = 0; round < 10; round += 1) await client.produce('small', [batch])
    },
  },
  ...(['gzip', 'snappy', 'lz4', 'zstd'] as const).map((codec): Load => ({
    name: `batches of 1 MB, recompressed with ${codec}`,
    prepare: (client) => client.createTopics([`to-${codec}`], 1, { 'compression.type': codec }),
    async run(client) {
      const batch = batchOf(1000, 1000)
      for (let round = 0; round < 10; round += 1) await client.produce(`to-${codec}`, [batch])
    },
  })),
  {
    name: 'reads of what is not in the page cache',
    async prepare(client) {
      await client.createTopics(['cold'], 4, { 'segment.bytes': '20000000' })
      await fill(client, 'cold', 4, 400 * client.scale)
      forgetPages(client.broker, 'cold')
    },
    run: (client) => readThrough(client, 'cold', 4),
  },
  {
    name: 'offsets looked up in what is not in the page cache',
    async prepare(client) {
      forgetPages(client.broker, 'cold')
    },
    async run(client) {
      for (const timestamp of [EARLIEST, Date.now() - 20_000, Date.now() - 10_000, Date.now() - 5000]) {
        const partitions = sequence(4).map((partitionIndex) => ({ partitionIndex, timestamp }))
        await client.ask(ListOffsets, 7, {
          replicaId: -1,
          isolationLevel: 0,
          topics: [{ name: 'cold', partitions }],
        })
      }
    },
  },
  {
    name: '1,000 topics created in one request',
    run: (client) => client.createTopics(names('many', 1000 * client.scale), 1),
  },
  {
    name: 'settings of 100 topics changed, one by one',
    async run(client) {
      for (const resourceName of names('many', 100)) {
        const configs = [{ name: 'retention.ms', configOperation: 0, value: '1000000' }]
        await client.ask(IncrementalAlterConfigs, 1, {
          resources: [{ resourceType: TOPIC_RESOURCE, resourceName, configs }],
          validateOnly: false,
        })
      }
    },
  },
  {
    name: `a topic of ${MANY_PARTITIONS.toLocaleString('en')} partitions created`,
    run: (client) => client.createTopics(['big'], MANY_PARTITIONS * client.scale),
  },
  {
    name: 'all topics described (Metadata)',
    async run(client) {
      for (let round = 0; round < 5; round += 1) {
        await client.ask(Metadata, 12, { topics: null, includeTopicAuthorizedOperations: false })
      }
    },
  },
  {
    name: 'all topics described (DescribeTopicPartitions)',
    run: async (client) =>
      void (await client.ask(DescribeTopicPartitions, 0, { topics: [], responsePartitionLimit: 100_000 })),
  },
  {
    name: 'settings of 1,000 topics described',
    run: async (client) =>
      void (await client.ask(DescribeConfigs, 4, {
        resources: names('many', 1000 * client.scale).map((resourceName) => ({
          resourceType: TOPIC_RESOURCE,
          resourceName,
          configurationKeys: null,
        })),
        includeSynonyms: true,
        includeDocumentation: true,
      })),
  },
  {
    name: 'log directories described',
    run: async (client) => void (await client.ask(DescribeLogDirs, 4, { topics: null })),
  },
  {
    name: 'all partitions of the big topic fetched',
    async run(client) {
      for (let round = 0; round < 5; round += 1) {
        await client.fetch('big', MANY_PARTITIONS * client.scale, 0, 50 * MIB)
      }
    },
  },
  {
    name: 'a batch for each partition of the big topic',
    run: (client) => {
      const batch = batchOf(1, 100)
      return client.produce(
        'big',
        sequence(MANY_PARTITIONS * client.scale).map(() => batch),
      )
    },
  },
  {
    name: 'nothing with all these partitions, for 10 s',
    run: () => delay(10_000),
  },
  {
    name: 'the big topic deleted',
    async run(client) {
      await client.ask(DeleteTopics, 5, { topicNames: ['big'], timeoutMs: TIMEOUT_MS })
      await delay(8000)
    },
  },
  {
    name: 'a message of as many elements as are allowed: Metadata',
    async run(client) {
      const topics = sequence(990_000).map(() => ({ name: 'x' }))
      await client
        .ask(Metadata, 9, { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: false })
        .catch(() => {})
    },
  },
  {
    name: 'a message of as many elements as are allowed: OffsetFetch',
    async run(client) {
      const partitionIndexes = sequence(990_000)
      await client
        .ask(OffsetFetch, 5, { groupId: 'g', topics: [{ name: 'x', partitionIndexes }] })
        .catch(() => {})
    },
  },
]
