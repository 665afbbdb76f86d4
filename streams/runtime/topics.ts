/** The topics of an application: it creates the internal ones, and notices when the topology or a topic has changed. */
import {
  type Cluster,
  Consumer,
  createTopics,
  describeConfigs,
  type GroupOffset,
  KafkaError,
  LATEST,
  listGroupOffsets,
  listGroups,
  listOffsets,
  listTopics,
  type PartitionOffset,
} from '../../client/api.ts'
import { StreamsError } from '../errors.ts'
import { CAPTURED_TOPIC_OPTIONS } from '../reset-advice.ts'
import {
  decodeMetadata,
  formatMark,
  type OffsetMetadata,
  ownTopicsOf,
  shapeMark,
} from '../tasks/offset-metadata.ts'
import {
  changelogName,
  rowsTopicOf,
  sinksOf,
  sourcesOf,
  type StorePlan,
  topicName,
  type Topology,
} from '../topology/plan.ts'
import { partitionCounts } from './partition-counts.ts'
import type { Settings } from './settings.ts'
import { StoreHistory } from './store-history.ts'
import { FORMATS } from '../serdes.ts'
import type { Feed } from './restorer.ts'

export const UNKNOWN_TOPIC = 3
const NOT_AUTHORIZED = 29
const DAY_MS = 86_400_000
/** A broker may lack a new topic for so long, and any topic for so long after its own start. */
const SPREAD_MS = 5000

export class Topics {
  /** The topics that tasks read. */
  readonly sources: readonly string[]
  readonly repartitions: readonly string[]
  readonly changelogs: ReadonlyMap<string, StorePlan>
  /** The topics that `builder.table` reads. */
  readonly tables: ReadonlyMap<string, 'plain' | 'captured'>
  readonly history: StoreHistory
  /** When a broker last answered. `check` asks each second. */
  heardAtMs = performance.now()
  /** Whether the stores had records at the start, although an input had no offset of a task. */
  keepsState = false
  readonly #globals: readonly string[]
  readonly #outputs: readonly string[]
  readonly #cluster: Cluster
  readonly #topology: Topology
  readonly #settings: Settings
  readonly #ids = new Map<string, string>()
  readonly #counts = new Map<string, number>()
  /** Only for changelogs that delete old records. -1 if the application deletes them. */
  readonly #retentionsMs = new Map<string, number>()
  readonly #tombstonesMs = new Map<string, number>()

  constructor(cluster: Cluster, topology: Topology, settings: Settings) {
    const { applicationId, onError, lateTopic } = settings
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
    this.tables = new Map(
      subtopologies
        .flatMap(({ nodes }) => nodes)
        .flatMap((node) =>
          node.kind === 'source' && node.table ? [[node.topics[0]!.name, node.table]] : [],
        ),
    )
    this.history = new StoreHistory(topology, settings, this.#ids, () => this.keepsState)
    this.#globals = globalTables.map(({ source }) => source.topics[0]!.name)
    const outputs = subtopologies
      .flatMap(sinksOf)
      .flatMap(({ name, isRepartition }) => (isRepartition ? [] : name))
    this.#outputs = [
      ...new Set([...outputs, typeof onError === 'object' ? onError.deadLetter : [], lateTopic ?? []].flat()),
    ]
  }

  get resetAdvice(): string {
    const { applicationId, cluster } = this.#settings
    const inputs = this.sources.filter((topic) => !this.repartitions.includes(topic))
    return `A reset deletes the state, and computes it again from the records that the inputs still have. For that, stop all processes and type: kafka-streams-application-reset --bootstrap-server ${cluster.bootstrap[0]} --application-id ${applicationId} --input-topics ${inputs.join()}`
  }

  /** kafka-consumer-groups clears the offset's metadata. Every release then restarts its checks of a captured table at that offset. */
  confirmAdvice(condition: string, partitions: string, to = '--shift-by 0'): string {
    return `If ${condition}, keep the state: stop all processes, and type: ${this.#offsetsCommand([partitions], to)}\n`
  }

