/**
 * Runs a topology without a broker, with the real tasks and stores. As in Java's TopologyTestDriver, each topic has one partition, and
 * each record is committed before the next one. So a test sees every update of a table.
 */
import { Buffer } from 'node:buffer'

import type { ProducerRecord } from '../client/api.ts'
import { type Duration, msOf } from './duration.ts'
import { type Serde, text } from './serdes.ts'
import { DEFAULT_MEMORY_BYTES, Memory } from './state/memory.ts'
import { queryOf, type StoreView, viewOf } from './state/store-view.ts'
import { TaskState } from './state/task-state.ts'
import { type BadRecordCounts, BadRecords, type OnError } from './tasks/bad-records.ts'
import type { InputRecord, TaskHost } from './tasks/host.ts'
import { earliestOf } from './tasks/input.ts'
import { restore, restoreGlobal } from './tasks/restore.ts'
import { Task } from './tasks/task.ts'
import {
  changelogName,
  checkTopology,
  type Header,
  type SourceNode,
  sourcesOf,
  type StreamRecord,
  topicName,
  type Topology,
} from './topology/plan.ts'
import { addUses, type SchemaUses, schemaUsesOf } from './topology/schema-uses.ts'
import { quietTime } from './tasks/stage.ts'
import { unstamped } from './tasks/stamp.ts'

export interface TestDriverOptions {
  /** Default: test. */
  readonly 'application.id'?: string | undefined
  readonly 'statestore.cache.max.bytes'?: number | string | undefined
  readonly 'window.quiet.ms'?: number | string | undefined
  readonly 'late.records.topic'?: string | undefined
  /** Default: no limit, because tests close windows with records from the future. */
  readonly 'max.timestamp.ahead.ms'?: number | string | undefined
  readonly onError?: OnError | undefined
  readonly onWarning?: ((message: string) => void) | undefined
  /** The wall clock at the start. Default: now. */
  readonly startAt?: number | undefined
  /** For `open`: the serdes with which other programs write these topics. `input` and `output` take them by default. */
  readonly topics?: Readonly<Record<string, TestSerdes<unknown, unknown>>> | undefined
}

/** Default: the serdes that the topology has for the topic. */
export interface TestSerdes<K, V> {
  readonly key?: Serde<K> | undefined
  readonly value?: Serde<V> | undefined
}

export interface TestInput<K, V> {
  /** Processes the record and all that follows from it, up to `mapAsync`. `at` is its timestamp; default: the driver's wall clock. */
  pipe(
    value: V | null,
    options?: {
      readonly key?: K | null | undefined
      readonly at?: number | undefined
      readonly headers?: readonly Header[] | Readonly<Record<string, string>> | undefined
    },
  ): void
}

export interface TestOutput<K, V> {
  /** The records that have come since the last call for this topic. */
  readAll(): StreamRecord<K, V>[]
}

const MAX_RECORD_BYTES = 1024 * 1024
/** A topology that feeds itself would hang the test. */
const MAX_RECORDS_IN_A_ROW = 1_000_000

/** The options of drivers whose serdes have their schemas. */
const opened = new WeakSet<TestDriverOptions>()

export class TestDriver {
  readonly #topology: Topology
  readonly #host: TaskHost
  readonly #warn: (message: string) => void
  readonly #memory: Memory
  readonly #sources = new Map<string, SourceNode>()
  /** The committed records of each topic. */
  readonly #logs = new Map<string, InputRecord[]>()
  readonly #committed = new Map<string, { readonly offset: number; readonly metadata: string }>()
  readonly #read = new Map<string, number>()
  #uncommitted: ProducerRecord[] = []
  #states: TaskState[] = []
  #tasks: Task[] = []
  readonly #quietMs: number
  readonly #topicSerdes: TestDriverOptions['topics']
  #nowMs: number
  #pipedAtMs = Infinity
  #wake = (): void => {}
  #end: 'failed' | 'closed' | undefined

  /** For a topology with serdes of `brokerkit/schemas`. They get a registry in memory, and never call their own. */
  static async open(topology: Topology, given: TestDriverOptions = {}): Promise<TestDriver> {
    const options = { ...given }
    const ofTest: SchemaUses = new Map()
    for (const [topic, serdes] of Object.entries(options.topics ?? {}))
      addUses(ofTest, serdes, { topic, role: 'output' })
    const all = [...ofTest, ...schemaUsesOf(checkTopology(topology), options['application.id'] ?? 'test')]
    for (const [schemas, uses] of all) await schemas.openOffline(uses, options)
    for (const [schemas] of all) await schemas.prepareOffline(options)
    opened.add(options)
    return new TestDriver(topology, options)
  }

