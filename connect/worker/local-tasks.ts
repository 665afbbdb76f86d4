/** The tasks of this worker. After each change it compares them with its share and the connectors, and starts or stops what differs. */
import { EventEmitter } from 'node:events'

import type { Restart } from '../store/configs.ts'
import { splitTaskId, type TaskId } from './assignment.ts'
import { Launcher } from './launcher.ts'
import { RestartingTask } from './restarting-task.ts'
import { Standby } from './standby.ts'
import type { WorkerParts } from './worker-parts.ts'

interface Running {
  readonly task: RestartingTask
  readonly connector: string
  readonly revision: number
  isStopping: boolean
}

export class LocalTasks extends EventEmitter<{ change: [] }> {
  readonly launcher: Launcher
  readonly standby: Standby
  share: ReadonlySet<TaskId> = new Set()
  generation = 0
  readonly #parts: WorkerParts
  readonly #running = new Map<TaskId, Running>()
  isClosed = false

  constructor(parts: WorkerParts) {
    super()
    this.#parts = parts
    this.launcher = new Launcher(parts)
    this.standby = new Standby(parts)
    // One change has several records, and the worker reads them in one turn.
    parts.configs.on('change', () => queueMicrotask(() => this.#reconcile()))
    parts.configs.on('restart', (name, restart) => this.#restart(name, restart))
  }

  /** The share, and the tasks that are still stopping. */
  get held(): TaskId[] {
    return [...new Set([...this.share, ...this.#running.keys()])]
  }

  /** Undefined if the task does not run here. */
  get(id: TaskId): Pick<RestartingTask, 'trace' | 'health'> | undefined {
    return this.#running.get(id)?.task
  }

  take(share: readonly TaskId[], generation = 0): void {
    if (this.isClosed) return
    this.share = new Set(share)
    this.generation = generation
    this.#reconcile()
  }

  /** Resolves when the tasks that are stopping have ended. */
  async settled(): Promise<void> {
    await Promise.all(
      [...this.#running.values()].filter(({ isStopping }) => isStopping).map(({ task }) => task.ended),
    )
  }

  close(): Promise<void> {
    this.isClosed = true
    this.share = new Set()
    this.#reconcile()
    return this.settled()
  }

  #reconcile(): void {
    const { configs } = this.#parts
    for (const [id, running] of this.#running) {
      const connector = configs.get(running.connector)
      if (!this.share.has(id) || connector?.target !== 'STARTED' || connector.revision !== running.revision)
        stop(running)
    }
    // The new tasks of a connector wait for its old ones, and so get a new process.
    const waiting = new Set(
      [...this.#running.values()].filter(({ isStopping }) => isStopping).map(({ connector }) => connector),
    )
    for (const id of this.share)
      if (!this.#running.has(id) && !waiting.has(splitTaskId(id)[0])) this.#start(id)
    this.emit('change')
  }

  #start(id: TaskId): void {
    const { config, configs, loggers } = this.#parts
    const [name, index] = splitTaskId(id)
    const connector = configs.get(name)
    if (connector?.target !== 'STARTED' || index >= connector.taskCount) return
    loggers.say('INFO', 'The task starts.', name, index)
    const task = new RestartingTask(
      {
        attempt: async (signal, ...args) => {
          await this.standby.wait(signal)
          if (!signal.aborted) await this.launcher.attempt(connector, index, signal, ...args)
        },
        log: (level, message) => loggers.say(level, message, name, index),
        onChange: () => this.emit('change'),
      },
      config.settings,
    )
    this.#running.set(id, { task, connector: name, revision: connector.revision, isStopping: false })
    void task.ended.then(() => {
      loggers.say('INFO', 'The task has stopped.', name, index)
      this.#running.delete(id)
      this.#reconcile()
    })
  }

  /** A connector has nothing to restart beside its tasks. So a restart without tasks ends the pauses of the failed ones. */
  #restart(name: string, { includeTasks, onlyFailed, task }: Restart): void {
    for (const [id, running] of this.#running) {
      const isMeant = task === undefined ? running.connector === name : id === `${name}-${task}`
      if (isMeant && (running.task.trace !== undefined || (includeTasks && !onlyFailed))) stop(running)
    }
  }
}

function stop(running: Running): void {
  running.isStopping = true
  running.task.stop()
}
