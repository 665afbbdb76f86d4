/** Runs the steps of chores in turns, a few at a time. A chore that fails waits longer each time, and the others go on. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../../common/runtime/clock.ts'
import { Turns } from '../../common/runtime/event-loop.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { Chore } from './chore.ts'

const STEPS_AT_ONCE = 6
const PAUSE_MS = { first: 250, longest: 30_000 }
/** Elections and compaction make single steps fail. */
const FAILURES_UNTIL_PROBLEM = 3

export interface Problem {
  readonly reason: string
  /** In monotonic time. */
  readonly sinceMs: number
}

interface Standing {
  isDue: boolean
  failures: number
  retryAtMs: number
  problem: Problem | undefined
}

export class ChoreQueue {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #mayRun: () => boolean
  readonly #chores = new Map<Chore, Standing>()
  readonly #ready = new Set<Chore>()
  readonly #running = new Set<Chore>()

  constructor(options: { clock: Clock; logger: Logger; mayRun: () => boolean }) {
    this.#clock = options.clock
    this.#logger = options.logger
    this.#mayRun = options.mayRun
  }

  add(chore: Chore): void {
    this.#chores.set(chore, { isDue: true, failures: 0, retryAtMs: 0, problem: undefined })
  }

  remove(chore: Chore): void {
    this.#chores.delete(chore)
    this.#ready.delete(chore)
  }

  get isIdle(): boolean {
    return this.#running.size === 0
  }

  /** Infinity if nothing waits. */
  get waitingSinceMs(): number {
    return this.#chores
      .keys()
      .reduce((least, { waitingSinceMs }) => Math.min(least, waitingSinceMs), Infinity)
  }

  get oldestProblem(): Problem | undefined {
    const problems = [...this.#chores.values()].flatMap(({ problem }) => problem ?? [])
    return problems.sort((a, b) => a.sinceMs - b.sinceMs)[0]
  }

  hurry(thoroughly: boolean): void {
    for (const [chore, standing] of this.#chores) {
      chore.hurry(thoroughly)
      standing.retryAtMs = 0
    }
  }

  /** Starts the chores that are due. */
  async look(): Promise<void> {
    const turns = new Turns(this.#clock)
    for (const [chore, standing] of this.#chores) {
      if (chore.look()) standing.isDue = true
      const isFree = !this.#running.has(chore) && standing.retryAtMs <= this.#clock.monotonicMs()
      if (standing.isDue && isFree) this.#ready.add(chore)
      if (turns.isOver()) await turns.next()
    }
    this.#startSteps()
  }

  #startSteps(): void {
    for (const chore of this.#ready) {
      if (this.#running.size >= STEPS_AT_ONCE || !this.#mayRun()) return
      this.#ready.delete(chore)
      this.#running.add(chore)
      void this.#step(chore, this.#chores.get(chore)!)
    }
  }

  async #step(chore: Chore, standing: Standing): Promise<void> {
    standing.isDue = false
    try {
      if (await chore.step()) standing.isDue = true
      if (standing.problem !== undefined) this.#logger.info({ of: chore.name }, 'the backup works again')
      standing.failures = 0
      standing.problem = undefined
    } catch (error) {
      if (this.#chores.has(chore)) this.#failed(chore, standing, error as Error)
    }
    // Thousands of idle partitions would otherwise have their steps in one turn of the event loop.
    await nextTurn()
    this.#running.delete(chore)
    if (standing.isDue && standing.failures === 0 && this.#chores.has(chore)) this.#ready.add(chore)
    this.#startSteps()
  }

  #failed({ name }: Chore, standing: Standing, error: Error): void {
    const nowMs = this.#clock.monotonicMs()
    standing.isDue = true
    standing.retryAtMs = nowMs + Math.min(PAUSE_MS.first * 2 ** standing.failures, PAUSE_MS.longest)
    standing.failures += 1
    const level = standing.failures === FAILURES_UNTIL_PROBLEM ? 'warn' : 'debug'
    this.#logger[level]({ of: name, reason: error.message }, 'the backup failed, and will be retried')
    if (standing.failures < FAILURES_UNTIL_PROBLEM) return
    standing.problem = { reason: `${name}: ${error.message}`, sinceMs: standing.problem?.sinceMs ?? nowMs }
  }
}