  #offsetsCommand(topics: readonly string[], to: string): string {
    const { applicationId, cluster } = this.#settings
    return `kafka-consumer-groups --bootstrap-server ${cluster.bootstrap[0]} --group ${applicationId} --reset-offsets --execute ${topics.map((topic) => `--topic ${topic}`).join(' ')} ${to}`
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
      `Create it first: kafka-topics --bootstrap-server ${this.#settings.cluster.bootstrap[0]} --create --topic ${topic}${this.tables.get(topic) === 'captured' ? CAPTURED_TOPIC_OPTIONS : ''}`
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
    this.#checkCaptured(offsets)
    await this.#checkOffsets(offsets, missing)
    const counts = partitionCounts(
      this.#topology,
      this.#settings.applicationId,
      this.#counts,
      this.resetAdvice,
    )
    const added = missing.filter((topic) => !this.changelogs.get(topic)?.isImplicit)
    const addsTopics = added.length > 0 && this.#historyOf(offsets).length > 0
    this.history.check(
      offsets.filter(({ topic }) => this.sources.includes(topic)),
      missing,
      this.resetAdvice,
      addsTopics ? await this.#leftBehind(offsets, added, formerChangelogs) : undefined,
    )
    if (addsTopics)
      for (const { name } of added.flatMap((topic) => this.changelogs.get(topic) ?? []))
        this.#settings.warn(
          `Store ${name} is new and starts empty. It gets only the records that the application has not read yet.`,
        )
    if (missing.length > 0) await this.#create(missing, counts)
    const compacted = [...this.changelogs.keys(), ...this.#globals]
    for (const { name, entries } of await describeConfigs(
      this.#cluster,
      compacted.map((name) => ({ type: 'topic', name })),
    )) {
      const configs = new Map(entries.map((entry) => [entry.name, entry.value]))
      if (configs.get('delete.retention.ms'))
        this.#tombstonesMs.set(name, Number(configs.get('delete.retention.ms')))
      if (configs.get('cleanup.policy')?.includes('delete'))
        this.#retentionsMs.set(name, Number(configs.get('retention.ms')))
    }
  }

  /** Whether the application must delete the old records of this changelog. */
  isPurged(topic: string): boolean {
    return this.#retentionsMs.get(topic) === -1
  }

  /** The changelogs of Java and of earlier releases expire by the wall clock, but windows close by the time of their records. */
  checkWhole({ topic, partition, store }: Feed, starts: readonly PartitionOffset[]): void {
    const { plan, position } = store.table
    const keptMs = this.#retentionsMs.get(topic) ?? -1
    const marks = new Map(starts.flatMap(({ metadata = '' }) => decodeMetadata(metadata)?.marks ?? []))
    const oldestMs = (marks.get(`${plan.name}:latest`) ?? Infinity) - (plan.retentionMs ?? 0)
    if (position.cutAtMs !== undefined && keptMs >= 0 && oldestMs < position.cutAtMs - keptMs)
      throw new StreamsError(
        `The retention of topic ${topic} has deleted records of partition ${partition} that open windows of store ${plan.name} may need. Their results could be too low. To continue with the rest: kafka-configs --bootstrap-server ${this.#settings.cluster.bootstrap[0]} --alter --topic ${topic} --add-config retention.ms=-1\n${this.resetAdvice}`,
      )
    position.cutAtMs = undefined
  }

  /** Kafka commits offsets by the topic's name. So a commit must not follow the deletion of its topic. */
  async check(): Promise<void> {
    const before = String([...this.#counts.values()])
    await this.#need([...new Set([...this.sources, ...this.changelogs.keys(), ...this.#globals])], deleted)
    if (before !== String([...this.#counts.values()]))
      partitionCounts(this.#topology, this.#settings.applicationId, this.#counts, this.resetAdvice)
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
          `The topology has changed. It expects ${store.shape} in store ${store.name}, and the stored rows have a different kind or window size. Undo the change, or give the store a new name. ${this.resetAdvice}`,
        )
      const stored = missing.includes(topic) ? 0 : (marks.get(formatMark(store)[0]) ?? 0)
      for (const [index, wanted] of (store.formats ?? []).entries()) {
        const [part, had] =
          index === 0 ? ['keys', FORMATS[Math.floor(stored / 10)]] : ['values', FORMATS[stored % 10]]
        // A value that is no JSON fails visibly.
        if (
          had === wanted ||
          [had, wanted].includes('unknown') ||
          `${part} ${had} ${wanted}` === 'values text json'
        )
          continue
        throw new StreamsError(
          `The topology has changed. The ${part} in store ${store.name} were written as ${had}, and it expects ${wanted}. Undo the change of the serde, or give the store a new name. ${this.resetAdvice}`,
        )
      }
    }
  }

  /** A topic loses its offsets when it is deleted. The rows that it had get no deletes. */
  #checkCaptured(offsets: readonly GroupOffset[]): void {
    const offsetsOf = (name: string) => offsets.filter(({ topic }) => topic === name)
    for (const topic of this.tables.keys()) {
      const rows = topicName(this.#settings.applicationId, rowsTopicOf(topic))
      if (offsetsOf(topic).length === 0 && this.#historyOf(offsetsOf(rows)).length > 0)
        throw new StreamsError(
          `Topic ${topic} was created again, or its offsets have expired. Its table still has the former rows. ${this.confirmAdvice('no row is gone without a delete in the topic, and the table may read the topic again', topic, '--to-earliest')}${this.resetAdvice}`,
        )
    }
  }

  /** Kafka forgets the offsets of a group that has been away for seven days. The stores would then count their inputs twice. */
  async #checkOffsets(offsets: readonly GroupOffset[], missing: readonly string[]): Promise<void> {
    const { applicationId, warn } = this.#settings
    const moved = this.sources.filter((topic) => {
      const own = offsets.filter((one) => one.topic === topic)
      return (
        !missing.includes(topic) &&
        (own.length === 0 || own.some(({ metadata }) => decodeMetadata(metadata) === undefined))
      )
    })
    if (
      moved.length === 0 ||
      !(await this.#hasRecord([...this.changelogs.keys()].filter((topic) => !missing.includes(topic))))
    )
      return
    this.keepsState = true
    // Another new process may have begun meanwhile.
    const now = await listGroupOffsets(this.#cluster, applicationId)
    if (now.length > offsets.length) return
    if (now.length > 0)
      return warn(
        `The offsets of ${moved.join(', ')} are new or were moved, and the stores keep their state. A record that is read again counts again, or is late. If you meant that, no action is needed. ${this.resetAdvice}`,
      )
    const inputs = this.sources.filter((topic) => !this.repartitions.includes(topic))
    const commands = [this.#offsetsCommand(inputs, '--to-datetime TIME')]
    if (this.repartitions.length > 0) commands.push(this.#offsetsCommand(this.repartitions, '--to-latest'))
    // Without offsets, the reset tool cannot tell these from the topics of an application with a longer id.
    const internal = [...this.repartitions, ...this.changelogs.keys()].filter((one) => !missing.includes(one))
    throw new StreamsError(
      `Group ${applicationId} has no offsets, but its stores have state. The offsets have expired or were deleted, so records would count twice. To keep the state, and continue from the TIME of the last stop: ${commands.join('; ')}\n${this.resetAdvice} --internal-topics ${internal.join()}`,
    )
  }

  /** Aborted records do not count. */
  async #hasRecord(topics: readonly string[]): Promise<boolean> {
    const partitions = topics.flatMap((topic) =>
      Array.from({ length: this.countOf(topic) }, (_, partition) => ({
        topic,
        partition,
        offset: 'earliest' as const,
      })),
    )
    const consumer = new Consumer(this.#cluster, { fetchMaxWaitMs: 10 })
    const deadlineMs = performance.now() + this.#settings.giveUpMs
    try {
      for (consumer.assign(partitions); partitions.some((one) => consumer.lag(one) !== 0);) {
        if ((await consumer.poll({ timeoutMs: 50 })).length > 0) return true
        if (performance.now() > deadlineMs)
          throw new StreamsError(
            `No broker serves all of ${topics.join(', ')}. Check the cluster, and start again.`,
          )
      }
      return false
    } finally {
      await consumer.close()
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
  async #leftBehind(
    offsets: readonly GroupOffset[],
    missing: readonly string[],
    formerChangelogs: readonly string[],
  ): Promise<string | undefined> {
    const lost = missing.find((topic) => formerChangelogs.includes(topic))
    if (lost !== undefined)
      throw new StreamsError(
        `Topic ${lost} was deleted, and it had the state of store ${this.changelogs.get(lost)!.name}. To continue with an empty store, give the store a new name. ${this.resetAdvice}`,
      )
    const unused: string[] = []
    for (const topic of await this.#unusedTopics(offsets))
      if (!missing.includes(topic) && (await this.#hasUnread(topic, offsets))) unused.push(topic)
    const stores = missing.flatMap((topic) => this.changelogs.get(topic)?.name ?? [])
    if (unused.length === 0) return undefined
    return `${stores.length > 0 ? `Store ${stores.join(', ')}` : `Topic ${missing.join(', ')}`} would start empty, and nothing would read ${unused.join(', ')}. To keep a changelog, give its store the name in that topic.${joinAdvice(unused)} To empty a repartition topic, let the former topology catch up.`
  }

  /** The topics of application shop-v2 look like topics of application shop. Only the offsets of shop show which are its own. */
  async #unusedTopics(offsets: readonly GroupOffset[]): Promise<string[]> {
    const prefix = `${this.#settings.applicationId}-`
    const isOwn = ownTopicsOf(this.#settings.applicationId, offsets)
    const others = (await listGroups(this.#cluster))
      .map(({ groupId }) => `${groupId}-`)
      .filter((other) => other.length > prefix.length)
    return (await listTopics(this.#cluster))
      .map(({ name }) => name)
      .filter(
        (name) =>
          name.startsWith(prefix) &&
          /-(changelog|repartition|subscription-(registration|response)(-\d+)?-topic)$/i.test(name) &&
          !this.#ids.has(name),
      )
      .filter((name) => isOwn(name) || !others.some((other) => name.startsWith(other)))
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
        `The number in store ${unnamed.map(({ name }) => name).join(', ')} changes when you add a step. Give each store a name.${joinAdvice(unnamed.map(({ name }) => name))}`,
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
      // The broker would count from the wall clock, and delete the open windows of old records.
      'retention.ms': '-1',
    }
  }
}

function deleted(topic: string): string {
  return `Topic ${topic} was deleted while the application ran. Start the application again.`
}

/** The option `store` of a join by foreign key names only the store of its results. */
function joinAdvice(names: readonly string[]): string {
  return names
    .flatMap((name) => /KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-\d+/.exec(name)?.[0] ?? [])
    .map((store) => ` A join by foreign key keeps its state with the option { name: '${store}' }.`)
    .join('')
}
