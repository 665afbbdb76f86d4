/** Finds the highest rate at which 99 of 100 records reach their consumer in time. */
import { execa } from 'execa'
import { waitUntil } from '../../tests/support/wait-until.ts'
import type { ContenderName } from '../contenders.ts'
import { goal } from '../goals.ts'
import { markdownTable } from '../markdown.ts'
import { median } from '../measures.ts'
import type { ClusterPart, PartOptions } from '../parts.ts'
import { withRange } from '../report.ts'
import { withTopics } from '../topics.ts'
import { createTopic, PARTITIONS } from './cases.ts'
import { type Scene, withScene } from './scene.ts'
import { ABOUT_VOLUMES } from './volumes.ts'

const PRODUCERS = [1, 30]
const BOUNDS_MS = [100, 500]
/** Each rate is about a quarter above the rate before it. A volume has room for a minute at the highest. */
const RATES = Array.from({ length: 30 }, (_, step) => Number((100 * 10 ** (step / 10)).toPrecision(2)))
const STORED_RECORD_BYTES = 1100
/** Brokers refuse records before a volume is full. */
const RESERVE_BYTES = 1.5e9
const LOAD = { topic: 'live', patience: 3 }
/** On two cores, the compilers of three JVMs are busy for the first 150 s under load. */
const SECONDS = { trial: 60, warmUp: { node: 60, java: 240 } }
const QUICK_SECONDS = { trial: 1, warmUp: { node: 4, java: 4 } }
const WARM_UP_RATE = 3_000
const CASES = PRODUCERS.flatMap((producers) => BOUNDS_MS.map((boundMs) => ({ producers, boundMs })))

/** The highest rate that passed, and the writes a second of the busiest volume meanwhile. */
interface Passed {
  readonly rate: number
  readonly writes: number
}

export const CAPACITY: ClusterPart = {
  name: 'capacity',
  doc: 'the highest rate with a p99 under 100 ms, with TLS and three replicas, from one producer and from thirty; needs root',
  async run(options) {
    const { quick, trials = quick ? 1 : 3 } = options
    const runs: Record<ContenderName, Passed[][]> = { ours: [], kafka: [] }
    await withWarmScene('kafka', options, (kafka) =>
      withWarmScene('ours', options, async (ours) => {
        for (let run = 0; run < trials; run += 1)
          for (const scene of [kafka, ours]) runs[scene.cluster.name].push(await measure(scene, options))
      }),
    )
    const rows = CASES.map(({ producers, boundMs }, at) => {
      const [ours, kafka] = [runs.ours.map((run) => run[at]!.rate), runs.kafka.map((run) => run[at]!.rate)]
      const name = `${producers === 1 ? 'one producer' : `${producers} producers`}, p99 under ${boundMs} ms`
      return { name, ours, kafka, ratio: median(ours) / median(kafka) }
    })
    const table = markdownTable([
      ['case', 'measure', 'ours', 'Apache Kafka', 'ratio'],
      ...rows.map(({ name, ours, kafka, ratio }) => [
        name,
        'records/s',
        withRange(ours),
        withRange(kafka),
        Number.isFinite(ratio) ? ratio.toFixed(2) : '',
      ]),
    ])
    const writes = (name: ContenderName): string =>
      Math.max(...runs[name].flat().map((one) => one.writes)).toFixed(0)
    const mostWrites = `- Only brokerkit syncs. At these rates, its busiest volume took at most ${writes('ours')} writes a second, and Apache Kafka's ${writes('kafka')}.`
    return {
      text: `${table}\n\n${mostWrites}\n${methodOf(trials, quick ? QUICK_SECONDS : SECONDS)}`,
      goals: rows
        .filter((_, at) => CASES[at]!.boundMs === BOUNDS_MS[0])
        .map(({ name, ratio }) => goal(`${name}: ratio`, ratio, '≥', 2)),
      values: rows,
    }
  },
}

