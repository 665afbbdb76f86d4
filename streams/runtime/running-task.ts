/** Connects a task with the consumer: it bounds the records that wait, processes the next one, and knows the offsets to commit. */
import type { Consumer, PartitionOffset } from '../../client/api.ts'
import type { SpoolRoom } from '../state/spool.ts'
import type { InputRecord } from '../tasks/host.ts'
import { decoded, type Input, MAX_WAITING_RECORDS } from '../tasks/input.ts'
import { decodeMetadata, type OffsetMetadata, recallMark } from '../tasks/offset-metadata.ts'
import { unstamped } from '../tasks/stamp.ts'
import type { Task } from '../tasks/task.ts'
import type { CapturedInput } from './captured-input.ts'
import { type Choice, chooseNext, type TableWait, type TaskView } from './next-record.ts'
import { OrderedInput } from './ordered-input.ts'
import { nameOf } from './restorer.ts'
import { Sorter } from './sorter.ts'
import type { HistoryMarks, StoreHistory } from './store-history.ts'
import { WaitingRows } from './waiting-rows.ts'
import { DUE, type Floor, LOW, type Snapshot } from './watermarks.ts'
import type { Place } from '../errors.ts'

/** A task pauses when the results of so many strides wait for their turn in other tasks. */
const [STRIDE_RECORDS, MAX_STRIDES] = [10_000, 20]
/** The mark of the latest turn that the task has taken. */
const TURN = '@turn'
/** The brokers' default of offset.metadata.max.bytes. */
const MAX_METADATA_CHARS = 4096

/** The partition whose time keeps a task's next record waiting. */
export interface Delay {
  readonly topic: string
  readonly partition: number
  /** How far its task has come, as a timestamp. -1 before its first record. */
  readonly timeMs: number
  /** How long the record has waited. */
  readonly forMs: number
}

export class RunningTask {
  readonly task: Task
  readonly captured: readonly CapturedInput[]
  /** Its offsets in Kafka. */
  committed: readonly PartitionOffset[]
  /** The last record that came after records that a replay would process later. */
  straggler: Place | undefined
  awaitsLoad: Choice['awaitsLoad']
  readonly #consumer: Consumer
  readonly #paused: Set<Input>
  readonly #history: StoreHistory
  readonly #historyMarks: ReadonlyMap<string, HistoryMarks>
  readonly #sorters = new Map<Input, Sorter>()
  readonly #waitingRows = new Map<Input, WaitingRows>()
  /** The joined tables that take turns. */
  readonly #tables: readonly OrderedInput[]
  readonly #view: TaskView
  #snapshot: Snapshot | undefined
  #holder: Floor | undefined
  /** The wait ends with this turn. Earlier records that come meanwhile do not end it. */
  #held: { readonly sinceMs: number; readonly turnMs: number } | undefined
  #tableWait: TableWait | undefined
  #processed = 0
  #notedLag = Infinity
  /** Whether it had lag at its last commit. */
  #wasBehind = true
  #latestTurnMs = -1
  /** The turns at which strides ended that the slowest reader has not passed yet. */
  #strides: number[] = []
  #slowestReader: Floor | undefined

