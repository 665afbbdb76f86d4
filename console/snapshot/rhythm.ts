/** Decides when the console asks the brokers. */
import type { Clock } from '../../common/runtime/clock.ts'

/** Repeats an action. Two runs never overlap. */
export class Rhythm {
  readonly #clock: Clock
  readonly #periodMs: (tookMs: number) => number
  readonly #action: (isWanted: boolean) => Promise<void>
  #next: PromiseWithResolvers<void> | undefined
  #isRunning = false
  #isStopped = false
  #cancel = (): void => {}

  /** The period counts from start to start. `action` must not reject. Its argument says whether a caller waits for this run. */
  constructor(
    clock: Clock,
    periodMs: (tookMs: number) => number,
    action: (isWanted: boolean) => Promise<void>,
  ) {
    this.#clock = clock
    this.#periodMs = periodMs
    this.#action = action
  }

  /** Resolves after a run that began after this call. The first call starts the rhythm. */
  now(): Promise<void> {
    if (this.#isStopped) return Promise.resolve()
    const { promise } = (this.#next ??= Promise.withResolvers())
    if (!this.#isRunning) void this.#run()
    return promise
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
    this.#next?.resolve()
  }

  async #run(): Promise<void> {
    const wanted = this.#next
    const startedMs = this.#clock.monotonicMs()
    this.#cancel()
    this.#next = undefined
    this.#isRunning = true
    await this.#action(wanted !== undefined)
    this.#isRunning = false
    wanted?.resolve()
    if (this.#isStopped) return
    if (this.#next !== undefined) return void this.#run()
    const tookMs = this.#clock.monotonicMs() - startedMs
    this.#cancel = this.#clock.after(Math.max(0, this.#periodMs(tookMs) - tookMs), () => void this.#run())
  }
}

/** Work takes at most a fifth of the time, unless the pause would be over a minute. */
const [PERIOD_FOR_WORK, LONGEST_PERIOD_MS] = [5, 60_000]

/** One kind of question to each broker. A slow broker is asked less often, and never twice at a time. */
export class Errands {
  readonly #clock: Clock
  readonly #heard = new Set<number>()
  readonly #brokers = new Map<number, { running: Promise<void> | undefined; notBeforeMs: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** `errand` must not reject. With `isWanted`, it runs even if the broker was slow. */
  run(broker: number, isWanted: boolean, errand: () => Promise<void>): Promise<void> {
    const last = this.#brokers.get(broker)
    const startedMs = this.#clock.monotonicMs()
    if (last?.running !== undefined) return last.running
    if (!isWanted && startedMs < (last?.notBeforeMs ?? 0)) return Promise.resolve()
    const running = errand().then(() => {
      this.#heard.add(broker)
      const periodMs = Math.min((this.#clock.monotonicMs() - startedMs) * PERIOD_FOR_WORK, LONGEST_PERIOD_MS)
      this.#brokers.set(broker, { running: undefined, notBeforeMs: startedMs + periodMs })
    })
    this.#brokers.set(broker, { running, notBeforeMs: 0 })
    return running
  }

  hasHeard(broker: number): boolean {
    return this.#heard.has(broker)
  }

  /** Ends the pause of a broker. Its last errand took long only because the broker was away. */
  forgive(broker: number): void {
    const last = this.#brokers.get(broker)
    if (last !== undefined) last.notBeforeMs = 0
  }
}

/** Waits for `work`, but not longer than `limitMs`. Returns whether the work has ended. */
export async function within(clock: Clock, limitMs: number, work: Promise<unknown>): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const cancel = clock.after(limitMs, () => resolve(false))
  try {
    return await Promise.race([promise, work.then(() => true)])
  } finally {
    cancel()
  }
}

const STEP_MS = 250

/** Like `clock.after`, but it waits in steps. So a long time without the processor counts as only one step. */
export function afterRunningFor(clock: Clock, ms: number, action: () => void): () => void {
  let cancel: () => void
  const wait = (leftMs: number): void => {
    cancel =
      leftMs <= STEP_MS ? clock.after(leftMs, action) : clock.after(STEP_MS, () => wait(leftMs - STEP_MS))
  }
  wait(ms)
  return () => cancel()
}
