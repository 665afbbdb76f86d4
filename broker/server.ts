/**
 * Builds all parts of one broker in order, and closes them in reverse. This is the only file that knows every part.
 *
 * Start: metadata (provides the cluster id) -> logs (must belong to that cluster) -> sockets (provide the addresses
 * to register) -> registration (waits until the registration of this broker's previous run is gone, so that the
 * broker does not resume its old leaderships) -> replicas, coordinators -> controller.
 *
 * Stop: the broker hands over its leaderships while everything still runs. Then it closes the client connections,
 * closes the parts, flushes the logs and marks them clean. Every step has a time limit, whatever the quorum does.
 */
import { randomUUID } from 'node:crypto'
import { Duplex } from 'node:stream'
import type { Config } from './config/config.ts'
import { usesTls } from './config/listeners.ts'
import { BrokerChannels } from './coordinator/broker-channels.ts'
import { GroupCoordinator } from './coordinator/group-coordinator.ts'
import { LetterCounts } from './coordinator/letters/letter-counts.ts'
import { Shares } from './coordinator/shares/shares.ts'
import { TransactionCoordinator } from './coordinator/transaction-coordinator.ts'
import type { InternalTopicSpec } from './coordinator/internal-topic.ts'
import { TransactionVerification } from './coordinator/transactions/verification.ts'
import { loadOf, symptomsOf, watchParts } from './broker-metrics.ts'
import { Backup, type BackupOptions } from './bucket/backup.ts'
import { TieredStorage } from './bucket/tier/tiered-storage.ts'
import { countSend, createDispatch, overlaps } from './dispatch.ts'
import type { RandomBytes } from './encryption/data-key.ts'
import { Encryption } from './encryption/encryption.ts'
import type { BrokerParts } from './handlers/context.ts'
import { DepartedBrokers } from './metadata/departed-brokers.ts'
import { FetchSessions } from './handlers/support/fetch-sessions.ts'
import { ProducerIds } from './metadata/producer-ids.ts'
import { Quotas } from './handlers/support/quotas.ts'
import { TopicCreator } from './metadata/topic-creator.ts'
import { ClusterChanges } from './metadata/cluster-changes.ts'
import { ClusterMetadata } from './metadata/cluster-metadata.ts'
import { Controller } from './metadata/controller.ts'
import { drainLeaders } from './metadata/drain-leaders.ts'
import { endpointOf, peerEndpointOf, withFormerEndpoint } from './metadata/endpoints.ts'
import { followDynamicSettings } from './metadata/follow-settings.ts'
import { keepMetadata } from './metadata/kept-metadata.ts'
import type { BrokerRegistration, Endpoint, MetadataImage, TopicImage } from './metadata/image.ts'
import { countToHandOver, soleReplicas, topicIdIfInSync } from './metadata/led-partitions.ts'
import { nodeOf, placeOf } from './metadata/nodes.ts'
import { reportSilence } from './metadata/quorum-silence.ts'
import { reportWait } from './metadata/quorum-wait.ts'
import type { Registration } from './metadata/registration.ts'
import type { MetadataStore } from './metadata/store.ts'
import { connectionLimits, requestMemoryBytes } from './network/connection-limits.ts'
import { Connections, isLoopback } from './network/connections.ts'
import { Listener } from './network/listener.ts'
import { clientsOf } from './handlers/support/clients.ts'
import { Traffic } from './handlers/support/traffic.ts'
import { MetricsListener } from './network/metrics-listener.ts'
import { type Network, tcp } from './network/network.ts'
import { Peer } from './network/peer.ts'
import { RequestMemory } from './network/request-memory.ts'
import type { BrokerTls } from './network/tls/broker-tls.ts'
import { hasCrcInstruction } from '../common/protocol/crc32c.ts'
import { Generations } from './replication/generations.ts'
import { LogEndsReport } from './replication/log-ends.ts'
import { ReplicaManager } from './replication/replica-manager.ts'
import { Scrub } from './replication/scrub.ts'
import { replicationThrottles } from './replication/replication-throttle.ts'
import { aborted } from '../common/runtime/aborted.ts'
import { BufferPool } from '../common/runtime/buffer-pool.ts'
import { Closers } from '../common/runtime/closers.ts'
import { BrokerClock } from '../common/runtime/broker-clock.ts'
import type { Clock } from '../common/runtime/clock.ts'
import type { Logger } from '../common/runtime/logger.ts'
import { Metrics } from '../common/runtime/metrics.ts'
import { watchProcess } from '../common/runtime/process-metrics.ts'
import { repeat } from '../common/runtime/repeat.ts'
import { reportClock } from '../common/runtime/report-clock.ts'
import { Security } from './security/security.ts'
import { checkBrokerRights, checkSecuritySettings } from './security/start-checks.ts'
import type { CountWrites } from './stalls/device-writes.ts'
import { Stalls } from './stalls/stalls.ts'
import { startCleaning } from './storage/cleaner/start-cleaning.ts'
import { recallClock, rememberClock } from './storage/directories/clock-memory.ts'
import type { DirectoryLock } from './storage/directories/directory-lock.ts'
import type { MeasureSpace } from './storage/disk-space.ts'
import { type Files, nodeFiles } from './storage/files.ts'
import { LogManager } from './storage/directories/log-manager.ts'
import { newClusterOf, removeFormatMarks } from './storage/directories/formatting.ts'
import { NotePositions, NOTES_TIMEOUT_MS } from './bucket/points/note-positions.ts'
import { Refusals } from './handlers/support/refusals.ts'
import { StateLimits } from './config/state-limits.ts'
import { RecentErrors } from '../common/runtime/recent-errors.ts'

