/**
 * One partition of one sub-topology, while it runs. A task has no I/O and no timers. It works only inside the calls of its host, so
 * the host can commit between any two calls.
 */
import { Buffer } from 'node:buffer'

import type { DeliveryCallback, ProducerRecord } from '../../client/api.ts'
import { type Place, placeText, reasonOf, StreamsError, timeText } from '../errors.ts'
import { isShortAscii, pack, unpack } from '../packed.ts'
import { truncationRefusal } from '../reset-advice.ts'
import type { RowStore, StoreOwner } from '../state/row-store.ts'
import type { Change } from '../state/state-file.ts'
import type { TaskState } from '../state/task-state.ts'
import {
  changelogName,
  type DropReason,
  type HeldUpdate,
  type NodeContext,
  type Row,
  type SinkNode,
  type Step,
  type StreamRecord,
  type Subtopology,
  topicName,
  type TopologyNode,
} from '../topology/plan.ts'
import { AsyncCalls, type Call } from './async-calls.ts'
import type { Failure } from './bad-records.ts'
import type { InputRecord, TaskHost } from './host.ts'
import { earliestOf, Input, timeCheckOf } from './input.ts'
import {
  decodeMetadata,
  encodeMetadata,
  formatMark,
  type OffsetMetadata,
  RECALLED,
  shapeMark,
} from './offset-metadata.ts'
import { Schedules } from './schedules.ts'
import { withoutMark } from '../serdes.ts'
import { Placement } from './placement.ts'
import { ownClock, Stage } from './stage.ts'
import { stamped } from './stamp.ts'

interface Node {
  readonly plan: TopologyNode
  readonly stage: number
  children: readonly Node[]
  step: Step
}

/** What the work in hand comes from. A scheduled call has neither a place nor a cause. */
interface Origin {
  readonly place: Place | undefined
  readonly cause: InputRecord | HeldUpdate | undefined
  readonly turnMs: number
  readonly streamMs: number
  readonly watermarkMs: number
}

/** What waits before a stage: the result of a call, a record that has no call to make, or only the time. */
interface Passing extends Origin {
  readonly node?: Node
  readonly calls?: AsyncCalls<undefined>
  readonly record?: StreamRecord
}

const NOT_STARTED: Step = { process() {} }
const LEAD = 'lead'
const NO_HEADERS = Object.freeze([])
/** So much may wait behind a slow call. */
const MAX_PASSING = 10_000
/** Tables hold no more updates than `mapAsync` takes in this time, because a commit waits for their calls. */
const HELD_CALLS_S = 5

