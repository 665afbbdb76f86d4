/**
 * The connectors, in the records of Kafka's configuration topic. Any worker writes there, so workers need no leader for the REST API.
 * Our tasks read the connector's own keys. The `task-` records are only for a Java worker that takes over.
 */
import { EventEmitter } from 'node:events'

import { restartEntry, targetEntry } from '../../common/connector-records.ts'
import type { Properties } from '../plugin/settings.ts'
import type { Entry, Log, Reader } from './log.ts'
import { Turns } from './turns.ts'

export type Target = 'STARTED' | 'PAUSED' | 'STOPPED'

export interface StoredConnector {
  readonly name: string
  readonly properties: Properties
  readonly target: Target
  /** 0 while it is stopped. */
  readonly taskCount: number
  /** Changes whenever the tasks must start again. */
  readonly revision: number
}

export interface Tasks {
  readonly count: number
  readonly taskClass: string
}

export interface Restart {
  readonly includeTasks: boolean
  readonly onlyFailed: boolean
  /** Default: all. */
  readonly task?: number | undefined
}

/** The tasks that may write in transactions. Java's workers write no revision. */
export interface Fencing {
  readonly 'task-count': number
  readonly revision?: number
}

interface Written extends Fencing {
  readonly properties: Readonly<Record<string, string | null>>
  readonly tasks: number
  readonly state: Target
  readonly 'state.v2'?: Target
  readonly 'include-tasks': boolean
  readonly 'only-failed': boolean
  readonly task?: number
  readonly level: string
}

/** After a compaction, the records of one name come in any order. */
interface Known {
  properties?: Properties | undefined
  target?: Target | undefined
  taskCount?: number | undefined
  fencing?: Fencing | undefined
  revision: number
}

const KEY = /^(connector|commit|target-state|tasks-fencing|restart-connector|logger-cluster)-(.*)$/s

export class Configs
  extends EventEmitter<{
    change: [name: string]
    restart: [name: string, Restart]
    level: [logger: string, level: string]
  }>
  implements Reader
{
  readonly log: Log
  readonly turns: Turns
  /** Of the latest record that the worker has read. */
  offset = -1
  readonly #known = new Map<string, Known>()

  constructor(log: Log) {
    super()
    this.log = log
    this.turns = new Turns(log)
  }

  get(name: string): StoredConnector | undefined {
    const { properties, target = 'STARTED', taskCount = 1, revision = 0 } = this.#known.get(name) ?? {}
    return (
      properties && {
        name,
        properties,
        target,
        revision,
        taskCount: target === 'STOPPED' ? 0 : Math.max(1, taskCount),
      }
    )
  }

  all(): StoredConnector[] {
    return [...this.#known.keys()].toSorted().flatMap((name) => this.get(name) ?? [])
  }

  fencingOf(name: string): Fencing | undefined {
    return this.#known.get(name)?.fencing
  }

  apply([key, text]: Entry, offset: number): void {
    this.offset = offset
    const [, kind, name = ''] = KEY.exec(key) ?? []
    if (kind === undefined) return this.turns.apply([key, text])
    const value = text === null ? undefined : (JSON.parse(text) as Written)
    const known = this.#known.get(name) ?? { revision: offset }
    switch (kind) {
      case 'restart-connector':
        if (value)
          this.emit('restart', name, {
            includeTasks: value['include-tasks'],
            onlyFailed: value['only-failed'],
            task: value.task,
          })
        return
      case 'logger-cluster':
        if (value) this.emit('level', name, value.level)
        return
      case 'connector':
        known.properties = value && withoutNulls(value.properties)
        known.revision = offset
        break
      case 'commit':
        known.taskCount = value?.tasks
        known.revision = offset
        break
      case 'target-state':
        known.target = value?.['state.v2'] ?? value?.state
        break
      default:
        known.fencing = value
    }
    this.#known.set(name, known)
    this.emit('change', name)
  }

  /** Without `target`, the connector keeps its state. */
  put(name: string, properties: Properties, tasks: Tasks, target?: Target): Promise<void> {
    const isStopped = (target ?? this.get(name)?.target) === 'STOPPED'
    return this.log.write([
      ...(target === undefined ? [] : [targetEntry(name, target)]),
      entry(`connector-${name}`, { properties }),
      ...(isStopped ? [] : taskEntries(name, properties, tasks)),
    ])
  }

  setTarget(
    { name, properties, target: before }: StoredConnector,
    target: Target,
    tasks: Tasks,
  ): Promise<void> {
    const started = before === 'STOPPED' ? taskEntries(name, properties, tasks) : []
    return this.log.write([
      ...(target === 'STOPPED' ? [entry(`commit-${name}`, { tasks: 0 })] : started),
      targetEntry(name, target),
    ])
  }

  remove(name: string): Promise<void> {
    return this.log.write([
      [`connector-${name}`, null],
      [`target-state-${name}`, null],
    ])
  }

  restart(name: string, restart: Restart): Promise<void> {
    return this.log.write([restartEntry(name, restart)])
  }

  setFencing(name: string, fencing: Fencing): Promise<void> {
    return this.log.write([entry(`tasks-fencing-${name}`, fencing)])
  }

  setLevel(logger: string, level: string): Promise<void> {
    return this.log.write([entry(`logger-cluster-${logger}`, { level })])
  }
}

export function withoutNulls(properties: Readonly<Record<string, string | null>>): Properties {
  return Object.fromEntries(
    Object.entries(properties).filter((pair): pair is [string, string] => typeof pair[1] === 'string'),
  )
}

function entry(key: string, value: object): Entry {
  return [key, JSON.stringify(value)]
}

function taskEntries(name: string, connector: Properties, { count, taskClass }: Tasks): Entry[] {
  const properties = { ...connector, 'task.class': taskClass }
  const tasks = Array.from({ length: count }, (_, index) => entry(`task-${name}-${index}`, { properties }))
  return [...tasks, entry(`commit-${name}`, { tasks: count })]
}
