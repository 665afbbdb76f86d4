/**
 * One run: clients write and read while one fault after another strikes the cluster. The cluster has to become whole by
 * itself after each fault. At the end the writers stop, the readers read to the end, and the history is compared with
 * the logs.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import type { Kcat } from '../setup/kcat.ts'
import { randomFrom } from '../support/seeded-random.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'
import type { ChaosCluster, ChaosNode } from './cluster.ts'
import type { Begun, Fault, FaultContext } from './faults.ts'
import { Copying } from './copying.ts'
import { checkHistory, type Violation } from './history.ts'
import { javaWriter } from './java-writer.ts'
import { ownReader, ownWriter } from './own-client.ts'
import { kafkajsReader, kcatReader, type Reader } from './readers.ts'
import { Recorder } from './recorder.ts'
import { recordsOf, untilIdentical, untilWhole } from './wholeness.ts'
import { carelessWriter, kafkajsWriter, kcatWriter, platformaticWriter, type Writer } from './writers.ts'

const TOPIC = 'chaos'
const PARTITIONS = 6
const CARELESS = 'careless'
/** How long the cluster may take to become whole, and the clients to finish, on a busy machine. */
const HEAL_TIMEOUT_MS = 120_000
const CALM_MS = 2_000
/** If recovery takes longer, the run prints the reason. */
const SLOW_MS = 5_000

export interface ChaosOptions {
  readonly cluster: ChaosCluster
  /** Undefined to run without kcat clients. */
  readonly kcat: Kcat | undefined
  readonly kafkaTools: KafkaTools | undefined
  readonly faults: readonly Fault[]
  readonly seed: number
  readonly minutes: number
  /** Whether each fault strikes once, however long that takes. */
  readonly once: boolean
  /** See `FaultContext`. */
  readonly scale: number
  /** See `WriterOptions`. */
  readonly pauseMs: number
  /** Whether two faults strike two nodes at a time. Then only the promises that still hold are checked. */
  readonly double: boolean
  /** An existing folder for histories, logs and data. */
  readonly folder: string
  readonly say: (line: string) => void
}

export interface FaultReport {
  readonly fault: string
  readonly what: string
  /** Since the begin of the run. */
  readonly beganMs: number
  /** How long the fault lasted until it was mended, and how long the cluster then took to become whole. */
  readonly lastedMs: number
  readonly healedMs: number
  /** The condition that was missing last before the cluster was whole. */
  readonly lastMissing: string
  readonly acknowledged: number
  /** The number of sends that each writer gave up. */
  readonly failed: Readonly<Record<string, number>>
  /** The longest time that each writer had no acknowledgement in one of its partitions, until the cluster was whole. */
  readonly longestSilencesMs: Readonly<Record<string, number>>
}

export interface ChaosResult {
  readonly seed: number
  readonly faults: readonly FaultReport[]
  readonly acknowledged: number
  /** The number of sends that each writer gave up. */
  readonly failed: Readonly<Record<string, number>>
  readonly read: number
  /** Broken promises that the history shows. */
  readonly violations: readonly Violation[]
  /** Faults that did not heal, and errors that broke the run. */
  readonly troubles: readonly string[]
}

export class Chaos {
  readonly #o: ChaosOptions
  readonly #random: () => number
  readonly #recorder: Recorder
  readonly #writers: Writer[] = []
  readonly #readers: Reader[] = []
  #copying: Copying | undefined
  readonly #reports: FaultReport[] = []
  readonly #troubles: string[] = []
  #violations: readonly Violation[] = []
  readonly #startedMs = performance.now()

  constructor(options: ChaosOptions) {
    this.#o = options
    this.#random = randomFrom(options.seed)
    this.#recorder = new Recorder(path.join(options.folder, 'history.jsonl'))
  }

