/** Watches Connect. Each console asks the worker of its own node, and tells the other consoles. */
import http from 'node:http'

import type { ConnectStatus, ConnectorStatus, WorkStatus } from '../../diagnosis/connect-problems.ts'
import type { Finding } from '../../diagnosis/finding.ts'
import { getConnectors } from '../api/connectors.ts'
import { Refusal, fields, handler, type Handler } from '../http/handler.ts'
import type { Context, Neighbours } from '../parts.ts'
import type { ConsoleSettings } from '../settings.ts'
import type { Look } from './looking.ts'
import { StatusTopic } from './status-topic.ts'

const EVERY_MS = 2_000
const HEALTH_TIMEOUT_MS = 5_000

export class ConnectWatch {
  readonly looks: readonly Look[]
  readonly handler: Handler
  readonly #settings: ConsoleSettings
  readonly #neighbours: Neighbours
  readonly #topic: StatusTopic
  readonly #shared: () => ReadonlyMap<number, { readonly value: boolean | null }>
  #isReady: boolean | null = null
  #connectors: readonly ConnectorStatus[] | null = null

  constructor(
    context: Context,
    { statusTopic, healthUrl }: NonNullable<ConsoleSettings['connect']>,
    neighbours: Neighbours,
  ) {
    this.#settings = context.settings
    this.#neighbours = neighbours
    this.#topic = new StatusTopic(context, statusTopic)
    this.#shared = neighbours.share('worker', () => this.#isReady)
    this.looks = [
      { what: "the worker's health", everyMs: () => EVERY_MS, look: () => this.#lookAtWorker(healthUrl) },
      { what: 'the state of the connectors', everyMs: () => EVERY_MS, look: () => this.#lookAtTopic() },
    ]
    this.handler = handler(getConnectors, fields(), async (_, visit) => {
      if ((await visit.sight()).cluster) return this.current
      throw new Refusal('forbidden', 'To see the connectors, your Kafka user needs Describe on the cluster.')
    })
  }

  get current(): ConnectStatus {
    // A worker that was killed could not write that its tasks have ended.
    const corrected = <Work extends WorkStatus>(work: Work): Work =>
      work.state === 'RUNNING' && this.#readinessOf(work.node) === false
        ? { ...work, state: 'UNASSIGNED', node: null }
        : work
    return {
      workers: this.#settings.nodes.map(({ id }) => ({ node: id, ready: this.#readinessOf(id) })),
      connectors:
        this.#connectors?.map((one) => ({ ...corrected(one), tasks: one.tasks.map(corrected) })) ?? null,
    }
  }

  /** Undefined for a finding that is not about Connect, or about a node that has left. */
  canSee({ kind, node, about }: Finding): boolean | undefined {
    if (kind === 'worker-down' && this.#settings.nodes.some(({ id }) => id === node))
      return this.#readinessOf(node) !== null
    if (kind !== 'connector-failed') return undefined
    // A task between two workers has not shown yet that it works again.
    const tasks = this.#connectors?.find(({ name }) => name === about)?.tasks ?? []
    return (
      this.#connectors !== null &&
      !tasks.some(({ state }) => state === 'UNASSIGNED' || state === 'RESTARTING')
    )
  }

  stop(): Promise<void> {
    return this.#topic.close()
  }

  #readinessOf(node: number | null): boolean | null {
    if (node === this.#settings.self?.id) return this.#isReady
    if (node === null || !this.#neighbours.answering().includes(node)) return null
    return this.#shared().get(node)?.value ?? null
  }

  async #lookAtWorker(url: string): Promise<void> {
    this.#isReady = await new Promise((resolve) => {
      const request = http.get(
        url,
        { agent: false, signal: AbortSignal.timeout(HEALTH_TIMEOUT_MS) },
        (response) => resolve(response.resume().statusCode === 200),
      )
      request.on('error', () => resolve(false))
    })
  }

  async #lookAtTopic(): Promise<void> {
    try {
      this.#connectors = await this.#topic.read()
    } catch (error) {
      this.#connectors = null
      throw error
    }
  }
}
