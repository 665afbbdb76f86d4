/**
 * One partition of one sub-topology, while it runs. A task has no I/O and no timers. It works only inside the calls of its host, so
 * the host can commit between any two calls.
 */
import { Buffer } from 'node:buffer'

import type { DeliveryCallback, ProducerRecord } from '../../client/api.ts'
import { type Place, reasonOf, StreamsError } from '../errors.ts'
import { isShortAscii, unpack } from '../packed.ts'
import type { RowStore, StoreOwner } from '../state/row-store.ts'
import type { Change } from '../state/state-file.ts'
import type { TaskState } from '../state/task-state.ts'
import {
  changelogName,
  type HeldUpdate,
  type NodeContext,
  type SinkNode,
  type Step,
  type StreamRecord,
  type Subtopology,
  topicName,
  type TopologyNode,
} from '../topology/plan.ts'
import { AsyncCalls } from './async-calls.ts'
import type { Failure } from './bad-records.ts'
import type { InputRecord, TaskHost } from './host.ts'
import { earliestOf, Input } from './input.ts'
import { decodeMetadata, encodeMetadata, shapeMark } from './offset-metadata.ts'
import { Schedules } from './schedules.ts'

interface Node {
  readonly plan: TopologyNode
  children: readonly Node[]
  step: Step
}

/** What the work in hand comes from. A scheduled call has neither a place nor a cause. */
interface Origin {
  readonly place: Place | undefined
  readonly cause: InputRecord | HeldUpdate | undefined
}

const NOT_STARTED: Step = { process() {} }

export class Task implements StoreOwner {
  readonly id: string
  readonly plan: Subtopology
  readonly inputs: readonly Input[]
  readonly holdsUpdates: boolean
  readonly #partition: number
  readonly #state: TaskState
  readonly #host: TaskHost
  readonly #nodes: ReadonlyMap<string, Node>
  /** The source node of each input. */
  readonly #sources: readonly Node[]
  readonly #asyncCalls: AsyncCalls<Origin>[] = []
  readonly #schedules = { stream: new Schedules(), wall: new Schedules() }
  readonly #marks = new Map<string, { value: number }>()
  #streamTimeMs = -1
  #place: Origin['place']
  #cause: Origin['cause']
  #isWorking = false
  /** A user's processor may catch what `forward` throws. The task fails nevertheless. */
  #failure: { readonly error: unknown } | undefined

