/** What a seed runs on: two databases, a broker and workers, and an operator who does what the connectors `shop` and `copy` advise. */
import { execaSync } from 'execa'

import {
  alterConfigs,
  Cluster,
  EARLIEST,
  LATEST,
  listGroupOffsets,
  listOffsets,
} from '../../../client/api.ts'
import { allChecked } from '../../../client/errors.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import type { MariadbServer } from '../../support/mariadb.ts'
import type { PostgresServer } from '../../support/postgres.ts'
import { startTestRegistry } from '../../support/registry.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { startWorkerProcess, type WorkerProcess } from '../support/worker-process.ts'
import { BROKER_SETTINGS } from '../support/worker-scene.ts'
import { Application } from './application.ts'
import { type Destination, newDestination } from './destination.ts'

export const PATIENCE_MS = Number(process.env['BROKERKIT_COPY_PATIENCE_MS'] ?? 120_000)
const LARGE_BYTES = '3000000'

export class Site {
  isExact = true
  readonly source: Application
  readonly copy: Destination
  readonly broker: BrokerProcess
  readonly cluster: Cluster
  /** The source connector's keys for its database. */
  readonly login: Properties
  readonly converters: Properties
  /** What has happened, for the message of a failure. */
  readonly steps: string[] = []
  readonly #workers: WorkerProcess[] = []

  constructor(parts: Pick<Site, 'source' | 'copy' | 'broker' | 'login' | 'converters'>) {
    this.source = parts.source
    this.copy = parts.copy
    this.broker = parts.broker
    this.login = parts.login
    this.converters = parts.converters
    this.cluster = new Cluster({ bootstrap: parts.broker.address })
  }

  static async start(
    stack: AsyncDisposableStack,
    seed: number,
    from: PostgresServer,
    to: PostgresServer | MariadbServer,
    converter?: string,
  ): Promise<Site> {
    await from.query(`CREATE DATABASE shop${seed}`)
    stack.defer(() =>
      waitUntil(
        () =>
          from.query('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots').then(
            () => true,
            () => false,
          ),
        'the slot is dropped',
      ),
    )
    const db = stack.adopt(await from.connect(`shop${seed}`), (own) => own.end())
    const copy = stack.adopt(await newDestination(to, `copy${seed}`), (own) => own.end())
    const broker = stack.adopt(
      await startBroker({
        overrides: { ...BROKER_SETTINGS, 'num.partitions': '3', 'log.cleaner.backoff.ms': '500' },
      }),
      async (own) => void (await own.stop()),
    )
    const registry = converter
      ? stack.adopt(await startTestRegistry(broker.address), (own) => own.stop())
      : undefined
    // A migration may change a table in any way. The docs' recipe has this step too.
    await registry?.ask('PUT /config', { compatibility: 'NONE' })
    const converters = registry
      ? { 'key.converter': converter!, 'value.converter': converter!, 'schema.registry.url': registry.url }
      : {}
    const login = {
      'database.hostname': from.host,
      'database.port': String(from.port),
      'database.user': from.user,
      'database.password': from.password,
      'database.dbname': `shop${seed}`,
    }
    return stack.use(
      new Site({ source: new Application(db, randomFrom(seed)), copy, broker, login, converters }),
    )
  }

