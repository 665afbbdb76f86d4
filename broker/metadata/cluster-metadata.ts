/**
 * One broker's view of the cluster's metadata: an image that follows the quorum, and methods that change the metadata.
 * Each change is one transaction, which compares the revisions that the change was decided on. When such a method
 * returns, the image shows the change, unless the quorum was silent for CATCH_UP_MS.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import { atOnce, inPortions, type Steps } from '../../common/protocol/steps.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { lastingSettings } from '../../common/schemas-topic.ts'
import { GatheredUpdates } from './gathered-updates.ts'
import { ImageFold } from './image-fold.ts'
import type { BrokerRegistration, ImageDelta, MetadataImage, PartitionImage, TopicImage } from './image.ts'
import * as keys from './keys.ts'
import { decodeConfigs, encodeConfigs } from './json-values.ts'
import { newUuid } from './new-uuid.ts'
import { userKey } from './security-keys.ts'
import type { NewCluster } from '../storage/directories/formatting.ts'
import { cannotChange } from './readable-values.ts'
import { encodeAssignments } from './reassignment.ts'
import { Registration, type BrokerIdentity } from './registration.ts'
import { reminders, untilDone } from './rewound.ts'
import { commitStates } from './state-commits.ts'
import { StateQueue } from './state-queue.ts'
import {
  MAX_OPERATIONS,
  type StoreAlarms,
  StoreUnavailableError,
  type Change,
  type Condition,
  type Entry,
  type MetadataStore,
  type QuorumMember,
  type TreeUpdate,
} from './store.ts'

const PRODUCER_ID_BLOCK_SIZE = 1_000
/** How long a committed change may take to show in the image. */
const CATCH_UP_MS = 2_000
/**
 * How long the controller may take to write the states of a topic. If the controller is lost, this includes the
 * election of the next one.
 */
const WRITTEN_WITHIN_MS = 30_000
const CALL_TIMEOUT_MS = 5_000
/** States that are written in one transaction with the topic's key. Two operations are for that key and its settings. */
const STATES_PER_COMMIT = MAX_OPERATIONS - 2
const PRODUCER_ID_ATTEMPTS = 20
const DELETION_ATTEMPTS = 20
/** An update with more keys is applied in several turns of the event loop. */
const KEYS_AT_ONCE = 2_000

export type ImageListener = (image: MetadataImage, delta: ImageDelta, previous: MetadataImage) => void

export interface TopicSpec {
  readonly name: string
  /** 22 characters of base64url. Default: a new id. */
  readonly id?: string
  /** The replicas of each partition, the preferred leader first. */
  readonly assignment: readonly (readonly number[])[]
  readonly configs: ReadonlyMap<string, string>
}

export interface ProducerIdBlock {
  readonly first: number
  readonly size: number
}

export interface ClusterMetadataOptions {
  readonly store: MetadataStore
  readonly clock: Clock
  readonly logger: Logger
  /** Default: 1, for programs that write no partition states. */
  readonly minInSyncReplicas?: (topic: Pick<TopicImage, 'configs'>) => number
}

export class ClusterMetadata {
  readonly #store: MetadataStore
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #fold: ImageFold
  readonly #listeners = new Set<ImageListener>()
  readonly #updates = new GatheredUpdates((update) => this.#apply(update))
  readonly #states = new StateQueue(this)
  #registration: Registration | undefined
  /** Set while a large update is applied. */
  #reading: Promise<void> | undefined
  /** The last producer id that was taken before the tree was last read again. A restored quorum may have forgotten it. */
  #lastProducerId = -1
  readonly #closing = new AbortController()

  /** How many replicas must be in sync for acks=all. */
  readonly minInSyncReplicas: (topic: Pick<TopicImage, 'configs'>) => number

  constructor(options: ClusterMetadataOptions) {
    this.minInSyncReplicas = options.minInSyncReplicas ?? (() => 1)
    this.#store = options.store
    this.#clock = options.clock
    this.#logger = options.logger.child({ part: 'metadata' })
    this.#fold = new ImageFold(this.#logger)
  }

  get image(): MetadataImage {
    return this.#fold.image
  }

  /** This broker's registration, or undefined before `register`. */
  get registration(): Registration | undefined {
    return this.#registration
  }

  /** Reads the tree and follows it. Rejects with StoreUnavailableError if no quorum answers within `timeoutMs`. */
  open(timeoutMs: number): Promise<void> {
    return this.#store.open((update) => this.#updates.take(update), timeoutMs)
  }

