/** The topics of an application: it creates the internal ones, and notices when the topology or a topic has changed. */
import {
  type Cluster,
  createTopics,
  describeConfigs,
  type GroupOffset,
  KafkaError,
  LATEST,
  listGroupOffsets,
  listGroups,
  listOffsets,
  listTopics,
} from '../../client/api.ts'
import { StreamsError } from '../errors.ts'
import { decodeMetadata, type OffsetMetadata, shapeMark } from '../tasks/offset-metadata.ts'
import {
  changelogName,
  sinksOf,
  sourcesOf,
  type StorePlan,
  topicName,
  type Topology,
} from '../topology/plan.ts'
import { partitionCounts } from './partition-counts.ts'
import type { Settings } from './settings.ts'

const [UNKNOWN_TOPIC, NOT_AUTHORIZED] = [3, 29]
const DAY_MS = 86_400_000
/** A broker may lack a new topic for so long, and any topic for so long after its own start. */
const SPREAD_MS = 5000

export class Topics {
  /** The topics that tasks read. */
  readonly sources: readonly string[]
  readonly repartitions: readonly string[]
  readonly changelogs: ReadonlyMap<string, StorePlan>
  /** When a broker last answered. `check` asks each second. */
  heardAtMs = performance.now()
  readonly #globals: readonly string[]
  readonly #outputs: readonly string[]
  readonly #cluster: Cluster
  readonly #topology: Topology
  readonly #settings: Settings
  readonly #ids = new Map<string, string>()
  readonly #counts = new Map<string, number>()
  readonly #tombstonesMs = new Map<string, number>()

  constructor(cluster: Cluster, topology: Topology, settings: Settings) {
    const { applicationId, onError } = settings
    const { subtopologies, globalTables } = topology
    const sources = subtopologies.flatMap(sourcesOf)
    this.#cluster = cluster
    this.#topology = topology
    this.#settings = settings
    this.sources = sources.map((topic) => topicName(applicationId, topic))
    this.repartitions = this.sources.filter((_, index) => sources[index]!.isRepartition)
    this.changelogs = new Map(
      subtopologies.flatMap(({ stores }) =>
        stores.map((store) => [changelogName(applicationId, store), store]),
      ),
    )
    this.#globals = globalTables.map(({ source }) => source.topics[0]!.name)
    const outputs = subtopologies
      .flatMap(sinksOf)
      .flatMap(({ name, isRepartition }) => (isRepartition ? [] : name))
    this.#outputs = [...new Set(typeof onError === 'object' ? [...outputs, onError.deadLetter] : outputs)]
  }

