/**
 * Measures how long the turns of the event loop take, from when the thread wakes up until it waits again. A client or
 * timer that needs the loop meanwhile has to wait that long. The measurement runs once per turn and never wakes the
 * loop, because it uses an unreferenced immediate: that runs at the end of a turn and still lets the loop wait for
 * its next event.
 *
 * In wall-clock time, a turn includes the time that other processes had the processor. The processor time of this
 * thread shows the difference. It is read at most once per millisecond, because reading it takes a system call.
 */
import { performance } from 'node:perf_hooks'

const CPU_LOOK_MS = 1
const MICROSECONDS_PER_MS = 1e3
/** The longest turn is reported for one to two of these windows. */
const WINDOW_MS = 60_000

/** The duration of one turn, in milliseconds. */
export interface Turn {
  readonly wallMs: number
  /** Processor time of this thread. It may include up to CPU_LOOK_MS of earlier turns. */
  readonly cpuMs: number
}

/** The times that the process reports about itself, in milliseconds from an arbitrary start. */
export interface LoopTimes {
  now(): number
  /** Time spent waiting for events. */
  idle(): number
  /** Processor time of this thread. */
  cpu(): number
}

const ownTimes: LoopTimes = {
  now: () => performance.now(),
  idle: () => performance.nodeTiming.idleTime,
  cpu: () => {
    const { user, system } = process.threadCpuUsage()
    return (user + system) / MICROSECONDS_PER_MS
  },
}

/** Calls `onTurn` at the end of each turn. The returned function stops this. */
export function watchTurns(onTurn: (turn: Turn) => void): () => void {
  const measure = turnMeter()
  const look = (): void => {
    onTurn(measure())
    next = setImmediate(look).unref()
  }
  let next = setImmediate(look).unref()
  return () => clearImmediate(next)
}

/** Returns a function that measures the time since its previous call, without the time spent waiting for events. */
export function turnMeter(times: LoopTimes = ownTimes): () => Turn {
  let now = times.now()
  let idle = times.idle()
  let cpu = times.cpu()
  let cpuLookedMs = now
  return () => {
    const [nowBefore, idleBefore, cpuBefore] = [now, idle, cpu]
    now = times.now()
    idle = times.idle()
    if (now - cpuLookedMs >= CPU_LOOK_MS) {
      cpu = times.cpu()
      cpuLookedMs = now
    }
    // The two clocks are not read at the same moment, so the difference can be negative.
    const wallMs = Math.max(0, now - nowBefore - (idle - idleBefore))
    return { wallMs, cpuMs: Math.min(wallMs, cpu - cpuBefore) }
  }
}

/** The largest value of the last one to two windows. Reading does not reset it, so every reader of the metrics sees it. */
export class RecentMax {
  #present = 0
  #past = 0
  #sinceMs = -Infinity

  add(value: number, nowMs: number): void {
    this.#turn(nowMs)
    if (value > this.#present) this.#present = value
  }

  value(nowMs: number): number {
    this.#turn(nowMs)
    return Math.max(this.#present, this.#past)
  }

  #turn(nowMs: number): void {
    const ageMs = nowMs - this.#sinceMs
    if (ageMs < WINDOW_MS) return
    this.#past = ageMs < 2 * WINDOW_MS ? this.#present : 0
    this.#present = 0
    this.#sinceMs = nowMs
  }
}
