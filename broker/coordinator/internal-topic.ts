/**
 * Creates an internal topic, in which the broker stores its own state, when it is first needed.
 *
 * The number of replicas is decided once for the life of the cluster, often while the cluster is still starting. A
 * configured replication factor is applied exactly: the topic waits until the cluster has enough nodes. Only the default
 * is lowered for a smaller cluster, and only after no broker has joined or left for a while
 * (docs/design/coordinators.md).
 */
import { absentBrokersFor, countLiveNodes } from '../metadata/absent-nodes.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerRegistration, TopicImage } from '../metadata/image.ts'
import { nodesOfCluster } from '../metadata/nodes.ts'
import { StoreUnavailableError } from '../metadata/store.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { partitionOfKey } from '../../common/protocol/java-hash.ts'

/** The default replication factor is lowered only after the number of live brokers has not changed for this long. */
const SETTLED_AFTER_MS = 3000
const CREATION_TIMEOUT_MS = 5000

export interface InternalTopicSpec {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  /** Topic configs that differ from the broker's defaults, by key. */
  readonly configs: ReadonlyMap<string, string>
}

export interface InternalTopicOptions {
  readonly spec: InternalTopicSpec
  /** The config key of the replication factor, and whether it is set explicitly. */
  readonly replicationFactorKey: string
  readonly replicationFactorIsSet: boolean
  readonly metadata: Pick<ClusterMetadata, 'image' | 'subscribe' | 'waitFor' | 'minInSyncReplicas'>
  /** Assigns replicas and commits the topic. Rejects with TOPIC_ALREADY_EXISTS if another broker was faster. */
  readonly createTopic: (spec: InternalTopicSpec) => Promise<unknown>
  readonly clock: Clock
  readonly logger: Logger
}

export class InternalTopic {
  readonly #options: InternalTopicOptions
  #creation: Promise<TopicImage> | undefined
  #brokersChangedAtMs: number
  #warnedAtBrokers: number | undefined
  #unsubscribe: (() => void) | undefined

  constructor(options: InternalTopicOptions) {
    this.#options = options
    this.#brokersChangedAtMs = options.clock.monotonicMs()
  }