  get #resetAdvice(): string {
    const { applicationId, cluster } = this.#settings
    const inputs = this.sources.filter((topic) => !this.repartitions.includes(topic))
    return `To compute the state again, stop all processes and type: kafka-streams-application-reset --bootstrap-server ${cluster.bootstrap[0]} --application-id ${applicationId} --input-topics ${inputs.join()}`
  }

  idOf(topic: string): string {
    return this.#ids.get(topic)!
  }

  countOf(topic: string): number {
    return this.#counts.get(topic)!
  }

  /** How long compaction keeps the tombstones of a changelog or a global table. */
  tombstonesMs(topic: string): number {
    return this.#tombstonesMs.get(topic) ?? DAY_MS
  }

  /** `formerChangelogs` are the changelogs that the last process in this state folder had. */
  async prepare(formerChangelogs: readonly string[]): Promise<void> {
    const internal = [...this.repartitions, ...this.changelogs.keys()]
    const inputs = [...this.sources, ...this.#globals].filter(
      (topic) => !internal.includes(topic) && !this.#outputs.includes(topic),
    )
    const createIt = (topic: string): string =>
      `Create it first: kafka-topics --bootstrap-server ${this.#settings.cluster.bootstrap[0]} --create --topic ${topic}`
    await this.#need(inputs, (topic) => `The input topic ${topic} does not exist. ${createIt(topic)}`)
    await this.#need(
      this.#outputs,
      (topic) => `The output topic ${topic} does not exist. ${createIt(topic)}`,
      { create: true },
    )
    // The offsets come first. Another new process may create the topics and commit between the two calls.
    const offsets = await listGroupOffsets(this.#cluster, this.#settings.applicationId)
    const missing = await this.#look(internal)
    this.#checkShapes(offsets, missing)
    const counts = partitionCounts(
      this.#topology,
      this.#settings.applicationId,
      this.#counts,
      this.#resetAdvice,
    )
    if (missing.length > 0) {
      await this.#checkHistory(offsets, missing, formerChangelogs)
      await this.#create(missing, counts)
    }
    const compacted = [...this.changelogs.keys(), ...this.#globals]
    for (const { name, entries } of await describeConfigs(
      this.#cluster,
      compacted.map((name) => ({ type: 'topic', name })),
    )) {
      const value = entries.find((entry) => entry.name === 'delete.retention.ms')?.value
      if (value) this.#tombstonesMs.set(name, Number(value))
    }
  }

  /** Kafka commits offsets by the topic's name. So a commit must not follow the deletion of its topic. */
  async check(): Promise<void> {
    const before = String([...this.#counts.values()])
    await this.#need([...new Set([...this.sources, ...this.changelogs.keys(), ...this.#globals])], deleted)
    if (before !== String([...this.#counts.values()]))
      partitionCounts(this.#topology, this.#settings.applicationId, this.#counts, this.#resetAdvice)
  }

  async #need(
    topics: readonly string[],
    problem: (topic: string) => string,
    { create = false } = {},
  ): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += 100) {
      const [missing] = await this.#look(topics, create)
      if (missing === undefined) return
      if (waitedMs >= SPREAD_MS) throw new StreamsError(problem(missing))
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }

  /** Returns the topics that do not exist. */
  async #look(names: readonly string[], create = false): Promise<string[]> {
    const { topics } = await this.#cluster.retry('Metadata', () => this.#cluster.refresh(names, { create }))
    this.heardAtMs = performance.now()
    for (const { name, errorCode, topicId, partitions } of topics) {
      if (errorCode === NOT_AUTHORIZED)
        throw new KafkaError(
          'TOPIC_AUTHORIZATION_FAILED',
          `Not authorized to ${create ? 'use or create' : 'use'} topic ${name}.`,
        )
      if (errorCode === UNKNOWN_TOPIC || partitions.length === 0) continue
      if ((this.#ids.get(name!) ?? topicId) !== topicId) throw new StreamsError(deleted(name!))
      this.#ids.set(name!, topicId)
      this.#counts.set(name!, Math.max(partitions.length, this.#counts.get(name!) ?? 0))
    }
    return topics.filter(({ partitions }) => partitions.length === 0).map(({ name }) => name!)
  }

  /** The metadata of each input partition from which the application has processed a record. */
  #historyOf(offsets: readonly GroupOffset[]): OffsetMetadata[] {
    return offsets
      .filter(({ topic }) => this.sources.includes(topic))
      .flatMap(({ metadata }) => decodeMetadata(metadata) ?? [])
      .filter(({ timeMs }) => timeMs >= 0)
  }

  #checkShapes(offsets: readonly GroupOffset[], missing: readonly string[]): void {
    const marks = new Map(this.#historyOf(offsets).flatMap((one) => one.marks))
    for (const [topic, store] of this.changelogs) {
      const [name, shape] = shapeMark(store)
      if (!missing.includes(topic) && (marks.get(name) ?? shape) !== shape)
        throw new StreamsError(
          `The topology has changed. It wants ${store.shape} in store ${store.name}, and the stored rows have another kind or window size. Undo the change, or give the store a new name. ${this.#resetAdvice}`,
        )
    }
  }

  /** A repartition topic that is read to its end has nothing to lose, and neither has an empty changelog. */
  async #hasUnread(topic: string, offsets: readonly GroupOffset[]): Promise<boolean> {
    const { topics } = await this.#cluster.metadata([topic])
    const ends = await listOffsets(
      this.#cluster,
      topics[0]!.partitions.map((_, partition) => ({ topic, partition, timestamp: LATEST })),
    )
    const read = new Map(
      offsets.filter((one) => one.topic === topic).map(({ partition, offset }) => [partition, offset]),
    )
    return ends.some((end) => end.error !== undefined || end.offset > (read.get(end.partition) ?? 0))
  }

  /** An application that has processed records does not read them again. So a store with a new changelog lacks them for good. */
  async #checkHistory(
    offsets: readonly GroupOffset[],
    missing: readonly string[],
    formerChangelogs: readonly string[],
  ): Promise<void> {
    const { warn } = this.#settings
    if (this.#historyOf(offsets).length === 0) return
    const again = this.#resetAdvice
    const lost = missing.find((topic) => formerChangelogs.includes(topic))
    if (lost !== undefined)
      throw new StreamsError(
        `Topic ${lost} was deleted, and it had the state of store ${this.changelogs.get(lost)!.name}. To go on with an empty store, give the store a new name. ${again}`,
      )
    const unused: string[] = []
    for (const topic of await this.#unusedTopics())
      if (!missing.includes(topic) && (await this.#hasUnread(topic, offsets))) unused.push(topic)
    const stores = missing.flatMap((topic) => this.changelogs.get(topic)?.name ?? [])
    if (unused.length > 0)
      throw new StreamsError(
        `The topology has changed. ${stores.length > 0 ? `Store ${stores.join(', ')}` : `Topic ${missing.join(', ')}`} would start empty, and nothing would read ${unused.join(', ')}. To keep a changelog, give its store the name in that topic. To empty a repartition topic, let the former topology catch up. To drop their records, delete these topics. ${again}`,
      )
    for (const store of stores)
      warn(
        `Store ${store} is new and starts empty. It gets only the records that the application has not read yet.`,
      )
  }

  /** The topics of application shop-v2 look like topics of application shop. */
  async #unusedTopics(): Promise<string[]> {
    const prefix = `${this.#settings.applicationId}-`
    const others = (await listGroups(this.#cluster))
      .map(({ groupId }) => `${groupId}-`)
      .filter((other) => other.length > prefix.length)
    return (await listTopics(this.#cluster))
      .map(({ name }) => name)
      .filter(
        (name) => name.startsWith(prefix) && /-(changelog|repartition)$/.test(name) && !this.#ids.has(name),
      )
      .filter((name) => !others.some((other) => name.startsWith(other)))
  }

  async #create(names: readonly string[], counts: ReadonlyMap<string, number>): Promise<void> {
    const { replicationFactor, topicConfigs, warn } = this.#settings
    const topics = names.map((name) => ({
      name,
      partitions: counts.get(name),
      replicationFactor,
      configs: { 'message.timestamp.type': 'CreateTime', ...this.#configsOf(name), ...topicConfigs },
    }))
    for (const { name, error } of await createTopics(this.#cluster, topics))
      if (error !== undefined && error.error !== 'TOPIC_ALREADY_EXISTS')
        throw new KafkaError(error.error, `The internal topic ${name} cannot be created: ${error.text}`)
    await this.#need(names, deleted)
    const unnamed = names.flatMap((name) => this.changelogs.get(name) ?? []).filter(({ isNamed }) => !isNamed)
    if (unnamed.length > 0)
      warn(
        `The number in store ${unnamed.map(({ name }) => name).join(', ')} changes when you add a step. Give each store a name.`,
      )
  }

  #configsOf(topic: string): Record<string, string> {
    const store = this.changelogs.get(topic)
    if (store === undefined)
      return { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'segment.bytes': '52428800' }
    // A local file that has missed a tombstone is useless. With Kafka's one day, that would happen over a weekend.
    const compacted = { 'cleanup.policy': 'compact', 'delete.retention.ms': String(7 * DAY_MS) }
    if (store.retentionMs === undefined) return compacted
    return {
      ...compacted,
      'cleanup.policy': 'compact,delete',
      'retention.ms': String(store.retentionMs + this.#settings.extraRetentionMs),
    }
  }
}

function deleted(topic: string): string {
  return `Topic ${topic} was deleted while the application ran. Start the application again.`
}
