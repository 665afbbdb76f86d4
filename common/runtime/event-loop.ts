/**
 * Divides long work, so that no turn of the event loop takes long: all clients wait for its end.
 *
 *   Turns       one long job, step by step
 *   inTurns     a long list, each of whose items has a known cost
 *   TaskPool    thousands of short tasks that also wait for the disk or the network
 *   PieceQueue  short pieces of work that many tasks need at the same moment
 */
import { setImmediate as nextTurn } from 'node:timers/promises'

import type { Clock } from './clock.ts'

/** How long such work may run before other work gets a turn. Four slices and a garbage collection may meet in a turn. */
export const SLICE_MS = 2
/** Ends a slice after this many steps, however fast the steps or slow the clock. */
const MAX_STEPS = 1000

/** One long job. */
export class Turns {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #startedMs: number
  #steps = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
    this.#startedMs = clock.monotonicMs()
  }

  /** Must be called after each step. Returns whether other work should run now. */
  isOver(): boolean {
    this.#steps += 1
    return this.#steps >= MAX_STEPS || this.#clock.monotonicMs() - this.#startedMs >= SLICE_MS
  }

  /** Lets other work run. That work may change data, so the caller must read shared data again. */
  async next(): Promise<void> {
    await nextTurn()
    this.#startedMs = this.#clock.monotonicMs()
    this.#steps = 0
  }
}

/**
 * Returns `map` of each item, in order. Other work gets a turn whenever items with a total weight of `perTurn` have
 * been mapped, so the data that `map` reads may change in between. A list that weighs no more than that is mapped at
 * once.
 */
export async function inTurns<T, R>(
  items: readonly T[],
  perTurn: number,
  map: (item: T) => R,
  weight: (item: T) => number = () => 1,
): Promise<R[]> {
  const results: R[] = []
  let done = 0
  for (const item of items) {
    const next = weight(item)
    if (done > 0 && done + next > perTurn) {
      await nextTurn()
      done = 0
    }
    done += next
    results.push(map(item))
  }
  return results
}

interface Waiting<T> {
  readonly item: T
  next?: Waiting<T>
}

/** A queue in which groups take turns, so that a large group holds up no other. Each group's items keep their order. */
class RoundRobin<T> {
  /** The group whose turn is next comes first. */
  readonly #groups = new Map<unknown, { first: Waiting<T>; last: Waiting<T> }>()

  get isEmpty(): boolean {
    return this.#groups.size === 0
  }

  push(item: T, group: unknown): void {
    const waiting = { item }
    const queue = this.#groups.get(group)
    if (queue === undefined) this.#groups.set(group, { first: waiting, last: waiting })
    else queue.last = queue.last.next = waiting
  }

  /** The queue must not be empty. */
  shift(): T {
    const [group, { first, last }] = this.#groups.entries().next().value!
    this.#groups.delete(group)
    if (first.next !== undefined) this.#groups.set(group, { first: first.next, last })
    return first.item
  }
}

/**
 * Runs short pieces of work that many tasks need at the same time. Each turn of the event loop does a few
 * milliseconds of them. The others wait for the next turns. Without this, tasks that wait for the same
 * event would all continue at once and block everything else.
 */
export class PieceQueue {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #waiting = new RoundRobin<() => void>()
  /** When the first piece of this turn started; undefined before that. */
  #sliceStartMs: number | undefined

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Whether the caller may do a piece right now, without `run`. */
  hasTime(): boolean {
    return this.#waiting.isEmpty && this.#isInSlice()
  }

  /** Calls `piece` now, or in the first turn that has time for it. Settles like its result. Groups take turns. */
  run<T>(piece: () => T | Promise<T>, group?: unknown): Promise<T> {
    return new Promise((resolve, reject) => {
      const settle = (): void => {
        try {
          resolve(piece())
        } catch (error) {
          reject(error)
        }
      }
      if (this.hasTime()) settle()
      else this.#waiting.push(settle, group)
    })
  }

  /** Each turn has time for one piece, however late it is. */
  #isInSlice(): boolean {
    if (this.#sliceStartMs !== undefined) return this.#clock.monotonicMs() - this.#sliceStartMs < SLICE_MS
    this.#sliceStartMs = this.#clock.monotonicMs()
    setImmediate(() => {
      this.#sliceStartMs = undefined
      while (!this.#waiting.isEmpty && this.#isInSlice()) this.#waiting.shift()()
    })
    return true
  }
}

/**
 * Runs thousands of short tasks, a few at a time, and lets other work use the event loop in between. So a broker that
 * takes over the partitions of a lost broker continues to serve its clients.
 */
export class TaskPool {
  readonly #clock: Clock
  readonly #atOnce: number
  readonly #waiting = new RoundRobin<() => Promise<void>>()
  #workers = 0
  #sliceStartMs: number
  #rest: Promise<void> | undefined

  /** `atOnce`: maximum number of tasks that run at the same time. */
  constructor(clock: Clock, atOnce: number) {
    this.#clock = clock
    this.#atOnce = atOnce
    this.#sliceStartMs = clock.monotonicMs()
  }

  /**
   * Runs `task` when its turn comes, but never before this method has returned. Settles like the task. Groups take turns.
   */
  run<T>(task: () => Promise<T>, group?: unknown): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.push(() => task().then(resolve, reject), group)
      if (this.#workers < this.#atOnce) void this.#work()
    })
  }

  async #work(): Promise<void> {
    this.#workers += 1
    await Promise.resolve()
    while (!this.#waiting.isEmpty) {
      await this.#waiting.shift()()
      if (this.#clock.monotonicMs() - this.#sliceStartMs >= SLICE_MS) await this.#letOthersRun()
    }
    this.#workers -= 1
  }

  /** All workers pause together. */
  #letOthersRun(): Promise<void> {
    this.#rest ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#rest = undefined
        this.#sliceStartMs = this.#clock.monotonicMs()
        resolve()
      })
    })
    return this.#rest
  }
}