/** A broker that stops does not wait for a quorum that has been silent for this long. */
const QUORUM_SILENT_MS = 2_000
const SILENCE_CHECK_MS = 100
/** How often the broker reviews what its registration says about its logs. */
const LOGS_REVIEW_MS = 1_000
/** The part of `controlled.shutdown.timeout.ms` in which followers may catch up. The rest is for the elections. */
const DRAIN_SHARE = 2 / 3
/** After handing over its leaderships, the broker serves clients for this long, to tell them the new leaders. */
const FAREWELL_MS = 300
/** Time for requests in process to finish when the broker stops. */
const IN_FLIGHT_GRACE_MS = 1_000

/** Limit on the unused buffers that are kept for later responses. */
const MAX_UNUSED_BUFFER_BYTES = 64 * 1024 * 1024
const SLOW_CHECKSUMS =
  'checksums are slow, because the processor has no CRC-32C instruction (SSE 4.2). Give the virtual machine the processor type "host"'

export interface ServerContext {
  readonly network: Network
  readonly files: Files
  readonly lock: (directory: string) => DirectoryLock
  readonly measure: MeasureSpace
  readonly deviceWrites?: (directory: string) => CountWrites
  /** Id of the machine's current boot. */
  readonly bootId: string
  /** Returns a new id, used in the member ids of groups. */
  readonly newUuid: () => string
  /** Makes data keys and nonces. */
  readonly randomBytes?: RandomBytes
}

export interface BrokerServerOptions {
  readonly config: Config
  /** Must not be open yet. The broker opens it at the start, and closes it when it stops. */
  readonly store: MetadataStore
  readonly clock: Clock
  readonly logger: Logger
  /** Returns a number in [0, 1). */
  readonly random: () => number
  /** Called when the broker can no longer serve. The caller must then stop it. */
  readonly onFailure: (error: Error) => void
  /** A folder in which the broker also serves its metrics on the unix socket metrics-ID.sock, for the console of its host. */
  readonly metricsFolder?: string | undefined
  /** Whether the process runs only this broker. A thread may then close its ports while the event loop hangs. */
  readonly ownsProcess?: boolean
  /** The bucket of `bucket.url`, if that is set. */
  readonly bucket?: Pick<BackupOptions, 'store' | 'seal'> | undefined
  /** What a simulation uses instead of the machine. Default: the machine itself. */
  readonly context?: ServerContext
}

