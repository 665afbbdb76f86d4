/**
 * Measures how fast producers can write to three replicas, and how much CPU time that takes.
 *
 * Apache Kafka's own performance tool sends records of 1000 B with acks=all to our cluster and to Apache Kafka's in
 * turn, with replication factor 3. The CPU time is that of all processes of a cluster, including the quorum.
 * For Apache Kafka, the quorum is part of the three servers. Our cluster has three etcd members besides the brokers.
 */
import { counted } from '../common/runtime/words.ts'
import { producerPerfTest } from './clients.ts'
import type { ContenderName } from './contenders.ts'
import { type BenchCluster, NODES, startBenchCluster } from './kafka-cluster.ts'
import { goalsOf } from './goals.ts'
import { type Measured, median } from './measures.ts'
import type { ClusterPart, PartOptions, PartResults } from './parts.ts'
import { type Result, table } from './report.ts'
import { describeMeasured, ResultList } from './result-list.ts'
import { overStarts } from './starts.ts'
import { withTopics } from './topics.ts'

const PART = 'replication'
const PARTITIONS = [1, 12, 100] as const
const RECORD_BYTES = 1000
const RECORDS = 300_000
const QUICK_RECORDS = 100_000
const WARM_UP_RECORDS = 200_000
/** On two cores, the compilers of three JVMs are busy for the first 150 s under load. */
const JAVA_WARM_UP_MS = 240_000
const ROUNDS = 3
const GB = 1e9
const METHOD =
  'Three servers of each kind run on one machine, with a replication factor of 3. CPU time includes the quorum.'

export const REPLICATION: ClusterPart = {
  name: PART,
  doc: 'throughput and CPU time with replication factor 3 and acks=all, of both clusters in turn',
  takesStarts: true,
  run,
}

interface Round {
  readonly measured: Measured
  /** CPU-seconds per GB that the separate processes of the quorum took. */
  readonly quorumCpu: number
}

async function run(options: PartOptions): Promise<PartResults> {
  const quorumCpu: number[] = []
  const all = await overStarts(options.starts, options.report, (order) => compare(order, options, quorumCpu))
  const etcd = `Of ours, the three etcds took ${median(quorumCpu).toFixed(2)} CPU-s/GB (median of all runs).`
  return {
    text: `${METHOD}\n${etcd}\n\n${table(all)}`,
    goals: goalsOf(all),
    values: { all, quorumCpu },
  }
}

/** Adds the CPU time of our quorum in each round to `quorumCpu`. */
async function compare(
  order: readonly ContenderName[],
  options: PartOptions,
  quorumCpu: number[],
): Promise<Result[]> {
  const { quick, only, report } = options
  const rounds = options.trials ?? (quick ? 1 : ROUNDS)
  const records = quick ? QUICK_RECORDS : RECORDS
  const results = new ResultList()
  const clusters: BenchCluster[] = []
  try {
    for (const name of order) clusters.push(await startBenchCluster(name, options))
    for (const cluster of clusters) await warmUp(cluster, options)
    for (const partitions of PARTITIONS) {
      const title = `1000 B, acks=all, ${counted(partitions, 'partition')}`
      if (!title.includes(only)) continue
      for (let round = 1; round <= rounds; round += 1) {
        // A cluster may still be deleting its last topic while the other one is measured. So they take turns at being first.
        for (const cluster of round % 2 === 1 ? clusters : clusters.toReversed()) {
          const load = { topic: `replicated-${partitions}-${round}`, partitions, records }
          const done = await produce(cluster, load, options)
          report(`${title}, round ${round}, ${cluster.name}: ${describeMeasured(done.measured)}`)
          results.add(PART, title, cluster.name, done.measured)
          if (cluster.name === 'ours') quorumCpu.push(done.quorumCpu)
        }
      }
    }
  } finally {
    for (const cluster of clusters) await cluster.stop()
  }
  return results.all
}

async function warmUp(cluster: BenchCluster, options: PartOptions): Promise<void> {
  options.report(`warming up ${cluster.name}`)
  const isJava = cluster.name === 'kafka' && options.against === undefined
  const untilMs = performance.now() + (isJava && !options.quick ? JAVA_WARM_UP_MS : 0)
  for (let round = 1; round === 1 || performance.now() < untilMs; round += 1)
    await produce(cluster, { topic: `warm-up-${round}`, partitions: 12, records: WARM_UP_RECORDS }, options)
}

interface Load {
  readonly topic: string
  readonly partitions: number
  readonly records: number
}

/** Creates a topic for this run, and deletes it afterwards. */
async function produce(
  cluster: BenchCluster,
  { topic, partitions, records }: Load,
  { tools }: PartOptions,
): Promise<Round> {
  await withTopics(cluster.bootstrap, async (client) => {
    await client.createTopic(topic, { partitions, replicationFactor: NODES.length })
    await client.waitForIsr(topic, NODES.length)
    await client.waitUntilServed(topic)
  })
  const before = usageOf(cluster)
  const address = cluster.bootstrap.join(',')
  const load = { address, topic, recordBytes: RECORD_BYTES, records }
  const result = await producerPerfTest(tools, { ...load, acks: 'all', codec: 'none' })
  const after = usageOf(cluster)
  await withTopics(cluster.bootstrap, (client) => client.deleteTopic(topic))
  const perGB = (seconds: number): number => seconds / ((records * RECORD_BYTES) / GB)
  const p99 = result.p99Ms === undefined ? {} : { produceP99: result.p99Ms }
  return {
    measured: {
      produceRate: result.bytesPerSecond / 1e6,
      replicationCpu: perGB(after.cpuSeconds - before.cpuSeconds),
      ...p99,
    },
    quorumCpu: perGB(after.quorumCpuSeconds - before.quorumCpuSeconds),
  }
}

/** CPU time of all nodes together. */
function usageOf(cluster: BenchCluster): { cpuSeconds: number; quorumCpuSeconds: number } {
  const usages = NODES.map((node) => cluster.usage(node))
  const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)
  return {
    cpuSeconds: sum(usages.map(({ cpuSeconds }) => cpuSeconds)),
    quorumCpuSeconds: sum(usages.map(({ quorumCpuSeconds }) => quorumCpuSeconds)),
  }
}
