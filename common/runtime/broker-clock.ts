/**
 * The clock of a broker. It compares the machine's clock with the clocks of other brokers and with its own past,
 * because a clock that is days wrong must not cause records to be deleted too early, on one machine or on all. If two
 * times may be right,
 *
 *   the earlier one decides what is old enough to be deleted (`timeOfDay`),
 *   the later one is written down, for example into records, whose age others will measure (`now`).
 *
 * - Brokers tell each other their time in every fetch between replicas. The majority counts. The brokers of a node
 *   read one clock, so a node has one vote.
 * - A jump ahead does not count for DOUBTED_FOR_MS, unless other brokers confirm it. It is noticed by comparison with
 *   the monotonic clock, or with the time at which the broker last ran. A machine that was suspended or off looks the
 *   same as one whose clock was set wrong.
 *
 * A broker that doubts its own clock does not tell others its time. Otherwise, clocks that were all set wrong at once
 * would confirm each other. The broker tells others about its doubt instead. A new broker, or one with new disks, has
 * seen no jump. It takes over the doubt of the brokers from which it copies records, and does not tell its time until
 * it has heard from another broker.
 */
import type { Clock } from './clock.ts'

/** Clocks may differ or jump by this much without any effect. */
const TOLERATED_MS = 5 * 60_000
/** How long a jump stays in doubt: a weekend, and time to notice the problem. */
export const DOUBTED_FOR_MS = 3 * 24 * 3_600_000
/** A busy broker hears the time thousands of times a second. It notes the time of a node only if it differs by this much. */
const NOTED_EVERY_MS = 1000

/** In messages without a time, such as those with an error. */
const UNTOLD = -1
/** Sent by new brokers. A broker that doubts its clock sends the time that is certain, as a negative number. */
const NEW = 0

export interface TimeOfDay {
  readonly nowMs: number
  /** Equal to `nowMs`, or earlier while the clock is in doubt. */
  readonly surelyMs: number
}

/** What a broker stores about its clock until its next start. */
export interface ClockMemory {
  readonly timeMs: number
  /** For each jump in doubt: how far the clock jumped ahead, and how long the doubt will still last. */
  readonly jumps: readonly { readonly aheadMs: number; readonly leftMs: number }[]
  /** Set if the broker had not heard from another broker yet. */
  readonly isNew?: true
}

/** The node of this broker, and of the others. */
export interface Nodes {
  readonly own: number
  of(brokerId: number): number
}

const EACH_ALONE: Nodes = { own: -1, of: (brokerId) => brokerId }

interface Jump {
  aheadMs: number
  /** In monotonic time. */
  readonly untilMs: number
}

export class BrokerClock implements Clock {
  readonly #clock: Clock
  readonly #nodes: Nodes
  /** The machine's time when it was last read. */
  #lastMs: number
  #lastMonotonicMs: number
  #jumps: Jump[]
  /** The times that other nodes sent, with the monotonic time of their arrival. */
  readonly #others = new Map<number, { readonly timeMs: number; readonly heardMs: number }>()
  #aheadMs = 0
  /** True until the broker hears from another broker. */
  #isNew: boolean
  #onFirstHeard: (() => void) | undefined

