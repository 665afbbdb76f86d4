/** Runs the cases against both servers in turn, round after round. */
import type { KafkaTools } from '../tests/setup/kafka-tools.ts'
import type { Case, Scene } from './cases.ts'
import { touchPages } from './page-cost.ts'
import { withTopics } from './topics.ts'
import { consumerPerfTest, producerPerfTest } from './clients.ts'
import { type Contender, type ContenderName, startContender } from './contenders.ts'

import { cpuSeconds, residentBytes } from './process-usage.ts'
import { describeMeasured, ResultList } from './result-list.ts'
import type { Result } from './report.ts'

const MEBIBYTE = 2 ** 20
const SETTLE_MS = 5_000
const IDLE_MS = 10_000
const WARM_UP_RECORDS = 300_000

export interface RunOptions {
  readonly cases: readonly Case[]
  readonly withResources: boolean
  /** The order in which the servers are started. */
  readonly order: readonly ContenderName[]
  readonly rounds: number
  readonly scale: number
  readonly tools: KafkaTools
  /** See `BenchOptions`. */
  readonly against: string | undefined
  readonly report: (line: string) => void
}

export async function runAll(options: RunOptions): Promise<Result[]> {
  const results = new ResultList()
  if (options.withResources) await measureStarts(options, results)
  const contenders: Contender[] = []
  try {
    for (const name of options.order)
      contenders.push(await startContender(name, options.tools, { against: options.against }))
    if (options.withResources) await measureIdle(contenders, options, results)
    for (const contender of contenders) await warmUp(contender, options)
    for (const [index, one] of options.cases.entries()) {
      await runCase(one, `bench-${index}`, contenders, options, results)
    }
    if (options.withResources) {
      for (const { name, pid } of contenders) {
        results.add('resources', 'one server', name, { loadedMemory: residentBytes(pid) / MEBIBYTE })
      }
    }
  } finally {
    for (const contender of contenders) await contender.stop()
  }
  return results.all
}

async function measureStarts(
  { order, rounds, tools, against, report }: RunOptions,
  results: ResultList,
): Promise<void> {
  for (let round = 1; round <= rounds; round += 1) {
    for (const name of order) {
      const contender = await startContender(name, tools, { against })
      await contender.stop()
      results.add('resources', 'one server', name, { startSeconds: contender.startSeconds })
      report(`start-up, round ${round}, ${name}: ${contender.startSeconds.toFixed(2)} s`)
    }
  }
}

/** Measures both servers at the same time, because neither has anything to do. */
async function measureIdle(
  contenders: readonly Contender[],
  { report }: RunOptions,
  results: ResultList,
): Promise<void> {
  await delay(SETTLE_MS)
  const before = contenders.map(({ pid }) => cpuSeconds(pid))
  await delay(IDLE_MS)
  for (const [index, { name, pid }] of contenders.entries()) {
    const idleCpu = ((cpuSeconds(pid) - before[index]!) / (IDLE_MS / 1000)) * 100
    const idleMemory = residentBytes(pid) / MEBIBYTE
    results.add('resources', 'one server', name, { idleCpu, idleMemory })
    report(`idle, ${name}: ${idleCpu.toFixed(2)} % of a core, ${idleMemory.toFixed(0)} MiB`)
  }
}

/** Lets the JVM and Node compile their code first, because that is not part of the comparison. */
async function warmUp(contender: Contender, { tools, report, scale }: RunOptions): Promise<void> {
  const topic = 'bench-warm-up'
  const records = Math.max(100_000, Math.floor(WARM_UP_RECORDS * scale))
  const load = { address: contender.address, topic, recordBytes: 1000, records }
  report(`warming up ${contender.name}`)
  await withTopics(contender.address, (client) => client.createTopic(topic, { replicationFactor: 1 }))
  await producerPerfTest(tools, { ...load, acks: 'all', codec: 'none' })
  await consumerPerfTest(tools, load)
  await withTopics(contender.address, (client) => client.deleteTopic(topic))
}

/** Each server has its own topic for the case. If the rounds write, each round has a new topic. */
async function runCase(
  one: Case,
  prefix: string,
  contenders: readonly Contender[],
  options: RunOptions,
  results: ResultList,
): Promise<void> {
  const { rounds, tools, scale, report } = options
  const topics: string[] = []
  const sceneOf = async (contender: Contender, topic: string): Promise<Scene> => {
    topics.push(topic)
    await withTopics(contender.address, (client) =>
      client.createTopic(topic, { partitions: one.partitions, replicationFactor: 1 }),
    )
    return { contender, tools, topic, scale }
  }
  const prepared = new Map<ContenderName, Scene>()
  if (one.prepare !== undefined) {
    for (const contender of contenders) {
      const scene = await sceneOf(contender, prefix)
      await one.prepare(scene)
      prepared.set(contender.name, scene)
    }
  }
  for (let round = 1; round <= rounds; round += 1) {
    // The first server may find the machine in a different state than the second one, so the order alternates.
    for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
      const scene = prepared.get(contender.name) ?? (await sceneOf(contender, `${prefix}-${round}`))
      touchPages()
      const measured = await one.run(scene)
      results.add(one.part, one.name, contender.name, measured)
      report(`${one.name}, round ${round}, ${contender.name}: ${describeMeasured(measured)}`)
    }
  }
  for (const contender of contenders) {
    await withTopics(contender.address, async (client) => {
      for (const topic of new Set(topics)) await client.deleteTopic(topic)
    })
  }
}

function delay(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms)
  })
}
