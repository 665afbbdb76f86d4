/**
 * `npm run chaos -- --minutes M [--seed N] [--faults a,b] [--once] [--double] [--hosts] [--json]` breaks a real cluster
 * for M minutes and checks every promise. Exit codes: 0 if all promises were kept, 1 if not (the output names the
 * evidence), 2 if the run was not possible.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { Command, InvalidArgumentError } from 'commander'
import { etcd } from '../setup/etcd.ts'
import { hostsImage } from '../setup/hosts-image.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { kcat } from '../setup/kcat.ts'
import { tmpfsDisks } from '../setup/small-disks.ts'
import { positiveNumber } from '../support/whole-number.ts'
import { Chaos, givenUp, keepEvidence, type ChaosOptions, type ChaosResult } from './chaos.ts'
import type { ChaosCluster } from './cluster.ts'
import { faults, type Fault } from './faults.ts'
import { startHostCluster } from './host-cluster.ts'
import { enterOwnNamespaces, isInsideNamespaces, namespacesUnusable } from './namespaces.ts'
import { startProcessCluster } from './process-cluster.ts'

/** In a run of at least this length, faults last as long as operators see them. In a shorter run they are shorter. */
const FULL_LENGTH_MINUTES = 20
const LEAST_SCALE = 0.2
const MIN_DISK_MIB = 256
const DISK_MIB_PER_MINUTE = 16
const SHOWN = 20

interface Options {
  readonly minutes: number
  readonly seed: number
  readonly scale?: number
  readonly pause: number
  readonly faults?: readonly Fault[]
  readonly double?: true
  readonly once?: true
  readonly json?: true
  readonly hosts?: true
  readonly loopback?: true
  readonly keep?: true
}

function named(text: string): Fault[] {
  return text.split(',').map((name) => {
    const fault = faults.find((candidate) => candidate.name === name)
    if (fault !== undefined) return fault
    throw new InvalidArgumentError(`"${name}" is none of ${faults.map((known) => known.name).join(', ')}`)
  })
}

const program = new Command('npm run chaos --')
  .description('Three brokers on a quorum of three, real clients, and one fault after another.')
  .option('--minutes <n>', 'time with faults', positiveNumber, 5)
  .option('--seed <n>', 'repeats the order of the faults and their durations', positiveNumber, newSeed())
  .option(
    '--scale <n>',
    'durations times this; 1 is what operators meet (default: minutes / 20)',
    positiveNumber,
  )
  .option('--pause <ms>', 'of a writer between two sends to a partition', positiveNumber, 40)
  .option('--faults <names>', 'only these, separated by commas', named)
  .option('--once', 'each fault once, however long that takes')
  .option('--double', 'two faults at a time, on two nodes: what was acknowledged must survive all the same')
  .option('--hosts', 'on three systemd hosts that are provisioned first, with power cuts')
  .option('--loopback', 'without network namespaces, also where they can be made')
  .option('--keep', 'keep histories, logs and data also when all is well')
  .option('--json', 'print the result as JSON at the end')
  .addHelpText(
    'after',
    `\nFaults:\n${faults.map(({ name, doc }) => `  ${name.padEnd(14)} ${doc}`).join('\n')}`,
  )

function newSeed(): number {
  return 1 + Math.floor(Math.random() * 2 ** 31)
}

async function main(): Promise<number> {
  const options = program.parse().opts<Options>()
  // The namespaces have no way out, so everything is installed before.
  if (!isInsideNamespaces()) {
    const needed = [etcd, kcat, kafkaTools, ...(options.hosts === true ? [hostsImage] : [])]
    for (const prerequisite of needed) await prerequisite.ensure(console.log)
  }
  if (options.hosts === true) return runOnHosts(options)
  const unusable = options.loopback === true ? 'it was asked not to' : await namespacesUnusable()
  if (unusable === undefined && !isInsideNamespaces()) return enterOwnNamespaces()
  if (unusable !== undefined && !isInsideNamespaces()) console.log(`No namespaces: ${unusable}`)
  return runHere(options)
}

async function runOnHosts(options: Options): Promise<number> {
  const [quorum, image] = [await etcd.find(), await hostsImage.find()]
  if (!quorum.available) return fail(`etcd is missing: ${quorum.missing}`)
  if (!image.available) return fail(`the hosts are missing: ${image.missing}`)
  console.log('provisioning three hosts')
  const settings = { etcd: quorum.value, image: image.value, settings: SETTINGS }
  return runChaos(options, newFolder(), await startHostCluster(settings))
}

async function runHere(options: Options): Promise<number> {
  const [quorum, disks] = [await etcd.find(), await tmpfsDisks.find()]
  if (!quorum.available) return fail(`etcd is missing: ${quorum.missing}`)
  const folder = newFolder()
  const { minutes, seed } = options
  const diskMiB = Math.max(MIN_DISK_MIB, Math.ceil(minutes * DISK_MIB_PER_MINUTE))
  const cluster = await startProcessCluster({
    etcd: quorum.value,
    folder,
    seed,
    namespaces: isInsideNamespaces(),
    diskMiB: disks.available ? diskMiB : undefined,
    overrides: { ...SETTINGS, ...REPLICATED },
  })
  return runChaos(options, folder, cluster)
}

