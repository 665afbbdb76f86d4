/** The canary: it visits some brokers again and again (docs/design/symptoms.md). */
import { Cluster, type TopicMetadata } from '../../client/cluster.ts'
import { CANARY_CLIENT, CANARY_TOPIC } from '../../common/canary.ts'
import type { CanaryReport } from '../../diagnosis/canary-problems.ts'
import type { Changing, Context } from '../parts.ts'
import type { ClusterSnapshot } from '../snapshot/snapshot.ts'
import { VisitRecord } from './record.ts'
import { createTopic, deleteTopic, fits } from './topic.ts'
import { failureOf, GROUPS, TIMEOUT_MS, visit, type Visit } from './visit.ts'
import { DeleteGroups } from '../../common/protocol/apis/delete-groups.ts'

const EVERY_MS = 10_000
/** At the start, and while a failure is reported. */
const SOON_MS = 2_000
/** Each commit makes the backup upload a partition of __consumer_offsets. */
const COMMIT_WITH_BUCKET_MS = 5 * 60_000
const REMAKE_MS = 5 * 60_000
/** A new topic has no leaders for a moment. */
const UNFIT_ROUNDS = 3
const ROUND_MS = 3 * TIMEOUT_MS

export class Canary {
  /** By broker and step, since the start. */
  readonly failures = new Map<number, Map<string, number>>()
  readonly #context: Context
  readonly #snapshot: Pick<Changing<ClusterSnapshot>, 'current'>
  readonly #brokers: readonly number[]
  readonly #hasBucket: () => boolean
  /** Its connections stay. It finds the brokers' addresses, and keeps the topic. */
  readonly #control: Cluster
  readonly #visiting = new Set<Cluster>()
  readonly #committedMs = new Map<number, number>()
  readonly #records = new Map<number, VisitRecord>()
  #listed: readonly number[] = []
  #unfitRounds = 0
  #deletedMs = -Infinity
  #isOver = false

  constructor(
    context: Context,
    snapshot: Pick<Changing<ClusterSnapshot>, 'current'>,
    brokers: readonly number[],
    hasBucket: () => boolean,
  ) {
    this.#context = context
    this.#snapshot = snapshot
    this.#brokers = brokers
    this.#hasBucket = hasBucket
    this.#control = this.#client()
  }

  get everyMs(): number {
    const isFailing = this.reports().some(({ failingSinceMs }) => failingSinceMs !== undefined)
    return isFailing || this.#control.brokers.length === 0 ? SOON_MS : EVERY_MS
  }

  reports(): CanaryReport[] {
    this.#followBrokers()
    return Array.from(this.#records, ([broker, record]) => record.report(broker))
  }

  /** Never rejects. */
  async round(): Promise<void> {
    this.#followBrokers()
    if (this.#listed.length === 0 || this.#isOver) return
    const trouble = await this.#keepTopic().catch((error: unknown) => error)
    const { settings, clock } = this.#context
    if (settings.canary === false || this.#isOver) return
    const visits = this.#brokers
      .filter((id) => this.#listed.includes(id))
      .map(async (id) => {
        const result = await this.#visit(id, trouble)
        if (!this.#listed.includes(id)) return
        const record = this.#records.get(id) ?? new VisitRecord()
        this.#records.set(id, record)
        record.add(result, clock.now(), clock.monotonicMs())
        const { failure } = result
        const counts = this.failures.get(id) ?? new Map<string, number>()
        if (failure) counts.set(failure.step, (counts.get(failure.step) ?? 0) + 1)
        this.failures.set(id, counts)
      })
    await Promise.all(visits)
  }

  stop(): void {
    this.#isOver = true
    for (const cluster of [this.#control, ...this.#visiting]) cluster.close()
  }

  /** A broker that has gone has its own finding. */
  #followBrokers(): void {
    const { nodes, unreachable, isComplete } = this.#snapshot.current
    const brokers = unreachable === null && isComplete ? nodes.flatMap((node) => node.brokers) : []
    const listed = brokers.filter(({ isListed }) => isListed).map(({ id }) => id)
    if (listed.join() === this.#listed.join()) return
    this.#listed = listed
    for (const [id, record] of this.#records) {
      if (listed.includes(id)) record.noteChangeOfBrokers()
      else this.#records.delete(id)
    }
  }

  async #keepTopic(): Promise<void> {
    const { settings, clock } = this.#context
    const topic = (await this.#control.refresh([CANARY_TOPIC])).topics[0]!
    if (settings.canary === false) return this.#withdraw(topic)
    const nodes = settings.nodes
      .toSorted((a, b) => a.id - b.id)
      .map(({ brokers }) => brokers.map(({ id }) => id))
    // Consoles may have different settings while nodes are added. They all see the same brokers.
    const isWhole = new Set(nodes.flat()).symmetricDifference(new Set(this.#listed)).size === 0
    this.#unfitRounds = isWhole && !fits(topic, nodes) ? this.#unfitRounds + 1 : 0
    if (isWhole && topic.partitions.length === 0) {
      this.#unfitRounds = 0
      await this.#withClient(TIMEOUT_MS, (cluster) => createTopic(cluster, nodes))
    } else if (this.#unfitRounds >= UNFIT_ROUNDS && clock.monotonicMs() - this.#deletedMs >= REMAKE_MS) {
      this.#deletedMs = clock.monotonicMs()
      await deleteTopic(this.#control, topic)
    }
  }

  /** Removes the topic and the groups. */
  async #withdraw(topic: TopicMetadata): Promise<void> {
    if (topic.partitions.length === 0) return
    const cluster = this.#control
    await deleteTopic(cluster, topic)
    await Promise.allSettled(
      cluster.brokers.map((broker) =>
        cluster.connection(broker).request(DeleteGroups, { groupsNames: GROUPS }),
      ),
    )
  }

  /** The first group creates __consumer_offsets, and fixes its partitions and replicas. That is left to the users' groups. */
  get #hasGroups(): boolean {
    return this.#snapshot.current.topics.has('__consumer_offsets')
  }

  /** `trouble` is why the topic could not be kept. */
  async #visit(id: number, trouble: unknown): Promise<Visit> {
    const { clock } = this.#context
    const broker = this.#control.brokers.find(({ nodeId }) => nodeId === id)
    const pauseMs = this.#hasBucket() ? COMMIT_WITH_BUCKET_MS : 0
    const commits =
      this.#hasGroups && clock.monotonicMs() - (this.#committedMs.get(id) ?? -Infinity) >= pauseMs
    const result: Visit = broker
      ? await this.#withClient(ROUND_MS, (cluster) => visit(cluster, broker, commits, clock))
      : { times: {} }
    const { times, failure } = result
    if (times.commit !== undefined) this.#committedMs.set(id, clock.monotonicMs())
    if (failure !== undefined || times.write !== undefined || trouble === undefined) return result
    return { times, failure: failureOf(trouble, { step: broker ? 'create' : 'connect', broker: id }) }
  }

  async #withClient<T>(limitMs: number, work: (cluster: Cluster) => Promise<T>): Promise<T> {
    const cluster = this.#client()
    this.#visiting.add(cluster)
    const timer = setTimeout(() => cluster.close(), limitMs)
    try {
      return await work(cluster)
    } finally {
      clearTimeout(timer)
      cluster.close()
      this.#visiting.delete(cluster)
    }
  }

  #client(): Cluster {
    const limits = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS, callTimeoutMs: TIMEOUT_MS }
    return new Cluster({ ...this.#context.kafka, clientId: CANARY_CLIENT, ...limits })
  }
}
