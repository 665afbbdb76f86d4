/**
 * Apache Kafka's own server, to compare ours with. It is one node with broker and controller in one process
 * (KRaft), in a folder of its own and on free ports. It runs alone, as one of several voters, or beside ZooKeeper.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { formatProperties } from '../../common/properties/properties-file.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import { freePorts } from './free-ports.ts'
import { freeze } from './freeze.ts'
import { runKafkaTool } from './kafka-tools-runner.ts'
import { LOOPBACK, type Place } from './place.ts'
import { TestClient } from './test-client.ts'
import { waitUntil } from './wait-until.ts'

export const KAFKA_CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'
const START_TIMEOUT_MS = 120_000
const LOG_LEVEL = ['-Dorg.slf4j.simpleLogger.defaultLogLevel=warn']

export interface KafkaServerOptions {
  /** The folder of server.properties and the logs. Default: a temporary folder, which `stop` removes. */
  readonly folder?: string
  /**
   * The port of the broker's listener. The controller has the next one. A server that starts again keeps
   * its port.
   */
  readonly port?: number
  /** Settings that add to the minimum, or replace parts of it. */
  readonly overrides?: Readonly<Record<string, string>>
  /** Options of the JVM. Default: a gigabyte of heap, as in Kafka's own script. */
  readonly jvm?: readonly string[]
  /** The feature levels to format with. Default: the newest. */
  readonly features?: Readonly<Record<string, number>>
  /**
   * For a node of a cluster, whose nodes must start at one time: its id, and all voters as "1@host:port,2@…".
   */
  readonly member?: { readonly nodeId: number; readonly voters: string }
  /** Default: the loopback. */
  readonly place?: Place
  /** Runs an earlier release with this ZooKeeper. */
  readonly zooKeeper?: { readonly address: string; readonly classPath: string } | undefined
}

/** The processes to kill if the test run ends without stopping them. */
const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export class KafkaServer {
  /** "host:port", as clients take it. */
  readonly address: string
  readonly folder: string
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #keepFolder: boolean

  constructor(child: ChildProcess, address: string, folder: string, keepFolder: boolean) {
    this.#child = child
    this.#exited = once(child, 'exit').then(() => running.delete(child))
    this.address = address
    this.folder = folder
    this.#keepFolder = keepFolder
  }

  get pid(): number {
    return this.#child.pid!
  }

  get logDir(): string {
    return path.join(this.folder, 'logs')
  }

  /** Freezes the process: its connections stay open, and it answers nothing. */
  pause(): void {
    freeze(this.#child)
  }

  resume(): void {
    this.#child.kill('SIGCONT')
  }

  get port(): number {
    return Number(this.address.split(':')[1])
  }

  /** Ends the process as a crash would. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /** Stops the server cleanly, and removes the folder unless it was given. */
  async stop(): Promise<void> {
    this.#child.kill('SIGCONT')
    this.#child.kill('SIGTERM')
    await this.#exited
    if (!this.#keepFolder) rmSync(this.folder, { recursive: true, force: true })
  }
}

/** Formats the log directory if necessary, starts the server, and waits until it serves. */
export async function startKafkaServer(
  tools: KafkaTools,
  options: KafkaServerOptions = {},
): Promise<KafkaServer> {
  const folder = options.folder ?? mkdtempSync(path.join(os.tmpdir(), 'brokerkit-kafka-'))
  const port = options.port ?? (await freePorts(2))
  const place = options.place ?? LOOPBACK
  const file = path.join(folder, 'server.properties')
  const properties = serverProperties(folder, place.host, port, options)
  writeFileSync(file, formatProperties(Object.entries(properties)))
  if (options.zooKeeper === undefined)
    await runKafkaTool(tools, 'kafka-storage', [
      'format',
      '--ignore-formatted',
      ...(options.member === undefined ? ['--standalone'] : []),
      '--cluster-id',
      KAFKA_CLUSTER_ID,
      '--config',
      file,
      ...Object.entries(options.features ?? {}).flatMap(([name, level]) => ['--feature', `${name}=${level}`]),
    ])
  const jvm = options.jvm ?? ['-Xmx1G', '-Xms1G', '-XX:+UseG1GC']
  const [program, args] = place.command(tools.java, [
    ...jvm,
    ...LOG_LEVEL,
    '-cp',
    options.zooKeeper?.classPath ?? tools.classPath,
    'kafka.Kafka',
    file,
  ])
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  running.add(child)
  const server = new KafkaServer(child, `${place.host}:${port}`, folder, options.folder !== undefined)
  let errors = ''
  child.stderr.on('data', (chunk: Buffer) => {
    errors = (errors + chunk.toString()).slice(-10_000)
  })
  try {
    await waitUntil(() => server.hasEnded || serves(server.address), 'Kafka serves', START_TIMEOUT_MS)
    if (server.hasEnded) throw new Error(`it exited with ${child.exitCode}`)
  } catch (error) {
    await server.stop()
    throw new Error(`Apache Kafka's server did not start: ${(error as Error).message}\n${errors}`, {
      cause: error,
    })
  }
  return server
}

function serverProperties(
  folder: string,
  host: string,
  port: number,
  { member, overrides, zooKeeper }: KafkaServerOptions,
): Record<string, string> {
  const quorum =
    member === undefined
      ? { 'controller.quorum.bootstrap.servers': `${host}:${port + 1}` }
      : { 'controller.quorum.voters': member.voters }
  const withKRaft = {
    'node.id': String(member?.nodeId ?? 1),
    'process.roles': 'broker,controller',
    'controller.listener.names': 'CONTROLLER',
    ...quorum,
    listeners: `PLAINTEXT://${host}:${port},CONTROLLER://${host}:${port + 1}`,
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  }
  const withZooKeeper = zooKeeper && {
    'broker.id': '1',
    'zookeeper.connect': zooKeeper.address,
    'zookeeper.connection.timeout.ms': String(START_TIMEOUT_MS),
    listeners: `PLAINTEXT://${host}:${port}`,
  }
  return {
    ...(withZooKeeper ?? withKRaft),
    'log.dirs': path.join(folder, 'logs'),
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '5',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.num.partitions': '5',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
    ...overrides,
  }
}

/** Whether the server answers, and its own broker is in the answer. */
async function serves(address: string): Promise<boolean> {
  let client: TestClient | undefined
  try {
    client = await TestClient.connect(address)
    const { brokers } = await client.request(Metadata, 4, { topics: [], allowAutoTopicCreation: false })
    return brokers.length > 0
  } catch {
    return false
  } finally {
    client?.close()
  }
}