export class Task implements StoreOwner {
  readonly id: string
  readonly plan: Subtopology
  readonly inputs: readonly Input[]
  readonly holdsUpdates: boolean
  /** The repartition topics whose readers wait for this task. */
  readonly orderedSinks: string[] = []
  /** Whether results may wait in it for the watermark. */
  hasClosers = false
  readonly #partition: number
  readonly #state: TaskState
  readonly #host: TaskHost
  readonly #nodes: ReadonlyMap<string, Node>
  /** The source node of each input. */
  readonly #sources: readonly Node[]
  readonly #placements: readonly (readonly Placement[])[]
  readonly #asyncCalls: AsyncCalls<undefined>[] = []
  readonly #storesBeforeAsync = new Set<RowStore>()
  readonly #stages: readonly Stage[]
  /** The queue behind each stage except the last. */
  readonly #passing: readonly Passing[][]
  readonly #wallSchedules = new Schedules()
  /** The work that steps have deferred, each with the turn of the record that has caused it. */
  readonly #deferred = new Map<() => boolean, number>()
  readonly #marks = new Map<string, { value: number }>()
  readonly #committedMarks: ReadonlySet<string>[] = []
  readonly #clockStages = new Map<string, Stage>()
  /** Java or a tool has committed the offsets. */
  readonly #lacksMarks: boolean
  /** The last record that has moved the stream time, and the last one that was late. */
  #mover: Place | undefined
  #late: Origin['cause']
  #turnMs = -1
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
      plan.nodes.map((node) => [
        node.name,
        { plan: node, stage: plan.order.nodes.get(node.name)!.stage, children: [], step: NOT_STARTED },
      ]),
    )
    const waits = Math.max(
      ...Array.from(this.#nodes.values(), (node) => node.stage + Number(node.plan.kind === 'async')),
    )
    this.#stages = Array.from({ length: waits + 1 }, () => new Stage())
    this.#passing = Array.from({ length: waits }, () => [])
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
    this.#placements = this.#placementsOf()
    this.#lacksMarks = plan.stores.some((store) => !this.#marks.has(shapeMark(store)[0]))
    for (const [name, value] of plan.stores.flatMap((store) => [shapeMark(store), formatMark(store)]))
      this.#mark(name).value = value
    for (const store of state.stores) store.belongTo(this)
    this.#work(() => this.#nodes.forEach((node) => this.#start(node)))
    for (const input of this.inputs) {
      const order = plan.order.sources.get(input.source.name)
      const usesTime =
        order !== undefined && (order.movesTime || this.inputs.length > 1 || this.orderedSinks.length > 0)
      input.order = host.keepsOrder ? order : undefined
      input.onTruncation = (number) => this.#refuse(...truncationRefusal(input.topic, number))
      input.checkTime = timeCheckOf(input, usesTime, host.maxAheadMs ?? Infinity, () => host.nowMs())
    }
  }

  /** False while `mapAsync` has as many calls as it may have, or a step has deferred work. */
  get hasRoom(): boolean {
    if (this.hasDeferred) return false
    if (this.#asyncCalls.length === 0) return true
    return (
      !this.#asyncCalls.some(({ isFull }) => isFull) &&
      this.#passing.every(({ length }) => length < MAX_PASSING)
    )
  }

  get hasDeferred(): boolean {
    return this.#deferred.size > 0
  }

  /** Whether its stores have updates that queries do not see yet. */
  get hasUncommitted(): boolean {
    return this.#state.keptBytes > 0
  }

  /** The earliest turn that deferred work may still write. */
  get deferredTurnMs(): number {
    return Math.max(0, Math.min(...this.#deferred.values()))
  }

  /** Whether all results of the processed records have gone to the host. Only then may the host commit. */
  get isSettled(): boolean {
    return (
      this.#passing.every(({ length }) => length === 0) &&
      this.#state.stores.every(({ isFlushed }) => isFlushed)
    )
  }

  /** When the wall clock next has a call. */
  get dueMs(): number {
    return this.#wallSchedules.dueMs
  }

  /** How far the time of a window or session has been ahead of its timestamp in the changelog, at most. */
  get leadMs(): number {
    return Math.max(0, this.#mark(LEAD).value)
  }

  /** Processes the waiting record with the earliest timestamp. Returns false if none waits. */
  processNext(): boolean {
    const input = earliestOf(this.inputs)
    if (input !== undefined) this.process(input)
    return input !== undefined
  }

  /** Processes the first record of this input. If it `isDone` by `processEarly`, it only moves the time. */
  process(input: Input, isDone = false): void {
    const record = input.head()
    if (record === undefined) return
    const index = this.inputs.indexOf(input)
    const stage = this.#stages[0]!
    const turnMs = input.isRepartition ? (input.first!.turnMs ?? -1) : input.lowMs
    const raw = input.shift()
    for (const placement of this.#placements[index]!) placement.check(input, raw, record.key)
    this.#isWorking = true
    if (input.order?.movesTime) stage.advance(turnMs, this.#close)
    if (record.timestamp > input.timeMs) input.timeMs = record.timestamp
    if (record.timestamp > stage.streamMs) {
      stage.streamMs = record.timestamp
      this.#mover = raw
    }
    this.#place = this.#cause = raw
    this.#turnMs = turnMs
    if (raw.offset < input.startOffset)
      input.source.recall?.((name) => this.#state.store(name)!, raw.topic, record)
    else if (!isDone) this.#forward(this.#sources[index]!, record)
    this.#passTime(0)
    this.#endWork()
    if (this.#storesBeforeAsync.size > 0) this.#limitHeld()
  }

  /** Processes a record that still waits in this input, in an earlier turn. It moves no time. */
  processEarly(input: Input, raw: InputRecord, record: StreamRecord, turnMs: number): void {
    this.#isWorking = true
    this.#place = this.#cause = raw
    this.#turnMs = turnMs
    this.#forward(this.#sources[this.inputs.indexOf(input)]!, record)
    this.#endWork()
  }

  /** Whether the joined tables that this input fills have no row for the key of this record. */
  lacksRow({ order, source }: Input, { key }: InputRecord): boolean {
    if (key === null) return false
    return order!.joinedStores.every(({ name, query }) => {
      let stored
      try {
        stored = pack(query!.key.encode(source.key.decode(key)))
      } catch {
        // The record fails in its turn.
        return false
      }
      return this.#state.store(name)!.get(stored) === undefined
    })
  }

  /** The watermark at which a result is due. Without `isExact`, the answer is cheap and may be too early. */
  closesAtMs(isExact: boolean): number {
    return this.hasClosers ? Math.min(...this.#stages.map((stage) => stage.dueMs(isExact))) : Infinity
  }

  /** Moves the watermark without a record. */
  advance(toMs: number): void {
    this.#work(() => {
      this.#stages[0]!.advance(toMs, this.#close)
      this.#passTime(0)
    })
  }

  /** Does one portion of each step's deferred work. */
  runDeferred(): void {
    for (const [portion, turnMs] of this.#deferred)
      this.#work(() => {
        this.#turnMs = turnMs
        try {
          if (!portion()) this.#deferred.delete(portion)
        } catch (error) {
          this.#fail(`A step of task ${this.id}`, error)
        }
      })
  }

  runWallClock(): void {
    this.#work(() => this.#wallSchedules.run(this.#host.nowMs()))
  }

  /** Passes on the results that `mapAsync` has ready, and all that has waited behind them. */
  takeResults(): void {
    for (const [index, queue] of this.#passing.entries()) {
      let taken = 0
      for (const passing of queue) {
        const call = passing.calls?.take()
        if (passing.calls !== undefined && call === undefined) break
        taken += 1
        this.#work(() => this.#enter(index + 1, passing, call))
      }
      queue.splice(0, taken)
    }
  }

  /** Passes on the held updates, and writes the changelogs. An update may change a store that is flushed already. */
  flush(): void {
    const { stores } = this.#state
    while (stores.some(({ isFlushed }) => !isFlushed))
      this.#work(() => stores.forEach((store) => store.flush()))
  }

  /** What to commit with the input's offset. The names of its `own` marks begin with @. */
  metadataOf({ timeMs }: Input, own: OffsetMetadata['marks'] = []): string {
    for (const stage of this.#stages) stage.settle()
    const marks = Array.from(this.#marks, ([name, { value }]) => [name, value] as const)
    return encodeMetadata({ timeMs, marks: [...marks, ...own].filter(([, value]) => value >= 0) })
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
      if (delivery === undefined) return
      const { offsets, epochs } = table.position
      offsets[partition] = Math.max(offsets[partition] ?? 0, delivery.offset + 1)
      epochs[partition] = this.#host.leaderEpoch?.(topic, partition) ?? -1
    }
    for (const change of changes) {
      const value = change.value === null ? null : unpack(change.value)
      const headers = value === null ? undefined : table.plan.changelogHeaders
      const timestamp = Math.max(0, change.timestamp)
      if (value !== null && table.plan.retentionMs !== undefined) {
        const leadMs = table.plan.timeOf!(change as Row) - timestamp
        if (leadMs > this.leadMs) this.#mark(LEAD).value = leadMs
      }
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
    this.#committedMarks.push(new Set(marks.map(([name]) => name)))
    for (const stage of this.#stages) stage.streamMs = Math.max(stage.streamMs, timeMs)
    for (const [name, value] of marks)
      if (!name.startsWith('@') && !name.startsWith(RECALLED))
        this.#mark(name).value = Math.max(this.#mark(name).value, value)
  }

  /** The checks of each input. */
  #placementsOf(): Placement[][] {
    const host = this.#host
    const checks = this.plan.copartitioned.flatMap((topics) => {
      const count = host.partitionCount(topicName(host.applicationId, topics[0]!))
      if (count === 1 || topics.length === 1) return []
      const placement = host.placements?.get(topics) ?? new Placement(topics, count)
      host.placements?.set(topics, placement)
      return { topics, placement }
    })
    return this.inputs.map(({ topic }) =>
      checks.flatMap(({ topics, placement }) =>
        topics.some(({ name, isRepartition }) => !isRepartition && name === topic) ? placement : [],
      ),
    )
  }

  #limitHeld(): void {
    const limit = HELD_CALLS_S * Math.min(...this.#asyncCalls.map(({ rate }) => rate))
    for (const store of this.#storesBeforeAsync) if (store.unflushedCount > limit) this.flush()
  }

  /** A result that was due has that time as its turn. */
  readonly #close = (dueMs: number, close: () => void): void => {
    this.#turnMs = dueMs
    this.#place = this.#cause = undefined
    try {
      close()
    } catch (error) {
      this.#fail(`A timer or window of task ${this.id}`, error)
    }
  }

  /** Puts something into the queue behind a stage. */
  #pass(stage: number, what: Pick<Passing, 'node' | 'calls' | 'record'>): void {
    const { streamMs, watermarkMs } = this.#stages[stage]!
    const count = this.#passing[stage]!.push({
      place: this.#place,
      cause: this.#cause,
      turnMs: this.#turnMs,
      streamMs,
      watermarkMs,
      ...what,
    })
    if (count === 1) this.#host.wake()
  }

  #passTime(index: number): void {
    const { schedules, streamMs } = this.#stages[index]!
    schedules.run(streamMs)
    if (index < this.#passing.length) this.#pass(index, {})
  }

  #enter(
    index: number,
    { node, record, ...origin }: Passing,
    call: Required<Call<undefined>> | undefined,
  ): void {
    const stage = this.#stages[index]!
    stage.advance(origin.watermarkMs, this.#close)
    stage.streamMs = origin.streamMs
    ;({ place: this.#place, cause: this.#cause, turnMs: this.#turnMs } = origin)
    if (node === undefined) this.#passTime(index)
    else if (call === undefined) this.#give(index, node, record!)
    else if ('error' in call.outcome) this.#fail(`Step ${node.plan.name}`, call.outcome.error)
    else
      for (const child of node.children)
        this.#give(index, child, { ...call.record, value: call.outcome.value ?? null })
  }

  #refuse(message: string, subject: string): void {
    if (this.#host.refuse === undefined) throw new StreamsError(message)
    this.#host.refuse(message, subject)
  }

  #mark(name: string): { value: number } {
    return this.#marks.get(name) ?? this.#marks.set(name, { value: -1 }).get(name)!
  }

  #start(node: Node): void {
    const { plan } = node
    if (plan.kind === 'sink') node.step = this.#sinkOf(plan)
    else node.children = plan.children.map((name) => this.#nodes.get(name)!)
    if (plan.kind === 'async') {
      const calls = new AsyncCalls<undefined>(plan, () => this.#host.wake())
      this.#asyncCalls.push(calls)
      node.step = {
        process: (record) => {
          calls.add(record, undefined)
          this.#pass(node.stage, { node, calls })
        },
      }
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
    const { feedsOrder, feedsAsync, follows, lagMs } = this.plan.order.nodes.get(name)!
    const stage = this.#stages[node.stage]!
    const mayHold = !(feedsOrder && host.keepsOrder)
    // The task's former owner has made the calls up to the committed time.
    const firstCallMs = (intervalMs: number): number =>
      node.step === NOT_STARTED ? (Math.floor(stage.streamMs / intervalMs) + 1) * intervalMs : 0
    return {
      taskId: this.id,
      holdsUpdates: this.holdsUpdates,
      forward: (record, child) => this.#forward(node, record, child),
      mayHold,
      rows: (store) => {
        const own = this.#state.store(store)
        if (own !== undefined && feedsAsync && mayHold) this.#storesBeforeAsync.add(own)
        return own ?? host.globals.store(store)!
      },
      clock: (markName, leastMs = -1) => {
        const mark = markName === undefined ? { value: -1 } : this.#mark(markName)
        if (markName !== undefined) this.#clockStages.set(markName, stage)
        const followsWatermark =
          host.keepsOrder && (follows === 'always' || (follows === 'if quiet' && host.closesQuiet))
        if (this.#lacksMarks) mark.value = Math.max(mark.value, leastMs - lagMs)
        if (!followsWatermark) return ownClock(mark, () => stage.clockListeners.forEach((hear) => hear()))
        this.hasClosers = true
        return stage.clockOf(mark, lagMs)
      },
      onClocks: (names, listener) => {
        // A clock would overtake the updates that a table holds, and those that wait for `mapAsync`.
        if (!host.keepsOrder || names.some((one) => this.#clockStages.get(one) !== stage)) return
        const marks = names.map((one) => this.#mark(one))
        stage.clockListeners.push(() => listener(Math.min(...marks.map(({ value }) => value))))
      },
      place: () => this.#place,
      now: (clock) => (clock === 'stream' ? stage.streamMs : host.nowMs()),
      mark: (mark) => this.#mark(mark),
      committedMarks: this.#committedMarks,
      drop: (why) => {
        if (why === 'null') host.badRecords.drop(why, name, this.#place)
        else if (why === 'unmatched') host.badRecords.noPartner(name, this.#place)
        else this.#dropLate(why, name)
      },
      countUnmatched: () => void host.badRecords.countUnmatched(name),
      warn: (message, subject = message) =>
        (host.warn ?? ((text) => host.badRecords.warn(text)))(`Step ${name} ${message}`, name + subject),
      refuse: (message, subject) => this.#refuse(message, subject),
      skipsFailures: host.badRecords.skipsFailures,
      fail: (error) => this.#fail(`Step ${name}`, error),
      defer: (portion) => void this.#deferred.set(portion, this.#turnMs),
      schedule: (intervalMs, clock, call) =>
        (clock === 'stream' ? stage.schedules : this.#wallSchedules).add(
          clock === 'stream' ? firstCallMs(intervalMs) : host.nowMs() + intervalMs,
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

  #forward({ children, stage }: Node, record: StreamRecord, only?: string): void {
    this.#needWork()
    for (const child of children)
      if (only === undefined || only === child.plan.name) this.#give(stage, child, record)
  }

  #give(stage: number, node: Node, record: StreamRecord): void {
    if (node.step === NOT_STARTED) throw new TypeError('A processor cannot forward a record while it starts.')
    try {
      if (node.stage > stage) this.#pass(stage, { node, record })
      else node.step.process(record)
    } catch (error) {
      this.#fail(`Step ${node.plan.name}`, error)
    }
  }

  /** A record that is late for several steps goes to the topic once. */
  #dropLate(why: DropReason, node: string): void {
    const [mover, isNew] = [this.#mover, this.#cause === undefined || this.#cause !== this.#late]
    this.#late = this.#cause
    this.#host.badRecords.late(
      why,
      node,
      { place: this.#place, content: this.#content() },
      () =>
        `The task's time is ${timeText(Math.max(this.#stages[0]!.streamMs, this.#stages[0]!.watermarkMs))}${mover ? `, and its latest record is at ${placeText(mover)}` : ''}. `,
      (letter) => void (isNew && this.#write(letter)),
    )
  }

  #sinkOf(sink: SinkNode): Step {
    const host = this.#host
    const target = typeof sink.topic === 'function' ? sink.topic : topicName(host.applicationId, sink.topic)
    const isOrdered = host.keepsOrder === true && this.plan.order.nodes.get(sink.name)!.feedsOrder
    if (isOrdered) this.orderedSinks.push(target as string)
    return {
      process: (record) => {
        const { key, value, headers, timestamp } = record
        const isFixed = typeof target === 'string'
        this.#write({
          topic: isFixed ? target : target(record),
          key: key === null || key === undefined ? null : sink.key.encode(key),
          value: value === null || value === undefined ? null : sink.value.encode(value),
          headers: isOrdered
            ? stamped(headers, this.#turnMs, this.#partition)
            : headers.length === 0
              ? undefined
              : headers,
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
    const pairs = (headers ?? NO_HEADERS) as StreamRecord['headers']
    let length = (key?.length ?? 0) + (value?.length ?? 0)
    for (const pair of pairs) length += pair.key.length + (pair.value?.length ?? 0)
    if (3 * length > maxRecordBytes) {
      const size = [record, ...pairs].reduce(
        (sum, pair) => sum + Buffer.byteLength(pair.key ?? '') + Buffer.byteLength(pair.value ?? ''),
        0,
      )
      if (size > maxRecordBytes) throw this.#tooLarge(`A record for topic ${record.topic}`, size)
    }
    this.#host.write(record)
  }

  #tooLarge(what: string, sizeBytes: number): RangeError {
    return new RangeError(
      `${what} has ${sizeBytes} bytes, and may have ${this.#host.maxRecordBytes}. For more, raise max.request.size, topic.max.message.bytes for new internal topics, and with kafka-configs the max.message.bytes of each existing internal and output topic.`,
    )
  }

  #fail(subject: string, error: unknown): void {
    this.#report({ what: `${subject} has failed`, error, place: this.#place, content: this.#content() })
  }

  /** The bytes for a dead letter. Other programs cannot read the internal form of JSON. */
  #content(): Failure['content'] {
    const cause = this.#cause
    if (
      cause === undefined ||
      (!('row' in cause) && !this.inputs.find(({ topic }) => topic === cause.topic)!.isRepartition)
    )
      return cause
    const { key, value } =
      'row' in cause ? { key: unpack(cause.key), value: cause.row ? unpack(cause.row.value) : null } : cause
    return { key: key && withoutMark(key), value: value && withoutMark(value), headers: cause.headers }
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
