/** Whole brokers with a bucket in memory, and the tiered topic `t`. */
import { readdirSync } from 'node:fs'

import { type Manifest, readManifest } from '../../../../broker/bucket/manifest.ts'
import { offsetOfFile } from '../../../../broker/storage/file-names.ts'
import { DeleteRecords } from '../../../../common/protocol/apis/delete-records.ts'
import { Fetch } from '../../../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../../../common/protocol/apis/incremental-alter-configs.ts'
import { ListOffsets } from '../../../../common/protocol/apis/list-offsets.ts'
import { Metadata } from '../../../../common/protocol/apis/metadata.ts'
import { Produce } from '../../../../common/protocol/apis/produce.ts'
import { errorName } from '../../../../common/protocol/errors.ts'
import { splitBatches } from '../../../../common/protocol/record-batch.ts'
import { committedIn } from '../../../support/committed-reader.ts'
import { askedPartition, type FetchRequest, fetchRequest } from '../../../support/fetch-request.ts'
import { InProcessCluster } from '../../../support/in-process-cluster.ts'
import { MemoryBucket } from '../../../support/memory-bucket.ts'
import { batchOfTexts } from '../../../support/records.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WireClient } from '../../../support/wire-client.ts'

type Settings = Record<string, string>

export const [EARLIEST, LARGEST, EARLIEST_LOCAL, LATEST_TIERED, PENDING] = [-2, -3, -4, -5, -6]
export const TIERED = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'retention.ms': '-1' }
export const folderFor = tempFolder()

const SETTINGS = {
  'min.insync.replicas': '1',
  'bucket.url': 's3://bucket/prod',
  'bucket.backup.interval.ms': '100',
  'bucket.grace.ms': '0',
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '10',
  'remote.fetch.max.wait.ms': '20000',
  'replica.fetch.wait.max.ms': '20',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}

interface Setup {
  readonly brokers?: number[]
  readonly replicas?: number[]
  readonly topic?: Settings
  readonly broker?: Settings
}

/** These tests mostly wait for timers, so they run side by side. */
export function tieredTest(name: string, setup: Setup, body: (scene: Scene) => Promise<void>): void {
  const run = async (): Promise<void> => {
    const { replicas = [1], brokers = replicas } = setup
    const cluster = new InProcessCluster(folderFor('cluster'), { ...SETTINGS, ...setup.broker })
    const bucket = new MemoryBucket()
    cluster.bucket = { store: bucket }
    await cluster.start(...brokers)
    const client = new WireClient(brokers.map((id) => cluster.address(id)))
    try {
      await client.createTopic('t', { assignment: [replicas], configs: { ...TIERED, ...setup.topic } })
      await client.waitUntilServed('t')
      await body(new Scene(cluster, client, bucket))
    } finally {
      await client.close()
      await cluster.stop()
    }
  }
  test.concurrent(name, run, 60_000)
}

export class Scene {
  readonly cluster: InProcessCluster
  readonly client: WireClient
  readonly bucket: MemoryBucket

  constructor(cluster: InProcessCluster, client: WireClient, bucket: MemoryBucket) {
    this.cluster = cluster
    this.client = client
    this.bucket = bucket
  }