function withWarmScene(
  name: ContenderName,
  options: PartOptions,
  use: (scene: Scene) => Promise<void>,
): Promise<void> {
  const { warmUp } = options.quick ? QUICK_SECONDS : SECONDS
  const order = [...PRODUCERS, ...PRODUCERS]
  const seconds = warmUp[name === 'kafka' && options.against === undefined ? 'java' : 'node'] / order.length
  return withScene(name, 1, options, async (scene) => {
    await createTopic(scene, LOAD.topic)
    for (const producers of order)
      await scene.load.steady({ ...LOAD, producers, rate: WARM_UP_RATE, seconds })
    await use(scene)
  })
}

/** Returns a rate for each case. */
async function measure(scene: Scene, options: PartOptions): Promise<Passed[]> {
  const rates = []
  for (const producers of PRODUCERS) rates.push(...(await highestRates(scene, producers, options)))
  return rates
}

/** Returns a rate for each bound, or 0 if even the lowest fails. It begins at the top, because a rate that is too high fails quickly. */
async function highestRates(
  scene: Scene,
  producers: number,
  { quick, report }: PartOptions,
): Promise<Passed[]> {
  const { trial: seconds } = quick ? QUICK_SECONDS : SECONDS
  const passed = new Map<number, Passed>()
  for (const rate of RATES.toReversed()) {
    const open = BOUNDS_MS.filter((boundMs) => !passed.has(boundMs))
    if (open.length === 0) break
    const bound = Math.max(...open)
    await prepareVolumes(scene, rate * (seconds + 1) * STORED_RECORD_BYTES)
    const before = scene.volumes.writes()
    const { p50Ms, p99Ms } = await scene.load.steady({ ...LOAD, producers, rate, seconds, bound })
    const writes = Math.max(...scene.volumes.writes().map((count, at) => count - before[at]!)) / (seconds + 1)
    const result =
      p99Ms < bound ? `median ${p50Ms.toFixed(0)} ms, p99 ${p99Ms.toFixed(0)} ms` : `p99 over ${bound} ms`
    report(`${scene.cluster.name}, ${producers} producers, ${rate} records/s: ${result}`)
    for (const boundMs of open) if (p99Ms < boundMs) passed.set(boundMs, { rate, writes })
  }
  return BOUNDS_MS.map((boundMs) => passed.get(boundMs) ?? { rate: 0, writes: 0 })
}

/** The records of earlier samples must neither fill the volumes nor keep them busy. */
async function prepareVolumes(scene: Scene, sizeBytes: number): Promise<void> {
  const hasRoom = (): boolean => scene.volumes.freeBytes() > sizeBytes + RESERVE_BYTES
  if (!hasRoom()) {
    await withTopics(scene.cluster.bootstrap, (client) => client.deleteTopic(LOAD.topic))
    await waitUntil(hasRoom, 'the deleted topic frees its space', 120_000)
    await createTopic(scene, LOAD.topic)
  }
  await execa('sync')
}

function methodOf(runs: number, { trial, warmUp }: typeof SECONDS): string {
  return `- Each cell has the median and the range of ${runs} runs. Both clusters stay up, and take turns.
- Three nodes run one broker each, with TLS for clients and between brokers. They share the cores with each other and with the clients.
- ${ABOUT_VOLUMES}
- franz-go sends records of 1000 B with keys to ${PARTITIONS} partitions with three replicas: idempotent, acks=all, a linger of 5 ms. One consumer reads them.
  A wait lasts from the time when a record is due until the consumer has it.
- Apache Kafka warms up for ${warmUp.java} s, and brokerkit for ${warmUp.node} s. A run then lowers the rate from ${RATES.at(-1)} a second, by a fifth each time, until a sample passes.
  A sample lasts ${trial} s, after the clients have connected and sent for a second. It fails as soon as 1 % of all its records have been late.`
}
