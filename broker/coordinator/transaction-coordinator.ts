/**
 * Finds the coordinator of each transactional id, and serves the transactions that this broker coordinates.
 *
 * A transactional id belongs to one partition of `__transaction_state`. The leader of that partition is its
 * coordinator. When leadership moves, the new leader reads the transactions from the log and continues them: it sends
 * the markers of decided transactions, and aborts open ones after their timeout.
 */
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerRegistration } from '../metadata/image.ts'
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import type { BrokerClock } from '../../common/runtime/broker-clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { BrokerChannels } from './broker-channels.ts'
import { InternalTopic, type InternalTopicSpec } from './internal-topic.ts'
import { type StateReplicas, StateTopic } from './state-topic.ts'
import type { Origin } from './transactions/late-ends.ts'
import { MarkerSender } from './transactions/marker-sender.ts'
import type {
  AddPartitionsRequest,
  EndTransactionRequest,
  InitProducerIdRequest,
  ProducerIdAndEpoch,
} from './transactions/requests.ts'
import type { TransactionMetadata } from './transactions/transaction-metadata.ts'
import { type Asker, TransactionShard } from './transactions/transaction-shard.ts'
import type { StateLimits } from '../config/state-limits.ts'

export const TRANSACTIONS_TOPIC = '__transaction_state'

/** How long a request waits while the log of its transactional id is being read. */
const LOAD_PATIENCE_MS = 1000
/** How long a change of a transaction may wait for the in-sync replicas. */
const APPEND_TIMEOUT_MS = 10_000
/** The time from the start to the first search for expired ids. It doubles up to the configured interval. */
const FIRST_EXPIRY_MS = 60_000

export interface TransactionCoordinatorOptions {
  readonly config: Config
  readonly replicas: StateReplicas
  readonly metadata: Pick<ClusterMetadata, 'image' | 'subscribe' | 'waitFor' | 'minInSyncReplicas'>
  /** Connections for transaction markers only, so that other requests do not wait behind a marker. */
  readonly channels: Pick<BrokerChannels, 'request'>
  /** Resolves with an id that no producer has had. Rejects with a KafkaError after which producers retry. */
  readonly newProducerId: () => Promise<number>
  readonly limits?: StateLimits | undefined
  readonly clock: BrokerClock
  readonly logger: Logger
  /** Assigns replicas to live brokers and commits the topic's metadata. */
  readonly createTopic: (spec: InternalTopicSpec) => Promise<unknown>
}

export class TransactionCoordinator {
  readonly #options: TransactionCoordinatorOptions
  readonly #topic: InternalTopic
  readonly #markers: MarkerSender
  readonly #shards: StateTopic<TransactionShard>
  #expiries = 0
  #stopSweeps: () => void = () => {}

