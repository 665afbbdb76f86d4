/**
 * Ends the process if a run does not end. A broker in an endless loop stops simulated time and all timers, so only
 * another thread can notice it. The limit is in processor time, because a busy machine slows every run.
 */
import { writeSync } from 'node:fs'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'

const CHECK_MS = 1000

export class Watchdog {
  readonly #worker: Worker

  constructor(limitMs: number) {
    this.#worker = new Worker(new URL(import.meta.url), { workerData: limitMs, execArgv: [] })
    this.#worker.unref()
  }

  /** A run begins, so the previous one has ended. */
  begin(seed: number): void {
    this.#worker.postMessage(seed, [])
  }
}

function watch(limitMs: number): void {
  let timer: NodeJS.Timeout | undefined
  parentPort!.on('message', (seed: number) => {
    clearInterval(timer)
    const begun = process.cpuUsage()
    timer = setInterval(() => {
      const { user, system } = process.cpuUsage(begun)
      if ((user + system) / 1000 < limitMs) return
      // The main thread is busy, and `console.log` and `process.exit` would need it.
      writeSync(
        1,
        `seed ${seed}: VIOLATED, the run has not ended after ${limitMs / 1000} s of processor time\n`,
      )
      process.kill(process.pid, 'SIGKILL')
    }, CHECK_MS)
  })
}

if (!isMainThread) watch(workerData as number)
