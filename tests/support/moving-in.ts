/** Apache Kafka's server as the source, our brokers, and processes of the mirror between them. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { isDeepStrictEqual } from 'node:util'

import {
  ClientProperties,
  Cluster,
  clusterOptionsOf,
  createTopics,
  LATEST,
  listOffsets,
  type NewTopic,
} from '../../client/api.ts'
import type { MirrorProblem, MirrorProblemKind } from '../../common/mirror.ts'
import { formatProperties } from '../../common/properties/properties-file.ts'
import type { Command, EndReport, Reports } from '../../mirror/commands/reports.ts'
import { runCommand } from '../../mirror/commands/run.ts'
import { optionsOf } from '../../mirror/settings.ts'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import { startClient } from './client-process.ts'
import { freePorts } from './free-ports.ts'
import { type KafkaServer, type KafkaServerOptions, startKafkaServer } from './kafka-server.ts'
import { type ClusterOptions, startCluster, type TestCluster } from './start-cluster.ts'
import { JVM } from './tool-jvm.ts'
import { waitUntil } from './wait-until.ts'

type Settings = Readonly<Record<string, string>>

export interface Release {
  readonly tools: KafkaTools
  /** The class path of an earlier release. Default: the release of the tools, with KRaft. */
  readonly withZooKeeper?: string
}

export interface MoveOptions {
  readonly source?: KafkaServerOptions
  readonly target?: ClusterOptions
}

export interface Program {
  readonly child: ChildProcess
  end(signal: NodeJS.Signals): Promise<void>
}

export const MOVE_TIMEOUT_MS = 900_000
const STEP_TIMEOUT_MS = 180_000
const MIRROR = path.resolve(import.meta.dirname, '../../mirror/main.ts')
const NO_DELAY = { 'group.initial.rebalance.delay.ms': '0' }

export class Move {
  readonly folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-move-'))
  /** The keys of mirror.properties, for commands and for the processes that start from now on. */
  readonly settings: Record<string, string> = { 'interval.ms': '500' }
  kafka!: KafkaServer
  ours!: TestCluster
  /** Clients of the source and of our cluster. */
  there!: Cluster
  here!: Cluster
  readonly #started = new AsyncDisposableStack()
  #startSource!: () => Promise<void>
  /** The last output of all programs. */
  #said = ''

