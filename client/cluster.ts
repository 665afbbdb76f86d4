/**
 * What a client knows of a cluster: its brokers, the leaders of the topics that it has asked for, the coordinators, and
 * the connections to them. Admin calls, producers and consumers all send through a Cluster, and may share one.
 *
 * Topics are not refreshed in the background. A caller that gets a retriable error asks again, usually inside `retry`.
 */
import { FindCoordinator } from '../common/protocol/apis/find-coordinator.ts'
import { Metadata } from '../common/protocol/apis/metadata.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse } from '../common/protocol/schema.ts'
import { type Address, addressText, parseAddress } from './address.ts'
import { type ClusterSettings, type GivenClusterOptions, settingsOf } from './cluster-options.ts'
import { type Body, Connection, type RequestOptions } from './connection.ts'
import { checked, ClosedError } from './errors.ts'
import { SilenceWatch } from './silence-watch.ts'

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export type ClusterMetadata = DecodedResponse<typeof Metadata>
export type Broker = ClusterMetadata['brokers'][number]
/** `partitions` is sorted, so the index of a partition is its number. */
export type TopicMetadata = ClusterMetadata['topics'][number]

export interface RetryOptions {
  /** Replaces `callTimeoutMs`. */
  readonly timeoutMs?: number | undefined
  /** Ends the call with the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

const COORDINATOR_KEY_TYPES = { group: 0, transaction: 1 } as const
export type CoordinatorKind = keyof typeof COORDINATOR_KEY_TYPES

const MAX_BACKOFF_MS = 1000
const MAX_TIMER_MS = 2 ** 31 - 1
const MAX_KNOWN_COORDINATORS = 10_000

export class Cluster {
  readonly settings: ClusterSettings
  readonly #bootstrap: readonly Address[]
  readonly #connections = new Map<string, Connection>()
  readonly #topics = new Map<string, TopicMetadata>()
  readonly #coordinators = new Map<string, Address>()
  readonly #calls = new Set<(reason: unknown) => void>()
  readonly #silenceWatch = new SilenceWatch({
    connections: () => [...this.#connections.values()].filter(({ isClosed }) => !isClosed),
    candidates: () => this.#candidates(),
    connection: (address, lane) => this.connection(address, lane),
    replaceBrokers: (brokers) => {
      const former = this.#brokers
      this.#brokers = brokers
      return former
    },
    turnTo: (address) => {
      this.#anyAddress = { ...address }
      this.#coordinators.clear()
    },
  })
  #brokers: readonly Broker[] = []
  /** The broker that gets the requests that any broker can answer, until it fails. */
  #anyAddress: Address
  #anyFailures = 0
  #isClosed = false

  /** Connects only when a call needs it. Throws a RangeError if an option is wrong. */
  constructor(options: GivenClusterOptions) {
    this.settings = settingsOf(options)
    this.#bootstrap = this.settings.bootstrap.map(parseAddress)
    this.#anyAddress = this.#bootstrap[0]!
  }

  /** The brokers of the latest metadata. */
  get brokers(): readonly Broker[] {
    return this.#brokers
  }

  /** The latest metadata of a topic, if a call has asked for it. Look at its `errorCode` first. */
  topic(name: string): TopicMetadata | undefined {
    return this.#topics.get(name)
  }

  /** The leader by the latest metadata, if there is one. */
  leaderOf({ topic, partition }: TopicPartition): Broker | undefined {
    const leaderId = this.#topics.get(topic)?.partitions[partition]?.leaderId
    return this.#brokers.find(({ nodeId }) => nodeId === leaderId)
  }

  /** Asks one broker for the brokers and these topics (null: all), and remembers the answer. It tries once. */
  async refresh(topics: readonly string[] | null, { create = false } = {}): Promise<ClusterMetadata> {
    const metadata = checked(
      await this.requestAny(Metadata, {
        topics: topics?.map((name) => ({ name })) ?? null,
        allowAutoTopicCreation: create,
      }),
    )
    // A broker that has just started may know no brokers yet.
    if (metadata.brokers.length === 0) {
      this.#passOver(this.#anyAddress)
      throw new KafkaError('LEADER_NOT_AVAILABLE', 'The cluster lists no brokers yet.')
    }
    this.#brokers = metadata.brokers
    if (topics === null) this.#topics.clear()
    for (const topic of metadata.topics) {
      topic.partitions.sort((a, b) => a.partitionIndex - b.partitionIndex)
      if (topic.name !== null) this.#topics.set(topic.name, topic)
    }
    return metadata
  }

  /** Like `refresh`, with retries. A topic that does not exist has an `errorCode`. */
  metadata(topics: readonly string[] | null, options?: RetryOptions): Promise<ClusterMetadata> {
    return this.retry('Metadata', () => this.refresh(topics), options)
  }

