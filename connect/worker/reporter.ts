/**
 * Keeps the status log true for the tasks of this worker. It compares again and again, so it also mends a write that failed, and a late
 * write of a former owner.
 */
import { Bell } from '../../client/consumer/background.ts'
import type { Condition } from '../../common/runtime/connector-metrics.ts'
import type { Entry } from '../store/log.ts'
import { type State, type Status, statusKey } from '../store/statuses.ts'
import { splitTaskId } from './assignment.ts'
import type { LocalTasks } from './local-tasks.ts'
import { RetainedLogs } from './retained-logs.ts'
import { VERSION, type WorkerParts } from './worker-parts.ts'

const COMPARE_MS = 2000

interface Subject {
  readonly connector: string
  readonly task?: number
}

export class Reporter {
  readonly #parts: WorkerParts
  readonly #tasks: LocalTasks
  readonly #retained: RetainedLogs
  readonly #bell = new Bell()
  /** What this worker may have written, by key. */
  readonly #subjects = new Map<string, Subject>()
  readonly #reporting: Promise<void>
  #isClosed = false

  constructor(parts: WorkerParts, tasks: LocalTasks) {
    this.#parts = parts
    this.#retained = new RetainedLogs(parts)
    this.#tasks = tasks.on('change', this.#bell.ring)
    this.#reporting = this.#keepReporting()
  }

  /** Reports one last time. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#bell.ring()
    return this.#reporting
  }

  async #keepReporting(): Promise<void> {
    const { statuses, loggers } = this.#parts
    for (let isLast = false; !isLast;) {
      await this.#bell.wait(COMPARE_MS)
      isLast = this.#isClosed
      // On a standby, the status topic has the states of the source's workers, and refuses ours.
      const entries = this.#tasks.standby.isOn ? [] : this.#differences()
      if (entries.length > 0)
        await statuses.log
          .write(entries)
          .catch((error: Error) =>
            loggers.say('WARN', `The states of the tasks cannot be stored: ${error.message}`),
          )
    }
  }

  #differences(): Entry[] {
    const { id: worker_id, statuses } = this.#parts
    const held = new Set(this.#tasks.held)
    for (const [connector, task] of [...held].map(splitTaskId)) {
      if (task === 0) this.#subjects.set(statusKey(connector), { connector })
      this.#subjects.set(statusKey(connector, task), { connector, task })
    }
    const entries: Entry[] = []
    for (const [key, subject] of this.#subjects) {
      const id = `${subject.connector}-${subject.task ?? 0}`
      const [stored, state] = [statuses.get(key), this.#stateOf(subject, id)]
      const trace = state === 'FAILED' ? this.#tasks.get(id)!.trace! : null
      const condition = state && held.has(id) ? this.#conditionOf(subject, id) : {}
      const isOurs = stored?.worker_id === worker_id
      const isTrue =
        state === undefined
          ? stored === undefined
          : isOurs && stored.state === state && stored.trace === trace && textOf(stored) === textOf(condition)
      if (!held.has(id) && (isTrue || !isOurs)) this.#subjects.delete(key)
      else if (!isTrue) {
        const status: Status | undefined = state && {
          state,
          trace,
          worker_id,
          generation: this.#tasks.generation,
          version: VERSION,
          ...condition,
        }
        entries.push([key, status ? JSON.stringify(status) : null])
      }
    }
    return entries
  }

  #conditionOf({ connector, task }: Subject, id: string): Condition {
    const { config, configs, statuses } = this.#parts
    if (task === undefined) return this.#retained.conditionOf(configs.get(connector)!)
    const { figures, warnings = [] } = this.#tasks.get(id)?.health.conditionOf(config.settings) ?? {}
    const dismiss = `To dismiss this, call DELETE /connectors/${encodeURIComponent(connector)}/warnings (with cluster.yaml: npm run provision -- connector dismiss ${connector}).`
    const losses = (task === 0 ? statuses.lossesOf(connector) : []).map(
      (text) => ({ kind: 'drift', text: `${text} ${dismiss}` }) as const,
    )
    return { figures, warnings: [...warnings, ...losses] }
  }

  /** Undefined for what no longer exists. A task counts as running until it has stored its last offsets. */
  #stateOf({ connector: name, task }: Subject, id: string): State | undefined {
    const connector = this.#parts.configs.get(name)
    const running = task === undefined ? undefined : this.#tasks.get(id)
    if (connector === undefined) return undefined
    if (running !== undefined) return running.trace === undefined ? 'RUNNING' : 'FAILED'
    if (task !== undefined && task >= connector.taskCount) return undefined
    if (!this.#tasks.share.has(id)) return 'UNASSIGNED'
    if (connector.target !== 'STARTED') return connector.target
    return task === undefined ? 'RUNNING' : 'RESTARTING'
  }
}

const textOf = ({ figures, warnings }: Condition): string => JSON.stringify([figures, warnings])