  static async start(release: Release, options: MoveOptions = {}): Promise<Move> {
    const move = new Move()
    await move.#start(release, options).catch(async (error: unknown) => {
      await move[Symbol.asyncDispose]()
      throw error
    })
    return move
  }

  async #start({ tools, withZooKeeper }: Release, { source, target }: MoveOptions): Promise<void> {
    const { folder } = this
    this.#started.defer(() => rmSync(folder, { recursive: true, force: true }))
    const zooKeeper =
      withZooKeeper === undefined ? undefined : await this.#startZooKeeper(tools, withZooKeeper)
    const port = source?.port ?? (await freePorts(2))
    const overrides = { ...NO_DELAY, 'log.cleaner.dedupe.buffer.size': '4000000', ...source?.overrides }
    this.#startSource = async () => {
      const server = await startKafkaServer(tools, {
        jvm: JVM,
        ...source,
        folder,
        port,
        zooKeeper,
        overrides,
      })
      this.kafka = this.#started.adopt(server, (own) => own.kill())
    }
    await this.#startSource()
    const ours = await startCluster({ ...target, overrides: { ...NO_DELAY, ...target?.overrides } })
    this.ours = this.#started.adopt(ours, (own) => own.stop())
    this.settings['source.bootstrap.servers'] = this.kafka.address
    this.settings['target.bootstrap.servers'] = ours.bootstrap.join()
    this.there = await this.client({ 'bootstrap.servers': this.kafka.address })
    this.here = await this.client({ 'bootstrap.servers': ours.bootstrap.join() })
  }

  async #startZooKeeper({ java }: KafkaTools, classPath: string): Promise<KafkaServerOptions['zooKeeper']> {
    const port = await freePorts(1)
    const file = this.file('zookeeper', {
      dataDir: `${this.folder}/zookeeper`,
      clientPortAddress: '127.0.0.1',
      clientPort: String(port),
      'admin.enableServer': 'false',
      forceSync: 'no',
    })
    this.run(java, [...JVM, '-cp', classPath, 'org.apache.zookeeper.server.ZooKeeperServerMain', file])
    return { address: `127.0.0.1:${port}`, classPath }
  }

  /** This ends all connections. With KRaft, it also raises the leader epochs. */
  async restartSource(meanwhile?: () => void): Promise<void> {
    await this.kafka.stop()
    meanwhile?.()
    await this.#startSource()
  }

  async client(settings: Settings): Promise<Cluster> {
    const options = await clusterOptionsOf(new ClientProperties(Object.entries(settings)))
    return this.#started.adopt(new Cluster(options), (own) => own.close())
  }

  /** Writes a properties file, and returns its path. */
  file(name: string, settings: Settings): string {
    const file = path.join(this.folder, `${name}.properties`)
    writeFileSync(file, formatProperties(Object.entries(settings)))
    return file
  }

  /** The program ends with the move at the latest. */
  run(program: string, args: readonly string[]): Program {
    const child = startClient(program, args, ['ignore', 'pipe', 'pipe'])
    const closed = once(child, 'close')
    for (const stream of [child.stdout!, child.stderr!])
      stream.on('data', (text: Buffer) => (this.#said = (this.#said + String(text)).slice(-3000)))
    const end = async (signal: NodeJS.Signals): Promise<void> => {
      child.kill(signal)
      await closed
    }
    this.#started.defer(() => end('SIGKILL'))
    return { child, end }
  }

  async startMirror(node = 1, nodeOptions: readonly string[] = []): Promise<Program> {
    const own = { node: String(node), port: String(await freePorts(1)) }
    const file = this.file(`mirror-${node}`, { ...this.settings, ...own })
    return this.run(process.execPath, [...nodeOptions, MIRROR, file])
  }

  async command<Name extends keyof Reports>(
    name: Name,
    more: Omit<Command, 'name'> = {},
  ): Promise<Reports[Name]> {
    const options = await optionsOf(new ClientProperties(Object.entries(this.settings)))
    return runCommand(options, { ...more, name })
  }

  /** Creates topics at the source. */
  async create(...topics: NewTopic[]): Promise<void> {
    for (const { error } of await createTopics(this.there, topics)) if (error) throw error
  }

  /** After a timeout, the error has the mirror's status. */
  async until(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
    await waitUntil(condition, what, STEP_TIMEOUT_MS).catch(async (cause: unknown) => {
      const status = JSON.stringify(await this.command('status').catch(String))
      throw new Error(`${String(cause)}\nThe status: ${status}\nThe programs said: ${this.#said}`, { cause })
    })
  }

  async copied(...topics: string[]): Promise<void> {
    for (const topic of topics)
      await this.until(
        async () => isDeepStrictEqual(await endsOf(this.here, topic), await endsOf(this.there, topic)),
        `${topic} is copied`,
      )
  }

  /** Waits until the status has such a problem. */
  async problem(kind: MirrorProblemKind): Promise<MirrorProblem> {
    let found: MirrorProblem | undefined
    await this.until(async () => {
      found = (await this.command('status')).problems.find((each) => each.kind === kind)
      return found !== undefined
    }, `the status has the problem ${kind}`)
    return found!
  }

  /** Tries again while the source still counts clients that have stopped. */
  async cutOver(topics?: readonly string[]): Promise<EndReport> {
    let report: EndReport | undefined
    await this.until(async () => {
      report = await this.command('cut-over', { topics })
      this.#said = JSON.stringify(report.problems)
      const passes = report.problems.every(({ kind }) =>
        ['writer', 'reader', 'open-transaction'].includes(kind),
      )
      if (!passes) throw new Error('The cut-over was refused.')
      return report.isDone
    }, 'the cut-over is done')
    return report!
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#started.disposeAsync()
  }
}

/** The high watermarks. A topic that does not exist has none. */
export async function endsOf(cluster: Cluster, topic: string): Promise<number[]> {
  const { partitions = [] } = (await cluster.metadata([topic])).topics[0] ?? {}
  const queries = partitions.map((_, partition) => ({ topic, partition, timestamp: LATEST }))
  return (await listOffsets(cluster, queries)).map((found) => (found.error ? -1 : found.offset))
}

export async function offsetsIn(cluster: Cluster, topic: string): Promise<number> {
  return (await endsOf(cluster, topic)).reduce((sum, end) => sum + end, 0)
}