  constructor(topology: Topology, options: TestDriverOptions = {}) {
    const applicationId = options['application.id'] ?? 'test'
    const cacheBytes = Number(options['statestore.cache.max.bytes'] ?? DEFAULT_MEMORY_BYTES)
    this.#topology = checkTopology(topology)
    if (!opened.has(options) && schemaUsesOf(topology, applicationId).size > 0)
      throw new TypeError('The topology has serdes with schemas. Write: await TestDriver.open(topology)')
    this.#topicSerdes = options.topics
    this.#nowMs = options.startAt ?? Date.now()
    this.#quietMs = Number(options['window.quiet.ms'] ?? Infinity)
    this.#warn = options.onWarning ?? ((message) => process.emitWarning(message))
    this.#memory = new Memory(cacheBytes || DEFAULT_MEMORY_BYTES)
    const { subtopologies, globalTables } = topology
    for (const node of [
      ...subtopologies.flatMap(({ nodes }) => nodes),
      ...globalTables.map(({ source }) => source),
    ])
      if (node.kind === 'source')
        for (const topic of node.topics) this.#sources.set(topicName(applicationId, topic), node)
    this.#host = {
      applicationId,
      holdsUpdates: cacheBytes > 0,
      keepsOrder: true,
      closesQuiet: this.#quietMs < Infinity,
      maxAheadMs: Number(options['max.timestamp.ahead.ms'] ?? Infinity),
      maxRecordBytes: MAX_RECORD_BYTES,
      badRecords: new BadRecords(options.onError ?? 'stop', this.#warn, options['late.records.topic']),
      globals: new TaskState(
        ':memory:',
        'the global tables',
        globalTables.map(({ store }) => store),
        this.#memory,
      ),
      nowMs: () => this.#nowMs,
      partitionCount: () => 1,
      write: (record) =>
        this.#uncommitted.push({ ...record, key: bytesOf(record.key), value: bytesOf(record.value) }),
      wake: () => this.#wake(),
    }
    this.#run(() => this.#startTasks())
  }

  /** The records that the topology has skipped or left out. */
  get badRecords(): Readonly<BadRecordCounts> {
    return { ...this.#host.badRecords.counts }
  }

  /** The records of streams, and the foreign keys, that have found no row in a joined table, in inner and in left joins. */
  get unmatched(): number {
    return this.#host.badRecords.unmatched
  }

  input<K = unknown, V = unknown>(topic: string, serdes: TestSerdes<K, V> = {}): TestInput<K, V> {
    const source = this.#sources.get(topic)
    if (source === undefined)
      throw new RangeError(
        `The topology does not read topic ${topic}. It reads ${[...this.#sources.keys()].join(', ')}.`,
      )
    const { key: keys = source.key, value: values = source.value } = {
      ...this.#topicSerdes?.[topic],
      ...serdes,
    }
    return {
      pipe: (value, { key = null, at, headers } = {}) => {
        const bytes = {
          key: key === null ? null : keys.encode(key),
          value: value === null ? null : values.encode(value),
        }
        this.#pipedAtMs = this.#nowMs
        this.#run(() => this.#append({ topic, ...bytes, timestamp: at, headers }))
      },
    }
  }

  output<K = unknown, V = unknown>(topic: string, serdes: TestSerdes<K, V> = {}): TestOutput<K, V> {
    const { applicationId } = this.#host
    const sinks = this.#topology.subtopologies.flatMap(({ nodes }) =>
      nodes.filter((node) => node.kind === 'sink'),
    )
    const sink =
      sinks.find((one) => typeof one.topic === 'object' && topicName(applicationId, one.topic) === topic) ??
      sinks.find((one) => typeof one.topic === 'function')
    const decode = (part: 'key' | 'value', bytes: Buffer | null): unknown => {
      const serde = serdes[part] ?? this.#topicSerdes?.[topic]?.[part] ?? sink?.[part] ?? text
      return bytes && ('decode' in serde ? (serde as Serde<unknown>) : text).decode(bytes)
    }
    return {
      readAll: () => {
        const records = this.#logOf(topic).slice(this.#read.get(topic))
        this.#read.set(topic, this.#logOf(topic).length)
        return records.map(({ key, value, timestamp, headers }) => ({
          key: decode('key', key) as K,
          value: decode('value', value) as V,
          timestamp,
          headers,
        }))
      },
    }
  }

