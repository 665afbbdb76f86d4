/** One run of a scenario: a user's project that has one version of brokerkit installed, with topics and groups of its own. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import {
  type Cluster,
  type ConsumedRecord,
  createTopics,
  listGroupOffsets,
  Producer,
} from '../../../client/api.ts'
import { readBack } from '../../client/producer/read-back.ts'
import { writeAborted } from '../../support/aborted-records.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Edit, edited } from './manuals.ts'

export const ROOT = path.resolve(import.meta.dirname, '../../..')
/** The manuals' topics, groups and applications. */
const NAMES =
  /'(?=(orders|invoices|packing|loading|archive|billing|billing-1|lines|counts|word-count|customers|hourly-sales|trips)')/g
const TIMEOUT_MS = 120_000

/** What the application has achieved. It must not depend on timing, or on the words of a message. */
export type Result = Readonly<Record<string, unknown>>
export type Scenarios = Record<string, (trial: Trial) => Promise<Result>>

export interface Program {
  /** What it has printed so far. */
  lines(): string[]
  /** The exit code, or the signal. */
  readonly exit: Promise<number | string | undefined>
  /** Rejects if the program ends first. */
  until(what: string, condition: () => boolean | Promise<boolean>): Promise<void>
  /** Sends SIGTERM. */
  stop(): Program['exit']
}

export class Trial {
  /** Of all its programs. */
  stderr = ''
  /** They apply to each program. */
  edits: readonly Edit[] = []
  readonly #folder: string
  readonly #prefix: string
  readonly #cluster: Cluster
  readonly #registryUrl: string
  readonly #producer: Producer
  readonly #end = new AbortController()

  constructor(folder: string, brokerkit: string, cluster: Cluster, registryUrl: string) {
    this.#folder = folder
    this.#prefix = `${path.basename(folder)}-`
    this.#cluster = cluster
    this.#registryUrl = registryUrl
    this.#producer = new Producer(cluster)
    mkdirSync(`${folder}/node_modules`, { recursive: true })
    symlinkSync(brokerkit, `${folder}/node_modules/brokerkit`)
    for (const name of ['expect', 'jest', 'kafkajs'])
      symlinkSync(`${ROOT}/node_modules/${name}`, `${folder}/node_modules/${name}`)
    this.save('package.json', '{}')
    this.save('client.properties', 'bootstrap.servers=localhost:9092')
  }

  async create(topics: Record<string, number>, configs: Record<string, string> = {}): Promise<void> {
    const wanted = Object.entries(topics).map(([name, partitions]) => ({
      name: this.#prefix + name,
      partitions,
      configs,
    }))
    for (const { error } of await createTopics(this.#cluster, wanted)) if (error) throw error
  }

  async write(
    topic: string,
    records: { key?: string; value: string | null; timestamp?: number }[],
  ): Promise<void> {
    await this.#producer.sendAll(records.map((record) => ({ ...record, topic: this.#prefix + topic })))
  }

  writeAborted(topic: string, value: string): Promise<void> {
    return writeAborted(this.#cluster, { topic: this.#prefix + topic, value }, this.#prefix)
  }

  read(topic: string): Promise<ConsumedRecord[]> {
    return readBack(this.#cluster, this.#prefix + topic)
  }

  /** The sum of a group's offsets in a topic. */
  async committed(group: string, topic: string): Promise<number> {
    const offsets = await listGroupOffsets(this.#cluster, this.#prefix + group)
    return offsets
      .filter((one) => one.topic === this.#prefix + topic)
      .reduce((sum, { offset }) => sum + offset, 0)
  }

  save(file: string, text: string): void {
    writeFileSync(
      path.join(this.#folder, file),
      text
        .replaceAll('localhost:9092', this.#cluster.settings.bootstrap[0]!)
        .replaceAll('http://localhost:8081', this.#registryUrl)
        .replaceAll(NAMES, `'${this.#prefix}`),
    )
  }

  start(...code: string[]): Program {
    this.save('app.mjs', edited(code.join('\n'), ...this.edits))
    return this.node('app.mjs')
  }

  node(...args: string[]): Program {
    const child = execa(process.execPath, args, {
      cwd: this.#folder,
      env: { FORCE_COLOR: '0', HOME: this.#folder, XDG_STATE_HOME: this.#folder },
      reject: false,
      cancelSignal: this.#end.signal,
      timeout: TIMEOUT_MS,
      killSignal: 'SIGKILL',
    })
    let [stdout, hasEnded] = ['', false]
    child.stdout.on('data', (chunk) => (stdout += chunk))
    child.stderr.on('data', (chunk) => (this.stderr += chunk))
    const exit = child.then(({ exitCode, signal, timedOut }) => {
      hasEnded = true
      if (timedOut) throw new Error(`The program has not ended within ${TIMEOUT_MS} ms.`)
      return exitCode ?? signal
    })
    exit.catch(() => {})
    return {
      exit,
      lines: () => stdout.replaceAll(this.#prefix, '').split('\n').slice(0, -1),
      async until(what, condition) {
        await waitUntil(() => hasEnded || condition(), what, TIMEOUT_MS)
        if (hasEnded) throw new Error(`The program has ended with ${await exit} before ${what}.`)
      },
      stop() {
        child.kill('SIGTERM')
        return exit
      },
    }
  }

  async close(): Promise<void> {
    this.#end.abort()
    await this.#producer.close()
  }
}

/** For an example that ends by itself. Two equal failures would prove nothing, so it must succeed. */
export async function outputOf(program: Program): Promise<Result> {
  const exit = await program.exit
  if (exit !== 0) throw new Error(`The example has ended with ${exit}.\n${program.lines().join('\n')}`)
  return { output: program.lines() }
}

/** Code that resolves when the program's own listeners have got a SIGTERM. */
export const SIGTERM = "new Promise((go) => process.once('SIGTERM', go).kill(process.pid))"
