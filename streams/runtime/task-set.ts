/**
 * The tasks that this process has, with their stores.
 *
 *   standby ──the group gives its partitions──> restoring ──its stores reach the end──> running
 *      ^─────────────────the group takes them──────┴───────────────────────────────────────┘
 */
import { AsyncLocalStorage } from 'node:async_hooks'

import {
  type Consumer,
  EARLIEST,
  LATEST,
  listOffsets,
  type PartitionOffset,
  type TopicPartition,
} from '../../client/api.ts'
import { COMMIT_AT_BYTES } from '../state/committed-rows.ts'
import { TaskState } from '../state/task-state.ts'
import type { InputRecord, TaskHost } from '../tasks/host.ts'
import { recallStart } from '../tasks/offset-metadata.ts'
import { Task } from '../tasks/task.ts'
import { changelogName, sourcesOf, type Subtopology, topicName } from '../topology/plan.ts'
import type { Copy } from './assignment.ts'
import type { CapturedInput } from './captured-input.ts'
import { passes } from './failures.ts'
import { Feed, nameOf, Restorer } from './restorer.ts'
import { type Delay, RunningTask } from './running-task.ts'
import type { Alarm, StreamsContext } from './context.ts'
import type { TableBacklog } from './table-backlog.ts'
import { TableInputs } from './table-inputs.ts'
import { SpoolRoom } from '../state/spool.ts'
import type { Writer } from './writer.ts'
import type { RowStore } from '../state/row-store.ts'

export interface TaskStatus {
  /** The sub-topology and the partition, such as `1_0`. */
  readonly id: string
  readonly state: 'running' | 'restoring' | 'standby'
  /** The offsets that it has yet to read: of its inputs if it runs, or else of its changelogs. Undefined before the first fetch, and once it has lost a partition. */
  readonly lag: number | undefined
  /** Set while its next record waits for earlier records from another partition. */
  readonly waitsFor?: Delay
}

interface Replica {
  readonly id: string
  readonly plan: Subtopology
  readonly partition: number
  readonly state: TaskState
  readonly feeds: readonly Feed[]
  /** Undefined in a standby. */
  duty?: Duty | undefined
}

interface Duty {
  readonly partitions: readonly TopicPartition[]
  /** Set once the feeds have their goals. */
  starts?: readonly PartitionOffset[]
  /** The inputs that are read from before their starts. */
  recalls?: readonly PartitionOffset[]
  captured?: readonly CapturedInput[]
  backlogs?: ReadonlyMap<string, TableBacklog>
  running?: RunningTask
}

/** What a batch adds to the content of a record, with room for the lengths of headers. */
const RECORD_OVERHEAD_BYTES = 512
const DAY_MS = 86_400_000
/** The transaction of the step that has started the code in hand, also after an `await`. */
const callersTransaction = new AsyncLocalStorage<symbol>()

export class TaskSet {
  running: RunningTask[] = []
  readonly tableInputs: TableInputs
  readonly #context: StreamsContext
  readonly #consumer: Consumer
  readonly #alarm: Alarm
  readonly #host: TaskHost
  readonly #restorer: Restorer
  readonly #room: SpoolRoom
  readonly #plans: ReadonlyMap<string, Subtopology>
  readonly #replicas = new Map<string, Replica>()
  readonly #globalFeeds = new Map<string, Feed>()
  #transaction = Symbol()
  #isChecking = false