  /** The task's partitions are paused until now. */
  constructor(
    task: Task,
    consumer: Consumer,
    maxIdleMs: number,
    room: SpoolRoom,
    starts: readonly PartitionOffset[],
    history: StoreHistory,
    captured: readonly CapturedInput[] = [],
  ) {
    this.captured = captured
    this.#history = history
    this.#historyMarks = new Map(starts.map((start) => [start.topic, history.marksFrom(start)]))
    this.task = task
    this.committed = starts
    this.#consumer = consumer
    this.#paused = new Set(task.inputs)
    for (const { topic, offset, metadata = '' } of starts) {
      const input = task.inputs.find((one) => one.topic === topic)!
      if (input.source.recall) input.startOffset = offset
      const [sorts, marks] = [input.order !== undefined, decodeMetadata(metadata)?.marks ?? []]
      for (const [name, value] of marks)
        if (name === TURN) this.#latestTurnMs = Math.max(this.#latestTurnMs, value)
      if (input.isRepartition && (sorts || Sorter.isNeeded(marks)))
        this.#sorters.set(input, new Sorter(room, sorts, offset, marks))
      if (input.order?.joinedStores.length || WaitingRows.isNeeded(marks))
        this.#waitingRows.set(input, new WaitingRows(offset, marks))
    }
    const ordered = task.inputs
      .filter(({ order }) => order)
      .toSorted((a, b) => Number(b.order!.isFirst) - Number(a.order!.isFirst))
    const groupOf = (inputs: readonly Input[]): OrderedInput[] =>
      inputs.map(
        (input, rank) => new OrderedInput(input, rank, input.order!.movesTime, this.#sorters.get(input)),
      )
    const main = groupOf(ordered.filter(({ order }) => !order!.isLoop))
    this.#tables = main.filter(({ isTable }) => isTable)
    this.#view = {
      main,
      groups: [...ordered.filter(({ order }) => order!.isLoop).map((input) => groupOf([input])), main],
      others: task.inputs.filter(({ order }) => !order),
      sorters: this.#sorters,
      maxIdleMs,
      hasLag: (input) => consumer.lag(input) !== 0,
      lacksRow: (table, record) => task.lacksRow(table, record),
      nowMs: () => performance.now(),
    }
    this.regulate()
  }

  get isReady(): boolean {
    return this.#next() !== undefined
  }

  /** Whether it waits for other partitions at times. */
  get needsWatermarks(): boolean {
    return (
      this.#view.main.length > 1 ||
      this.#sorters.size > 0 ||
      this.task.orderedSinks.length > 0 ||
      this.task.hasClosers
    )
  }

