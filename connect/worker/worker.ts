/** A worker without its REST API. The two modes differ only in where the three logs are, and in who gives the worker its share. */
import { setTimeout as sleep } from 'node:timers/promises'

import { Cluster } from '../../client/cluster.ts'
import { ClientProperties, clusterOptionsOf } from '../../client/properties.ts'
import type { WorkerConfig } from '../config/worker-config.ts'
import { below } from '../plugin/read-settings.ts'
import { Configs } from '../store/configs.ts'
import { type Log, MemoryLog } from '../store/log.ts'
import { Offsets } from '../store/offsets.ts'
import { Statuses } from '../store/statuses.ts'
import { taskIdsOf } from './assignment.ts'
import { Changes } from './changes.ts'
import { LocalTasks } from './local-tasks.ts'
import type { Loggers } from './loggers.ts'
import type { Membership } from './membership.ts'
import { Reporter } from './reporter.ts'
import type { WorkerParts } from './worker-parts.ts'

const HEALTH_TIMEOUT_MS = 5000
const LAST_REPORT_MS = 2000
const WARN_EVERY_MS = 10_000

export class Worker {
  readonly parts: WorkerParts
  readonly changes: Changes
  readonly tasks: LocalTasks
  clusterId: string | null = null
  readonly #cluster: Cluster
  readonly #reporter: Reporter
  #membership: Membership | undefined

  private constructor(cluster: Cluster, parts: WorkerParts) {
    this.#cluster = cluster
    this.parts = parts
    this.changes = new Changes(parts)
    this.tasks = new LocalTasks(parts)
    this.#reporter = new Reporter(parts, this.tasks)
  }

  static async create(id: string, config: WorkerConfig, loggers: Loggers): Promise<Worker> {
    const warn = (message: string): void => loggers.say('WARN', message)
    let warnedMs = -Infinity
    const cluster = new Cluster({
      clientId: `connect-${id}`,
      ...(await clusterOptionsOf(new ClientProperties(config.properties))),
      onWarning: warn,
      onRetry({ error, message }) {
        if (error !== 'NETWORK_EXCEPTION' || performance.now() - warnedMs < WARN_EVERY_MS) return
        warnedMs = performance.now()
        warn(`The worker cannot reach a broker, and tries again. ${message}`)
      },
    })
    const [configs, offsets, statuses] = await logsOf(cluster, config, warn).catch((error: unknown) => {
      cluster.close()
      throw error
    })
    return new Worker(cluster, {
      id,
      config,
      loggers,
      configs: new Configs(configs),
      offsets: new Offsets(offsets),
      statuses: new Statuses(statuses),
    })
  }

  /** After a failure, call `stop`. */
  async start(): Promise<void> {
    const { config, configs, offsets, statuses, loggers } = this.parts
    await Promise.all([configs, offsets, statuses].map((store) => store.log.open(store)))
    // The offsets may end in an open transaction of a dead task. Only the start of that task aborts it.
    await Promise.all([configs, statuses].map(({ log }) => log.readToEnd()))
    this.clusterId = (await this.#cluster.metadata([])).clusterId
    configs.on('level', (logger, level) => loggers.set(logger, level))
    if (config.group === undefined)
      configs.on('change', () => queueMicrotask(() => this.tasks.take(taskIdsOf(configs.all()))))
    else {
      this.#membership = new (await import('./membership.ts')).Membership(
        this.#cluster,
        this.parts,
        this.tasks,
      )
      await this.#membership.join()
    }
  }

  /** Undefined if the worker is healthy. */
  async trouble(): Promise<string | undefined> {
    const asked = this.#cluster.metadata([], { timeoutMs: HEALTH_TIMEOUT_MS })
    return asked.then(
      () => this.#membership?.trouble,
      (error: Error) => `The worker cannot reach any broker. ${error.message}`,
    )
  }

  async stop(): Promise<void> {
    const { configs, offsets, statuses } = this.parts
    await this.tasks.close()
    await Promise.race([this.#reporter.close(), sleep(LAST_REPORT_MS, undefined, { ref: false })])
    await Promise.allSettled([
      this.#membership?.close(),
      ...[configs, offsets, statuses].map(({ log }) => log.close()),
    ])
    this.#cluster.close()
  }
}

async function logsOf(
  cluster: Cluster,
  { group, properties }: WorkerConfig,
  warn: (message: string) => void,
): Promise<[Log, Log, Log]> {
  if (group === undefined) {
    const { FileLog } = await import('../store/file-log.ts')
    const { defaultOffsetsFile } = await import('../store/default-file.ts')
    const file =
      properties['offset.storage.file.filename']?.trim() ||
      (await defaultOffsetsFile((await cluster.metadata([])).clusterId ?? 'unknown'))
    return [new MemoryLog(), new FileLog(file), new MemoryLog()]
  }
  const { TopicLog } = await import('../store/topic-log.ts')
  const logOf = (kind: 'config' | 'offset' | 'status'): Log => {
    const others = Object.entries(below(`${kind}.storage.`, properties))
    const topic = {
      name: group[`${kind}.storage.topic`],
      partitions: kind === 'config' ? 1 : group[`${kind}.storage.partitions`],
      needsOnePartition: kind === 'config',
      replicationFactor: group[`${kind}.storage.replication.factor`],
      configs: Object.fromEntries(
        others.filter(
          ([key]) => !['topic', 'partitions', 'replication.factor', 'file.filename'].includes(key),
        ),
      ),
    }
    return new TopicLog(cluster, topic, warn)
  }
  return [logOf('config'), logOf('offset'), logOf('status')]
}