  start(): void {
    this.#unsubscribe = this.#options.metadata.subscribe((image, _delta, previous) => {
      if (countLiveNodes(image) !== countLiveNodes(previous)) {
        this.#brokersChangedAtMs = this.#options.clock.monotonicMs()
      }
    })
  }

  close(): void {
    this.#unsubscribe?.()
  }

  get name(): string {
    return this.#options.spec.name
  }

  get image(): TopicImage | undefined {
    return this.#options.metadata.image.topics.get(this.name)
  }

  /** The number of partitions that the topic has, or will have once it is created. */
  get partitionCount(): number {
    return this.image?.partitions.length ?? this.#options.spec.partitions
  }

  /** How many times its usual partitions a broker leads, from 1 to 2. The limits of state leave room for twice as many. */
  loadOf(brokerId: number): number {
    const partitions = this.image?.partitions ?? []
    const led = partitions.filter(({ leader }) => leader === brokerId).length
    const usual = partitions.filter(({ replicas }) => replicas[0] === brokerId).length
    return Math.min(2, Math.max(1, led / Math.max(1, usual)))
  }

  /**
   * Returns the topic, and creates it if it does not exist. Rejects with COORDINATOR_NOT_AVAILABLE while it cannot be
   * created; clients retry after that error.
   */
  async ensure(): Promise<TopicImage> {
    const { image } = this
    if (image !== undefined) return image
    this.#creation ??= this.#create().finally(() => {
      this.#creation = undefined
    })
    return await this.#creation
  }

  partitionOf(key: string): number {
    return partitionOfKey(key, this.partitionCount)
  }

  /** The broker that leads the key's partition. Rejects with COORDINATOR_NOT_AVAILABLE while there is none. */
  async coordinatorOf(key: string): Promise<BrokerRegistration> {
    const topic = await this.ensure()
    const index = this.partitionOf(key)
    const leader = topic.partitions[index]?.leader ?? -1
    const broker = this.#options.metadata.image.brokers.get(leader)
    if (broker !== undefined) return broker
    throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `${this.name}-${index} has no live leader`)
  }

  async #create(): Promise<TopicImage> {
    const { spec, metadata, createTopic, logger } = this.#options
    const replicationFactor = this.#replicationFactor()
    try {
      await createTopic({ ...spec, replicationFactor })
      logger.info(
        { topic: spec.name, partitions: spec.partitions, replicationFactor },
        'created internal topic',
      )
    } catch (error) {
      this.#checkCreation(error)
    }
    await metadata.waitFor((next) => next.topics.has(spec.name), CREATION_TIMEOUT_MS)
    const { image } = this
    if (image !== undefined) return image
    throw new KafkaError(
      'COORDINATOR_NOT_AVAILABLE',
      `${spec.name} was created, but this broker has not seen it within ${CREATION_TIMEOUT_MS} ms`,
    )
  }

  /**
   * Ignores the error if another broker created the topic first. Turns other failures into COORDINATOR_NOT_AVAILABLE,
   * after which the client retries.
   */
  #checkCreation(error: unknown): void {
    const { spec, logger } = this.#options
    if (error instanceof KafkaError && error.error === 'TOPIC_ALREADY_EXISTS') return
    if (!(error instanceof KafkaError || error instanceof StoreUnavailableError)) throw error
    logger.warn({ topic: spec.name, error: error.message }, 'internal topic could not be created')
    throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `${spec.name} could not be created: ${error.message}`)
  }

  #replicationFactor(): number {
    const { spec, metadata, clock, replicationFactorIsSet } = this.#options
    const live = countLiveNodes(metadata.image)
    const absent = absentBrokersFor(metadata.image, spec.replicationFactor, metadata.minInSyncReplicas(spec))
    if (live >= spec.replicationFactor || absent.length > 0) return spec.replicationFactor
    const isNodeDown = live < nodesOfCluster(metadata.image)
    if (replicationFactorIsSet || isNodeDown || live === 0) throw this.#tooFewBrokers(live)
    const unchangedMs = clock.monotonicMs() - this.#brokersChangedAtMs
    if (unchangedMs < SETTLED_AFTER_MS) {
      throw new KafkaError(
        'COORDINATOR_NOT_AVAILABLE',
        `${spec.name} is created once the brokers have not changed for ${SETTLED_AFTER_MS} ms`,
      )
    }
    this.#warnOfFewReplicas(live)
    return live
  }

  #tooFewBrokers(live: number): KafkaError {
    const { spec, metadata, logger, replicationFactorKey } = this.#options
    const what = metadata.image.brokers.values().some(({ node }) => node !== undefined) ? 'nodes' : 'brokers'
    const detail =
      `${spec.name} needs ${spec.replicationFactor} live ${what} (${replicationFactorKey}=${spec.replicationFactor}) ` +
      `and there are ${live}: start the others, or lower ${replicationFactorKey} if the cluster has no more`
    if (this.#warnedAtBrokers !== live) {
      this.#warnedAtBrokers = live
      logger.warn({ topic: spec.name, liveBrokers: live, detail }, 'internal topic waits for more brokers')
    }
    return new KafkaError('COORDINATOR_NOT_AVAILABLE', detail)
  }

  #warnOfFewReplicas(live: number): void {
    const { spec, logger, replicationFactorKey } = this.#options
    logger.warn(
      { topic: spec.name, liveBrokers: live, defaultReplicationFactor: spec.replicationFactor },
      `internal topic gets fewer replicas than the default because the cluster has fewer brokers; set ${replicationFactorKey} before its first use if more brokers are to come`,
    )
  }
}