export class BrokerServer {
  readonly #options: BrokerServerOptions
  readonly #logger: Logger
  readonly #closers: Closers
  readonly #connections: Connections
  readonly #memory: RequestMemory
  readonly #errors: RecentErrors
  readonly #limits: StateLimits
  readonly #stalls: Stalls
  readonly #refusals: Refusals
  readonly #buffers = new BufferPool(MAX_UNUSED_BUFFER_BYTES)
  #security: Security | undefined
  #quotas: Quotas | undefined
  #topics: TopicCreator | undefined
  #metadata: ClusterMetadata | undefined
  #backup: Backup | undefined
  #tier: TieredStorage | undefined
  #tls: BrokerTls | undefined
  readonly metrics = new Metrics()
  #listeners: readonly Listener[] = []
  #endpoints: readonly Endpoint[] = []
  #stopping: Promise<void> | undefined

  constructor(options: BrokerServerOptions) {
    this.#options = options
    this.#errors = new RecentErrors(options.clock)
    this.#logger = this.#errors.watching(options.logger).child({ brokerId: options.config.brokerId })
    this.#closers = new Closers(options.clock, this.#logger)
    this.#connections = new Connections(
      {
        ...connectionLimits(options.config),
        rateOfAddress: (address) => this.#quotas?.connectionRate(address) ?? Infinity,
        isMember: (address) => !isLoopback(address) && this.#hasBrokerAt(address),
      },
      options.clock,
    )
    this.#refusals = new Refusals(options.clock)
    this.#limits = new StateLimits({ ...options, logger: this.#logger })
    this.#stalls = new Stalls({ ...options, logger: this.#logger })
    this.#memory = new RequestMemory(requestMemoryBytes(options.config), options.clock)
  }

  get #network(): Network {
    const network = this.#options.context?.network ?? tcp
    const tls = this.#tls
    if (tls === undefined) return network
    return {
      connect: (address) => tls.secure(network.connect(address), address),
      createServer: (accept) => network.createServer(accept),
    }
  }

  #hasBrokerAt(address: string): boolean {
    const brokers = this.#metadata?.image.brokers.values() ?? []
    return brokers.some(({ endpoints }) => endpoints.some(({ host }) => host === address))
  }

  /** The addresses at which clients reach the broker. Empty until the listeners are open. */
  get endpoints(): readonly Endpoint[] {
    return this.#endpoints
  }

  /** It exists once `start` has resolved. */
  get metadata(): ClusterMetadata {
    return this.#metadata!
  }

  /** Creates topics without a client. It exists once `start` has resolved. */
  get topics(): TopicCreator {
    return this.#topics!
  }

  /** Resolves when the broker serves. If the start fails, closes everything and rejects with an error that says why. */
  async start(): Promise<void> {
    try {
      await this.#start()
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  /** Closes all started parts in reverse order. Later calls wait for the first one. Never rejects. */
  stop(): Promise<void> {
    this.#stopping ??= this.#closers.closeAll()
    return this.#stopping
  }

  async #start(): Promise<void> {
    const { config } = this.#options
    const startedMs = this.#options.clock.monotonicMs()
    this.#followLogLevel()
    for (const warning of checkSecuritySettings(config))
      this.#logger.warn({ warning }, 'check this security setting')
    if (!hasCrcInstruction) this.#logger.warn({}, SLOW_CHECKSUMS)
    if (config.listeners.some(({ securityProtocol }) => usesTls(securityProtocol))) await this.#openTls()
    const { metadata, clusterId } = await this.#openMetadata()
    this.#metadata = metadata
    this.#closers.push(
      'refusals',
      metadata.subscribe((_image, delta) => this.#refusals.noteChange(delta)),
    )
    await checkBrokerRights({ config, metadata, certificate: this.#tls?.certificate, logger: this.#logger })
    const clock = new BrokerClock(this.#options.clock, recallClock(this.#options), {
      own: config.node.id,
      of: (id) => nodeOf(id, metadata.image.brokers),
    })
    const { context } = this.#options
    const encryption = new Encryption({ ...context, config, metadata, clock, logger: this.#logger })
    this.#closers.push('topic keys', () => encryption.close())
    const logs = await this.#openLogs(metadata, clusterId, clock, encryption)
    encryption.start(() => logs.logs())
    await removeFormatMarks(config.logDirs, this.#options.context?.files)
    this.#watchClock(clock, logs)
    this.#closers.push(
      'copy of the metadata',
      keepMetadata({ ...this.#options, files: this.#stalls.files, metadata, logs }),
    )
    const parts = { ...this.#buildParts(metadata, clusterId, logs, clock), encryption }
    await parts.security.start()
    await this.#serveMetrics(parts, logs)
    await this.#openListeners(parts)
    const generations = await this.#openGenerations(parts, logs)
    const registration = await this.#register(parts, logs, generations)
    encryption.watch.onChange((missing) => void registration.setMissingKeys(missing))
    this.#closers.push('replicas', () => parts.replicas.close())
    this.#startBackup(parts, logs, clock)
    parts.replicas.start()
    const stopCleaning = startCleaning({
      ...this.#options,
      clock,
      logger: this.#logger,
      logs: () => logs.logs(),
      isMoving: ({ topic, partition }) => logs.moves.future(topic, partition) !== undefined,
      metrics: this.metrics,
    })
    this.#closers.push('cleaning', stopCleaning)
    this.#startScrubs(parts, logs)
    this.#startCoordinators(parts)
    const { brokerId } = config
    const controller = new Controller({
      ...this.#options,
      logger: this.#logger,
      brokerId,
      metadata,
      drain: (image, decisions) => drainLeaders(image, decisions, parts),
    })
    controller.start()
    this.#closers.push('controller', () => controller.close())
    // Pushed late, so that the connections of clients close before the parts that serve them.
    this.#closers.push('connections', () => this.#closeConnections())
    this.#closers.push('share groups', () => parts.shares.close())
    this.#stalls.start({ ...parts, listeners: this.#listeners, connections: this.#connections })
    this.#closers.push('watch for stalls', () => this.#stalls.close())
    this.#closers.push('leaderships', async () => {
      if (generations.isReverted) return registration.close()
      await this.#handOver(parts, registration)
    })
    if (this.#backup)
      this.#closers.push('last restore point', () =>
        generations.isReverted ? undefined : this.#backup!.takeLastPoint(),
      )
    const listeners = this.#endpoints.map(({ listener, host, port }) => `${listener}://${host}:${port}`)
    const startMs = Math.round(this.#options.clock.monotonicMs() - startedMs)
    this.#logger.info({ clusterId, listeners, startMs }, 'broker started')
  }

  #followLogLevel(): void {
    const {
      config,
      logger: { threshold },
    } = this.#options
    if (threshold === undefined) return
    const first = threshold.level
    const follow = (): void => void (threshold.level = config.get('logger.level') ?? first)
    follow()
    this.#closers.push(
      'log level',
      config.onChange((keys) => keys.has('logger.level') && follow()),
    )
  }

  #startScrubs({ replicas }: BrokerParts, logs: LogManager): void {
    const options = {
      ...this.#options,
      files: this.#options.context?.files ?? nodeFiles,
      logger: this.#logger,
      partitions: () => replicas.partitions(),
      repairs: replicas.repairs,
    }
    const scrubs = logs.healths.map((health) => new Scrub({ ...options, health }))
    for (const scrub of scrubs) {
      scrub.start()
      this.#closers.push('scrub', () => scrub.close())
    }
    this.metrics.watch('kafka_storage_scrub_read_bytes_total', () =>
      scrubs.map(({ directory, readBytes }) => [directory, readBytes]),
    )
    this.metrics.watch('kafka_storage_scrub_age_seconds', () =>
      scrubs.map(({ directory, ageMs }) => [directory, ageMs / 1000]),
    )
  }

  #startBackup(parts: BrokerParts, logs: LogManager, clock: BrokerClock): void {
    const { bucket } = this.#options
    if (bucket === undefined) return
    // Markers wait for replicas, and would delay the end of a pause on the same connection.
    const channels = new BrokerChannels({ ...parts, connect: (broker) => this.#peer(broker) })
    this.#closers.push('channels of the backup', () => channels.close())
    const backup = new Backup({
      ...parts,
      ...bucket,
      clock,
      logs,
      files: this.#stalls.files,
      metrics: this.metrics,
      offsetsOf: ({ name, id }) => parts.groups.offsetsOfTopic(name, id),
      committing: () => parts.transactions.committing(),
      ask: (id, request) => channels.request(id, NotePositions, 0, request, NOTES_TIMEOUT_MS),
    })
    this.#backup = backup
    backup.start()
    this.#closers.push('backup', () => backup.close())
    this.#closers.push('tiered storage', this.#tier!.start(parts.replicas, backup))
  }

  #startCoordinators({ groups, transactions, channels, quickChannels, queueChannels }: BrokerParts): void {
    this.#closers.push('channels to brokers', () => channels.close())
    this.#closers.push('quick channels to brokers', () => quickChannels.close())
    this.#closers.push('channels for queues', () => queueChannels.close())
    groups.start()
    this.#closers.push('groups', () => groups.close())
    transactions.start()
    this.#closers.push('transactions', () => transactions.close())
  }

  /** Runs before dynamic settings apply, so that none of them can keep the broker from starting. */
  async #openTls(): Promise<void> {
    const { BrokerTls } = await import('./network/tls/broker-tls.ts')
    const logger = this.#logger.child({ part: 'tls' })
    this.#tls = await BrokerTls.open({ ...this.#options, logger, onRefused: this.#refusals.add })
    this.#closers.push('certificates', this.#tls.close)
    this.#checkNotStopped()
  }

  async #openMetadata(): Promise<{ metadata: ClusterMetadata; clusterId: string }> {
    const { config, clock, store } = this.#options
    const quorum = config.get('quorum.connect')
    const timeoutMs = config.get('quorum.connect.timeout.ms')
    const minInSyncReplicas = ({ configs }: Pick<TopicImage, 'configs'>): number =>
      config.topic(configs).get('min.insync.replicas')
    const metadata = new ClusterMetadata({ store, clock, logger: this.#logger, minInSyncReplicas })
    this.#closers.push('metadata', () => metadata.close())
    const cancel = reportWait({
      config,
      clock,
      logger: this.#logger,
      measure: this.#options.context?.measure,
    })
    try {
      await metadata.open(timeoutMs)
      // This must be the first listener on the image, so that the other listeners read current settings.
      followDynamicSettings(metadata, config, this.#logger)
      const newCluster =
        metadata.image.clusterId === undefined
          ? newClusterOf(config.logDirs, quorum ?? '', this.#options.context?.files)
          : undefined
      this.#closers.push('quorum report', reportSilence({ metadata, clock, logger: this.#logger }))
      return { metadata, clusterId: await metadata.ensureClusterId(timeoutMs, newCluster) }
    } finally {
      cancel()
    }
  }

  async #openLogs(
    metadata: ClusterMetadata,
    clusterId: string,
    clock: BrokerClock,
    { sealingOf }: Encryption,
  ): Promise<LogManager> {
    const { config, random, context } = this.#options
    this.#checkNotStopped()
    const logs = await LogManager.open({
      dirs: [...config.logDirs],
      config,
      clusterId,
      nodeId: config.brokerId,
      clock,
      random,
      logger: this.#logger,
      sealingOf,
      stateLimits: this.#limits,
      overridesOf: (topic) => metadata.image.topics.get(topic)?.configs ?? new Map(),
      knowsTopic: (topicId) => metadata.image.topicNames.has(topicId),
      soleReplicas: () => soleReplicas(metadata.image, config.brokerId),
      replicasOf: ({ topic, partition }) => metadata.image.topics.get(topic)?.partitions[partition]?.replicas,
      topicIdIfInSync: (at) => topicIdIfInSync(metadata.image, config.brokerId, at),
      files: this.#stalls.files,
      ...(context && {
        lock: context.lock,
        measure: context.measure,
        bootId: context.bootId,
      }),
    })
    logs.onOffline(({ directory, remaining }) => {
      if (remaining > 0) return
      this.#options.onFailure(new Error(`no log directory is left: the last one, ${directory}, went offline`))
    })
    this.#closers.push('logs', () => logs.close())
    return logs
  }

  #watchClock(clock: BrokerClock, logs: LogManager): void {
    const options = {
      ...this.#options,
      context: { files: this.#stalls.files },
      clock,
      logger: this.#logger,
      logs,
    }
    this.#closers.push('memory of the clock', rememberClock(options))
    this.#closers.push('report of the clock', reportClock(options))
    this.metrics.watch('kafka_runtime_clock_ahead_seconds', () => clock.aheadMs / 1000)
  }

  #buildParts(
    metadata: ClusterMetadata,
    clusterId: string,
    logs: LogManager,
    clock: BrokerClock,
  ): Omit<BrokerParts, 'encryption'> {
    const { config, random, context } = this.#options
    const { brokerId } = config
    const logger = this.#logger
    const security = new Security({
      config,
      metadata,
      clock,
      logger,
      files: context?.files,
      onRefused: this.#refusals.add,
    })
    this.#security = security
    this.#closers.push('security', () => security.close())
    const throttles = replicationThrottles(config, clock)
    const store = this.#options.bucket?.store
    this.#tier =
      store && new TieredStorage({ store, clusterId, config, metadata, clock, logger, metrics: this.metrics })
    const replicas = new ReplicaManager({
      brokerId,
      brokerEpoch: () => metadata.registration?.epoch ?? -1,
      config,
      logs,
      files: this.#stalls.files,
      metadata,
      peers: (broker) => this.#peer(broker),
      throttles,
      tier: this.#tier,
      network: this.#network,
      clock,
      logger,
    })
    const topics = new TopicCreator({
      config,
      metadata,
      clock,
      logger,
      random,
      ignoresCase: logs.ignoresCase,
    })
    this.#topics = topics
    const quotas = new Quotas({ config, metadata, clock })
    this.#quotas = quotas
    const createTopic = (spec: InternalTopicSpec): Promise<TopicImage> => topics.create(spec)
    const newChannels = (): BrokerChannels =>
      new BrokerChannels({ metadata, connect: (broker) => this.#peer(broker) })
    const channels = newChannels()
    const newUuid = context?.newUuid ?? randomUUID
    const producerIds = new ProducerIds(metadata)
    const groups = new GroupCoordinator({
      config,
      replicas,
      metadata,
      clock,
      logger,
      newUuid,
      createTopic,
      limits: this.#limits,
    })
    return {
      brokerId,
      clusterId,
      config,
      clock,
      logger,
      metadata,
      departed: new DepartedBrokers(metadata, clock),
      replicas,
      groups,
      shares: new Shares({
        config,
        limits: this.#limits,
        metadata,
        groups,
        replicas,
        newChannels,
        newUuid,
        clock,
        logger,
      }),
      transactions: new TransactionCoordinator({
        config,
        replicas,
        metadata,
        channels,
        newProducerId: () => producerIds.next(),
        limits: this.#limits,
        clock,
        logger,
        createTopic,
      }),
      channels,
      quickChannels: newChannels(),
      queueChannels: newChannels(),
      letters: new LetterCounts({ metadata, repairs: replicas.repairs, clock }),
      verification: this.#createVerification(metadata),
      topics,
      producerIds,
      quotas,
      throttles,
      security,
      backup: () => this.#backup,
      fetchSessions: new FetchSessions({ config, clock, random }),
      traffic: new Traffic(() => metadata.image.topics),
      clients: clientsOf(metadata, clock),
      logThreshold: this.#options.logger.threshold,
    }
  }

  /** Uses separate connections, because transaction markers wait for replicas and would delay the verification. */
  #createVerification(metadata: ClusterMetadata): TransactionVerification {
    const channels = new BrokerChannels({ metadata, connect: (broker) => this.#peer(broker) })
    this.#closers.push('verification of transactions', () => channels.close())
    return new TransactionVerification({ metadata, channels, logger: this.#logger })
  }

  /** If the broker has no usable listener, the requests fail and say so. */
  #peer(broker: BrokerRegistration): Peer {
    const { config, clock } = this.#options
    const name = config.interBrokerListener
    const endpoint = endpointOf(broker, name, config)
    const connect = (): Duplex => {
      const allowed = peerEndpointOf(broker, config)
      if (allowed !== undefined) return this.#network.connect(allowed)
      const reason = `broker ${broker.id} has no listener ${name} with this broker's protocol; check inter.broker.listener.name on both`
      return new Duplex().destroy(new Error(reason))
    }
    const clientId = `broker-${config.brokerId}`
    const maxFrameBytes = config.get('socket.request.max.bytes')
    const { host, port } = endpoint ?? broker.endpoints[0] ?? { host: '', port: 0 }
    const network = { ...this.#network, connect }
    const logIn = endpoint && this.#security?.loginAt(endpoint)
    return new Peer({ host, port, logIn, clientId, maxFrameBytes, clock, network })
  }

  async #openListeners(parts: BrokerParts): Promise<void> {
    const { config, clock } = this.#options
    this.#checkNotStopped()
    const serve = createDispatch(parts, this.metrics, this.#refusals.add)
    const listeners = config.listeners.map(
      (listener) =>
        new Listener({
          network: this.#network,
          config: listener,
          isForBrokersOnly: config.isForBrokersOnly(listener.name),
          handshakes: this.#tls?.handshakesOf(listener.name),
          serve,
          overlaps,
          onSlowSend: (frame, ms) => countSend(this.metrics, frame, ms),
          onOpen: (connection) => parts.security.sessions.open(connection),
          onRefused: this.#refusals.add,
          connections: this.#connections,
          memory: this.#memory,
          buffers: this.#buffers,
          backlog: config.get('socket.listen.backlog.size'),
          maxFrameBytes: config.get('socket.request.max.bytes'),
          maxIdleMs: config.get('connections.max.idle.ms'),
          clock,
          logger: this.#logger.child({ part: 'network' }),
        }),
    )
    this.#listeners = listeners
    this.#closers.push('sockets', () => this.#closeConnections())
    for (const listener of listeners) await listener.open()
    this.#endpoints = config.listeners.map((listener, index) => ({
      listener: listener.name,
      securityProtocol: listener.securityProtocol,
      host: listener.advertisedHost,
      port: listener.advertisedPort ?? listeners[index]!.port,
    }))
  }

  async #closeConnections(): Promise<void> {
    for (const listener of this.#listeners) listener.close()
    await this.#connections.closeAll(IN_FLIGHT_GRACE_MS)
  }

  async #openGenerations({ metadata, replicas }: BrokerParts, logs: LogManager): Promise<Generations> {
    const generations = await Generations.open({
      ...this.#options,
      brokerId: this.#options.config.brokerId,
      metadata,
      logs,
      reverted: replicas.reverted,
      files: this.#stalls.files,
      logger: this.#logger,
    })
    this.#closers.push('generations', () => generations.close(metadata.silentMs() <= QUORUM_SILENT_MS))
    return generations
  }

  async #register(parts: BrokerParts, logs: LogManager, generations: Generations): Promise<Registration> {
    const { config, clock } = this.#options
    const { metadata, replicas } = parts
    const { outdated } = generations
    this.#checkNotStopped()
    const ends = new LogEndsReport({ ...parts, logs })
    const identity = {
      id: config.brokerId,
      endpoints: withFormerEndpoint(this.#endpoints, config),
      ...placeOf(config),
      ...replicas.unavailableReplicas(),
      completeSince: logs.completeSince(),
      syncedSince: logs.syncedSince(),
      outdatedReplicas: outdated.all,
      ...ends.first(outdated.all),
    }
    const registration = await metadata.register(identity, config.get('quorum.session.timeout.ms'), () =>
      generations.mustBeLatest(),
    )
    this.#closers.push('registration', () => registration.close())
    this.#checkNotStopped()
    await Promise.all([logs.confirmComplete(registration.epoch), generations.start(registration.epoch)])
    this.#checkNotStopped()
    const review = (): void => {
      outdated.review()
      ends.review(outdated.all)
    }
    this.#closers.push(
      'review of the logs',
      repeat(clock, () => LOGS_REVIEW_MS, review),
    )
    logs.onShortage((isShort) => void registration.setShortOfSpace(isShort))
    return registration
  }

  /** Waits, with a time limit, until other brokers lead every partition that they can lead. */
  async #handOver({ metadata, replicas }: BrokerParts, registration: Registration): Promise<void> {
    const { config, clock } = this.#options
    const timeoutMs = config.get('controlled.shutdown.timeout.ms')
    if (!config.get('controlled.shutdown.enable') || timeoutMs === 0) return
    const deadlineMs = clock.monotonicMs() + timeoutMs
    await replicas.drainAll(timeoutMs * DRAIN_SHARE)
    const silent = new AbortController()
    let cancel = (): void => {}
    const watchQuorum = (): void => {
      if (metadata.silentMs() > QUORUM_SILENT_MS) silent.abort()
      else cancel = clock.after(SILENCE_CHECK_MS, watchQuorum)
    }
    watchQuorum()
    const led = countToHandOver(metadata.image, config.brokerId)
    const isDone = (image: MetadataImage): boolean => countToHandOver(image, config.brokerId) === 0
    const requested = registration.requestShutdown()
    const done = await metadata.waitFor(isDone, Math.max(0, deadlineMs - clock.monotonicMs()), silent.signal)
    const giveUp = clock.after(QUORUM_SILENT_MS, () => silent.abort())
    await Promise.race([requested, aborted(silent.signal)])
    giveUp()
    cancel()
    if (done) {
      if (led > 0) await clock.sleep(FAREWELL_MS)
      return
    }
    const left = countToHandOver(metadata.image, config.brokerId)
    this.#logger.warn(
      { left, quorumSilentMs: metadata.silentMs() },
      'stopping before other brokers lead all of its partitions',
    )
  }

  /** Registers the metrics, and serves them if `metrics.listener` is set. */
  async #serveMetrics(parts: BrokerParts, logs: LogManager): Promise<void> {
    const { metricsAddress } = this.#options.config
    const watched = {
      ...parts,
      changes: this.#watchChanges(parts),
      logs,
      connections: this.#connections,
      memory: this.#memory,
      refusals: this.#refusals,
      limits: this.#limits,
      errors: this.#errors,
    }
    watchParts(this.metrics, watched)
    this.metrics.watch('kafka_network_quota_rates', () => parts.quotas.remembered)
    this.metrics.watch('kafka_storage_disk_stalled_seconds_total', () => [...this.#stalls.stalledSeconds])
    this.metrics.watch('kafka_storage_topics_without_key', () => parts.encryption.watch.topicsWithoutKey)
    this.metrics.watch('kafka_network_failed_handshakes_total', () => this.#tls?.failedHandshakes() ?? [])
    this.metrics.watch('kafka_network_certificate_expiry_seconds', () => this.#tls?.secondsToExpiry() ?? [])
    const { metricsFolder } = this.#options
    const socket = metricsFolder && `${metricsFolder}/metrics-${parts.brokerId}.sock`
    const addresses = [metricsAddress, socket].filter((address) => address !== undefined)
    if (addresses.length > 0) this.#closers.push('process metrics', watchProcess(this.metrics))
    for (const address of addresses) {
      const listener = new MetricsListener(address, this.metrics, this.#logger, () => ({
        ...symptomsOf(watched),
        load: loadOf(this.metrics, watched),
      }))
      try {
        await listener.open()
      } catch (error) {
        // On a provisioned host, another program may take the port at a reboot. A wrong address is the operator's to correct.
        const isTaken = ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code === 'EADDRINUSE'
        if (socket === undefined || (address !== socket && !isTaken)) throw error
        this.#logger.error({ err: error }, 'the broker goes on without this metrics listener')
        continue
      }
      this.#closers.push('metrics listener', () => listener.close())
      this.#logger.info({ url: listener.url }, 'serving metrics')
    }
  }

  #watchChanges({ metadata, brokerId, config }: BrokerParts): ClusterChanges {
    const minInSyncReplicas = ({ configs }: TopicImage): number =>
      config.topic(configs).get('min.insync.replicas')
    const changes = new ClusterChanges({ brokerId, metadata, minInSyncReplicas, logger: this.#logger })
    this.#closers.push('changes of the cluster', changes.start())
    return changes
  }

  #checkNotStopped(): void {
    if (this.#stopping !== undefined) throw new Error('stopped while it was starting')
  }
}
