/** What the backup costs producers: two clusters of three brokers take turns, and one of them has a bucket. */
import type { ObjectStore } from '../../broker/bucket/object-store.ts'
import { startCluster, type TestCluster } from '../../tests/support/start-cluster.ts'
import { waitUntil } from '../../tests/support/wait-until.ts'
import { WireClient } from '../../tests/support/wire-client.ts'
import { producerPerfTest } from '../clients.ts'
import { hasFilesOf } from '../cores/servers.ts'
import { touchPages } from '../page-cost.ts'
import { cpuSeconds } from '../process-usage.ts'
import {
  fill,
  inTurns,
  newPrefix,
  newTopic,
  RECORD_BYTES,
  type Scene,
  sizeOf,
  sum,
  type Topic,
  uploadAll,
  uploadedRecords,
} from './scene.ts'

const SETTINGS = { 'log.segment.delete.delay.ms': '100', 'log.initial.task.delay.ms': '100' }
const SIDES = ['without', 'backup'] as const

/** A closed segment goes up at once. With Kafka's large segments, most uploads of a short round would begin after it. */
export const SEGMENTS_IN_ROUND = 24

interface Load {
  readonly name: string
  readonly records: number
  run(topic: Topic, records: number, scene: Scene): Promise<{ records: number; bytesPerSecond: number }>
}

const JAVA: Load = {
  name: "Java's producer",
  records: 150_000,
  async run({ name, leaders }, records, { tools }) {
    const load = { address: leaders[0]!, topic: name, records, recordBytes: RECORD_BYTES }
    return { records, ...(await producerPerfTest(tools, { ...load, acks: 'all', codec: 'none' })) }
  },
}

const READY_MADE: Load = {
  name: 'ready-made batches',
  records: 600_000,
  async run(topic, least) {
    const startedMs = performance.now()
    const records = await fill(topic, least, { batchRecords: 250, acks: -1 })
    return { records, bytesPerSecond: (records * RECORD_BYTES * 1000) / (performance.now() - startedMs) }
  },
}

export type ProducerRound = Record<'rate' | 'brokersCpu' | 'storeCpu' | 'behindMegabytes', number>
export type Producers = Record<string, Record<(typeof SIDES)[number], ProducerRound[]>>

interface Side {
  readonly cluster: TestCluster
  readonly store?: ObjectStore
}

export async function measureProducers(scene: Scene, scale: number): Promise<Producers> {
  await using started = new AsyncDisposableStack()
  const start = async (more = {}): Promise<TestCluster> =>
    started.adopt(await startCluster({ overrides: { ...SETTINGS, ...more } }), (cluster) => cluster.stop())
  const { settings, store } = await newPrefix(scene)
  const sides = { backup: { cluster: await start(settings), store }, without: { cluster: await start() } }
  for (const side of SIDES) await round(scene, sides[side], JAVA, (JAVA.records * scale) / 3)
  const results: Producers = {}
  for (const load of [JAVA, READY_MADE]) {
    const records = load.records * scale
    const name = `${load.name}, ${sizeOf(records)}`
    scene.report(name)
    results[name] = await inTurns(scene, SIDES, (side) => round(scene, sides[side], load, records))
  }
  return results
}

async function round(
  scene: Scene,
  { cluster, store }: Side,
  load: Load,
  least: number,
): Promise<ProducerRound> {
  const client = new WireClient(cluster.bootstrap)
  try {
    const configs = {
      'segment.bytes': String(Math.max(2 ** 20, Math.round((least * RECORD_BYTES) / SEGMENTS_IN_ROUND))),
    }
    const topic = await newTopic(client, { partitions: 3, replicationFactor: 3, configs })
    touchPages()
    const ofBrokers = (): number => sum(cluster.ids.map((id) => cpuSeconds(cluster.broker(id).pid)))
    const before = { brokers: ofBrokers(), store: cpuSeconds(scene.server.pid) }
    const { records, bytesPerSecond } = await load.run(topic, least, scene)
    const behind = store ? records - (await uploadedRecords(store, topic)) : NaN
    if (store) await uploadAll(store, topic, records)
    const gigabytes = (records * RECORD_BYTES) / 1e9
    const brokersCpu = (ofBrokers() - before.brokers) / gigabytes
    const storeCpu = store ? (cpuSeconds(scene.server.pid) - before.store) / gigabytes : NaN
    await client.deleteTopic(topic.name)
    await waitUntil(() => !hasFilesOf(cluster.folder, topic.name), 'the topic is removed')
    return {
      rate: bytesPerSecond / 1e6,
      brokersCpu,
      storeCpu,
      behindMegabytes: (behind * RECORD_BYTES) / 1e6,
    }
  } finally {
    await client.close()
  }
}
