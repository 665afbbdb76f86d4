/**
 * Merges the lines of several sources into one stream, ordered by time as far as possible. Each line is held for a moment,
 * because earlier lines may still arrive from other sources. Older lines (the backlog) are held until all sources have sent
 * their backlog.
 *
 * The amount of held text is limited. If it is too much, or if the reader is slow, `push` waits. The source then waits, too,
 * and its further lines stay on its host.
 */
import type { Clock } from '../../common/runtime/clock.ts'

export interface Timed {
  /** If undefined, the line belongs after the previous line of its source. */
  readonly timeMs: number | undefined
  readonly text: string
}

export interface LogMergeOptions<T> {
  /** The number of sources that will send a backlog. */
  readonly sources: number
  readonly clock: Clock
  /** Resolves once there is room for more. */
  readonly write: (entry: T) => Promise<void>
  readonly holdMs?: number
  readonly maxHeldChars?: number
}

interface Held<T> {
  readonly entry: T
  readonly arrivedMs: number
}

const HOLD_MS = 300
const MAX_HELD_CHARS = 16 * 1024 * 1024

export class LogMerge<T extends Timed> {
  readonly #options: Required<LogMergeOptions<T>>
  #held: Held<T>[] = []
  #heldChars = 0
  #backlogs: number
  #isTimed = false
  #writing: Promise<void> = Promise.resolve()

  constructor(options: LogMergeOptions<T>) {
    this.#options = { holdMs: HOLD_MS, maxHeldChars: MAX_HELD_CHARS, ...options }
    this.#backlogs = options.sources
  }

  /** Resolves once there is room for more. */
  async push(entry: T): Promise<void> {
    this.#held.push({ entry, arrivedMs: this.#options.clock.monotonicMs() })
    this.#heldChars += entry.text.length
    if (this.#heldChars > this.#options.maxHeldChars) await this.#flush(() => true)
    else this.#flushSoon()
  }

  /** Call this once for each source, when it has sent its backlog or has none. */
  caughtUp(): void {
    this.#backlogs -= 1
    this.#flushSoon()
  }

  /** Writes all lines that are still held. */
  async end(): Promise<void> {
    await this.#flush(() => true)
  }

  #flushSoon(): void {
    if (this.#isTimed || this.#backlogs > 0 || this.#held.length === 0) return
    this.#isTimed = true
    const { clock, holdMs } = this.#options
    clock.after(holdMs, () => {
      this.#isTimed = false
      const arrivedBy = clock.monotonicMs() - holdMs
      void this.#flush(({ arrivedMs }) => arrivedMs <= arrivedBy).then(() => this.#flushSoon())
    })
  }

  /** Writes the lines that are due in the order of their time, together with all earlier ones. */
  #flush(isDue: (held: Held<T>) => boolean): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      const due = this.#held.filter((held) => isDue(held))
      const latestMs = due.reduce((latest, { entry }) => Math.max(latest, entry.timeMs ?? 0), 0)
      const goes = (held: Held<T>): boolean => isDue(held) || (held.entry.timeMs ?? 0) <= latestMs
      const [going, staying]: [Held<T>[], Held<T>[]] = [[], []]
      for (const held of this.#held) (due.length > 0 && goes(held) ? going : staying).push(held)
      this.#held = staying
      this.#heldChars = this.#held.reduce((sum, { entry }) => sum + entry.text.length, 0)
      for (const { entry } of going.toSorted((a, b) => (a.entry.timeMs ?? 0) - (b.entry.timeMs ?? 0)))
        await this.#options.write(entry)
    })
    return this.#writing
  }
}
