/**
 * Starts several brokers, each as a separate process, over one metadata store. Tests can kill, pause and
 * restart them.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { readClusterState } from '../../provision/on-host/cluster-state.ts'
import type { Place } from './place.ts'
import { type BrokerOptions, type BrokerProcess, type Exit, startBroker } from './start-broker.ts'
import { stopOutsideOfCommits } from './stop-outside-of-commits.ts'
import { waitUntil } from './wait-until.ts'

export interface ClusterOptions {
  /** The number of brokers. Their ids are 1, 2, 3, … */
  readonly brokers?: number
  /** The value of quorum.connect. Default: metadata in a file that all brokers share. */
  readonly quorum?: string
  readonly overrides?: Readonly<Record<string, string>>
  /** Further settings of one broker. */
  readonly overridesOf?: (id: number) => Readonly<Record<string, string>>
  /** The port of broker 1. The other brokers get the next ports. Default: any free ports. */
  readonly firstPort?: number
  /** The options of node for every broker. */
  readonly nodeOptions?: readonly string[]
  /** The place of each broker, in the order of their ids. Default: the loopback. */
  readonly places?: readonly Place[]
  /** The folder of the release that a broker runs at its next start. Default: this checkout. */
  readonly releaseOf?: (id: number) => string | undefined
}

/**
 * Long, for brokers that share a file, so that a busy machine ends no session. Other brokers notice a killed
 * broker at once anyway.
 */
const LONG_SESSION = { 'quorum.session.timeout.ms': '60000' }
const ASK_TIMEOUT_MS = 15_000
const SEES_ALL_TIMEOUT_MS = 60_000

export class TestCluster {
  readonly folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-cluster-'))
  /** The metadata that all brokers share if there is no quorum. */
  readonly #metadata = path.join(this.folder, 'metadata.db')
  readonly #options: ClusterOptions
  readonly #brokers = new Map<number, BrokerProcess>()

  constructor(options: ClusterOptions) {
    this.#options = options
  }

  /** "host:port" of every broker, in the order of their ids. */
  get bootstrap(): string[] {
    return [...this.#brokers.values()].toSorted((a, b) => a.id - b.id).map(({ address }) => address)
  }

  get ids(): number[] {
    return [...this.#brokers.keys()].toSorted((a, b) => a - b)
  }

  /** The last process of this broker. */
  broker(id: number): BrokerProcess {
    const broker = this.#brokers.get(id)
    if (broker === undefined) throw new Error(`there is no broker ${id}`)
    return broker
  }

  address(id: number): string {
    return this.broker(id).address
  }

  /** Starts a broker for the first time, or again with its former port and data. */
  async start(id: number, overrides: Readonly<Record<string, string>> = {}): Promise<BrokerProcess> {
    const folder = path.join(this.folder, `broker-${id}`)
    mkdirSync(folder, { recursive: true })
    const { firstPort } = this.#options
    const port = firstPort === undefined ? this.#brokers.get(id)?.port : firstPort + id - 1
    const place = this.#options.places?.[id - 1]
    const release = this.#options.releaseOf?.(id)
    const options: BrokerOptions = {
      id,
      folder,
      quorum: this.#options.quorum ?? `embedded:${this.#metadata}`,
      overrides: {
        ...defaults(this.#options.brokers ?? 3),
        ...(this.#options.quorum === undefined && LONG_SESSION),
        ...this.#options.overrides,
        ...this.#options.overridesOf?.(id),
        ...overrides,
      },
      ...(port === undefined ? {} : { port }),
      ...(this.#options.nodeOptions && { nodeOptions: this.#options.nodeOptions }),
      ...(place === undefined ? {} : { place }),
      ...(release === undefined ? {} : { release }),
    }
    const broker = await startBroker(options)
    this.#brokers.set(id, broker)
    return broker
  }

  /** kill -9. */
  kill(id: number): Promise<Exit> {
    return this.broker(id).end('SIGKILL')
  }

  /** Sends SIGTERM: the broker hands its leaderships over and closes its logs. */
  shutdown(id: number): Promise<Exit> {
    return this.broker(id).end('SIGTERM')
  }

  /** Freezes the broker without blocking the other brokers. */
  async pause(id: number): Promise<void> {
    const broker = this.broker(id)
    if (this.#options.quorum === undefined) await stopOutsideOfCommits(broker.pid, this.#metadata)
    else broker.pause()
  }

  resume(id: number): void {
    this.broker(id).resume()
  }

  /** Kills all brokers, and removes their data. */
  async stop(): Promise<void> {
    await Promise.all([...this.#brokers.values()].map((broker) => broker.end('SIGKILL')))
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

function defaults(brokers: number): Record<string, string> {
  const replicas = String(Math.min(brokers, 3))
  return {
    'default.replication.factor': replicas,
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
  }
}

/** Starts a cluster, and waits until all brokers serve and know one another. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = new TestCluster(options)
  const starts = Array.from({ length: options.brokers ?? 3 }, (_, index) => cluster.start(index + 1))
  const failure = (await Promise.allSettled(starts)).find(({ status }) => status === 'rejected')
  if (failure?.status !== 'rejected') {
    const brokers = starts.length * Number(options.overrides?.['broker.processes'] ?? 1)
    await Promise.all(cluster.bootstrap.map((address) => waitUntilSeesAll(address, brokers)))
    return cluster
  }
  await cluster.stop()
  throw failure.reason
}

async function waitUntilSeesAll(address: string, brokers: number): Promise<void> {
  await waitUntil(
    () =>
      readClusterState([address], ASK_TIMEOUT_MS).then(
        (state) => state.brokers.length === brokers,
        () => false,
      ),
    `${address} knows of ${brokers} brokers`,
    SEES_ALL_TIMEOUT_MS,
  )
}