  constructor(options: TransactionCoordinatorOptions) {
    const { config, metadata, clock, createTopic } = options
    const logger = options.logger.child({ part: 'transactions' })
    this.#options = { ...options, logger }
    this.#topic = new InternalTopic({
      spec: stateTopic(config),
      replicationFactorKey: 'transaction.state.log.replication.factor',
      replicationFactorIsSet: config.isSet('transaction.state.log.replication.factor'),
      metadata,
      createTopic,
      clock,
      logger,
    })
    this.#markers = new MarkerSender(this.#options)
    this.#shards = createShards(this.#options, this.#markers)
    options.limits?.watch('transactional_ids', {
      parts: () => this.#shards.owners().map(({ use }) => use),
      stretch: () => this.#topic.loadOf(config.brokerId),
    })
  }

  start(): void {
    const { config, clock } = this.#options
    this.#topic.start()
    this.#shards.start(this.#topic.partitionCount)
    const sweeps = [
      repeat(
        clock,
        () => config.get('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
        () => this.#eachShard((shard) => shard.abortTimedOut()),
      ),
      repeat(
        clock,
        () => this.#expiryIntervalMs(),
        () =>
          this.#eachShard((shard) =>
            shard.removeExpired(config.get('transactional.id.expiration.ms'), clock.timeOfDay().surelyMs),
          ),
      ),
    ]
    this.#stopSweeps = () => {
      for (const stop of sweeps) stop()
    }
  }

  /** An operator who lowers the expiration of a full broker restarts it, and must not wait for an hour. */
  #expiryIntervalMs(): number {
    const intervalMs = this.#options.config.get('transaction.remove.expired.transaction.cleanup.interval.ms')
    return Math.min(intervalMs, FIRST_EXPIRY_MS * 2 ** this.#expiries++)
  }

  /** Stops serving transactions. They stay in the topic for the next coordinator. */
  async close(): Promise<void> {
    this.#stopSweeps()
    this.#topic.close()
    this.#shards.close()
  }

  /** The broker that coordinates a transactional id. Rejects with COORDINATOR_NOT_AVAILABLE while there is none. */
  coordinatorOf(transactionalId: string): Promise<BrokerRegistration> {
    return this.#topic.coordinatorOf(transactionalId)
  }

  /**
   * Gives a producer its id and epoch, and fences the previous producer with this transactional id. If that
   * producer's transaction is still open, the coordinator aborts it and rejects with CONCURRENT_TRANSACTIONS; the new
   * producer then retries. Refusals reject with a KafkaError.
   */
  async initProducerId(request: InitProducerIdRequest, user?: string): Promise<ProducerIdAndEpoch> {
    const { transactionalId, ...producer } = request
    this.#checkTimeout(request)
    return await this.#ask(transactionalId, { kind: 'init', ...producer }, { user })
  }

  /**
   * Adds partitions to the producer's transaction, all or none. With `verifyOnly` it only checks whether they are
   * part of it. Resolves with one error per partition, in their order. Rejects with NOT_COORDINATOR,
   * COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE.
   */
  async addPartitions(request: AddPartitionsRequest, origin?: Origin): Promise<readonly ErrorName[]> {
    const { transactionalId, verifyOnly, partitions, ...producer } = request
    const shard = await this.#shard(transactionalId)
    if (verifyOnly) return shard.verify(request)
    const { error } = await shard.ask(transactionalId, { kind: 'add', partitions, ...producer }, { origin })
    if (error === 'NOT_COORDINATOR' || error === 'COORDINATOR_NOT_AVAILABLE') throw new KafkaError(error)
    return partitions.map(() => error)
  }

  /**
   * Commits or aborts the producer's transaction. Resolves when the outcome is stored, with the producer id and epoch
   * of the next transaction; both are -1 before transaction version 2. Refusals reject with a KafkaError.
   */
  async endTransaction(request: EndTransactionRequest, origin?: Origin): Promise<ProducerIdAndEpoch> {
    const { transactionalId, ...end } = request
    return await this.#ask(transactionalId, { kind: 'end', ...end }, { origin })
  }

  /** Rejects with INVALID_REQUEST, TRANSACTIONAL_ID_NOT_FOUND, NOT_COORDINATOR or COORDINATOR_LOAD_IN_PROGRESS. */
  async describe(transactionalId: string): Promise<TransactionMetadata> {
    const metadata = (await this.#shard(transactionalId)).metadata(transactionalId)
    if (metadata !== undefined) return metadata
    throw new KafkaError(
      'TRANSACTIONAL_ID_NOT_FOUND',
      `the transactional id "${transactionalId}" is not in use`,
    )
  }

  /** The number of transactions whose outcome is decided but whose markers are not all written yet. */
  get incomplete(): number {
    return this.#markers.unfinished
  }

  /** The producers whose commit is stored, and lacks some markers. Throws COORDINATOR_LOAD_IN_PROGRESS like `list`. */
  committing(): number[] {
    this.#shards.mustBeRead(this.#topic.partitionCount)
    return this.#markers.committing
  }

  /**
   * Every transactional id that this broker coordinates. Throws COORDINATOR_LOAD_IN_PROGRESS until all partitions
   * have been read.
   */
  *list(withIdle = true): Generator<readonly [transactionalId: string, TransactionMetadata]> {
    this.#shards.mustBeRead(this.#topic.partitionCount)
    for (const shard of this.#shards.owners()) yield* shard.all(withIdle)
  }

  async #ask(
    transactionalId: string,
    request: Parameters<TransactionShard['ask']>[1],
    asker: Asker,
  ): Promise<ProducerIdAndEpoch> {
    const shard = await this.#shard(transactionalId)
    const { error, ...producer } = await shard.ask(transactionalId, request, asker)
    if (error !== 'NONE') throw new KafkaError(error)
    return producer
  }

  #checkTimeout({ timeoutMs, transactionalId }: InitProducerIdRequest): void {
    const maxMs = this.#options.config.get('transaction.max.timeout.ms')
    if (timeoutMs > 0 && timeoutMs <= maxMs) return
    throw new KafkaError(
      'INVALID_TRANSACTION_TIMEOUT',
      `the timeout of "${transactionalId}", ${timeoutMs} ms, must be between 1 and ${maxMs} (transaction.max.timeout.ms)`,
    )
  }

  async #shard(transactionalId: string): Promise<TransactionShard> {
    if (transactionalId === '') throw new KafkaError('INVALID_REQUEST', 'the transactional id is empty')
    const index = this.#topic.partitionOf(transactionalId)
    if (this.#shards.isBeingRead(index)) await this.#shards.untilRead(index, LOAD_PATIENCE_MS)
    return this.#shards.owner(index)
  }

  async #eachShard(action: (shard: TransactionShard) => Promise<void>): Promise<void> {
    try {
      for (const shard of this.#shards.owners()) await action(shard)
    } catch (error) {
      this.#options.logger.error({ err: error }, 'the periodic check of transactions failed')
    }
  }
}

function createShards(
  options: TransactionCoordinatorOptions,
  markers: MarkerSender,
): StateTopic<TransactionShard> {
  const { config, replicas, metadata, newProducerId, clock, logger } = options
  const served = new Set<number>()
  return new StateTopic({
    topic: TRANSACTIONS_TOPIC,
    replicas,
    createOwner: (index, append, leaderEpoch) => {
      const hasServedBefore = served.has(index)
      served.add(index)
      return new TransactionShard({
        coordinatorEpoch: leaderEpoch,
        hasServedBefore,
        append,
        markers,
        newProducerId,
        limits: options.limits,
        clock,
        logger: logger.child({ partition: index }),
      })
    },
    isLeaderOf: (index) =>
      metadata.image.topics.get(TRANSACTIONS_TOPIC)?.partitions[index]?.leader === config.brokerId,
    // Otherwise this broker could send markers for an outcome that is then lost, and end only half of a transaction.
    onlyReplicated: true,
    appendTimeoutMs: APPEND_TIMEOUT_MS,
    limits: options.limits,
    loadBufferBytes: config.get('transaction.state.log.load.buffer.size'),
    clock,
    logger,
  })
}

function stateTopic(config: Config): InternalTopicSpec {
  return {
    name: TRANSACTIONS_TOPIC,
    partitions: config.get('transaction.state.log.num.partitions'),
    replicationFactor: config.get('transaction.state.log.replication.factor'),
    configs: new Map([
      ['cleanup.policy', 'compact'],
      ['compression.type', 'uncompressed'],
      ['min.insync.replicas', String(config.get('transaction.state.log.min.isr'))],
      ['segment.bytes', String(config.get('transaction.state.log.segment.bytes'))],
      ['unclean.leader.election.enable', 'false'],
    ]),
  }
}
