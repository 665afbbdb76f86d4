/**
 * Follows the topic in which the workers of Connect keep the states of connectors and tasks. The console has no login to their REST
 * API, because that would let it run connectors, and so read records and secrets.
 */
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { Cluster } from '../../client/cluster.ts'
import type { Consumer } from '../../client/consumer/consumer.ts'
import { connectorMetrics } from '../../common/runtime/connector-metrics.ts'
import {
  connectorStatusOf,
  type ConnectorStatus,
  type ReportedState,
} from '../../diagnosis/connect-problems.ts'
import type { Context } from '../parts.ts'

const KEY = /^status-(?:connector-(?<connector>.+)|task-(?<owner>.+)-(?<task>\d+))$/s
const READ_TIMEOUT_MS = 15_000
const POLL_MS = 250
const BUFFER_BYTES = 2 ** 21

interface Entry extends ReportedState {
  readonly name: string
  /** Undefined for the connector itself. */
  readonly id: number | undefined
}

export class StatusTopic {
  readonly #topic: string
  readonly #cluster: Cluster
  readonly #entries = new Map<string, Entry>()
  readonly #closed = new AbortController()
  #consumer: Consumer | undefined

  constructor({ kafka }: Pick<Context, 'kafka'>, topic: string) {
    this.#topic = topic
    this.#cluster = new Cluster(kafka)
  }

  /** As of the last `read`. */
  metrics(): string {
    return connectorMetrics([...this.#entries.values()])
  }

  /** Reads to the end of the topic. Returns the connectors, sorted by name. */
  async read(): Promise<ConnectorStatus[]> {
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(READ_TIMEOUT_MS)])
    const consumer = (this.#consumer ??= await this.#open())
    const queries = consumer.assignment().map((one) => ({ ...one, timestamp: LATEST }))
    for (const end of await listOffsets(this.#cluster, queries, { signal })) {
      if (end.error !== undefined) throw end.error
      while (
        (consumer.positions().find((one) => one.partition === end.partition)?.offset ?? 0) < end.offset
      ) {
        signal.throwIfAborted()
        for (const { key, value } of await consumer.poll({ timeoutMs: POLL_MS }))
          this.#take(String(key), value)
      }
    }
    const byName = [...Map.groupBy(this.#entries.values(), ({ name }) => name)].toSorted(([a], [b]) =>
      a < b ? -1 : 1,
    )
    return byName.flatMap(([name, entries]) => {
      const own = entries.find(({ id }) => id === undefined)
      const tasks = entries.flatMap(({ id, ...state }) => (id === undefined ? [] : { id, ...state }))
      return own === undefined ? [] : connectorStatusOf(name, own, tasks)
    })
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await this.#consumer?.close()
    this.#cluster.close()
  }

  async #open(): Promise<Consumer> {
    // Most consoles never need this code.
    const { Consumer } = await import('../../client/consumer/consumer.ts')
    const topic = this.#topic
    const count = (await this.#cluster.metadata([topic])).topics[0]?.partitions.length
    this.#closed.signal.throwIfAborted()
    if (!count) throw new Error(`no worker has created the topic ${topic} yet`)
    const consumer = new Consumer(this.#cluster, { maxBufferedBytes: BUFFER_BYTES })
    consumer.assign(Array.from({ length: count }, (_, partition) => ({ topic, partition })))
    return consumer
  }

  #take(key: string, value: Buffer | null): void {
    const { connector, owner: name = connector, task } = KEY.exec(key)?.groups ?? {}
    if (name === undefined) return
    const state = stateIn(value)
    if (state === undefined) this.#entries.delete(key)
    else this.#entries.set(key, { ...state, name, id: task === undefined ? undefined : Number(task) })
  }
}

/** Undefined for a tombstone, and for a record that no worker has written. */
function stateIn(value: Buffer | null): ReportedState | undefined {
  try {
    const { state, worker_id, trace, figures, warnings } = JSON.parse(String(value)) as ReportedState
    return {
      state: state.trim(),
      worker_id: String(worker_id),
      trace: trace?.trim() ?? null,
      figures,
      warnings: warnings?.map(({ kind, text }) => ({ kind, text: text.trim() })),
    }
  } catch {
    return undefined
  }
}