  /** `committed` has the topics that have this partition, each with the metadata of its committed offset. */
  constructor(
    plan: Subtopology,
    partition: number,
    committed: ReadonlyMap<string, string>,
    state: TaskState,
    host: TaskHost,
  ) {
    this.id = `${plan.id}_${partition}`
    this.plan = plan
    this.holdsUpdates = host.holdsUpdates
    this.#partition = partition
    this.#state = state
    this.#host = host
    this.#nodes = new Map(
      plan.nodes.map((node) => [node.name, { plan: node, children: [], step: NOT_STARTED }]),
    )
    this.inputs = plan.nodes
      .filter((node) => node.kind === 'source')
      .flatMap((source) =>
        source.topics
          .map((topic) => topicName(host.applicationId, topic))
          .filter((topic) => committed.has(topic))
          .map((topic) => new Input(topic, partition, source, (failure) => this.#report(failure))),
      )
    this.#sources = this.inputs.map(({ source }) => this.#nodes.get(source.name)!)
    for (const input of this.inputs) this.#remember(input, committed.get(input.topic)!)
    for (const [name, value] of plan.stores.map(shapeMark)) this.#mark(name).value = value
    for (const store of state.stores) store.belongTo(this)
    this.#work(() => this.#nodes.forEach((node) => this.#start(node)))
  }

  /** False while `mapAsync` has as many calls as it may have. */
  get hasRoom(): boolean {
    return this.#asyncCalls.length === 0 || !this.#asyncCalls.some(({ isFull }) => isFull)
  }

  /** Whether all results of the processed records have gone to the host. Only then may the host commit. */
  get isSettled(): boolean {
    return (
      this.#asyncCalls.every(({ isEmpty }) => isEmpty) &&
      this.#state.stores.every(({ isFlushed }) => isFlushed)
    )
  }

  /** When the wall clock next has a call. */
  get dueMs(): number {
    return this.#schedules.wall.dueMs
  }

  /** Processes the waiting record with the earliest timestamp. Returns false if none waits. */
  processNext(): boolean {
    const input = earliestOf(this.inputs)
    if (input === undefined) return false
    const record = input.head()!
    if (record.timestamp > input.timeMs) input.timeMs = record.timestamp
    if (record.timestamp > this.#streamTimeMs) this.#streamTimeMs = record.timestamp
    this.#place = this.#cause = input.shift()
    this.#isWorking = true
    this.#forward(this.#sources[this.inputs.indexOf(input)]!, record)
    this.#schedules.stream.run(this.#streamTimeMs)
    this.#endWork()
    return true
  }

  runWallClock(): void {
    this.#work(() => this.#schedules.wall.run(this.#host.nowMs()))
  }

  /** Passes on the results that `mapAsync` has ready. */
  takeResults(): void {
    for (const calls of this.#asyncCalls) {
      const node = this.#nodes.get(calls.node.name)!
      for (let call = calls.take(); call !== undefined; call = calls.take()) {
        const { record, origin, outcome } = call
        this.#place = origin.place
        this.#cause = origin.cause
        this.#work(() =>
          'error' in outcome
            ? this.#fail(`Step ${node.plan.name}`, outcome.error)
            : this.#forward(node, { ...record, value: outcome.value ?? null }),
        )
      }
    }
  }

  /** Passes on the held updates, and writes the changelogs. An update may change a store that is flushed already. */
  flush(): void {
    const { stores } = this.#state
    while (stores.some(({ isFlushed }) => !isFlushed))
      this.#work(() => stores.forEach((store) => store.flush()))
  }

  /** What to commit with the input's offset. */
  metadataOf({ timeMs }: Input): string {
    const marks = Array.from(this.#marks, ([name, { value }]) => [name, value] as const)
    return encodeMetadata({ timeMs, marks: marks.filter(([, value]) => value >= 0) })
  }

  /** The state stays open. */
  close(warn: (message: string) => void): void {
    this.#isWorking = false
    for (const calls of this.#asyncCalls) calls.close()
    for (const store of this.#state.stores) store.belongTo(undefined)
    for (const { plan, step } of this.#nodes.values())
      try {
        step.close?.()
      } catch (error) {
        warn(`Step ${plan.name} of task ${this.id} has failed while it closed: ${reasonOf(error)}`)
      }
  }

  place(): Place | undefined {
    return this.#place
  }

  admit(store: RowStore, sizeBytes: number): void {
    this.#needWork()
    if (sizeBytes > this.#host.maxRecordBytes)
      throw this.#tooLarge(`A row of store ${store.table.plan.name}`, sizeBytes)
  }

  log({ table }: RowStore, changes: readonly Change[]): void {
    const topic = changelogName(this.#host.applicationId, table.plan)
    const partition = this.#partition
    const last = changes.at(-1)
    const advance: DeliveryCallback = (_, delivery) => {
      const { offsets } = table.position
      if (delivery !== undefined) offsets[partition] = Math.max(offsets[partition] ?? 0, delivery.offset + 1)
    }
    for (const change of changes) {
      const value = change.value === null ? null : unpack(change.value)
      const headers = value === null ? undefined : table.plan.changelogHeaders
      const timestamp = Math.max(0, change.timestamp)
      this.#host.write(
        {
          topic,
          key: isShortAscii(change.key) ? change.key : unpack(change.key),
          value,
          headers,
          partition,
          timestamp,
        },
        change === last ? advance : undefined,
      )
    }
  }

  passOn(
    store: RowStore,
    listener: (update: HeldUpdate) => void,
    update: HeldUpdate,
    place: Place | undefined,
  ): void {
    this.#place = place
    this.#cause = update
    try {
      listener(update)
    } catch (error) {
      this.#fail(`An update of store ${store.table.plan.name}`, error)
    }
  }

  #remember(input: Input, metadata: string): void {
    const { timeMs = -1, marks = [] } = decodeMetadata(metadata) ?? {}
    input.timeMs = timeMs
    this.#streamTimeMs = Math.max(this.#streamTimeMs, timeMs)
    for (const [name, value] of marks) this.#mark(name).value = Math.max(this.#mark(name).value, value)
  }

  #mark(name: string): { value: number } {
    return this.#marks.get(name) ?? this.#marks.set(name, { value: -1 }).get(name)!
  }

  #start(node: Node): void {
    const { plan } = node
    if (plan.kind === 'sink') node.step = this.#sinkOf(plan)
    else node.children = plan.children.map((name) => this.#nodes.get(name)!)
    if (plan.kind === 'async') {
      const calls = new AsyncCalls<Origin>(plan, () => this.#host.wake())
      this.#asyncCalls.push(calls)
      node.step = { process: (record) => calls.add(record, { place: this.#place, cause: this.#cause }) }
    }
    try {
      if (plan.kind === 'processor') node.step = plan.start(this.#contextOf(node))
    } catch (cause) {
      if (cause instanceof StreamsError) throw cause
      throw new StreamsError(`Step ${plan.name} of task ${this.id} cannot start: ${reasonOf(cause)}`, {
        cause,
      })
    }
  }

  #contextOf(node: Node): NodeContext {
    const host = this.#host
    const { name } = node.plan
    return {
      taskId: this.id,
      holdsUpdates: this.holdsUpdates,
      forward: (record, child) => this.#forward(node, record, child),
      rows: (store) => this.#state.store(store) ?? host.globals.store(store)!,
      place: () => this.#place,
      now: (clock) => (clock === 'stream' ? this.#streamTimeMs : host.nowMs()),
      mark: (mark) => this.#mark(mark),
      drop: (why) => host.badRecords.drop(why, name, this.#place),
      schedule: (intervalMs, clock, call) =>
        this.#schedules[clock].add(
          clock === 'stream' ? 0 : host.nowMs() + intervalMs,
          intervalMs,
          (nowMs) => {
            this.#place = this.#cause = undefined
            try {
              call(nowMs)
            } catch (error) {
              this.#fail(`Step ${name} of task ${this.id}`, error)
            }
          },
        ),
    }
  }

  #forward({ children }: Node, record: StreamRecord, only?: string): void {
    this.#needWork()
    for (const { plan, step } of children) {
      if (step === NOT_STARTED) throw new TypeError('A processor cannot forward a record while it starts.')
      try {
        if (only === undefined || only === plan.name) step.process(record)
      } catch (error) {
        this.#fail(`Step ${plan.name}`, error)
      }
    }
  }

  #sinkOf(sink: SinkNode): Step {
    const host = this.#host
    const target = typeof sink.topic === 'function' ? sink.topic : topicName(host.applicationId, sink.topic)
    return {
      process: (record) => {
        const { key, value, headers, timestamp } = record
        const isFixed = typeof target === 'string'
        this.#write({
          topic: isFixed ? target : target(record),
          key: key === null || key === undefined ? null : sink.key.encode(key),
          value: value === null || value === undefined ? null : sink.value.encode(value),
          headers: headers.length === 0 ? undefined : headers,
          partition: isFixed ? sink.partition?.(record, host.partitionCount(target)) : undefined,
          timestamp,
        })
      },
    }
  }

  /** The producer would refuse a large record too, but only once its input record is forgotten. */
  #write(record: ProducerRecord): void {
    const { maxRecordBytes } = this.#host
    const { key, value, headers } = record
    if (headers !== undefined || 3 * ((key?.length ?? 0) + (value?.length ?? 0)) > maxRecordBytes) {
      const pairs = [record, ...((headers ?? []) as StreamRecord['headers'])]
      const size = pairs.reduce(
        (sum, pair) => sum + Buffer.byteLength(pair.key ?? '') + Buffer.byteLength(pair.value ?? ''),
        0,
      )
      if (size > maxRecordBytes) throw this.#tooLarge(`A record for topic ${record.topic}`, size)
    }
    this.#host.write(record)
  }

  #tooLarge(what: string, sizeBytes: number): RangeError {
    return new RangeError(
      `${what} has ${sizeBytes} bytes, and may have ${this.#host.maxRecordBytes}. For more, raise max.request.size and the topic's max.message.bytes.`,
    )
  }

  #fail(subject: string, error: unknown): void {
    const cause = this.#cause
    const content =
      cause !== undefined && 'row' in cause
        ? {
            key: unpack(cause.key),
            value: cause.row ? unpack(cause.row.value) : null,
            headers: cause.headers,
          }
        : cause
    this.#report({ what: `${subject} has failed`, error, place: this.#place, content })
  }

  #report(failure: Failure): void {
    try {
      this.#host.badRecords.fail(failure, (letter) => this.#write(letter))
    } catch (error) {
      this.#failure ??= { error }
      throw error
    }
  }

  #work(work: () => void): void {
    this.#isWorking = true
    work()
    this.#endWork()
  }

  #endWork(): void {
    this.#isWorking = false
    this.#place = this.#cause = undefined
    if (this.#failure !== undefined) throw this.#failure.error
  }

  #needWork(): void {
    if (!this.#isWorking)
      throw new TypeError(
        'A processor may forward records and change stores only until its call returns. To wait for something, use mapAsync.',
      )
  }
}
