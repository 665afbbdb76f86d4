/**
 * A log directory that Apache Kafka's server and our storage use in turn. Its topics cover each codec,
 * transactions and compaction. Each topic has one partition with many small segments.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import path from 'node:path'

import { Kafka, logLevel, type Producer } from 'kafkajs'

import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { type Codec, CODECS } from '../../common/protocol/compression.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import type { LogManager } from '../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import { runKafkaTool } from './kafka-tools-runner.ts'
import { KAFKA_CLUSTER_ID, type KafkaServer, startKafkaServer } from './kafka-server.ts'
import { openLogs } from './log-scene.ts'
import { contentsAt, contentsOf, openTransactions, type PartitionContents } from './partition-contents.ts'
import { joinGroupAt, type JoinedGroup } from './taken-over-group.ts'
import { TestClient } from './test-client.ts'
import { marker } from './transactions.ts'
import { waitUntil } from './wait-until.ts'

export const COMPACTED = 'compacted'
export const TRANSACTIONS = 'transactions'
/** A few batches fill the indexes of a segment, so that the next segment begins. */
const SMALL_SEGMENTS = { 'segment.index.bytes': '60', 'index.interval.bytes': '1' }
const TOPICS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  ...Object.fromEntries(CODECS.map((codec) => [`in-${codec}`, compressed(codec)])),
  [TRANSACTIONS]: SMALL_SEGMENTS,
  [COMPACTED]: { 'segment.ms': '5000', 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' },
}
export const KAFKA_RACK = 'rack-1'
const KAFKA_SETTINGS = {
  'broker.rack': KAFKA_RACK,
  'log.cleaner.backoff.ms': '100',
  'log.segment.delete.delay.ms': '100',
  // How long a killed broker has to wait before it may return.
  'broker.session.timeout.ms': '1000',
  'broker.heartbeat.interval.ms': '200',
}
const BATCHES = 20
const RECORDS_PER_BATCH = 3
const START_TIMEOUT_MS = 120_000

export type Contents = Readonly<Record<string, PartitionContents>>

function compressed(codec: Codec): Readonly<Record<string, string>> {
  return { ...SMALL_SEGMENTS, 'compression.type': codec === 'none' ? 'uncompressed' : codec }
}

interface BatchOptions {
  readonly codec?: Codec
  readonly producerId?: number
  readonly baseSequence?: number
  readonly isTransactional?: boolean
}

export class SharedDirectory {
  readonly topics = Object.keys(TOPICS)
  readonly #tools: KafkaTools
  readonly #folder: string
  #port: number | undefined
  #server: KafkaServer | undefined
  #client: TestClient | undefined
  #manager: LogManager | undefined
  #timestamp = Date.now() - 3_600_000

  constructor(tools: KafkaTools, folder: string) {
    this.#tools = tools
    this.#folder = folder
    mkdirSync(folder, { recursive: true })
  }

  get logDir(): string {
    return path.join(this.#folder, 'logs')
  }

  partitionDir(topic: string): string {
    return path.join(this.logDir, `${topic}-0`)
  }

  // Apache Kafka

  async startKafka(): Promise<void> {
    this.#server = await startKafkaServer(this.#tools, {
      folder: this.#folder,
      ...(this.#port === undefined ? {} : { port: this.#port }),
      jvm: ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'],
      overrides: KAFKA_SETTINGS,
    })
    this.#port = this.#server.port
    this.#client = await TestClient.connect(this.#server.address)
  }

  /** Ends the server, if it runs. */
  async endKafka(how: 'stop' | 'kill'): Promise<void> {
    const server = this.#server
    this.#server = undefined
    this.#client?.close()
    await server?.[how]()
  }