  constructor(clock: Clock, memory?: ClockMemory, nodes = EACH_ALONE) {
    const monotonicMs = clock.monotonicMs()
    this.#clock = clock
    this.#nodes = nodes
    this.#isNew = memory === undefined || memory.isNew === true
    this.#lastMs = memory?.timeMs ?? clock.now()
    this.#lastMonotonicMs = monotonicMs
    this.#jumps = (memory?.jumps ?? []).map(({ aheadMs, leftMs }) => ({
      aheadMs,
      untilMs: monotonicMs + leftMs,
    }))
    this.#compare()
  }

  /** The machine's time, or a later time if most brokers are ahead of it. */
  now(): number {
    // This runs for every append, so it compares clocks only if the machine's clock is behind.
    return this.#aheadMs < 0 ? this.#ask() + Math.max(0, -this.#aheadMs) : this.#clock.now()
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs()
  }

  after(delayMs: number, action: () => void): () => void {
    return this.#clock.after(delayMs, action)
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return this.#clock.sleep(delayMs, signal)
  }

  /** For code that deletes by age. `surelyMs` is never later than the machine's time. */
  timeOfDay(): TimeOfDay {
    this.#compare()
    const surelyMs = this.#lastMs - Math.max(0, this.#aheadMs)
    const nowMs = this.#lastMs + Math.max(0, -this.#aheadMs)
    return { nowMs, surelyMs }
  }

  /**
   * How far the machine's clock is ahead of the time that is certain. Negative if it is behind most brokers. 0 within
   * the tolerance.
   */
  get aheadMs(): number {
    this.#compare()
    return this.#aheadMs
  }

  /** How long the doubt will still last; undefined if no jump is in doubt. */
  get doubtedForMs(): number | undefined {
    if (this.#jumps.length === 0) return undefined
    return Math.max(...this.#jumps.map(({ untilMs }) => untilMs)) - this.#clock.monotonicMs()
  }

  /** The value that this broker sends to other brokers. */
  tell(): number {
    const timeMs = this.#ask()
    if (this.#isNew) return NEW
    return this.#jumps.length === 0 ? timeMs : -Math.round(timeMs - this.#doubtedMs)
  }

  /** Takes the value that another broker has just sent. */
  hear(brokerId: number, timeMs: number): void {
    if (timeMs === UNTOLD) return
    if (timeMs > NEW) this.#note(brokerId, timeMs)
    if (!this.#isNew) return
    this.#isNew = false
    const aheadMs = this.#ask() + timeMs
    if (timeMs < NEW && aheadMs > TOLERATED_MS) this.#jumped(aheadMs)
    this.#onFirstHeard?.()
  }

  /** Calls `listener` when a new broker has heard from another one. Replaces the previous listener. */
  onFirstHeard(listener: (() => void) | undefined): void {
    this.#onFirstHeard = listener
  }

  #note(brokerId: number, timeMs: number): void {
    const node = this.#nodes.of(brokerId)
    if (node === this.#nodes.own) return
    const noted = this.#others.get(node)
    if (noted !== undefined && Math.abs(timeMs - noted.timeMs) < NOTED_EVERY_MS) return
    const isFar = Math.abs(this.#ask() - timeMs) > TOLERATED_MS
    this.#others.set(node, { timeMs, heardMs: this.#lastMonotonicMs })
    if (isFar || this.#aheadMs !== 0) this.#compare()
  }

  /** The times of the others are not stored. So if only they show that this clock is ahead, that is stored as a jump. */
  memory(): ClockMemory {
    const unexplainedMs = this.aheadMs - this.#doubtedMs
    const jumps = this.#jumps.map(({ aheadMs, untilMs }) => ({
      aheadMs,
      leftMs: untilMs - this.#lastMonotonicMs,
    }))
    if (unexplainedMs > TOLERATED_MS) jumps.push({ aheadMs: unexplainedMs, leftMs: DOUBTED_FOR_MS })
    return { timeMs: this.#lastMs, jumps, ...(this.#isNew && { isNew: true }) }
  }

  /** Reads the machine's time, and looks for a jump by comparing it with the monotonic clock. */
  #ask(): number {
    const timeMs = this.#clock.now()
    const monotonicMs = this.#clock.monotonicMs()
    const jumpedMs = timeMs - this.#lastMs - (monotonicMs - this.#lastMonotonicMs)
    this.#lastMs = timeMs
    this.#lastMonotonicMs = monotonicMs
    if (Math.abs(jumpedMs) > TOLERATED_MS) this.#jumped(jumpedMs)
    return timeMs
  }

  /** A jump back undoes earlier jumps ahead, the latest one first. */
  #jumped(byMs: number): void {
    let backMs = -byMs
    if (byMs > 0) this.#jumps.push({ aheadMs: byMs, untilMs: this.#lastMonotonicMs + DOUBTED_FOR_MS })
    for (const jump of this.#jumps.toReversed()) {
      const takenMs = Math.min(jump.aheadMs, Math.max(0, backMs))
      jump.aheadMs -= takenMs
      backMs -= takenMs
    }
    this.#jumps = this.#jumps.filter(({ aheadMs }) => aheadMs > TOLERATED_MS)
    this.#compare()
  }

  #compare(): void {
    const timeMs = this.#ask()
    this.#jumps = this.#jumps.filter(({ untilMs }) => untilMs > this.#lastMonotonicMs)
    const aheadMs = Math.round(timeMs - (this.#majorityMs() ?? timeMs - this.#doubtedMs))
    // The other brokers confirm the time to which this clock has jumped.
    if (aheadMs <= TOLERATED_MS) this.#jumps = []
    this.#aheadMs = Math.abs(aheadMs) > TOLERATED_MS ? aheadMs : 0
  }

  get #doubtedMs(): number {
    return this.#jumps.reduce((sum, { aheadMs }) => sum + aheadMs, 0)
  }

  /**
   * The median of the brokers' clocks. With an even number, the earlier of the two middle times; without any,
   * undefined. This broker's clock counts unless it is in doubt. The clock of a broker that has become silent counts
   * for another DOUBTED_FOR_MS.
   */
  #majorityMs(): number | undefined {
    const times = this.#jumps.length === 0 ? [this.#lastMs] : []
    for (const [id, { timeMs, heardMs }] of this.#others) {
      const sinceMs = this.#lastMonotonicMs - heardMs
      if (sinceMs >= DOUBTED_FOR_MS) this.#others.delete(id)
      else times.push(timeMs + sinceMs)
    }
    return times.toSorted((a, b) => a - b)[(times.length - 1) >> 1]
  }
}
