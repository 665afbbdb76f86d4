/** Runs a topology on a cluster. Processes with the same application.id share its tasks. */
import { randomUUID } from 'node:crypto'

import { ClosedError, Cluster, type KafkaError, listGroupOffsets } from '../client/api.ts'
import { STOP_TIMEOUT_MS, type StopOptions, withStop } from '../client/stop-signal.ts'
import { StoreUnavailableError, StreamsError } from './errors.ts'
import { pack } from './packed.ts'
import { explained, withResetAdvice } from './runtime/failures.ts'
import { previewInputs } from './runtime/preview.ts'
import { Queries } from './runtime/queries.ts'
import { type QueryServer, serveQueries } from './runtime/query-server.ts'
import { Schemas } from './runtime/schemas.ts'
import { type Settings, settingsOf, type StreamsConfig } from './runtime/settings.ts'
import type { StreamsContext } from './runtime/context.ts'
import type { TaskStatus } from './runtime/task-set.ts'
import { Topics } from './runtime/topics.ts'
import { Worker } from './runtime/worker.ts'
import { Memory } from './state/memory.ts'
import { StateFolder } from './state/state-folder.ts'
import { boundsOf, checkKind, queryOf, type StoreView, type TimeRange, viewOf } from './state/store-view.ts'
import { type BadRecordCounts, BadRecords } from './tasks/bad-records.ts'
import { checkTopology, type StoreEntry, type Topology } from './topology/plan.ts'
import { withFormerOrder } from './runtime/former-order.ts'
import { checkGuarantee } from './runtime/guarantee.ts'

export interface StreamsStatus {
  /** `disconnected`: no broker has answered for session.timeout.ms. */
  readonly state: 'new' | 'joining' | 'restoring' | 'running' | 'disconnected' | 'closed' | 'failed'
  /** The tasks of this process. */
  readonly tasks: readonly TaskStatus[]
  /** The counts are of this process since its start. They include repeats after a failure. With transactions, `processed` counts a record at its commit. */
  readonly processed: number
  readonly badRecords: Readonly<BadRecordCounts>
  /** The records of streams, and the foreign keys, that have found no row in a joined table, in inner and in left joins. */
  readonly unmatched: number
  readonly cacheBytes: number
  /** HOST:PORT, with a `query.listener`. */
  readonly queryAddress: string | undefined
}

/** Like a StoreView, for the keys of all processes. */
export interface ClusterStoreView<K = unknown, V = unknown> {
  get(key: K): Promise<V | undefined>
  windows(key: K, range?: TimeRange): Promise<StoreEntry<K, V>[]>
}

const STOP_NOTICE_MS = 3000
const OUTAGE_WARNING_MS = 30_000

export class KafkaStreams {
  readonly #topology: Topology
  readonly #config: StreamsConfig
  readonly #stop = new AbortController()
  readonly #running = Promise.withResolvers<void>()
  readonly #ended = Promise.withResolvers<void>()
  #phase: 'new' | 'started' | 'closed' | 'failed' = 'new'
  #context: StreamsContext | undefined
  #worker: Worker | undefined
  #server: QueryServer | undefined
  #tooLate: StreamsError | undefined

  constructor(topology: Topology, config: StreamsConfig) {
    this.#topology = checkTopology(topology)
    this.#config = { ...config }
  }