  story(): string {
    return `Exactly once: ${this.isExact}\n${this.steps.join('\n')}\n${this.#workers.at(-1)?.output().slice(-4000)}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.stop('SIGKILL')))
    this.cluster.close()
  }

  get worker(): WorkerProcess {
    return this.#workers.at(-1)!
  }

  async startWorker(): Promise<void> {
    const worker = await startWorkerProcess('distributed', this.broker.folder, {
      'bootstrap.servers': this.broker.address,
      'exactly.once.source.support': this.isExact ? 'enabled' : 'disabled',
      'session.timeout.ms': '3000',
      'task.restart.backoff.ms': '200',
      'task.restart.backoff.max.ms': '2000',
      ...this.converters,
    })
    this.#workers.push(worker)
  }

  killTask(connector: string): void {
    this.steps.push(`kill the task of ${connector}`)
    send('SIGKILL', tasksOf(this.worker, connector))
  }

  async killWorker(): Promise<void> {
    this.steps.push('kill the worker')
    await this.worker.stop('SIGKILL')
    await this.startWorker()
  }

  async mendSource(trace: string): Promise<boolean> {
    const { rest } = this.worker
    const topic = /for the topic (\S+) .*Raise producer.override.max.request.size/.exec(trace)?.[1]
    if (topic) {
      await this.configure(topic, { 'max.message.bytes': LARGE_BYTES })
      await rest.call('PATCH', '/connectors/shop/config', {
        'producer.override.max.request.size': LARGE_BYTES,
      })
      return true
    }
    const call = /empty the copies, and call POST (\S+)/.exec(trace)?.[1]
    if (!call) return false
    const tables = [...call.matchAll(/table=public\.(\w+)/g)].map(([, table]) => table!)
    if (await this.hasLag(tables)) return true
    this.steps.push(`empty ${tables.join()}, and POST ${call}`)
    for (const table of tables) await this.copy.query(`DELETE FROM ${table}`).catch(() => {})
    await this.restart('shop', call)
    return true
  }

  async mendSink(trace: string): Promise<boolean> {
    const [, table, sql] =
      /topic shop\.(\S+),.*run this, and then let the source read the table again .*?\): (.*)/.exec(trace) ??
      []
    if (!sql) return false
    this.steps.push(`in the copy: ${sql}`)
    await this.copy.query(sql)
    await this.restart('copy', '/connectors/copy/restart')
    await this.restart('shop', `/connectors/shop/snapshot?table=${table}`)
    return true
  }

  async restart(connector: string, call: string): Promise<void> {
    const starts = (): number => this.worker.output().split(`[${connector}|task-0] The task starts.`).length
    const before = starts()
    // The table may be gone by now.
    if ((await this.worker.rest.call('POST', call)).status < 300)
      await waitUntil(() => starts() > before, `${connector} has started again`, PATIENCE_MS)
  }

  hasLag(tables: readonly string[]): Promise<boolean> {
    return this.isBehind(
      'copy',
      tables.map((table) => `shop.public.${table}`),
    )
  }

  /** A sink that does not exist is not behind. */
  async isBehind(sink: string, topics: readonly string[]): Promise<boolean> {
    if ((await this.worker.rest.call('GET', `/connectors/${sink}`)).status === 404) return false
    const [starts, ends] = [await this.offsetsOf(topics, EARLIEST), await this.offsetsOf(topics, LATEST)]
    const read = [...starts, ...(await listGroupOffsets(this.cluster, `connect-${sink}`))]
    return ends.some(
      (end) =>
        !read.some(
          (one) => one.topic === end.topic && one.partition === end.partition && one.offset >= end.offset,
        ),
    )
  }

  async offsetsOf(
    names: readonly string[],
    timestamp: number,
  ): Promise<{ topic: string; partition: number; offset: number }[]> {
    const { topics } = await this.cluster.refresh(names)
    const queries = topics.flatMap(({ name, partitions }) =>
      partitions.map((_, partition) => ({ topic: name!, partition, timestamp })),
    )
    return allChecked(await listOffsets(this.cluster, queries)).flatMap((one) => (one.error ? [] : one))
  }

  async configure(name: string, configs: Properties): Promise<void> {
    const changes = Object.entries(configs).map(([name, value]) => ({
      name,
      operation: 'set' as const,
      value,
    }))
    allChecked(await alterConfigs(this.cluster, [{ type: 'topic', name, changes }]))
  }
}

export function childrenOf({ pid }: WorkerProcess): number[] {
  return execaSync('ps', ['-o', 'pid=', '--ppid', String(pid)], { lines: true, reject: false }).stdout.map(
    Number,
  )
}

/** The processes of these connectors that still run. */
export function tasksOf(worker: WorkerProcess, ...connectors: string[]): number[] {
  return childrenOf(worker).filter((pid) => connectors.some((name) => worker.pidOf(name) === pid))
}

export function send(signal: NodeJS.Signals, pids: readonly number[]): void {
  for (const pid of pids)
    try {
      process.kill(pid, signal)
    } catch {
      // It has just ended.
    }
}