  /**
   * Returns the connection to a broker, and makes a new one if the last has failed. A broker answers the requests of one
   * connection in order, so requests that wait there (Fetch, JoinGroup) need a `lane` of their own.
   */
  connection(address: Address, lane = ''): Connection {
    if (this.#isClosed) throw new ClosedError()
    const key = `${addressText(address)} ${lane}`
    let connection = this.#connections.get(key)
    if (connection === undefined || connection.isClosed) {
      for (const [other, { isClosed }] of this.#connections) if (isClosed) this.#connections.delete(other)
      connection = new Connection({ host: address.host, port: address.port }, this.settings)
      this.#connections.set(key, connection)
      this.#silenceWatch.start()
    }
    return connection
  }

  /** Returns the shared connection to the broker with this id. It asks for the brokers again if that connection is not open. */
  async broker(nodeId: number): Promise<Connection> {
    const find = (): Broker | undefined => this.#brokers.find((broker) => broker.nodeId === nodeId)
    const known = find()
    if (known === undefined || this.#connections.get(`${addressText(known)} `)?.isClosed)
      await this.refresh([])
    const broker = find()
    if (broker === undefined)
      throw new KafkaError('NETWORK_EXCEPTION', `The cluster has no running broker ${nodeId}.`)
    return this.connection(broker)
  }

  /** Returns the shared connection to the broker that the cluster names as its controller now. */
  async controller(): Promise<Connection> {
    const { controllerId } = await this.refresh([])
    if (controllerId < 0) throw new KafkaError('NOT_CONTROLLER', 'The cluster has no controller.')
    return this.broker(controllerId)
  }

  /** Sends a request that any broker can answer. It tries once. After a failure, the next request goes to another broker. */
  async requestAny<A extends AnyApi>(
    api: A,
    body: Body<A>,
    options?: RequestOptions,
  ): Promise<DecodedResponse<A>> {
    const address = this.#anyAddress
    const connection = this.connection(address)
    try {
      return await connection.request(api, body, options)
    } catch (error) {
      if (connection.isClosed) this.#passOver(address)
      throw error
    }
  }

  /**
   * Runs `use` with the address of the coordinator of a group or a transactional id. It tries once. If `use` throws a
   * retriable error, such as NOT_COORDINATOR, the next call looks for the coordinator again.
   */
  async withCoordinator<T>(
    kind: CoordinatorKind,
    key: string,
    use: (address: Address) => Promise<T>,
  ): Promise<T> {
    const name = `${kind} ${key}`
    try {
      const address = this.#coordinators.get(name) ?? (await this.#findCoordinator(kind, key))
      if (this.#coordinators.size >= MAX_KNOWN_COORDINATORS) this.#coordinators.clear()
      this.#coordinators.set(name, address)
      return await use(address)
    } catch (error) {
      if (error instanceof KafkaError && error.retriable) this.#coordinators.delete(name)
      throw error
    }
  }

  /**
   * Repeats `attempt` while it throws retriable errors. When the time is up, the call fails with REQUEST_TIMED_OUT, which
   * names `what` and the last error. An attempt that is under way then ends by its own timeout.
   */
  async retry<T>(what: string, attempt: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
    const { signal, timeoutMs = this.settings.callTimeoutMs } = options
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    let last: KafkaError | undefined
    let pause: NodeJS.Timeout | undefined
    const tryNow = async (backoffMs: number): Promise<void> => {
      try {
        resolve(await attempt())
      } catch (error) {
        if (!(error instanceof KafkaError && error.retriable && this.#calls.has(reject))) return reject(error)
        last = error
        this.settings.onRetry?.(error)
        const next = Math.min(2 * backoffMs + 1, MAX_BACKOFF_MS)
        // The random part keeps clients that lost the same broker from returning all at once.
        pause = setTimeout(() => void tryNow(next), backoffMs * (0.8 + 0.4 * Math.random()))
      }
    }
    const giveUp = (): void => {
      const why = last === undefined ? '' : ` ${last.detail ?? `The last error was ${last.error}.`}`
      reject(new KafkaError('REQUEST_TIMED_OUT', `${what} did not succeed within ${timeoutMs} ms.${why}`))
    }
    const timer = setTimeout(giveUp, Math.min(timeoutMs, MAX_TIMER_MS))
    const abort = (): void => reject(signal!.reason)
    signal?.addEventListener('abort', abort)
    this.#calls.add(reject)
    void tryNow(this.settings.retryBackoffMs)
    try {
      return await promise
    } finally {
      this.#calls.delete(reject)
      signal?.removeEventListener('abort', abort)
      clearTimeout(timer)
      clearTimeout(pause)
    }
  }

  /** Closes all connections. Calls that are under way fail. Close producers and consumers first. */
  close(): void {
    this.#isClosed = true
    this.#silenceWatch.stop()
    for (const reject of this.#calls) reject(new ClosedError())
    for (const connection of this.#connections.values()) connection.close()
  }

  /** The bootstrap addresses stay among the candidates, because all known brokers may have moved (KIP-899). */
  #candidates(): Address[] {
    const all = [...this.#bootstrap, ...this.#brokers]
    return [...new Map(all.map((address) => [addressText(address), address])).values()]
  }

  #passOver(failed: Address): void {
    if (failed !== this.#anyAddress) return
    const candidates = this.#candidates()
    this.#anyFailures += 1
    this.#anyAddress = { ...candidates[this.#anyFailures % candidates.length]! }
  }

  async #findCoordinator(kind: CoordinatorKind, key: string): Promise<Address> {
    const keyType = COORDINATOR_KEY_TYPES[kind]
    const response = await this.requestAny(FindCoordinator, { key, keyType, coordinatorKeys: [key] })
    const { host, port } = checked(response.coordinators[0] ?? response)
    return { host, port }
  }
}

/** Other clients take their addresses among the options, so people leave the cluster out. */
export function checkCluster(cluster: Cluster, call: string): void {
  if (typeof cluster?.retry !== 'function')
    throw new TypeError(
      `The first argument must be a Cluster. Write ${call}(new Cluster({ bootstrap }), options).`,
    )
}
