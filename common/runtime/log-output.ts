/**
 * Writes log lines to a descriptor without ever waiting or failing, even if the disk is full or the reader of a pipe
 * has stopped. Lines that the system does not take wait here, up to a limit. Lines beyond the limit are lost, and
 * counted.
 */
import { constants, fstatSync, openSync, writeSync } from 'node:fs'
import { systemClock } from './clock.ts'

const MAX_WAITING_BYTES = 1024 * 1024
const RETRY_MS = 100
/** Time for the last lines to be written when the process ends. */
const FAREWELL_MS = 500
const FAREWELL_PAUSE_MS = 10

export interface LostLines {
  readonly lines: number
  /** The system's error code for why the lines could not be written. */
  readonly reason: string
}

export class LogOutput {
  readonly #descriptor: number
  readonly #onLost: (lost: LostLines) => void
  /** Lines in order. The first one may have been written in part. */
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #lostLines = 0
  #reason = ''
  #retries = false

  /** `onLost` is called when lines can be written again after some were lost. */
  constructor(descriptor: number, onLost: (lost: LostLines) => void) {
    this.#descriptor = withoutWaiting(descriptor)
    this.#onLost = onLost
  }

  write(line: string): void {
    if (this.#waitingBytes < MAX_WAITING_BYTES) {
      const bytes = Buffer.from(line)
      this.#waiting.push(bytes)
      this.#waitingBytes += bytes.length
    } else {
      this.#lostLines += 1
    }
    this.#flush()
  }

  /** Writes the last lines at the end of the process, when timers no longer run. */
  finish(): void {
    const pause = new Int32Array(new SharedArrayBuffer(4))
    for (
      let waitedMs = 0;
      this.#waiting.length > 0 && waitedMs < FAREWELL_MS;
      waitedMs += FAREWELL_PAUSE_MS
    ) {
      Atomics.wait(pause, 0, 0, FAREWELL_PAUSE_MS)
      this.#flush()
    }
  }

  #flush(): void {
    try {
      while (this.#waiting.length > 0) this.#writeFirst(this.#waiting[0]!)
    } catch (error) {
      this.#reason = (error as NodeJS.ErrnoException).code ?? String(error)
      return this.#flushLater()
    }
    if (this.#lostLines === 0) return
    const lost = { lines: this.#lostLines, reason: this.#reason }
    this.#lostLines = 0
    this.#onLost(lost)
  }

  #writeFirst(line: Buffer): void {
    const written = writeSync(this.#descriptor, line)
    this.#waitingBytes -= written
    if (written < line.length) this.#waiting[0] = line.subarray(written)
    else this.#waiting.shift()
  }

  #flushLater(): void {
    if (this.#retries) return
    this.#retries = true
    systemClock.after(RETRY_MS, () => {
      this.#retries = false
      this.#flush()
    })
  }
}

/** Returns a descriptor for the same output on which a write fails (EAGAIN) instead of waiting for the reader. */
function withoutWaiting(descriptor: number): number {
  if (fstatSync(descriptor).isFile()) return descriptor
  try {
    // The output is opened again, because the flag would otherwise also apply to other processes that write to the
    // same pipe or terminal.
    const { O_WRONLY, O_APPEND, O_NONBLOCK } = constants
    return openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_APPEND | O_NONBLOCK)
  } catch {
    // A socket cannot be opened like this. Node makes it non-blocking when it creates process.stdout.
    void process.stdout
    return descriptor
  }
}
