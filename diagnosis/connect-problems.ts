/** The state of connectors and workers, and their problems. `status` has the facts from a worker, the console from the status topic. */
import { type Condition, type Warning, WARNING_KINDS } from '../common/runtime/connector-metrics.ts'
import { shellWord } from '../common/runtime/words.ts'
import type { NamedNode } from './kinds/row.ts'
import type { Problem } from './known-problems.ts'
import { inLine } from './words.ts'
import { fix } from './steps.ts'

/** The state of a connector or a task, as Kafka's REST API and its status topic have it. */
export interface ReportedState extends Condition {
  readonly state: string
  readonly worker_id?: string | null
  readonly trace?: string | null
}

export interface WorkStatus {
  /** Kafka's word: RUNNING, PAUSED, STOPPED, FAILED, RESTARTING or UNASSIGNED. */
  readonly state: string
  readonly node: number | null
  /** Why it has failed, in one line. */
  readonly error: string | null
  /** Absent if there are none. */
  readonly warnings?: readonly Warning[]
}

export interface ConnectorStatus extends WorkStatus {
  readonly name: string
  readonly tasks: readonly (WorkStatus & { readonly id: number })[]
}

export interface WorkerStatus {
  readonly node: number
  /** Null if the node cannot be asked. */
  readonly ready: boolean | null
}

export interface ConnectStatus {
  readonly workers: readonly WorkerStatus[]
  /** Null if they are not known. */
  readonly connectors: readonly ConnectorStatus[] | null
}

const MAX_ERROR_CHARS = 1000
const MAX_NAME_CHARS = 100

export function connectorStatusOf(
  name: string,
  own: ReportedState | undefined,
  tasks: readonly (ReportedState & { readonly id: number })[],
): ConnectorStatus {
  return {
    name,
    ...workStatusOf(own ?? { state: 'UNASSIGNED' }),
    tasks: tasks.map((task) => ({ id: task.id, ...workStatusOf(task) })).toSorted((a, b) => a.id - b.id),
  }
}

/** Provisioning names each worker after its node. */
function workStatusOf({ state, worker_id: worker, trace, warnings = [] }: ReportedState): WorkStatus {
  const node = /^node-(\d+):/.exec(worker ?? '')?.[1]
  return {
    state: inLine(state, 20),
    node: node === undefined || state === 'UNASSIGNED' ? null : Number(node),
    error: state === 'FAILED' ? inLine(trace?.split('\n')[0] || 'no cause is known', MAX_ERROR_CHARS) : null,
    ...(warnings.length > 0 && {
      warnings: warnings.map(({ kind, text }) => ({ kind, text: inLine(text, MAX_ERROR_CHARS) })),
    }),
  }
}

/** Kafka calls a connector RUNNING even if all its tasks have failed. This returns the part that people must know of. */
export function worstOf(connector: ConnectorStatus): WorkStatus {
  const parts = [connector, ...connector.tasks]
  return (
    parts.find(({ state }) => state === 'FAILED') ??
    parts.find(({ state }) => state !== 'RUNNING') ??
    connector
  )
}

export function warningsOf(connector: ConnectorStatus): Warning[] {
  return [connector, ...connector.tasks].flatMap(({ warnings = [] }) => warnings)
}

/** "1 of 2": the tasks that run. */
export function runningText({ tasks }: ConnectorStatus): string {
  return `${tasks.filter(({ state }) => state === 'RUNNING').length} of ${tasks.length}`
}

/** "1, 3": the nodes that have its tasks. */
export function nodesText({ tasks }: ConnectorStatus): string {
  return [...new Set(tasks.flatMap(({ node }) => node ?? []))].toSorted((a, b) => a - b).join(', ') || '-'
}

/** A node that cannot be asked has its own finding. */
export function connectProblems(
  { workers, connectors }: ConnectStatus,
  nodes: readonly NamedNode[],
): Problem[] {
  const isLast = !workers.some(({ ready }) => ready)
  const down = nodes.filter(({ id }) => workers.some(({ node, ready }) => node === id && ready === false))
  return [
    ...down.map((node): Problem => ({
      kind: 'worker-down',
      node,
      text: `the Connect worker on node ${node.id} is not ready`,
      ...(isLast && { why: 'no other worker is known to be ready, so the connectors copy nothing.' }),
    })),
    ...(connectors ?? []).flatMap((one) => [...failureOf(one), ...warningProblems(one)]),
  ]
}

/** It names no node, so that a task that moves keeps its alert. */
function failureOf(connector: ConnectorStatus): Problem[] {
  const { error } = worstOf(connector)
  if (error === null) return []
  const name = inLine(connector.name, MAX_NAME_CHARS)
  const failed = connector.tasks.filter(({ state }) => state === 'FAILED').length
  const part =
    failed > 0 && failed < connector.tasks.length ? ` in ${failed} of ${connector.tasks.length} tasks` : ''
  return [
    {
      kind: 'connector-failed',
      about: name,
      text: `the connector ${name} fails${part}: ${error}`,
      ...fix`fix the cause (docs/runbooks/connectors.md); then, to try again at once: [[npm run provision -- connector restart ${shellWord(name)}]]`,
    },
  ]
}

function warningProblems(connector: ConnectorStatus): Problem[] {
  const name = inLine(connector.name, MAX_NAME_CHARS)
  return WARNING_KINDS.flatMap((kind): Problem[] => {
    const [first, ...others] = warningsOf(connector).filter((one) => one.kind === kind)
    const count = others.length > 0 ? ` ${others.length + 1} times, first` : ''
    return first
      ? [
          {
            kind: `connector-${kind}`,
            about: name,
            text: `the connector ${name} warns${count}: ${first.text}`,
          },
        ]
      : []
  })
}