  store<K = unknown, V = unknown>(name: string): StoreView<K, V> {
    return viewOf(name, queryOf(this.#topology, name), () => {
      this.#needRunning()
      return [this.#host.globals, ...this.#states].flatMap((state) => state.store(name) ?? [])
    })
  }

  /** Moves the wall clock. It closes windows only with window.quiet.ms. */
  advance(duration: Duration): void {
    this.#nowMs += msOf(duration, 'The duration')
    this.#run(() => this.#tasks.forEach((task) => task.runWallClock()))
  }

  /** Resolves when all calls of `mapAsync` have ended, and their results are processed. */
  async settled(): Promise<void> {
    for (this.#run(); !this.#tasks.every(({ isSettled }) => isSettled); this.#run())
      await new Promise<void>((resolve) => (this.#wake = resolve))
  }

  /** The tasks lose their memory and their files. They restore their stores from the changelogs, and go on from the last commit. */
  crash(): void {
    if (this.#end === 'failed') this.#end = undefined
    this.#run(() => {
      this.#stopTasks()
      this.#startTasks()
    })
  }

  close(): void {
    if (this.#end === 'closed') return
    this.#end = 'closed'
    this.#stopTasks()
    this.#host.globals.close()
  }

  #startTasks(): void {
    const { applicationId } = this.#host
    for (const plan of this.#topology.subtopologies) {
      const state = new TaskState(':memory:', `task ${plan.id}_0`, plan.stores, this.#memory)
      this.#states.push(state)
      for (const store of state.stores)
        for (const record of this.#logOf(changelogName(applicationId, store.table.plan)))
          restore(store, record)
      const topics = sourcesOf(plan).map((topic) => topicName(applicationId, topic))
      const metadata = new Map(topics.map((topic) => [topic, this.#committed.get(topic)?.metadata ?? '']))
      const task = new Task(plan, 0, metadata, state, this.#host)
      this.#tasks.push(task)
      for (const input of task.inputs)
        for (const record of this.#logOf(input.topic).slice(this.#committed.get(input.topic)?.offset))
          input.add(record)
    }
  }

  #stopTasks(): void {
    for (const task of this.#tasks.splice(0)) task.close(this.#warn)
    for (const state of this.#states.splice(0)) state.close()
    this.#uncommitted = []
  }

  /** Runs `first`, and then all work that is ready. */
  #run(first?: () => void): void {
    this.#needRunning()
    try {
      first?.()
      for (let count = 0; count < MAX_RECORDS_IN_A_ROW; count++) {
        this.#commit()
        const busy = this.#tasks.find(({ hasDeferred }) => hasDeferred)
        const next = this.#nextTask()
        if (busy !== undefined) busy.runDeferred()
        else if (next !== undefined) next.processNext()
        else if (!this.#closeWindows()) return this.#commit()
      }
      throw new RangeError(
        `One record has caused ${MAX_RECORDS_IN_A_ROW} more. Does the topology write to its own input?`,
      )
    } catch (error) {
      this.#end = 'failed'
      throw error
    }
  }

  /** Closes the first result that the watermark has passed. Returns false if there is none. */
  #closeWindows(): boolean {
    if (!this.#tasks.every(({ isSettled }) => isSettled)) return false
    const inputs = this.#tasks.flatMap((task) => task.inputs)
    const isDue = (task: Task): boolean => {
      const latestMs = Math.max(
        -1,
        ...inputs.flatMap(({ topic, timeMs }) => (task.plan.order.clockTopics.includes(topic) ? timeMs : [])),
      )
      return task.closesAtMs(true) <= quietTime(latestMs, this.#nowMs - this.#pipedAtMs, this.#quietMs)
    }
    const [first] = this.#tasks.filter(isDue).toSorted((a, b) => a.closesAtMs(true) - b.closesAtMs(true))
    first?.advance(first.closesAtMs(true))
    return first !== undefined
  }

  /** The task whose next record has the earliest timestamp. */
  #nextTask(): Task | undefined {
    const next = earliestOf(this.#tasks.flatMap(({ hasRoom, inputs }) => (hasRoom ? inputs : [])))
    return next && this.#tasks.find(({ inputs }) => inputs.includes(next))
  }

  #commit(): void {
    for (const task of this.#tasks) {
      task.takeResults()
      task.flush()
    }
    if (this.#memory.isFull) this.#memory.shed()
    if (!this.#tasks.every(({ isSettled }) => isSettled)) return
    for (const task of this.#tasks)
      for (const input of task.inputs) {
        const offset = input.first?.offset ?? this.#logOf(input.topic).length
        this.#committed.set(input.topic, { offset, metadata: task.metadataOf(input) })
      }
    for (const record of this.#uncommitted.splice(0)) this.#append(record)
  }

  #append({ topic, key, value, timestamp = this.#nowMs, headers = [] }: ProducerRecord): void {
    const log = this.#logOf(topic)
    const list: Header[] = Array.isArray(headers)
      ? headers
      : Object.entries(headers).map(([key, value]) => ({ key, value }))
    const record = unstamped({
      topic,
      partition: 0,
      offset: log.length,
      key: bytesOf(key),
      value: bytesOf(value),
      timestamp,
      headers: list.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
    })
    log.push(record)
    for (const { inputs } of this.#tasks) inputs.find((input) => input.topic === topic)?.add(record)
    for (const { source, store } of this.#topology.globalTables)
      if (source === this.#sources.get(topic))
        restoreGlobal(this.#host.globals.store(store.name)!, source, record, this.#host.badRecords)
  }

  #logOf(topic: string): InputRecord[] {
    return this.#logs.get(topic) ?? this.#logs.set(topic, []).get(topic)!
  }

  #needRunning(): void {
    if (this.#end === 'closed') throw new RangeError('This TestDriver is closed.')
    if (this.#end === 'failed')
      throw new RangeError(
        'The topology has stopped at an error. crash() starts it again from the last commit.',
      )
  }
}

function bytesOf(bytes: ProducerRecord['key']): Buffer | null {
  return bytes === null || bytes === undefined ? null : Buffer.from(bytes)
}