  async run(): Promise<ChaosResult> {
    try {
      await this.#prepare()
      await this.#breakThings()
      await this.#finish()
    } catch (error) {
      this.#troubles.push((error as Error).stack ?? String(error))
    }
    await this.#recorder.close()
    const { seed } = this.#o
    const { acknowledged, read } = this.#recorder
    const failed = Object.fromEntries(this.#recorder.failed)
    const [faults, violations, troubles] = [this.#reports, this.#violations, this.#troubles]
    return { seed, faults, acknowledged, failed, read, violations, troubles }
  }

  async #prepare(): Promise<void> {
    const { cluster, kcat, kafkaTools, folder } = this.#o
    const client = new WireClient(cluster.bootstrap)
    await client.createTopic(TOPIC, {
      partitions: PARTITIONS,
      configs: { 'segment.bytes': String(1024 ** 2) },
    })
    await client.close()
    const recorder = this.#recorder
    // A separate random generator for the clients, because their timing is not repeatable. The faults must stay
    // repeatable.
    const random = randomFrom(this.#o.seed + 1)
    const { pauseMs } = this.#o
    const common = { bootstrap: cluster.bootstrap, topic: TOPIC, recorder, random, pauseMs }
    this.#readers.push(await kafkajsReader({ name: 'kafkajs-reader', ...common }))
    this.#readers.push(ownReader({ name: 'own-reader', ...common }))
    if (kcat !== undefined) this.#readers.push(kcatReader({ name: 'kcat-reader', ...common }, kcat))
    // Each partition has two writers. If a record reached only one broker, the order of the writers' records then
    // reveals it.
    this.#writers.push(
      await kafkajsWriter({ name: 'kafkajs', partitions: [0, 1, 2, 3], ...common }),
      await platformaticWriter({ name: 'platformatic', partitions: [2, 3, 4, 5], ...common }),
    )
    const all = Array.from({ length: PARTITIONS }, (_unused, partition) => partition)
    this.#writers.push(await ownWriter({ name: 'own', partitions: [0, 2, 4], ...common }))
    this.#writers.push(await carelessWriter({ name: CARELESS, partitions: all, ...common }))
    if (kcat !== undefined) {
      this.#writers.push(kcatWriter({ name: 'kcat', partitions: [4, 5, 0, 1], ...common }, kcat))
    }
    if (kafkaTools !== undefined) {
      this.#writers.push(javaWriter({ partitions: all, ...common }, kafkaTools, folder))
    }
    const { bootstrap } = cluster
    this.#copying = await Copying.start({ bootstrap, kcat, kafkaTools, recorder, random, pauseMs })
    await this.#untilWhole()
    await waitUntil(() => recorder.read > 0, 'a reader is given records', HEAL_TIMEOUT_MS)
  }

  #untilWhole(): Promise<string> {
    return untilWhole(this.#o.cluster, HEAL_TIMEOUT_MS)
  }

  async #breakThings(): Promise<void> {
    const endMs = performance.now() + this.#o.minutes * 60_000
    let bag = shuffled(this.#o.faults, this.#random)
    while (this.#o.once ? bag.length > 0 : performance.now() < endMs) {
      if (bag.length === 0) bag = shuffled(this.#o.faults, this.#random)
      const chosen = [bag.pop()!]
      if (this.#o.double && chosen[0]!.alone !== true) {
        const second = bag.findLastIndex(({ alone }) => alone !== true)
        if (second >= 0) chosen.push(...bag.splice(second, 1))
        // During another fault, the quorum's leader may not say in time that it leads.
        if (chosen[1]?.name.startsWith('quorum-')) chosen.reverse()
      }
      await this.#suffer(chosen)
      await sleep(CALM_MS)
    }
  }

  /** Begins the faults on different nodes, lets them last, mends them, and waits until the cluster is whole. */
  async #suffer(faults: readonly Fault[]): Promise<void> {
    const { cluster, scale } = this.#o
    const recorder = this.#recorder
    const [acknowledged, failed] = [recorder.acknowledged, new Map(recorder.failed)]
    const context: FaultContext = {
      cluster,
      random: this.#random,
      scale,
      untilWhole: () => this.#untilWhole(),
    }
    const nodes = shuffled(cluster.nodes, this.#random)
    recorder.startWindow()
    const beganMs = performance.now()
    const begun: Begun[] = []
    for (const fault of faults) {
      const node = nodes.find((candidate) => fault.isPossible(candidate))
      if (node === undefined) continue
      nodes.splice(nodes.indexOf(node), 1)
      begun.push(await this.#begin(fault, node, context))
    }
    await Promise.all(
      begun.map(async ({ forMs, mend }) => {
        await sleep(forMs)
        await mend()
      }),
    )
    const mendedMs = performance.now()
    const lastMissing = await this.#untilWhole()
    const silences = recorder.longestSilencesMs()
    const report: FaultReport = {
      fault: faults.map(({ name }) => name).join(' + '),
      what: begun.map(({ what }) => what).join('; '),
      beganMs: Math.round(beganMs - this.#startedMs),
      lastedMs: Math.round(mendedMs - beganMs),
      healedMs: Math.round(performance.now() - mendedMs),
      lastMissing,
      acknowledged: recorder.acknowledged - acknowledged,
      failed: difference(recorder.failed, failed),
      longestSilencesMs: Object.fromEntries(silences),
    }
    this.#reports.push(report)
    this.#say(`  over after ${seconds(report.lastedMs)}, ${healing(report)}; ${counts(report)}`)
  }

  async #begin(fault: Fault, node: ChaosNode, context: FaultContext): Promise<Begun> {
    const begun = await fault.begin(node, context)
    this.#say(`${fault.name}: ${begun.what}, for ${seconds(begun.forMs)}`)
    return begun
  }

  async #finish(): Promise<void> {
    const { cluster } = this.#o
    const recorder = this.#recorder
    const before = recorder.acknowledged
    await waitUntil(
      () => recorder.acknowledged > before,
      'records are acknowledged after the faults',
      HEAL_TIMEOUT_MS,
    )
    this.#say('the writers stop')
    const stopped = this.#writers.map((writer) => writer.stop())
    await bounded(Promise.all([...stopped, this.#copying?.stopWriting()]), 'the writers end')
    await this.#untilWhole()
    await untilIdentical(cluster, TOPIC, PARTITIONS, HEAL_TIMEOUT_MS)
    const logs = new Map(
      Array.from({ length: PARTITIONS }, (_unused, partition) => [
        `${TOPIC}-${partition}`,
        recordsOf(cluster.nodes[0]!.logDir, TOPIC, partition),
      ]),
    )
    await this.#untilRead(logs)
    await bounded(Promise.all(this.#readers.map((reader) => reader.stop())), 'the readers end')
    const copyViolations = await this.#finishCopying()
    const names = this.#readers.map(({ name }) => name)
    const { operations } = recorder
    const withoutSequence = new Set([CARELESS])
    this.#violations = [
      ...checkHistory({ operations, logs, withoutSequence, readers: names }),
      ...copyViolations,
    ]
  }

  /** Records that were not copied in time count as trouble. The other checks still run. */
  async #finishCopying(): Promise<readonly Violation[]> {
    const copying = this.#copying!
    const { logDir } = this.#o.cluster.nodes[0]!
    await copying
      .untilCopied(logDir, HEAL_TIMEOUT_MS)
      .catch((error: unknown) => this.#troubles.push((error as Error).message))
    await bounded(copying.stop(), 'the copiers end')
    await this.#untilWhole()
    return copying.check(logDir)
  }

  /** Readers that do not reach the end do not stop the checks. Their missing records count as unseen. */
  async #untilRead(logs: ReadonlyMap<string, readonly (readonly [number, string])[]>): Promise<void> {
    const behind = (): string[] =>
      this.#readers.flatMap(({ name, positions }) =>
        [...logs].flatMap(([partition, log]) => {
          const [position, end] = [positions.get(partition) ?? 0, (log.at(-1)?.[0] ?? -1) + 1]
          return position < end ? [`${name} is at ${position} of ${end} in ${partition}`] : []
        }),
      )
    await waitUntil(() => behind().length === 0, 'the readers reach the end', HEAL_TIMEOUT_MS).catch(
      (error: unknown) => this.#troubles.push(`${(error as Error).message}: ${behind().join('; ')}`),
    )
  }

  #say(line: string): void {
    const atSeconds = Math.floor((performance.now() - this.#startedMs) / 1000)
    const clock = `${String(Math.floor(atSeconds / 60)).padStart(2, '0')}:${String(atSeconds % 60).padStart(2, '0')}`
    this.#o.say(`[${clock}] ${line}`)
  }
}

/** Writes the result beside the history, with the logs and data of the cluster. */
export async function keepEvidence(o: ChaosOptions, result: ChaosResult): Promise<void> {
  mkdirSync(o.folder, { recursive: true })
  writeFileSync(path.join(o.folder, 'result.json'), JSON.stringify(result, null, 2))
  await o.cluster.keep(path.join(o.folder, 'kept'))
}

function shuffled<T>(things: readonly T[], random: () => number): T[] {
  return things
    .map((thing) => ({ thing, lot: random() }))
    .toSorted((a, b) => a.lot - b.lot)
    .map(({ thing }) => thing)
}

function healing({ healedMs, lastMissing }: FaultReport): string {
  const slow = healedMs < SLOW_MS ? '' : ` (${lastMissing})`
  return `whole ${seconds(healedMs)} later${slow}`
}

function counts({ acknowledged, failed, longestSilencesMs }: FaultReport): string {
  const silences = Object.entries(longestSilencesMs).map(([writer, ms]) => `${writer} ${seconds(ms)}`)
  return `${acknowledged} acknowledged, ${givenUp(failed)}, longest without acknowledgement: ${silences.join(', ')}`
}

/** For people: "2 sends given up (careless 2)". */
export function givenUp(failed: Readonly<Record<string, number>>): string {
  const entries = Object.entries(failed)
  if (entries.length === 0) return 'no send given up'
  const total = entries.reduce((sum, [, count]) => sum + count, 0)
  return `${total} sends given up (${entries.map(([writer, count]) => `${writer} ${count}`).join(', ')})`
}

function difference(
  now: ReadonlyMap<string, number>,
  before: ReadonlyMap<string, number>,
): Record<string, number> {
  const grown = [...now].filter(([writer, count]) => count > (before.get(writer) ?? 0))
  return Object.fromEntries(grown.map(([writer, count]) => [writer, count - (before.get(writer) ?? 0)]))
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

async function bounded<T>(promise: Promise<T>, what: string): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<T>()
  const timer = setTimeout(
    () => reject(new Error(`not within ${HEAL_TIMEOUT_MS} ms: ${what}`)),
    HEAL_TIMEOUT_MS,
  )
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}