  async #leader(): Promise<string> {
    let address = ''
    const serves = async (): Promise<boolean> => {
      address = await this.client.leaderAddress('t', 0)
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
      const response = await this.client.send(address, ListOffsets, 7, { replicaId: -1, topics })
      return response.topics[0]!.partitions[0]!.errorCode === 0
    }
    await waitUntil(() => serves().catch(() => false), 't has a leader')
    return address
  }

  /** Writes one batch, and resolves to its offset. */
  async write(...batch: Parameters<typeof batchOfTexts>): Promise<number> {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOfTexts(...batch) }] }]
    const { responses } = await this.client.send(await this.#leader(), Produce, 9, {
      acks: -1,
      timeoutMs: 20_000,
      topicData,
    })
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
    if (errorCode !== 0) throw new Error(errorName(errorCode))
    return baseOffset
  }

  /** Writes one batch, and waits until it has left the leader's disk. */
  async tier(...batch: Parameters<typeof batchOfTexts>): Promise<void> {
    await this.reaches(EARLIEST_LOCAL, (await this.write(...batch)) + batch[0].length)
  }

  async list(timestamp: number, timeoutMs = 20_000) {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }]
    const response = await this.client.send(await this.#leader(), ListOffsets, 11, {
      replicaId: -1,
      topics,
      timeoutMs,
    })
    return response.topics[0]!.partitions[0]!
  }

  offsets(...timestamps: number[]): Promise<number[]> {
    return Promise.all(timestamps.map(async (timestamp) => (await this.list(timestamp)).offset))
  }

  reaches(timestamp: number, offset: number): Promise<void> {
    return waitUntil(
      async () => (await this.list(timestamp)).offset === offset,
      `${timestamp} is at ${offset}`,
    )
  }

  async fetch(fetchOffset: number, more: Partial<FetchRequest> = {}, broker?: number) {
    const address = broker === undefined ? await this.#leader() : this.cluster.address(broker)
    const request = fetchRequest('t', [askedPartition(0, { fetchOffset })], more)
    const answer = (await this.client.send(address, Fetch, 12, request)).responses[0]!.partitions[0]!
    return { ...answer, error: errorName(answer.errorCode) }
  }

  /** The committed values from an offset on. */
  async read(from = 0, more: Partial<FetchRequest> = {}, broker?: number): Promise<string[]> {
    const values: string[] = []
    for (let offset = from; ;) {
      const answer = await this.fetch(offset, { isolationLevel: 1, ...more }, broker)
      if (answer.errorCode !== 0) throw new Error(`${answer.error} at ${offset}`)
      if (offset >= answer.lastStableOffset) return values
      const batches = splitBatches(answer.records!)
      values.push(...committedIn(batches, answer.abortedTransactions ?? []).map(({ value }) => value))
      offset = batches.at(-1)!.lastOffset + 1
    }
  }

  async set(settings: Settings): Promise<void> {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, configOperation: 0, value }))
    const resources = [{ resourceType: 2, resourceName: 't', configs }]
    const { responses } = await this.client.sendToAny(IncrementalAlterConfigs, 1, {
      resources,
      validateOnly: false,
    })
    const { errorCode, errorMessage } = responses[0]!
    if (errorCode !== 0) throw new Error(`${errorName(errorCode)}: ${errorMessage}`)
  }

  /** Resolves to the low watermark. */
  async deleteBefore(offset: number): Promise<number> {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
    const response = await this.client.send(await this.#leader(), DeleteRecords, 2, {
      topics,
      timeoutMs: 20_000,
    })
    return response.topics[0]!.partitions[0]!.lowWatermark
  }

  async manifest(): Promise<Manifest | undefined> {
    const { topics } = await this.client.sendToAny(Metadata, 12, { topics: [{ name: 't' }] })
    const at = { topicId: topics[0]!.topicId, partition: 0 }
    return (await readManifest(new MemoryBucket(this.bucket.objects), at))?.value
  }

  /** The keys of all objects with batches. */
  logKeys(): string[] {
    return this.bucket.keys('topics/').filter((key) => key.endsWith('.log'))
  }

  /** The base offsets of a broker's segments. */
  onDisk(broker: number): number[] {
    return readdirSync(`${this.cluster.logDir(broker)}/t-0`).flatMap(
      (name) => offsetOfFile(name, '.log') ?? [],
    )
  }

  ledBy(broker: number): Promise<void> {
    return waitUntil(async () => (await this.client.partitions('t'))[0]?.leader === broker, `${broker} leads`)
  }

  logged(text: RegExp): Promise<void> {
    return waitUntil(
      () => this.cluster.log.lines.some((line) => text.test(JSON.stringify(line))),
      `${text} is logged`,
    )
  }
}