  /** Whether a newer snapshot may give it work. */
  get awaitsWatermarks(): boolean {
    return (
      this.#strides.length > 0 ||
      this.task.closesAtMs(false) < Infinity ||
      this.task.inputs.some((input) => input.order && this.#waitingIn(input) > 0)
    )
  }

  /** Whether it has processed records behind one that waits. A reader that does not know our marks would repeat them. */
  get isAheadOfOffsets(): boolean {
    return this.committed
      .map(({ metadata = '' }) => decodeMetadata(metadata)?.marks ?? [])
      .some((marks) => Sorter.isNeeded(marks) || WaitingRows.isNeeded(marks))
  }

  /** The offsets that it has yet to process. Infinity before the first fetch. A backlog ends only when queries see its results. */
  get lag(): number {
    const lag = this.#backlog() + Math.max(this.#notedLag, this.#consumerLag())
    return lag || Number(this.#wasBehind && this.task.hasUncommitted)
  }

  get delay(): Delay | undefined {
    if (this.#holder === undefined || this.#held === undefined) return undefined
    const { topic, partition, ms } = this.#snapshot?.causeOf(this.#holder) ?? this.#holder
    return { topic, partition, timeMs: ms, forMs: Math.round(performance.now() - this.#held.sinceMs) }
  }

  /** Until the next call, `lag` counts at least the offsets that the consumer has yet to read now. */
  noteLag(): void {
    this.#notedLag = this.#consumerLag()
  }

  noteCommit(): void {
    this.#wasBehind = this.#backlog() + this.#notedLag > 0
  }

  /** Returns the function that takes the fetched records of this topic. */
  receiverOf(topic: string): (record: InputRecord) => void {
    const input = this.task.inputs.find((one) => one.topic === topic)!
    const sorter = this.#sorters.get(input)
    const captured = this.captured.find((one) => one.topic === topic)
    function receive(record: InputRecord): void {
      captured?.receive(record)
      if (sorter) sorter.add(record)
      else input.add(input.isRepartition && record.headers.length > 0 ? unstamped(record) : record)
    }
    const rows = this.#waitingRows.get(input)
    if (rows === undefined) return receive
    const positions = this.#consumer.positions().filter(({ partition }) => partition === input.partition)
    const ends = this.#view.main.map(
      (one) =>
        (positions.find((at) => at.topic === one.input.topic)?.offset ?? Infinity) +
        (this.#consumer.lag(one.input) ?? Infinity),
    )
    return (record) => {
      receive(record)
      const row = sorter && unstamped(record)
      if (row === undefined || !sorter!.isDone(row)) rows.add(row ?? record, ends)
    }
  }

  /** `positions` are the consumer's, by partition. */
  learn(snapshot: Snapshot, positions: ReadonlyMap<string, number>): void {
    if (snapshot !== this.#snapshot) {
      const timeMs = snapshot.timeOf(this.task.plan.order.clockTopics)
      for (const group of this.#view.groups) for (const one of group) one.learn(snapshot, group, timeMs)
      const readers = this.task.orderedSinks.flatMap((topic) => snapshot.readersOf(topic, true))
      this.#slowestReader = readers.toSorted((a, b) => a.ms - b.ms)[0]
      this.#strides = this.#strides.filter((turnMs) => turnMs > this.#slowestReader!.ms)
      this.#snapshot = snapshot
    }
    for (const one of this.#view.groups.flat()) one.reach(positions.get(nameOf(one.input)) ?? -1)
  }

  /** Gives the results that are due, although no record has come to move the time. */
  closeWindows(): void {
    if (!this.task.hasClosers || !this.task.hasRoom) return
    const toMs = Math.min(...this.#view.main.flatMap((one) => [one.floorMs(true), one.commonMs]))
    if (toMs >= this.task.closesAtMs(false)) this.task.advance(toMs)
  }

  /** Returns false if no record may be processed now. */
  processNext(): boolean {
    const next = this.#next()
    if (next === undefined) return false
    if (next instanceof OrderedInput) this.#processInTurn(next)
    else this.#process(this.#filled(next))
    return true
  }

  /** A sorter that waits for a writer must read on, because that writer's records may come later in the partition. */
  regulate(): void {
    for (const input of this.task.inputs) {
      const own = this.#view.groups.flat().find((one) => one.input === input)
      if (this.#waitingIn(input) <= MAX_WAITING_RECORDS || (own?.sorter !== undefined && !own.isSorted)) {
        if (this.#paused.delete(input)) this.#consumer.resume([input])
      } else if (!this.#paused.has(input)) {
        this.#paused.add(input)
        this.#consumer.pause([input])
      }
    }
  }

  /** `positions` are the consumer's, by partition. They also pass the markers of transactions. */
  offsets(positions: ReadonlyMap<string, number>, more: OffsetMetadata['marks'] = []): PartitionOffset[] {
    const dueMs = Math.min(this.task.closesAtMs(true), this.task.deferredTurnMs)
    return this.task.inputs.flatMap((input) => {
      const position = input.first?.offset ?? positions.get(nameOf(input))
      if (position === undefined) return []
      const { offset, marks } = this.#sorters.get(input)?.toCommit(position) ?? {
        offset: Math.max(position, input.startOffset),
        marks: [],
      }
      const lowMs = this.#view.groups.flat().find((one) => one.input === input)?.lowMs ?? -1
      const captured = this.captured.find(({ topic }) => topic === input.topic)
      const needed: OffsetMetadata['marks'] = [
        ...(captured?.marksAt(offset, input.first, this.#consumer.lag(input)) ?? []),
        ...marks,
        ...more,
        ...(this.#waitingRows.get(input)?.marksAt(offset) ?? []),
        ...(input.source.recall ? [[recallMark(input.topic), position] as const] : []),
        [LOW, lowMs],
        [TURN, this.needsWatermarks ? this.#latestTurnMs : -1],
        [DUE, dueMs < Infinity ? dueMs : -1],
      ]
      const history = this.#historyMarks.get(input.topic)?.(offset, input.hasProcessed) ?? []
      const full = this.task.metadataOf(input, [...needed, ...history])
      // A task whose other marks just fit must still be able to commit.
      const fits = full.length <= MAX_METADATA_CHARS
      if (!fits) this.#history.reportNoRoom(input.topic)
      const metadata = fits ? full : this.task.metadataOf(input, needed)
      return { topic: input.topic, partition: input.partition, offset, metadata }
    })
  }

  close(warn: (message: string) => void): void {
    this.task.close(warn)
    for (const sorter of this.#sorters.values()) sorter.close()
  }

  #waitingIn(input: Input): number {
    return input.length + (this.#sorters.get(input)?.length ?? 0)
  }

  #backlog(): number {
    return this.task.inputs.reduce(
      (sum, input) => sum + this.#waitingIn(input),
      Number(this.task.hasDeferred),
    )
  }

  #consumerLag(): number {
    return this.task.inputs.reduce((sum, input) => sum + (this.#consumer.lag(input) ?? Infinity), 0)
  }

  #next(): OrderedInput | Input | undefined {
    if (!this.task.hasRoom) return undefined
    const slowReader = this.#strides.length > MAX_STRIDES ? this.#slowestReader : undefined
    const { next, holder, wait, awaitsLoad } = chooseNext(this.#view, this.#tableWait, slowReader)
    this.#holder = holder
    this.#tableWait = wait
    this.awaitsLoad = awaitsLoad ?? this.awaitsLoad
    if (next === undefined && holder !== undefined)
      this.#held ??= {
        sinceMs: performance.now(),
        turnMs: Math.max(
          ...this.#view.groups
            .flat()
            .map(({ sorter, input, first }) => sorter?.lastFirstMs ?? (first ? input.lowMs : -1)),
        ),
      }
    return next
  }

  /** Gives the first record of a stream the waiting rows without which it would find no partner. */
  #bringRowsForward({ first, rank, turnMs }: OrderedInput): void {
    for (const { input, sorter } of this.#tables) {
      const rows = this.#waitingRows.get(input)
      if (rows === undefined) continue
      while (!rows.isEmpty) {
        const raw = rows.find(first!, rank, sorter?.oldestOffset ?? input.first?.offset ?? Infinity)
        if (raw === undefined || !this.task.lacksRow(input, raw)) break
        // A bad record is reported in its turn.
        const row = decoded(input.source, raw, () => {}, input)
        if (row === undefined || (row.value !== null && row.timestamp < rows.sinceMs)) break
        rows.markDone(raw.offset)
        this.task.processEarly(input, raw, row, turnMs)
      }
    }
  }

  #process(input: Input): void {
    const rows = this.#waitingRows.get(input)
    this.task.process(
      input,
      rows !== undefined && input.head() !== undefined && rows.remove(input.first!.offset),
    )
  }

  #processInTurn(next: OrderedInput): void {
    const { input, turnMs, movesTime, isTable } = next
    if (turnMs >= (this.#held?.turnMs ?? Infinity)) this.#held = undefined
    if (!isTable) this.awaitsLoad = undefined
    if (isTable && this.#tableWait && this.task.lacksRow(input, next.first!))
      this.#tableWait = { ...this.#tableWait, grownMs: performance.now() }
    if (!input.order!.isFirst && !input.order!.isLoop) this.#bringRowsForward(next)
    // A table's time may be far ahead of an idle stream's, so it closes only what the streams have passed.
    const clocks = movesTime || !this.task.hasClosers ? [] : this.#view.main.filter((one) => one.movesTime)
    if (clocks.length > 0) this.task.advance(Math.min(turnMs, ...clocks.map((one) => one.floorMs(false))))
    const { first } = this.#filled(input)
    if (turnMs >= 0 && !input.order!.isLoop) {
      if (turnMs < this.#latestTurnMs) this.straggler = first
      else this.#latestTurnMs = turnMs
    }
    this.#process(input)
    // In a loop, the task would wait for itself.
    if (
      ++this.#processed % STRIDE_RECORDS === 0 &&
      this.#slowestReader !== undefined &&
      this.#view.groups.length === 1
    )
      this.#strides.push(turnMs)
  }

  #filled(input: Input): Input {
    if (input.length === 0) input.add(this.#sorters.get(input)!.take())
    return input
  }
}
