/** An input whose records wait for their turn. It knows its next turn, and the earliest turn that may still arrive. */
import type { InputRecord } from '../tasks/host.ts'
import type { Input } from '../tasks/input.ts'
import type { Sorter } from './sorter.ts'
import type { Floor, Snapshot } from './watermarks.ts'

/** What a snapshot says of one input. Each pair is without and with the idle partitions left out. */
interface View {
  readonly end: number
  /** The aged end of each input that takes turns with this one. The index is the input's rank. */
  readonly agedEnds: readonly number[]
  readonly writers: readonly [readonly Floor[], readonly Floor[]]
  readonly isSilent: boolean
  readonly hasTimelyWriters: boolean
  readonly timeMs: number
}

const MAX_VIEWS = 600

export class OrderedInput {
  readonly input: Input
  /** Decides between equal turns. */
  readonly rank: number
  readonly movesTime: boolean
  /** Only for a repartition topic. */
  readonly sorter: Sorter | undefined
  #view: View | undefined
  /** The views whose records have not all arrived yet. */
  readonly #coming: View[] = []
  #position = -1

  constructor(input: Input, rank: number, movesTime: boolean, sorter: Sorter | undefined) {
    this.input = input
    this.rank = rank
    this.movesTime = movesTime
    this.sorter = sorter
  }

  /** Whether it fills a table that streams look up, and no window. */
  get isTable(): boolean {
    return (this.input.order?.joinedStores.length ?? 0) > 0
  }

  get first(): InputRecord | undefined {
    return (this.sorter ?? this.input).first
  }

  /** Infinity if no record waits. */
  get turnMs(): number {
    if (this.sorter !== undefined) return this.sorter.first?.turnMs ?? Infinity
    const { turnMs } = this.input
    return this.#awaitsValue ? Infinity : turnMs
  }

  /** Whether no record that arrives can come before its first one. Only then may it be paused, and miss newer views. */
  get isSorted(): boolean {
    return this.turnMs < Infinity && this.holding(this, this.turnMs) === undefined
  }

  /** The time of the whole application, as far as this input has got its records. */
  get commonMs(): number {
    const view = this.isSorted ? (this.#coming.at(-1) ?? this.#view) : this.#view
    return view?.timeMs ?? -1
  }

  /** No record that the task has yet to take from it has an earlier turn. */
  get lowMs(): number {
    const { sorter, input } = this
    if (sorter === undefined) return this.#awaitsValue ? input.timeMs : input.lowMs
    return sorter.first === undefined ? sorter.lastMs : this.floorMs(this.#mayPassIdle(this))
  }

  /** `inputs` are all that take turns with this one. */
  learn(snapshot: Snapshot, inputs: readonly OrderedInput[], timeMs: number): void {
    const { input } = this
    this.#coming[Math.min(this.#coming.length, MAX_VIEWS)] = {
      end: snapshot.endOf(input),
      agedEnds: inputs.map((other) => snapshot.agedEndOf(other.input)),
      writers: [snapshot.writersOf(input.topic, false), snapshot.writersOf(input.topic, true)],
      isSilent: snapshot.isSilent(input),
      hasTimelyWriters: this.isTable && snapshot.hasTimelyWriters(input.topic),
      timeMs,
    }
  }

  /** It has got all records before `position`. */
  reach(position: number): void {
    const index = this.#coming.findLastIndex(({ end }) => end <= position)
    this.#view = this.#coming.splice(0, index + 1).at(-1) ?? this.#view
    this.#position = position
  }

  /** The earliest turn that it has, or may still get. */
  floorMs(skipsIdle: boolean): number {
    const { sorter, input, turnMs } = this
    if (sorter === undefined) return turnMs < Infinity || (skipsIdle && this.#isIdle) ? turnMs : input.timeMs
    const writers = this.#view?.writers[skipsIdle ? 1 : 0]
    return (
      writers?.reduce(
        (least, { ms }, writer) => (sorter.has(writer) ? least : Math.min(least, ms)),
        turnMs,
      ) ?? -1
    )
  }

  /** Returns the partition that may still give this input a record that must come before the first record of `next`. */
  holding(next: OrderedInput, turnMs: number): Floor | undefined {
    const { sorter, input } = this
    const comesFirst = this.rank < next.rank
    if (sorter === undefined || this.#view === undefined) {
      const ms = this.floorMs(this.#mayPassIdle(next))
      return ms < turnMs || (ms === turnMs && comesFirst)
        ? { topic: input.topic, partition: input.partition, ms }
        : undefined
    }
    // If its own first record may pass idle writers, an earlier record may too. The view of a paused input would never show that record.
    const skipsIdle = this.#mayPassIdle(next) || (sorter.first !== undefined && this.#mayPassIdle(this))
    const writers = this.#view.writers[skipsIdle ? 1 : 0]
    for (let writer = 0; writer < writers.length; writer++) {
      const { ms } = writers[writer]!
      if (ms > turnMs || sorter.has(writer)) continue
      if (ms < turnMs || comesFirst || (next === this && writer < sorter.first!.writer))
        return writers[writer]
    }
    return undefined
  }

  /** Whether it has got all records that were written before the first record of `next`. */
  hasCaughtUpWith(next: OrderedInput): boolean {
    return this.#mayPassIdle(next) && this.#view!.hasTimelyWriters
  }

  /** A tombstone waits for the next record as long as other records wait for an idle partition. */
  get #awaitsValue(): boolean {
    return this.input.awaitsValue && !this.#mayPassIdle(this)
  }

  get #isIdle(): boolean {
    return (
      this.input.length === 0 &&
      this.#view?.isSilent === true &&
      this.#view.end === this.#position &&
      this.#coming.length === 0
    )
  }

  #mayPassIdle({ first, rank }: OrderedInput): boolean {
    return first!.offset < (this.#view?.agedEnds[rank] ?? 0)
  }
}