async function runChaos(options: Options, folder: string, cluster: ChaosCluster): Promise<number> {
  const [client, tools] = [await kcat.find(), await kafkaTools.find()]
  const { minutes, seed } = options
  const chaosOptions: ChaosOptions = {
    cluster,
    kcat: client.available ? client.value : undefined,
    kafkaTools: tools.available ? tools.value : undefined,
    faults: (options.faults ?? faults).filter((fault) =>
      cluster.nodes.some((node) => fault.isPossible(node)),
    ),
    seed,
    minutes,
    scale: options.scale ?? Math.min(1, Math.max(LEAST_SCALE, minutes / FULL_LENGTH_MINUTES)),
    pauseMs: options.pause,
    double: options.double === true,
    once: options.once === true,
    folder,
    say: console.log,
  }
  // KafkaJS leaves a rejection unhandled if its InitProducerId times out.
  process.on('unhandledRejection', (error) => {
    if ((error as Error | undefined)?.name !== 'KafkaJSRequestTimeoutError') throw error
  })
  try {
    sayWhat(chaosOptions, options)
    const result = await new Chaos(chaosOptions).run()
    const isFine = result.violations.length === 0 && result.troubles.length === 0
    const isKept = !isFine || options.keep === true
    if (isKept) await keepEvidence(chaosOptions, result)
    sayVerdict(result, isKept ? folder : undefined)
    if (options.json === true) console.log(JSON.stringify(result))
    await cluster.stop()
    if (!isKept) rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
    return isFine ? 0 : 1
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

function newFolder(): string {
  return mkdtempSync(path.join(os.tmpdir(), 'brokerkit-chaos-'))
}

/** The settings that every provisioned cluster has. */
const REPLICATED = {
  'default.replication.factor': '3',
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'min.insync.replicas': '2',
}
/** Shorter waits, leaders on all nodes, and a disk reserve that fits a small disk. */
const SETTINGS = {
  'replica.lag.time.max.ms': '10000',
  'leader.imbalance.check.interval.seconds': '5',
  'group.initial.rebalance.delay.ms': '0',
  'disk.reserve.percent': '5',
  'disk.reserve.min.bytes': String(8 * 1024 ** 2),
}

function sayWhat(o: ChaosOptions, options: Options): void {
  const more = [o.kcat && 'kcat', o.kafkaTools && "Apache Kafka's producer"].filter(Boolean)
  const clients = ['kafkajs', '@platformatic/kafka', ...more].join(', ')
  console.log(`seed ${o.seed}: ${o.minutes} min of faults against ${o.cluster.what}; clients: ${clients}`)
  console.log(`durations times ${o.scale}; faults: ${o.faults.map(({ name }) => name).join(', ')}`)
  const left = (options.faults ?? faults).filter((fault) => !o.faults.includes(fault))
  if (left.length > 0) console.log(`not possible here: ${left.map(({ name }) => name).join(', ')}`)
}

/** `folder`: the place of the evidence, if it is kept. */
function sayVerdict(result: ChaosResult, folder: string | undefined): void {
  console.log(`\n${'fault'.padEnd(30)} times  longest without acknowledgement  longest until whole`)
  for (const [name, reports] of Map.groupBy(result.faults, ({ fault }) => fault)) {
    const silence = worst(reports.flatMap(({ longestSilencesMs }) => Object.values(longestSilencesMs)))
    const healed = worst(reports.map(({ healedMs }) => healedMs))
    console.log(
      `${name.padEnd(30)} ${String(reports.length).padStart(5)}  ${silence.padStart(31)}  ${healed.padStart(19)}`,
    )
  }
  const { violations, troubles, acknowledged, failed, read, seed } = result
  for (const { kind, partition, what } of violations.slice(0, SHOWN))
    console.log(`${partition}: ${kind}: ${what}`)
  if (violations.length > SHOWN) console.log(`… and ${violations.length - SHOWN} more`)
  for (const trouble of troubles) console.log(trouble)
  const verdict =
    violations.length + troubles.length === 0 ? 'every promise was kept' : 'PROMISES WERE BROKEN'
  console.log(
    `seed ${seed}: ${verdict}: ${result.faults.length} faults, ${acknowledged} records acknowledged, ${givenUp(failed)}, ${read} records read, ${violations.length} violations, ${troubles.length} troubles`,
  )
  if (folder !== undefined) console.log(`Histories, logs and data are in ${folder}`)
}

function worst(times: readonly number[]): string {
  return `${(Math.max(0, ...times) / 1000).toFixed(1)} s`
}

function fail(why: string): number {
  console.error(why)
  return 2
}

process.exit(await main())