  /** Resolves after `close`, and rejects at a failure. As with any promise, a rejection that nobody handles ends the process. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  /** Runs until SIGTERM, SIGINT, `signal` or `close`, and then commits. It rejects at a failure. It may follow `start`. */
  run({ signal, stopTimeoutMs }: StopOptions = {}): Promise<void> {
    if (this.#phase === 'new') this.#begin()
    return withStop(
      signal,
      () => void this.close({ timeoutMs: stopTimeoutMs }).catch(() => {}),
      () => this.ended,
    )
  }

  /** Resolves when the tasks of this process are restored and run. A later failure rejects `ended`. */
  async start(): Promise<void> {
    if (this.#phase !== 'new') throw new RangeError('A KafkaStreams starts only once. Make a new one.')
    this.#begin(this.#running.reject)
    await this.#running.promise
  }

  /** Commits, and leaves the group. It rejects if that fails, or takes longer than `timeoutMs` (30 s). */
  async close({
    timeoutMs = STOP_TIMEOUT_MS,
  }: { readonly timeoutMs?: number | undefined } = {}): Promise<void> {
    if (this.#phase === 'new') this.#end()
    if (this.#phase !== 'started') return
    this.#stop.abort()
    if (this.#worker === undefined) this.#context?.cluster.close()
    const timer = setTimeout(
      () => {
        this.#tooLate = new StreamsError(
          `The application could not commit within ${timeoutMs} ms. The next start continues from the last commit.`,
        )
        this.#worker?.interrupt(this.#tooLate)
        this.#context?.cluster.close()
      },
      Math.min(timeoutMs, 2 ** 31 - 1),
    )
    const notice = setTimeout(
      () => this.#context?.settings.warn(`Stopping. The last commit may take up to ${timeoutMs / 1000} s.`),
      STOP_NOTICE_MS,
    )
    await this.ended.finally(() => [timer, notice].forEach(clearTimeout))
  }

  status(): StreamsStatus {
    return {
      state: this.#phase === 'started' ? (this.#worker?.state ?? 'joining') : this.#phase,
      tasks: this.#worker?.tasks?.status() ?? [],
      processed: this.#worker?.processed ?? 0,
      badRecords: { skipped: 0, deadLetters: 0, late: 0, null: 0, ...this.#context?.badRecords.counts },
      unmatched: this.#context?.badRecords.unmatched ?? 0,
      cacheBytes: this.#context?.memory.usedBytes ?? 0,
      queryAddress: this.#server?.address,
    }
  }

  /** The part of a store that this process has. For a key of another process, it throws a StoreUnavailableError. */
  store<K = unknown, V = unknown>(name: string): StoreView<K, V> {
    return viewOf(name, queryOf(this.#topology, name), (key) => this.#queries().localParts(name, key))
  }

  /** The whole store. With several processes, each needs a `query.listener`. */
  query<K = unknown, V = unknown>(store: string): ClusterStoreView<K, V> {
    const query = queryOf(this.#topology, store)
    const find = async (key: K, range?: TimeRange): Promise<StoreEntry<K, V>[]> => {
      checkKind(store, query, range !== undefined)
      const [fromMs, toMs] = boundsOf(range)
      const rows = await this.#queries().rows({ store, key: pack(query.key.encode(key)), fromMs, toMs })
      return rows.map((row) => query.entryOf(row) as StoreEntry<K, V>)
    }
    return { get: async (key) => (await find(key))[0]?.value, windows: (key, range = {}) => find(key, range) }
  }

  #queries(): Queries {
    if (this.#phase === 'started' && this.#worker !== undefined)
      return new Queries(this.#context!, this.#worker)
    throw new StoreUnavailableError(
      `The application is ${this.status().state}. Stores answer between start() and close().`,
    )
  }

  /** `failStart` gets a failure that comes before the tasks run. That failure then counts as handled. */
  #begin(failStart?: (error: unknown) => void): void {
    let hasRun = false
    this.#phase = 'started'
    this.#live(() => {
      hasRun ||= this.#worker!.state === 'running'
      if (hasRun) this.#running.resolve()
    }).then(
      () => this.#end(),
      (error: unknown) => {
        this.#phase = 'failed'
        this.#ended.reject(error)
        if (!hasRun && failStart !== undefined) this.ended.catch(failStart)
      },
    )
  }

  #end(): void {
    this.#phase = 'closed'
    this.#running.resolve()
    this.#ended.resolve()
  }

  async #live(afterStep: () => void): Promise<void> {
    const topology = this.#topology
    const settings = await settingsOf(this.#config, topology)
    if (this.#stop.signal.aborted) return
    for (const { order } of settings.maxIdleMs < 0 ? [] : topology.subtopologies) {
      for (const refusal of order.refusals) settings.refuseUntilAccepted(refusal)
      for (const warning of order.warnings) settings.warnUntilAccepted(warning)
    }
    const cluster = new Cluster({ ...settings.cluster, onRetry: outageWarner(settings) })
    const ended = new AbortController()
    const context: StreamsContext = (this.#context = {
      processId: randomUUID(),
      topology,
      settings,
      cluster,
      badRecords: new BadRecords(settings.onError, settings.warn, settings.lateTopic),
      topics: new Topics(cluster, topology, settings),
      schemas: new Schemas(topology, settings, AbortSignal.any([this.#stop.signal, ended.signal])),
      memory: new Memory(settings.memoryBytes),
      folder: new StateFolder(settings.stateDir, settings.applicationId),
    })
    try {
      this.#server = await serveQueries(context, {
        queries: () => this.#queries(),
        status: () => this.status(),
      })
      await context.topics.prepare(context.folder.formerNote.changelogs ?? [])
      await context.schemas.open()
      await previewInputs(context, this.#stop.signal)
      const offsets = await listGroupOffsets(cluster, settings.applicationId)
      const own = offsets.filter(({ topic }) => context.topics.sources.includes(topic))
      await checkGuarantee(context)
      this.#worker = new Worker(
        { ...context, ...withFormerOrder(settings, topology, own) },
        this.#server?.address,
      )
      await this.#worker.run(this.#stop.signal, afterStep)
    } catch (error) {
      if (this.#tooLate !== undefined || !(error instanceof ClosedError))
        throw (
          this.#tooLate ??
          withResetAdvice(explained(error, settings.applicationId), context.topics.resetAdvice)
        )
    } finally {
      ended.abort()
      this.#server?.close()
      cluster.close()
      context.folder.close()
    }
  }
}

/** The client tries on in silence, which would look like an idle application. */
function outageWarner({ warn }: Settings): (error: KafkaError) => void {
  let quietUntilMs = 0
  return ({ error, text }) => {
    if (error !== 'NETWORK_EXCEPTION' || performance.now() < quietUntilMs) return
    quietUntilMs = performance.now() + OUTAGE_WARNING_MS
    warn(`${text} The application keeps trying.`)
  }
}