  constructor(context: StreamsContext, consumer: Consumer, writer: Writer, alarm: Alarm) {
    const { settings, topology, topics, folder, memory, badRecords } = context
    const { applicationId, holdsUpdates } = settings
    this.tableInputs = new TableInputs(context)
    this.#context = context
    this.#consumer = consumer
    this.#alarm = alarm
    this.#plans = new Map(
      topology.subtopologies.flatMap((plan) =>
        sourcesOf(plan).map((topic) => [topicName(applicationId, topic), plan]),
      ),
    )
    this.#room = new SpoolRoom(folder.fileOf('waiting'), settings.memoryBytes)
    this.#host = {
      applicationId,
      holdsUpdates,
      keepsOrder: settings.maxIdleMs >= 0,
      closesQuiet: settings.quietMs !== undefined,
      maxAheadMs: settings.maxAheadMs,
      badRecords,
      warn: settings.warnUntilAccepted,
      refuse: (message, subject) => settings.refuseUntilAccepted(`${message} ${topics.resetAdvice}`, subject),
      placements: new Map(),
      maxRecordBytes: writer.producer.settings.maxRequestBytes - RECORD_OVERHEAD_BYTES,
      globals: new TaskState(
        folder.fileOf('global'),
        'the global tables',
        topology.globalTables.map(({ store }) => store),
        memory,
      ),
      nowMs: () => Date.now(),
      partitionCount: (topic) => topics.countOf(topic),
      leaderEpoch: (topic, partition) => context.cluster.topic(topic)?.partitions[partition]?.leaderEpoch,
      write: writer.write,
      wake: alarm.wake,
    }
    this.#restorer = new Restorer(context, alarm)
  }

  /** The global tables, once they have reached the end that their topics had at the start. No task runs without them. */
  get globals(): TaskState | undefined {
    for (const { isRestored } of this.#globalFeeds.values()) if (!isRestored) return undefined
    return this.#host.globals
  }

  get isRestoring(): boolean {
    return (
      this.globals === undefined || [...this.#replicas.values()].some(({ duty }) => duty && !duty.running)
    )
  }

  /** Whether the caller is a part of the open transaction. If that is aborted, so are the results of what the caller has read. */
  get isInTransaction(): boolean {
    return callersTransaction.getStore() === this.#transaction
  }

  /** Whether the stores keep so many replaced rows for queries that a commit is due. */
  get isFull(): boolean {
    return sum(Array.from(this.#replicas.values(), ({ state }) => state.keptBytes)) > COMMIT_AT_BYTES
  }

  inTransaction<T>(work: () => T): T {
    return callersTransaction.run(this.#transaction, work)
  }

  /** Kafka has committed every update, so queries may see them. */
  markCommitted(): void {
    if (!this.#context.settings.isExactlyOnce) return
    this.#transaction = Symbol()
    for (const { state } of this.#replicas.values()) state.markCommitted()
    for (const running of this.running) running.noteCommit()
  }

  /** The stores of a running task. */
  stateOf(id: string): TaskState | undefined {
    const replica = this.#replicas.get(id)
    return replica?.duty?.running && replica.state
  }

  receiverOf(partition: TopicPartition): (record: InputRecord) => void {
    const { running, backlogs } = this.#replicas.get(this.#taskOf(partition))!.duty!
    const receive = running!.receiverOf(partition.topic)
    const backlog = backlogs!.get(partition.topic)!
    if (backlog.isChecked) return receive
    return (record) => {
      backlog.receive(record)
      receive(record)
    }
  }

  /** For each changelog of windows, the timestamp before which its records belong to expired rows. */
  expired(): (TopicPartition & { readonly timestamp: number })[] {
    const { extraRetentionMs } = this.#context.settings
    return [...this.#replicas.values()]
      .flatMap(({ duty, feeds }) =>
        (duty?.running ? feeds : []).map(({ topic, partition, store }) => ({
          topic,
          partition,
          timestamp:
            Math.min(store.expiredBeforeMs - duty!.running!.task.leadMs, Date.now()) - extraRetentionMs,
        })),
      )
      .filter(({ timestamp }) => timestamp > 0)
  }

  status(): TaskStatus[] {
    // A lost partition leaves the consumer before its task closes.
    const owned = new Set(this.#consumer.assignment().map(nameOf))
    return Array.from(this.#replicas.values(), ({ id, duty, feeds }) => {
      const isLost = duty?.partitions.some((partition) => !owned.has(nameOf(partition)))
      const lag = isLost ? Infinity : (duty?.running?.lag ?? sum(feeds.map((feed) => feed.lag)))
      const waitsFor = duty?.running?.delay
      return {
        id,
        state: duty ? (duty.running ? 'running' : 'restoring') : 'standby',
        lag: lag < Infinity ? lag : undefined,
        ...(waitsFor && { waitsFor }),
      }
    })
  }

  copies(): Record<string, Copy> {
    const copyOf = ({ duty, feeds }: Replica): Copy => ({
      offset: sum(feeds.map(({ offset }) => offset)),
      isWarm:
        duty?.running !== undefined ||
        sum(feeds.map(({ lag }) => lag)) <= this.#context.settings.acceptableLag,
    })
    return Object.fromEntries(Array.from(this.#replicas, ([id, replica]) => [id, copyOf(replica)]))
  }

  /** Follows the partitions of global tables that it does not follow yet. */
  followGlobals(): void {
    const { topology, topics } = this.#context
    const feeds = topology.globalTables
      .flatMap(({ source, store }) => {
        const [topic, rows] = [source.topics[0]!.name, this.#host.globals.store(store.name)!]
        return Array.from(
          { length: topics.countOf(topic) },
          (_, partition) => new Feed(rows, topic, partition, source),
        )
      })
      .filter((feed) => !this.#globalFeeds.has(nameOf(feed)))
    if (feeds.length === 0) return
    for (const feed of feeds) this.#globalFeeds.set(nameOf(feed), feed)
    this.#restorer.follow(feeds)
    this.#restorer.aim(feeds).then(this.#alarm.wake, this.#alarm.fail)
  }

  /** Looks in the background whether the topic of a captured table was emptied. */
  checkCaptured(): void {
    if (this.#isChecking) return
    this.#isChecking = true
    void this.tableInputs
      .check(this.running.flatMap(({ captured }) => captured))
      .catch((error: unknown) => passes(error) || this.#alarm.fail(error))
      .finally(() => (this.#isChecking = false))
  }

  /** Makes standbys of the tasks with these partitions. Commit first. */
  stop(partitions: readonly TopicPartition[]): void {
    for (const replica of partitions.flatMap(
      (partition) => this.#replicas.get(this.#taskOf(partition)) ?? [],
    )) {
      const { running } = replica.duty ?? {}
      replica.duty = undefined
      if (running === undefined) continue
      this.#consumer.pause(running.task.inputs)
      this.running = this.running.filter((other) => other !== running)
      running.close(this.#context.settings.warn)
      for (const { table } of replica.state.stores) table.position.currentAtMs = Date.now()
      this.#restorer.follow(replica.feeds)
    }
  }

  /** Restores a task for each partition of the consumer, keeps `others` as standbys, and closes the rest. */
  arrange(others: readonly string[]): void {
    const owned = Map.groupBy(this.#consumer.assignment(), (partition) => this.#taskOf(partition))
    const wanted = new Set([...owned.keys(), ...others])
    for (const { id, feeds, state } of this.#replicas.values()) {
      if (wanted.has(id)) continue
      this.#restorer.unfollow(feeds)
      state.checkpoint()
      state.close()
      this.#replicas.delete(id)
    }
    const replicas = [...wanted].map((id) => this.#replicas.get(id) ?? this.#open(id))
    const fresh = replicas.filter(({ id, duty }) => duty === undefined && owned.has(id))
    const duties = fresh.map((replica) => (replica.duty = { partitions: owned.get(replica.id)! }))
    this.#findStarts(
      duties,
      fresh.flatMap(({ feeds }) => feeds),
    ).then(this.#alarm.wake, this.#alarm.fail)
  }

  startRestored(): void {
    for (const { plan, partition, state, feeds, duty } of this.#replicas.values()) {
      if (
        duty?.starts === undefined ||
        duty.running ||
        !feeds.every(({ isRestored }) => isRestored) ||
        !this.globals
      )
        continue
      this.#restorer.unfollow(feeds)
      for (const feed of feeds) this.#context.topics.checkWhole(feed, duty.starts)
      state.checkpoint()
      if (this.#context.settings.isExactlyOnce) state.markCommitted()
      for (const start of [...duty.starts, ...duty.recalls!]) this.#consumer.seek(start, start.offset)
      const committed = new Map(duty.starts.map(({ topic, metadata = '' }) => [topic, metadata]))
      const task = new Task(plan, partition, committed, state, this.#host)
      duty.backlogs = this.tableInputs.backlogsOf(task, duty.starts)
      this.running.push(
        (duty.running = new RunningTask(
          task,
          this.#consumer,
          this.#context.settings.maxIdleMs,
          this.#room,
          duty.starts,
          this.#context.topics.history,
          duty.captured,
        )),
      )
    }
  }

  /** Call it only while Kafka has committed every update. */
  checkpoint(): void {
    this.#host.globals.checkpoint()
    for (const { state, duty } of this.#replicas.values()) {
      if (duty?.running) for (const { table } of state.stores) table.position.currentAtMs = Date.now()
      else for (const store of state.stores) this.#expireOld(store)
      state.checkpoint()
    }
  }

  /** A standby has no clock. It keeps as much as the changelog does. */
  #expireOld(store: RowStore): void {
    const { retentionMs } = store.table.plan
    if (retentionMs !== undefined)
      store.expire(store.latestMs() - retentionMs - Math.max(DAY_MS, this.#context.settings.extraRetentionMs))
  }

  /** The files go back to their last checkpoints. */
  close(): void {
    this.#restorer.close()
    for (const { task } of this.running.splice(0)) task.close(this.#context.settings.warn)
    for (const { state } of this.#replicas.values()) state.close()
    this.#replicas.clear()
    this.#host.globals.close()
    this.#room.close()
  }

  #taskOf({ topic, partition }: TopicPartition): string {
    return `${this.#plans.get(topic)?.id}_${partition}`
  }

  #open(id: string): Replica {
    const { topology, folder, memory, settings } = this.#context
    const [planId, partition] = id.split('_').map(Number) as [number, number]
    const plan = topology.subtopologies.find((one) => one.id === planId)!
    const state = new TaskState(folder.fileOf(id), `task ${id}`, plan.stores, memory)
    const feeds = state.stores.map(
      (store) => new Feed(store, changelogName(settings.applicationId, store.table.plan), partition),
    )
    const replica = { id, plan, partition, state, feeds }
    this.#replicas.set(id, replica)
    this.#restorer.follow(feeds)
    return replica
  }

  /** The offsets come first. Their call waits for a commit of the former owner, so the changelogs' ends include that commit. */
  async #findStarts(duties: readonly Duty[], feeds: readonly Feed[]): Promise<void> {
    const partitions = duties.flatMap((duty) => duty.partitions)
    const asked = this.#consumer.committed(partitions)
    const [committed] = await Promise.all([asked, this.#restorer.aim(feeds, asked)])
    const starts = new Map<string, PartitionOffset>(committed.map((one) => [nameOf(one), one]))
    const firsts = await this.#firstOffsets(partitions.filter((one) => !starts.has(nameOf(one))))
    for (const first of firsts) starts.set(nameOf(first), first)
    const startsOf = (duty: Duty) => duty.partitions.map((one) => starts.get(nameOf(one))!)
    const captured = await Promise.all(duties.map((duty) => this.tableInputs.open(startsOf(duty))))
    const recalls = await Promise.all(duties.map((duty) => this.#recallsOf(startsOf(duty))))
    for (const [index, duty] of duties.entries()) {
      duty.recalls = recalls[index]!
      duty.captured = captured[index]!
      duty.starts = startsOf(duty)
    }
  }

  /** Where the records begin that release 0.6 has processed, as far as the topics still have them. */
  async #recallsOf(starts: readonly PartitionOffset[]): Promise<PartitionOffset[]> {
    const recalls: PartitionOffset[] = []
    for (const { topic, partition, offset, metadata = '' } of starts) {
      const from = recallStart(topic, metadata) ?? offset
      const { nodes } = this.#plans.get(topic)!
      const isWanted = nodes.some(
        (node) => node.kind === 'source' && node.recall && node.topics.some(({ name }) => name === topic),
      )
      if (from >= offset || !isWanted) continue
      const [first] = await this.#firstOffsets([{ topic, partition }], 'earliest')
      if (first!.offset < offset) recalls.push({ topic, partition, offset: Math.max(from, first!.offset) })
    }
    return recalls
  }

  /** Where partitions without a committed offset begin. */
  async #firstOffsets(
    partitions: readonly TopicPartition[],
    reset = this.#consumer.settings.autoOffsetReset,
  ): Promise<PartitionOffset[]> {
    if (partitions.length === 0) return []
    const { cluster, topics } = this.#context
    const chosen =
      typeof reset === 'object'
        ? Math.max(0, Date.now() - reset.agoMs)
        : reset === 'latest'
          ? LATEST
          : EARLIEST
    const queries = partitions.map((one) => ({
      ...one,
      timestamp: topics.repartitions.includes(one.topic) ? EARLIEST : chosen,
    }))
    const found = (await listOffsets(cluster, queries, this.#consumer.settings)).map((one) => {
      if (one.error !== undefined) throw one.error
      return { topic: one.topic, partition: one.partition, offset: one.offset }
    })
    return [
      ...found.filter(({ offset }) => offset >= 0),
      ...(await this.#firstOffsets(
        found.filter(({ offset }) => offset < 0),
        'latest',
      )),
    ]
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0)
}
