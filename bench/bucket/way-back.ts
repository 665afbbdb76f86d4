/** One broker uploads a topic. The topic is then restored, and at last read as a tiered topic. */
import { readdirSync } from 'node:fs'

import { execa } from 'execa'

import type { Manifest } from '../../broker/bucket/manifest.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import type { BrokerProcess } from '../../tests/support/start-broker.ts'
import { startCluster } from '../../tests/support/start-cluster.ts'
import { waitUntil } from '../../tests/support/wait-until.ts'
import type { WireClient } from '../../tests/support/wire-client.ts'
import { touchPages } from '../page-cost.ts'
import { peakResidentBytes } from '../process-usage.ts'
import { withTopics } from '../topics.ts'
import type { Download, DownloadRound } from './download.ts'
import {
  fill,
  inTurns,
  manifestsIn,
  newPrefix,
  newTopic,
  RECORD_BYTES,
  type Scene,
  sizeOf,
  sum,
  TIMEOUT_MS,
  type Topic,
  uploadAll,
} from './scene.ts'

const SETTINGS = { 'log.retention.check.interval.ms': '500', 'log.initial.task.delay.ms': '100' }
const TIERED = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }
const TOPIC_RESOURCE = 2

export interface WayBack extends Record<Download['way'], DownloadRound[]> {
  readonly uploadMegabytes: number
  readonly firstRecordMs: number
  readonly tieredRate: number
  readonly tieredMegabytes: number
}

export async function measureWayBack(scene: Scene, records: number): Promise<WayBack> {
  scene.report(`${sizeOf(records)} in the bucket`)
  const { settings, store } = await newPrefix(scene)
  const cluster = await startCluster({ brokers: 1, overrides: { ...SETTINGS, ...settings } })
  try {
    const { address, folder } = cluster.broker(1)
    const peakMegabytes = (): number => peakResidentBytes(cluster.broker(1).pid) / 1e6
    const topic = await withTopics(address, (client) =>
      newTopic(client, { partitions: 4, replicationFactor: 1 }),
    )
    await uploadAll(store, topic, await fill(topic, records))
    const uploadMegabytes = peakMegabytes()
    const manifests = await manifestsIn(store, topic)
    const task = { manifests, propertiesFile: `${folder}/server.properties`, folder: `${folder}/download` }
    const downloads = await inTurns(scene, ['plain', 'restore'], (way) => download({ ...task, way }))
    await withTopics(address, (client) => moveToBucket(client, cluster.broker(1), topic, manifests))
    await cluster.shutdown(1)
    await cluster.start(1)
    const tiered = await withTopics(address, (client) => readTiered(client, topic, manifests))
    return { ...downloads, ...tiered, uploadMegabytes, tieredMegabytes: peakMegabytes() }
  } finally {
    await cluster.stop()
  }
}

async function download(task: Download): Promise<DownloadRound> {
  // A download must not wait for the disk to take what earlier steps have written.
  await execa('sync', ['--file-system', task.propertiesFile])
  touchPages()
  const options = { input: JSON.stringify(task), timeout: TIMEOUT_MS }
  const { stdout } = await execa(process.execPath, [`${import.meta.dirname}/download.ts`], options)
  return JSON.parse(stdout) as DownloadRound
}

/** Resolves when the disk has none of the records. */
async function moveToBucket(
  client: WireClient,
  { logDir }: BrokerProcess,
  topic: Topic,
  manifests: readonly Manifest[],
): Promise<void> {
  const configs = Object.entries(TIERED).map(([name, value]) => ({ name, value, configOperation: 0 }))
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: topic.name, configs }]
  const { errorCode, errorMessage } = (
    await client.sendToAny(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  ).responses[0]!
  if (errorCode !== 0) throw new Error(`the topic cannot be tiered: ${errorMessage}`)
  const isOnDisk = ({ partition, endOffset }: Manifest): boolean =>
    readdirSync(`${logDir}/${topic.name}-${partition}`).some(
      (file) => Number(/^(\d+)\.log$/.exec(file)?.[1]) < endOffset,
    )
  await waitUntil(() => !manifests.some(isOnDisk), 'the records have left the disk', TIMEOUT_MS)
}

async function readTiered(
  client: WireClient,
  { name }: Topic,
  manifests: readonly Manifest[],
): Promise<Pick<WayBack, 'firstRecordMs' | 'tieredRate'>> {
  await client.waitUntilServed(name)
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  /** Fetches with a consumer's default settings. Resolves to the time that it took. */
  async function read(partition: number, from: number, to: number): Promise<number> {
    const startedMs = performance.now()
    for (let fetchOffset = from; fetchOffset < to; signal.throwIfAborted()) {
      const topics = [{ topic: name, partitions: [{ partition, fetchOffset, partitionMaxBytes: 2 ** 20 }] }]
      const { responses } = await client.sendToAny(Fetch, 12, {
        maxWaitMs: 500,
        minBytes: 1,
        topics,
        forgottenTopicsData: [],
      })
      const { errorCode, records } = responses[0]!.partitions[0]!
      if (errorCode !== 0)
        throw new Error(`the fetch at offset ${fetchOffset} failed: ${errorName(errorCode)}`)
      for (const { lastOffset } of splitBatches(records ?? Buffer.alloc(0))) fetchOffset = lastOffset + 1
    }
    return performance.now() - startedMs
  }
  const firstMs: number[] = []
  for (const { partition, endOffset } of manifests)
    firstMs.push(await read(partition, endOffset >> 1, (endOffset >> 1) + 1))
  const allMs = await Promise.all(manifests.map(({ partition, endOffset }) => read(partition, 0, endOffset)))
  const bytes = sum(manifests.map(({ endOffset }) => endOffset)) * RECORD_BYTES
  return { firstRecordMs: Math.max(...firstMs), tieredRate: bytes / 1000 / Math.max(...allMs) }
}
