/**
 * One life of a process. While the process is paused (SIGSTOP), none of its code runs. Timers that end meanwhile fire
 * when it continues. After its death none of its code runs.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { World } from './world.ts'

/** The wall-clock time at which every world begins. */
const EPOCH_MS = 1_800_000_000_000

/** Thrown when code of a dead process uses the disk. */
export class DeadProcessError extends Error {
  override readonly name = 'DeadProcessError'
}

export class SimulatedProcess {
  readonly host: string
  readonly #world: World
  readonly #onDeath: (() => void)[] = []
  #waiting: (() => void)[] = []
  #state: 'running' | 'paused' | 'dead' = 'running'
  /** The error of the machine's wall clock. */
  readonly clockOffsetMs: () => number

  constructor(world: World, host: string, clockOffsetMs: () => number = () => 0) {
    this.#world = world
    this.host = host
    this.clockOffsetMs = clockOffsetMs
  }

  get isDead(): boolean {
    return this.#state === 'dead'
  }

  get isPaused(): boolean {
    return this.#state === 'paused'
  }

  readonly clock: Clock = {
    now: () => EPOCH_MS + Math.floor(this.#world.nowMs) + this.clockOffsetMs(),
    monotonicMs: () => this.#world.nowMs,
    after: (delayMs, action) => this.after(delayMs, action),
    sleep: (delayMs, signal) => this.#sleep(delayMs, signal),
  }

  /** Runs `action` in this process, `delayMs` from now. */
  after(delayMs: number, action: () => void): () => void {
    let cancelled = false
    const cancel = this.#world.after(delayMs, () => this.run(() => cancelled || action()))
    return () => {
      cancelled = true
      cancel()
    }
  }

  #sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason as Error)
      const onAbort = (): void => {
        cancel()
        reject(signal?.reason as Error)
      }
      const cancel = this.after(delayMs, () => {
        signal?.removeEventListener('abort', onAbort)
        resolve()
      })
      signal?.addEventListener('abort', onAbort, { once: true })
    })
  }

  /** Runs `action` now, or when a paused process continues, or never if the process is dead. */
  run(action: () => void): void {
    if (this.#state === 'running') action()
    else if (this.#state === 'paused') this.#waiting.push(action)
  }

  mustLive(): void {
    if (this.isDead) throw new DeadProcessError(`the process on ${this.host} is dead`)
  }

  onDeath(action: () => void): void {
    this.#onDeath.push(action)
  }

  pause(): void {
    if (this.#state === 'running') this.#state = 'paused'
  }

  continue(): void {
    if (this.#state !== 'paused') return
    this.#state = 'running'
    const waiting = this.#waiting
    this.#waiting = []
    // The actions run one after another, as in a process that works off its backlog.
    for (const action of waiting) this.#world.after(0, () => this.run(action))
  }

  kill(): void {
    if (this.isDead) return
    this.#state = 'dead'
    this.#waiting = []
    for (const action of this.#onDeath.splice(0)) action()
  }
}