  /** Adds a member that stays in a group of the consumer protocol. */
  joinGroupInKafka(): Promise<JoinedGroup> {
    return joinGroupAt(this.#client!, [TRANSACTIONS, COMPACTED])
  }

  async createTopics(): Promise<void> {
    for (const [name, configs] of Object.entries(TOPICS)) {
      const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value }))
      const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: entries }
      const { topics } = await this.#client!.request(CreateTopics, 5, { topics: [topic], timeoutMs: 10_000 })
      if (topics[0]!.errorCode !== 0) throw new Error(`${name}: ${topics[0]!.errorMessage}`)
    }
  }

  /** Writes batches of an idempotent producer to every topic. Kafka compresses them as the topic asks. */
  async writeByKafka(round: string): Promise<void> {
    for (const topic of this.topics) {
      const request = { transactionalId: null, transactionTimeoutMs: 60_000 }
      const { producerId } = await this.#client!.request(InitProducerId, 3, request)
      for (let index = 0; index < BATCHES; index++) {
        const baseSequence = index * RECORDS_PER_BATCH
        await this.#produce(topic, this.#batch(`${round}-${index}`, { producerId, baseSequence }))
      }
    }
  }

  async #produce(topic: string, records: Buffer): Promise<void> {
    const { errorCode } = await this.produceToKafka(topic, records)
    if (errorCode !== 0) throw new Error(`${topic}: produce answered with error ${errorCode}`)
  }

  /** Sends one batch to Kafka, and resolves to the answer. */
  async produceToKafka(topic: string, records: Buffer): Promise<{ errorCode: number; baseOffset: number }> {
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
    const { responses } = await this.#client!.request(Produce, 9, { acks: -1, timeoutMs: 10_000, topicData })
    return responses[0]!.partitionResponses[0]!
  }

  /** Runs transactions with kafkajs: committed, aborted, and one that stays open. */
  async runTransactionsInKafka(): Promise<void> {
    const kafka = new Kafka({ brokers: [this.#server!.address], logLevel: logLevel.NOTHING })
    const producers = ['ended', 'open'].map((transactionalId) =>
      kafka.producer({
        transactionalId,
        idempotent: true,
        maxInFlightRequests: 1,
        transactionTimeout: 600_000,
      }),
    )
    const [ended, open] = producers as [Producer, Producer]
    for (const producer of producers) await producer.connect()
    for (const outcome of ['commit', 'abort', 'commit', 'abort'] as const) {
      const transaction = await ended.transaction()
      for (const index of [1, 2, 3]) {
        const messages = [{ partition: 0, key: outcome, value: `${outcome} ${index}` }]
        await transaction.send({ topic: TRANSACTIONS, messages })
        await this.#produce(TRANSACTIONS, this.#batch(`between-${outcome}-${index}`))
      }
      await transaction[outcome]()
    }
    const left = await open.transaction()
    await left.send({ topic: TRANSACTIONS, messages: [{ partition: 0, key: 'open', value: 'open' }] })
    await this.#produce(TRANSACTIONS, this.#batch('after'))
    for (const producer of producers) await producer.disconnect()
    await this.#runRaisedEpochsInKafka()
  }

  /** Runs transactions with the Java client. Each marker raises the producer epoch (KIP-890). */
  async #runRaisedEpochsInKafka(): Promise<void> {
    const producer = ['--bootstrap-server', this.#server!.address, '--transactional-id', 'raised']
    const load = ['--num-records', '40', '--record-size', '50', '--throughput', '200']
    const args = ['--topic', TRANSACTIONS, ...producer, ...load, '--transaction-duration-ms', '50']
    await runKafkaTool(this.#tools, 'kafka-producer-perf-test', args)
    await waitUntil(
      async () => (await openTransactions(this.#client!, TRANSACTIONS)) === 1,
      'Kafka has written the last marker',
    )
  }

  /** Resolves when Kafka has compacted all but the last segment. */
  async compactedByKafka(): Promise<void> {
    const isDone = (): boolean => {
      const names = readdirSync(this.partitionDir(COMPACTED)).filter((name) => name.endsWith('.log'))
      const lastBase = Number.parseInt(names.sort().at(-1)!, 10)
      const checkpoint = readFileSync(path.join(this.logDir, 'cleaner-offset-checkpoint'), 'utf8')
      return checkpoint.includes(`${COMPACTED} 0 ${lastBase}\n`)
    }
    await waitUntil(() => isDone(), 'Kafka has compacted the log', START_TIMEOUT_MS)
  }

  /** `expected`: the log end offsets to wait for. Kafka knows them only some time after its start. */
  async asKafkaSays(expected: Contents = {}): Promise<Contents> {
    const contents: Record<string, PartitionContents> = {}
    for (const topic of this.topics) {
      const isThere = async (): Promise<boolean> => {
        const found = await contentsAt(this.#client!, topic).catch(() => undefined)
        if (found === undefined || found.logEndOffset < (expected[topic]?.logEndOffset ?? 0)) return false
        contents[topic] = found
        return true
      }
      await waitUntil(isThere, `Kafka serves ${topic}`, START_TIMEOUT_MS)
    }
    return contents
  }

  // Our storage

  async open(): Promise<void> {
    const overridesOf = (topic: string): Map<string, string> => new Map(Object.entries(TOPICS[topic] ?? {}))
    this.#manager = await openLogs(this.logDir, undefined, { clusterId: KAFKA_CLUSTER_ID, overridesOf })
  }

  log(topic: string, partition = 0): PartitionLog {
    return this.#manager!.get(topic, partition)!
  }

  asWeSay(): Contents {
    return Object.fromEntries(this.topics.map((topic) => [topic, contentsOf(this.log(topic))]))
  }

  /**
   * Writes batches of an idempotent producer to every topic, in every codec, and transactions that commit and
   * abort.
   */
  async writeByUs(round: string, producerId: number): Promise<void> {
    for (const topic of this.topics) {
      const log = this.log(topic)
      for (let index = 0; index < BATCHES; index++) {
        const codec = CODECS[index % CODECS.length]!
        const options = { codec, producerId, baseSequence: index * RECORDS_PER_BATCH }
        await log.appendAsLeader(this.#batch(`${round}-${index}`, options), log.latestEpoch)
      }
    }
    const log = this.log(TRANSACTIONS)
    for (const [index, outcome] of (['commit', 'abort', 'abort', 'commit'] as const).entries()) {
      await this.#runTransaction(log, producerId + 1 + index, outcome)
    }
  }

  async #runTransaction(log: PartitionLog, producerId: number, outcome: 'commit' | 'abort'): Promise<void> {
    for (const baseSequence of [0, RECORDS_PER_BATCH]) {
      const records = this.#batch(`${outcome}-${producerId}`, {
        producerId,
        baseSequence,
        isTransactional: true,
      })
      await log.appendAsLeader(records, log.latestEpoch)
      await log.appendAsLeader(this.#batch('between'), log.latestEpoch)
    }
    const end = marker(outcome, { producerId, timestamp: this.#timestamp })
    await log.appendAsLeader(end, log.latestEpoch, { origin: 'coordinator' })
  }

  /** The first key occurs in every batch. */
  #batch(name: string, options: BatchOptions = {}): Buffer {
    this.#timestamp += 1000
    const records = ['same', name, `${name}-2`].map((key, index) => ({
      timestamp: this.#timestamp + index,
      key: Buffer.from(key),
      value: Buffer.from(`value of ${name} ${'x'.repeat(100)}`),
    }))
    return encodeBatch(records, {
      ...options,
      ...(options.producerId === undefined ? {} : { producerEpoch: 0 }),
    })
  }

  async close(): Promise<void> {
    await this.#manager?.close()
    this.#manager = undefined
  }

  /** Ends our use of the directory as a crash would. The files stay as they are now. */
  async crash(): Promise<void> {
    const copy = path.join(this.#folder, 'copy')
    cpSync(this.logDir, copy, { recursive: true })
    await this.close()
    rmSync(this.logDir, { recursive: true })
    renameSync(copy, this.logDir)
  }
}