  /** Milliseconds since the quorum last answered anything. */
  silentMs(): number {
    return this.#store.silentMs()
  }

  /** Problems of a quorum that still answers. */
  alarms(): StoreAlarms {
    return this.#store.alarms()
  }

  /** Returns the members of the quorum, or the live brokers if they share a file. Rejects with StoreUnavailableError. */
  async quorumMembers(): Promise<readonly QuorumMember[]> {
    const { brokers, revision } = this.image
    const members = await this.#store.members?.()
    return (
      members ??
      [...brokers.keys()].map((id) => ({ id, address: undefined, hasVote: true, revision, isCaughtUp: true }))
    )
  }

  /**
   * Returns the last known entry of a key with settings, or of a single key such as `/controller_epoch`. Entries of
   * brokers, topics and partition states are not kept.
   */
  entry(key: string): Entry | undefined {
    return this.#fold.entry(key)
  }

  /** The epoch of the last controller, also while there is no controller. */
  get controllerEpoch(): number {
    return this.#fold.controllerEpoch
  }

  /** All entries that `entry` can return, except generations. */
  settings(): Entry[] {
    return this.#fold.entries()
  }

  /**
   * Calls `listener` at once with the present image and a delta that names everything, then after each change. Call the
   * result to unsubscribe.
   */
  subscribe(listener: ImageListener): () => void {
    const { image } = this
    const all = {
      topics: new Set(image.topics.keys()),
      brokers: new Set(image.brokers.keys()),
      controllerChanged: true,
      brokerConfigsChanged: true,
      clientQuotasChanged: true,
    }
    this.#call(listener, image, all, image)
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  /** Resolves to true once the condition holds, or to false after `timeoutMs` or when `signal` is aborted. */
  waitFor(
    condition: (image: MetadataImage) => boolean,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<boolean> {
    if (condition(this.image)) return Promise.resolve(true)
    if (signal?.aborted) return Promise.resolve(false)
    return new Promise((resolve) => {
      const listener = (image: MetadataImage): void => {
        if (condition(image)) finish(true)
      }
      const onAbort = (): void => finish(false)
      const finish = (held: boolean): void => {
        cancel()
        signal?.removeEventListener('abort', onAbort)
        this.#listeners.delete(listener)
        resolve(held)
      }
      const cancel = this.#clock.after(timeoutMs, () => finish(false))
      signal?.addEventListener('abort', onAbort, { once: true })
      this.#listeners.add(listener)
    })
  }

  /** Returns the cluster's id. The first broker of a new cluster creates it, together with the first users. */
  async ensureClusterId(
    timeoutMs: number,
    { clusterId: wanted, users = [] }: NewCluster = {},
  ): Promise<string> {
    const deadline = this.#clock.monotonicMs() + timeoutMs
    if (this.image.clusterId === undefined) {
      const value = keys.encodeClusterId(wanted ?? newUuid())
      const condition = { key: keys.CLUSTER_ID_KEY, modRevision: 0 }
      const firstUsers = users.map(({ name, credentials }) => ({
        key: userKey(name),
        value: encodeConfigs(new Map(Object.entries(credentials))),
      }))
      await this.#store.commit(
        { conditions: [condition], changes: [{ key: keys.CLUSTER_ID_KEY, value }, ...firstUsers] },
        timeoutMs,
      )
    }
    await this.waitFor(({ clusterId }) => clusterId !== undefined, deadline - this.#clock.monotonicMs())
    const { clusterId } = this.image
    if (clusterId === undefined) {
      throw new StoreUnavailableError(`${keys.CLUSTER_ID_KEY} did not become readable within ${timeoutMs} ms`)
    }
    return clusterId
  }

  /**
   * Registers this broker. Rejects if another live broker holds the id for longer than a session. `guard` returns a
   * condition for this and each later registration, or throws if the broker must not register.
   */
  async register(
    broker: BrokerIdentity,
    sessionTimeoutMs: number,
    guard?: () => Condition,
  ): Promise<Registration> {
    if (this.#registration !== undefined) throw new Error(`broker ${broker.id} is registered already`)
    const registration = new Registration({
      broker,
      sessionTimeoutMs,
      guard,
      store: this.#store,
      clock: this.#clock,
      logger: this.#logger,
      image: () => this.image,
      waitFor: (condition, timeoutMs, signal) => this.waitFor(condition, timeoutMs, signal),
      remove: (former) => this.removeBroker(former),
    })
    await registration.start()
    this.#registration = registration
    await this.#caughtUp(registration.epoch)
    return registration
  }

  /**
   * Returns how many milliseconds a broker's session lasts if it is not renewed, or undefined if the broker is not
   * registered. Rejects with StoreUnavailableError.
   */
  sessionLeftMs(brokerId: number): Promise<number | undefined> {
    return this.#store.leaseLeftMs(keys.brokerKey(brokerId), CALL_TIMEOUT_MS)
  }

  /**
   * Removes the registration of a dead broker before its session ends. If the broker was the controller, its
   * `/controller` key is removed too. Resolves to false if the broker has registered again, or if another broker was
   * faster. A broker that was removed by mistake registers again.
   */
  async removeBroker(broker: BrokerRegistration): Promise<boolean> {
    const { controller } = this.image
    const held = [{ key: keys.brokerKey(broker.id), modRevision: broker.revision }]
    if (controller?.brokerId === broker.id) {
      held.push({ key: keys.CONTROLLER_KEY, modRevision: controller.revision })
    }
    const changes = held.map(({ key }) => ({ key, value: null }))
    return (await this.commit(held, changes)) !== undefined
  }

  /**
   * Creates a topic and the states of its partitions. All live replicas that stay are in sync. The first of them leads,
   * preferably one with disk space. Rejects with KafkaError TOPIC_ALREADY_EXISTS or INVALID_REPLICA_ASSIGNMENT, or with
   * StoreUnavailableError.
   *
   * One transaction has room for STATES_PER_COMMIT states. The controller writes the others as soon as it sees the
   * topic.
   */
  async createTopic(spec: TopicSpec): Promise<TopicImage> {
    const { name, assignment, configs } = spec
    const exists = (): KafkaError => new KafkaError('TOPIC_ALREADY_EXISTS', `topic "${name}" already exists`)
    if (this.image.unreadableTopics.has(name)) throw exists()
    const topicKey = keys.topicKey(name)
    const first: Change[] = [
      { key: topicKey, value: keys.encodeTopic({ id: spec.id ?? newUuid(), assignment }) },
      settingsChange(name, new Map([...this.#settingsLeftBy(name), ...configs])),
      ...this.#firstStates(name, 0, assignment),
    ]
    const result = await this.commit([{ key: topicKey, modRevision: 0 }], first)
    if (result === undefined) throw exists()
    const topic = await this.#whenWritten(name, result)
    if (topic !== undefined) return topic
    throw new StoreUnavailableError(`topic "${name}" was created, but is not in the metadata yet`)
  }

  /** What a deleted topic of this name has left. */
  #settingsLeftBy(name: string): ReadonlyMap<string, string> {
    const entry = this.entry(keys.topicConfigKey(name))
    try {
      return entry === undefined ? new Map() : lastingSettings(decodeConfigs(entry.value))
    } catch {
      return new Map()
    }
  }

  /**
   * Adds partitions with these replicas after the existing ones. Resolves to false if the topic has changed meanwhile,
   * which the image then shows. Rejects like `createTopic`, and with POLICY_VIOLATION if the topic's value cannot be
   * read.
   */
  async addPartitions(topic: TopicImage, added: readonly (readonly number[])[]): Promise<boolean> {
    const { name, partitions, revision } = topic
    const key = keys.topicKey(name)
    if (topic.unreadableAt !== undefined) throw cannotChange(key)
    const first = [
      { key, value: encodeAssignments(topic, () => undefined, added) },
      ...this.#firstStates(name, partitions.length, added),
    ]
    const result = await this.commit([{ key, modRevision: revision }], first)
    if (result === undefined) {
      await this.waitFor(({ topics }) => topics.get(name)?.revision !== revision, CATCH_UP_MS)
      return false
    }
    await this.#whenWritten(name, result)
    return true
  }

  /**
   * Waits until the image shows the topic as it was written at `revision`, and the states of all its partitions.
   * Resolves to undefined if the topic was deleted.
   */
  async #whenWritten(name: string, revision: number): Promise<TopicImage | undefined> {
    const isWritten = (topic: TopicImage | undefined): topic is TopicImage =>
      topic !== undefined && topic.revision >= revision && topic.partitions.every((p) => p.stateRevision > 0)
    await this.waitFor(
      (image) => (image.revision > revision && !image.topics.has(name)) || isWritten(image.topics.get(name)),
      WRITTEN_WITHIN_MS,
    )
    const topic = this.image.topics.get(name)
    if (topic === undefined || isWritten(topic)) return topic
    throw new StoreUnavailableError(
      `no controller has written the states of all partitions of topic "${name}" within ${WRITTEN_WITHIN_MS} ms; one will`,
    )
  }

  /** Rejects with KafkaError UNKNOWN_TOPIC_OR_PARTITION if there is no topic with this name and id. */
  async deleteTopic(name: string, id: string): Promise<void> {
    for (let attempt = 0; attempt < DELETION_ATTEMPTS; attempt += 1) {
      const topic = this.image.topics.get(name)
      if (topic?.id !== id) {
        throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${name}" with id ${id}`)
      }
      const key = keys.topicKey(name)
      const result = await this.commit(
        [{ key, modRevision: topic.unreadableAt ?? topic.revision }],
        [
          { key, value: null },
          { key: `${key}/`, value: null, prefix: true },
          settingsChange(name, lastingSettings(topic.configs)),
        ],
      )
      if (result !== undefined) return
      // The topic has new partitions or other replicas, or was deleted.
      const isAsBefore = (now: TopicImage | undefined): boolean =>
        now?.revision === topic.revision && now.unreadableAt === topic.unreadableAt
      await this.waitFor(({ topics }) => !isAsBefore(topics.get(name)), CATCH_UP_MS)
    }
    throw new StoreUnavailableError(`topic "${name}" was changed concurrently ${DELETION_ATTEMPTS} times`)
  }

  /**
   * Replaces a partition's state, for the partition's leader. The state must still be `expected`. Each member of the
   * next ISR must still have the registration that the image shows now, because a replica is in sync only for one
   * registration of its broker. Resolves to false if any of this has changed, which the image then shows, or if the
   * present state cannot be read.
   */
  async changePartition(
    topic: string,
    expected: PartitionImage,
    next: keys.PartitionState,
  ): Promise<boolean> {
    if (this.image.topics.get(topic)?.partitions[expected.index]?.unreadableAt !== undefined) return false
    if (!next.isr.every((id) => this.image.brokers.has(id))) return false
    return this.#states.commit({ topic, expected, next, isOfLeader: true })
  }

  /** Reserves a block of producer ids that no other broker gets. */
  async producerIdBlock(): Promise<ProducerIdBlock> {
    const key = keys.PRODUCER_ID_BLOCK_KEY
    for (let attempt = 0; attempt < PRODUCER_ID_ATTEMPTS; attempt++) {
      const entry = this.entry(key)
      const last = this.#lastProducerIdInTree()
      if (entry !== undefined && last < 0)
        throw new StoreUnavailableError(
          `${key} cannot be read: the broker cannot tell which producer ids are in use`,
        )
      const first = Math.max(last, this.#lastProducerId) + 1
      const block = {
        brokerId: this.#registration?.brokerId ?? -1,
        first,
        last: first + PRODUCER_ID_BLOCK_SIZE - 1,
      }
      const modRevision = entry?.modRevision ?? 0
      const value = keys.encodeProducerIdBlock(block)
      const committed = await this.commit([{ key, modRevision }], [{ key, value }])
      if (committed !== undefined) return { first, size: PRODUCER_ID_BLOCK_SIZE }
      await this.waitFor(() => (this.entry(key)?.modRevision ?? 0) !== modRevision, CATCH_UP_MS)
    }
    throw new StoreUnavailableError(
      `could not get a block of producer ids in ${PRODUCER_ID_ATTEMPTS} attempts`,
    )
  }

  #lastProducerIdInTree(): number {
    try {
      return keys.decodeProducerIdBlock(this.entry(keys.PRODUCER_ID_BLOCK_KEY)?.value ?? '').last
    } catch {
      // There is no block, or it cannot be read.
      return -1
    }
  }

  /**
   * Applies the changes if all conditions hold, and waits until the image shows them. Resolves to the revision, or to
   * undefined if a condition did not hold. Only for files in metadata/. Other code calls the method for its kind of
   * change.
   */
  async commit(conditions: readonly Condition[], changes: readonly Change[]): Promise<number | undefined> {
    const result = await this.#store.commit({ conditions, changes }, CALL_TIMEOUT_MS)
    // The revision of the earlier image says nothing if the quorum went back.
    if (this.#reading !== undefined) await this.#reading
    if (!result.committed) {
      // A caller that tries again must see in the image what has changed.
      this.#updates.giveOn()
      if (this.#reading !== undefined) await this.#reading
      return undefined
    }
    await this.#caughtUp(result.revision)
    return result.revision
  }

  /** Stops following the quorum. This takes limited time even if the quorum is dead. Close the registration first. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#store.close()
  }

  /**
   * Returns the states of new partitions that are written with the topic's key. `from` is the index of the first one.
   * Throws INVALID_REPLICA_ASSIGNMENT if all replicas of a partition are dead.
   */
  #firstStates(topic: string, from: number, assignment: readonly (readonly number[])[]): Change[] {
    const { brokers, controller } = this.image
    const isAlive = (id: number): boolean => brokers.has(id)
    const lost = assignment.findIndex((replicas) => !replicas.some(isAlive))
    if (lost >= 0) {
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        `partition ${from + lost}: none of its replicas [${assignment[lost]!.join(', ')}] is alive`,
      )
    }
    return assignment.slice(0, STATES_PER_COMMIT).map((replicas, index) => {
      const staying = replicas.filter((id) => brokers.get(id)?.shuttingDown === false)
      const isr = staying.length > 0 ? staying : replicas.filter(isAlive)
      const withRoom = isr.find((id) => !brokers.get(id)?.shortOfSpace)
      const state = { leader: withRoom ?? isr[0]!, leaderEpoch: 0, isr }
      return {
        key: keys.partitionStateKey(topic, from + index),
        value: keys.encodePartitionState(state, controller?.epoch ?? 0),
      }
    })
  }

  async #caughtUp(revision: number): Promise<void> {
    await this.waitFor((image) => image.revision >= revision, CATCH_UP_MS)
  }

  /** The first tree is applied at once, because the broker serves no client yet. */
  #apply(update: TreeUpdate): Promise<void> | undefined {
    const isLong = update.changes.length > KEYS_AT_ONCE && this.image.revision > 0
    const steps = this.#applyInSteps(update)
    if (isLong) this.#reading = inPortions(steps).finally(() => (this.#reading = undefined))
    else atOnce(steps)
    return this.#reading
  }

  *#applyInSteps(update: TreeUpdate): Steps<void> {
    const previous = this.image
    const lastProducerId = update.reset ? this.#lastProducerIdInTree() : -1
    const delta = yield* this.#fold.applyInSteps(update)
    const { image } = this
    this.#lastProducerId = Math.max(this.#lastProducerId, lastProducerId)
    if (update.reset) this.#registration?.review(delta.rewound === true)
    if (delta.rewound) void this.#remind(previous)
    // Listeners that are added during this loop have already got this image.
    const listeners = [...this.#listeners]
    for (const listener of listeners) this.#call(listener, image, delta, previous)
  }

  /** Writes back what a restored quorum has forgotten. Never rejects. */
  async #remind(previous: MetadataImage): Promise<void> {
    const { forgotten } = this.#fold
    const isGone = ({ id }: TopicImage): boolean => !this.image.topicNames.has(id)
    const topicsGone = [...previous.topics.values()].filter(isGone).map(({ name }) => name)
    this.#logger.warn(
      { from: previous.revision, to: this.image.revision, partitions: forgotten.size, topicsGone },
      'the metadata quorum went back to an earlier state: writing the newer partition states back',
    )
    await untilDone(
      () => forgotten.size === 0 && this.#lastProducerIdInTree() >= this.#lastProducerId,
      async () => {
        await commitStates(this.image, reminders(this.image, forgotten), { metadata: this })
        if (this.#lastProducerIdInTree() < this.#lastProducerId) await this.producerIdBlock()
      },
      { clock: this.#clock, logger: this.#logger, signal: this.#closing.signal },
    )
    this.#logger.info(
      { revision: this.image.revision },
      'the metadata quorum has the newer partition states again',
    )
  }

  #call(listener: ImageListener, image: MetadataImage, delta: ImageDelta, previous: MetadataImage): void {
    try {
      listener(image, delta, previous)
    } catch (error) {
      this.#logger.error({ error, revision: image.revision }, 'a listener failed on a new image')
    }
  }
}

function settingsChange(topic: string, settings: ReadonlyMap<string, string>): Change {
  return { key: keys.topicConfigKey(topic), value: settings.size > 0 ? encodeConfigs(settings) : null }
}
