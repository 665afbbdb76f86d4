/** Makes one try of a task: it resolves the references, fences former tasks, and serves the task's calls. */
import { createHash } from 'node:crypto'
import { homedir, hostname } from 'node:os'
import path from 'node:path'

import { ConfigError } from '../../common/properties/config-error.ts'
import { aborted } from '../../common/runtime/aborted.ts'
import { type Admission, admit } from '../config/admission.ts'
import { type WorkerConfig, writesExactlyOnce } from '../config/worker-config.ts'
import type { Properties } from '../plugin/settings.ts'
import type { StoredConnector } from '../store/configs.ts'
import { Clients } from '../tasks/clients.ts'
import { ConnectorProcess } from '../tasks/connector-process.ts'
import { type RunTask, type TaskOrder, traceOf, type WorkerLink } from '../tasks/order.ts'
import { preparingTransactions } from '../tasks/transactions.ts'
import { TaskHealth } from './task-health.ts'
import type { WorkerParts } from './worker-parts.ts'

export class Launcher {
  readonly #parts: WorkerParts
  readonly #processes = new Map<string, ConnectorProcess>()
  /** The tasks of a connector that start together share one fencing. */
  readonly #fencings = new Map<string, Promise<void>>()

  constructor(parts: WorkerParts) {
    this.#parts = parts
  }

  /** Rejects with a message that has no secrets. */
  async attempt(
    connector: StoredConnector,
    index: number,
    signal: AbortSignal,
    onWorking: () => void,
    health = new TaskHealth(),
  ): Promise<void> {
    const { config } = this.#parts
    const admission = admit(config, connector.properties)
    if (admission.errors.length > 0)
      throw new ConfigError(admission.errors.map(({ message }) => message).join('\n'))
    // Java's connector may have made more tasks than the plugin can use.
    const count = Math.min(connector.taskCount, admission.tasks.count)
    if (index >= count) return aborted(signal)
    const order = orderOf(config, connector.name, admission.properties, { index, count })
    try {
      if (order.transactions) await Promise.race([this.fence(connector, order), aborted(signal)])
      if (!signal.aborted)
        await this.#run(order, this.#linkOf(connector, order, admission, onWorking, health), signal)
    } catch (cause) {
      throw new Error(admission.hide(traceOf(cause)), { cause })
    }
  }

  /**
   * After a change, a task may get the work of a former task with another number. So all former tasks must lose their transactions
   * before a new task reads offsets (KIP-618).
   */
  fence(connector: StoredConnector, order: TaskOrder): Promise<void> {
    const key = `${connector.revision} ${connector.name}`
    if (!this.#fencings.has(key))
      this.#fencings.set(
        key,
        this.#fence(connector, order).finally(() => this.#fencings.delete(key)),
      )
    return this.#fencings.get(key)!
  }

  async #fence({ name, revision, taskCount }: StoredConnector, order: TaskOrder): Promise<void> {
    const { config, configs, loggers } = this.#parts
    await this.#checkCurrent(name, revision)
    const former = configs.fencingOf(name)
    if (former?.revision === revision) return
    const { fenceProducer } = await import('../../client/admin/transactions.ts')
    const clients = new Clients(order, (message) => loggers.say('WARN', message, name))
    try {
      const cluster = await clients.connect('producer', 'admin')
      const ids = Array.from({ length: former?.['task-count'] ?? 0 }, (_, index) =>
        transactionalIdOf(config, name, index),
      )
      await preparingTransactions(order, () => Promise.all(ids.map((id) => fenceProducer(cluster, id))))
    } finally {
      clients.close()
    }
    await configs.setFencing(name, { 'task-count': taskCount, revision })
  }

  async #checkCurrent(name: string, revision: number): Promise<void> {
    const { configs } = this.#parts
    await configs.log.readToEnd()
    if (configs.get(name)?.revision !== revision)
      throw new Error('The connector has changed while its task was starting.')
  }

  readonly #run: RunTask = async (order, link, signal) => {
    const { config, loggers } = this.#parts
    if (config.settings['connector.isolation'] === 'none')
      return (await import('../tasks/run-task.ts')).runTask(config.catalog, order, link, signal)
    for (const [name, { hasEnded }] of this.#processes) if (hasEnded) this.#processes.delete(name)
    let child = this.#processes.get(order.connector)
    if (child === undefined) {
      this.#processes.set(order.connector, (child = new ConnectorProcess(config.settings)))
      loggers.say('INFO', `Its tasks run in process ${child.pid}.`, order.connector)
    }
    return child.run(order, link, signal)
  }

  #linkOf(
    { name, revision }: StoredConnector,
    { task, transactions }: TaskOrder,
    { hide }: Admission,
    onWorking: () => void,
    health: TaskHealth,
  ): WorkerLink {
    const { config, configs, offsets, statuses, loggers } = this.#parts
    return {
      readOffsets: async () => {
        // The task has its producer by now. If the connector changes after this check, the next fencing reaches that producer.
        if (transactions) await this.#checkCurrent(name, revision)
        return offsets.read(name)
      },
      storeOffsets: (entries) => offsets.log.append(entries),
      deliveredTopics: async () => statuses.topicsOf(name),
      async delivered(topics) {
        onWorking()
        if (!config.settings['topic.tracking.enable'] || configs.get(name) === undefined) return
        // The next delivery tries again.
        await Promise.allSettled(topics.map((topic) => statuses.addTopic(name, task.index, topic)))
      },
      log: async (level, message) => loggers.say(level, hide(message), name, task.index),
      report: async ({ flags, wait, ...counts }) =>
        health.take({ ...counts, flags: flags.map(hide), wait: wait && { ...wait, what: hide(wait.what) } }),
      reportLoss: (subject, text) =>
        statuses
          .addLoss(name, hide(subject), hide(text))
          .catch((error: Error) =>
            loggers.say('WARN', `The warning cannot be stored: ${error.message}`, name),
          ),
      wouldRepeat: async (repeats) => void (health.repeats = repeats),
    }
  }
}

export function orderOf(
  config: WorkerConfig,
  connector: string,
  properties: Properties,
  task = { index: 0, count: 1 },
): TaskOrder {
  const { group, catalog } = config
  const file = config.properties['offset.storage.file.filename']
  const home = group?.['group.id'] ?? `${hostname()} ${file ? path.resolve(file) : homedir()}`
  const hasTransactions =
    writesExactlyOnce(config) && catalog.find(properties['connector.class'], 'source') !== undefined
  return {
    connector,
    task,
    properties,
    workerProperties: config.properties,
    worker: config.settings,
    instanceId: `task-${task.index}-${createHash('sha256').update(`${home} ${connector}`).digest('hex').slice(0, 8)}`,
    sessionMs: group?.['session.timeout.ms'],
    transactions: hasTransactions
      ? { id: transactionalIdOf(config, connector, task.index), offsetsTopic: group!['offset.storage.topic'] }
      : undefined,
  }
}

function transactionalIdOf({ group }: WorkerConfig, connector: string, index: number): string {
  return `${group!['group.id']}-${connector}-${index}`
}
