/** Measures what the sync before each acknowledgement costs: each case runs with it and without it, on the same cluster. */
import { execa } from 'execa'
import { goal } from '../goals.ts'
import { markdownTable } from '../markdown.ts'
import { median } from '../measures.ts'
import type { ClusterPart } from '../parts.ts'
import { withTopics } from '../topics.ts'
import { createTopic, PARTITIONS, warmUp } from './cases.ts'
import { type Scene, withScene } from './scene.ts'
import { GP3 } from './volumes.ts'

const SIZES = { megabytes: 640, seconds: 20, warmUpSeconds: 20, trials: 5 }
const QUICK_SIZES = { megabytes: 320, seconds: 8, warmUpSeconds: 8, trials: 2 }
const RATE = 10_000
const BATCH_BYTES = 16_384
const MANY_PARTITIONS = 1000
const MODES = { synced: '1', lazy: '9223372036854775807' }

type Figures = Readonly<Record<string, number>>

interface Case {
  readonly name: string
  /** Each goal is for the figure with the sync, or for its ratio to the figure without. */
  readonly goals: readonly [figure: string, of: 'synced' | 'ratio', sign: '≥' | '≤', limit: number][]
  create(scene: Scene, topic: string, configs: Record<string, string>): Promise<void>
  measure(scene: Scene, topic: string, sizes: typeof SIZES): Promise<Figures>
}

const CASES: readonly Case[] = [
  {
    name: `${RATE} records a second`,
    goals: [['p99, ms', 'ratio', '≤', 1.5]],
    create: createTopic,
    async measure({ load, volumes }, topic, { seconds }) {
      const before = volumes.written(0)
      const { p50Ms, p99Ms } = await load.steady({ topic, rate: RATE, seconds })
      const writes = volumes.written(0).writes - before.writes
      return { 'p50, ms': p50Ms, 'p99, ms': p99Ms, 'device writes a second': writes / (seconds + 1) }
    },
  },
  ...[1, 8].map((producers): Case => ({
    name: `full load from ${producers === 1 ? 'one producer' : `${producers} producers`}`,
    goals: [
      ['MB/s', 'ratio', '≥', 0.8],
      ['bytes written for each byte', 'synced', '≤', 1.2],
    ],
    create: onOneNode(PARTITIONS),
    async measure({ load, volumes }, topic, { megabytes }) {
      const [before, startedMs] = [volumes.written(0), performance.now()]
      const share = { topic, megabytes: megabytes / producers, batch: BATCH_BYTES }
      await Promise.all(Array.from({ length: producers }, () => load.flood(share)))
      await execa('sync', ['--file-system', volumes.paths[0]!])
      const [after, seconds] = [volumes.written(0), (performance.now() - startedMs) / 1000]
      return {
        'MB/s': megabytes / seconds,
        'bytes written for each byte': (after.bytes - before.bytes) / 1e6 / megabytes,
        'device writes a second': (after.writes - before.writes) / seconds,
      }
    },
  })),
  {
    name: `first records of ${MANY_PARTITIONS} partitions in a new leader epoch`,
    goals: [['device writes', 'synced', '≤', 100]],
    create: onOneNode(MANY_PARTITIONS),
    async measure({ cluster, load, volumes }, topic) {
      const oneForEach = { topic, megabytes: 1, spread: true }
      await load.flood(oneForEach)
      await cluster.shutdown(1)
      await cluster.start(1)
      volumes.usedBy(cluster.brokerPids(1)[0]!)
      await withTopics(cluster.bootstrap, (client) => client.waitUntilServed(topic))
      await execa('sync')
      const before = volumes.written(0)
      const { megabytesPerSecond } = await load.flood(oneForEach)
      return { 'device writes': volumes.written(0).writes - before.writes, ms: 1000 / megabytesPerSecond }
    },
  },
]

function onOneNode(partitions: number): Case['create'] {
  return ({ cluster }, topic, configs) =>
    withTopics(cluster.bootstrap, async (client) => {
      await client.createTopic(topic, { assignment: Array.from({ length: partitions }, () => [1]), configs })
      await client.waitUntilServed(topic)
    })
}

export const DURABILITY: ClusterPart = {
  name: 'durability',
  doc: 'throughput, latency and device writes with the default sync, and without it; needs root',
  async run(options) {
    const sizes = options.quick ? QUICK_SIZES : SIZES
    const trials = options.trials ?? sizes.trials
    const rows = []
    for (const one of CASES.filter(({ name }) => name.includes(options.only))) {
      const runs = { synced: [] as Figures[], lazy: [] as Figures[] }
      await withScene('ours', 1, options, async (scene) => {
        await warmUp(scene, RATE / 2, sizes.warmUpSeconds)
        for (const [mode, count] of Object.entries(MODES))
          await one.create(scene, mode, { 'flush.messages': count })
        for (let trial = 0; trial < trials; trial += 1)
          for (const mode of ['lazy', 'synced'] as const) {
            await execa('sync')
            runs[mode].push(await one.measure(scene, mode, sizes))
            options.report(`${one.name}, ${mode}: ${JSON.stringify(runs[mode].at(-1), rounded)}`)
          }
      })
      for (const figure of Object.keys(runs.synced[0]!)) {
        const [synced, lazy] = [runs.synced.map((run) => run[figure]!), runs.lazy.map((run) => run[figure]!)]
        rows.push({ one, figure, synced, lazy, ratio: synced.map((value, at) => value / lazy[at]!) })
      }
    }
    const table = markdownTable([
      ['case', 'measure', 'with the sync', 'without', 'ratio'],
      ...rows.map(({ one, figure, synced, lazy, ratio }) => [
        one.name,
        figure,
        ...[synced, lazy, ratio].map(cell),
      ]),
    ])
    return {
      text: `${table}\n\n${methodOf(trials, sizes)}`,
      goals: rows.flatMap((row) =>
        row.one.goals
          .filter(([figure]) => figure === row.figure)
          .map(([figure, of, sign, limit]) =>
            goal(`${row.one.name}, ${figure}, ${of}`, median(row[of]), sign, limit),
          ),
      ),
      values: rows.map(({ one, ...row }) => ({ case: one.name, ...row })),
    }
  },
}

const rounded = (_: string, value: unknown): unknown =>
  typeof value === 'number' ? Number(value.toPrecision(3)) : value

function cell(values: readonly number[]): string {
  if (!values.every(Number.isFinite)) return ''
  const [middle, least, most] = [median(values), Math.min(...values), Math.max(...values)].map((value) =>
    value.toLocaleString('en-US', { maximumSignificantDigits: 3 }),
  )
  return `${middle} (${least} to ${most})`
}

function methodOf(trials: number, { megabytes, seconds }: typeof SIZES): string {
  return `- Each cell has the median and the range of ${trials} paired runs. The topics differ only in \`flush.messages\`.
- Three nodes with TLS share the cores with each other and with franz-go, which sends records of 1000 B with acks=all.
  Each node has an ext4 volume on a loop device with direct I/O, limited to ${GP3.wbps / 2 ** 20} MiB/s. Device writes are those of one volume.
- The steady rate goes to ${PARTITIONS} partitions with three replicas, for ${seconds} s. A wait lasts until a consumer has the record.
- The other cases write to one node. The full load is ${megabytes} MB, in batches of ${BATCH_BYTES / 1024} KiB to ${PARTITIONS} partitions, and lasts until the disk has it.`
}
