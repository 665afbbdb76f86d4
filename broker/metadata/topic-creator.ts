/** Creates topics: spreads their replicas over the brokers, and commits them to the metadata. */
import type { Config } from '../config/config.ts'
import { absentBrokersFor, absentNodes, countLiveNodes, stayingBrokers } from './absent-nodes.ts'
import { assignReplicas, type PlaceableBroker } from './assignment.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import type { TopicImage } from './image.ts'
import { nodesOfCluster } from './nodes.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { TaskPool } from '../../common/runtime/event-loop.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { checkCollision, checkLetterCase } from './topic-names.ts'

/** The most topics that may wait for their automatic creation. Beyond that each connection has one place, and must ask again. */
export const MAX_AUTOMATIC = 1000

export interface NewTopic {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly configs: ReadonlyMap<string, string>
}

export interface TopicCreatorOptions {
  readonly config: Config
  readonly metadata: ClusterMetadata
  readonly clock: Clock
  readonly logger: Logger
  /** Whether a log directory of this broker ignores letter case. */
  readonly ignoresCase?: boolean
  /** Returns a number in [0, 1). */
  readonly random: () => number
}

export class TopicCreator {
  readonly #options: TopicCreatorOptions
  readonly #automatic: TaskPool
  /** The creation that each connection has asked for last. */
  readonly #lastOf = new WeakMap<object, string>()
  #isClosed = false
  readonly #pending = new Map<string, Promise<void>>()

  constructor(options: TopicCreatorOptions) {
    this.#options = options
    this.#automatic = new TaskPool(options.clock, 1)
  }

  checkLetterCase(name: string): void {
    if (this.#options.ignoresCase) checkLetterCase(name, this.#options.metadata.image)
  }

  get defaultReplicationFactor(): number {
    const { config, metadata } = this.#options
    const wanted = config.get('default.replication.factor')
    if (config.isSet('default.replication.factor')) return wanted
    return Math.min(wanted, Math.max(1, nodesOfCluster(metadata.image)))
  }

  /** Returns the replicas of each partition. Throws INVALID_PARTITIONS and INVALID_REPLICATION_FACTOR. */
  assign({ partitions, replicationFactor, configs }: Omit<NewTopic, 'name'>): number[][] {
    const brokers = this.#candidates(replicationFactor, configs)
    return assignReplicas(brokers, partitions, replicationFactor, this.#options.random)
  }

  /** Returns the replicas of `more` new partitions of an existing topic. */
  assignMore({ partitions, configs }: TopicImage, more: number, replicationFactor: number): number[][] {
    const existing = partitions.map(({ replicas }) => replicas)
    return assignReplicas(this.#candidates(replicationFactor, configs), more, replicationFactor, { existing })
  }

  /** Nodes that are down get replicas only if the live ones are too few. */
  #candidates(replicationFactor: number, configs: NewTopic['configs']): PlaceableBroker[] {
    const { config, metadata } = this.#options
    const { image } = metadata
    const needed = Math.min(replicationFactor, config.topic(configs).get('min.insync.replicas'))
    const live = countLiveNodes(image)
    const down = live < needed ? absentNodes(image) : []
    if (down.length > 0 && live + down.length >= replicationFactor) {
      throw new KafkaError(
        'INVALID_REPLICATION_FACTOR',
        `replication factor ${replicationFactor}: min.insync.replicas needs ${needed} live nodes, and the cluster has ${live}. ` +
          `Start broker ${down.map((ids) => Math.min(...ids)).join(' and ')}, and try again`,
      )
    }
    return [...stayingBrokers(image), ...absentBrokersFor(image, replicationFactor, needed)]
  }

  /** Rejects with TOPIC_ALREADY_EXISTS, and with the errors of `assign`. */
  create(topic: NewTopic): Promise<TopicImage> {
    const assignment = this.assign(topic)
    return this.#options.metadata.createTopic({ name: topic.name, assignment, configs: topic.configs })
  }

  /**
   * Creates a topic with the broker's defaults. Never rejects: clients see the result in the metadata. `sender` stands for the
   * connection. Senders take turns.
   */
  async createAutomatically(name: string, sender: object, onCreated: () => void): Promise<void> {
    const hasPlace = this.#pending.size < MAX_AUTOMATIC || !this.#pending.has(this.#lastOf.get(sender) ?? '')
    if (!this.#pending.has(name) && hasPlace) {
      const create = async (): Promise<void> => {
        if (this.#isClosed) return
        await this.#createWithDefaults(name)
        onCreated()
      }
      const created = this.#automatic
        .run(create, sender)
        .catch((error: unknown) => this.#logFailure(name, error))
        .finally(() => this.#pending.delete(name))
      this.#pending.set(name, created)
      this.#lastOf.set(sender, name)
    }
    await this.#pending.get(name)
  }

  async #createWithDefaults(name: string): Promise<void> {
    const { config, logger, metadata } = this.#options
    checkCollision(name, metadata.image)
    this.checkLetterCase(name)
    // A queue begins with one partition. `apply` can add partitions, but nothing removes them.
    const isQueue = metadata.image.groupConfigs.get(name)?.has('errors.deadletterqueue.topic.name')
    await this.create({
      name,
      partitions: isQueue ? 1 : config.get('num.partitions'),
      replicationFactor: this.defaultReplicationFactor,
      configs: new Map(),
    })
    logger.info({ topic: name }, 'topic created automatically')
  }

  #logFailure(name: string, error: unknown): void {
    if (error instanceof KafkaError && error.error === 'TOPIC_ALREADY_EXISTS') return
    this.#options.logger.warn({ topic: name, err: error }, 'topic not created automatically')
  }

  /** Waits for the topic that is being created. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#pending.values())
  }
}
