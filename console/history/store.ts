/** Keeps the samples of the last hour in memory, and the mean of each minute on disk. A failing disk costs only the minutes. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import type { History } from '../api/cluster.ts'
import type { Context } from '../parts.ts'
import { within } from '../snapshot/rhythm.ts'
import { MinutesThread } from './minutes-thread.ts'
import type { Asked } from './minutes.ts'
import { meanOf, Recent, SLOT_MS, SLOTS_IN_MINUTE } from './recent.ts'

/** Seven days of this many series fit into `MAX_BYTES`, and their last hour takes 13 MB. */
export const MAX_SERIES = 4500
const MAX_SPAN_MS = 7 * 86_400_000
/** With its journal, the file stays below 200 MB. */
const MAX_BYTES = 195_000_000
const MAX_POINTS = 720
/** Each write rewrites the rows of this hour. */
const WRITE_AFTER_MINUTES = 5
const LAST_WRITE_WITHIN_MS = 3000

/** One line of a chart. Without keys it has only gaps. */
export type Line = Asked['lines'][number]

export class HistoryStore {
  readonly #context: Pick<Context, 'clock' | 'logger'>
  readonly #file: string
  readonly #recent = new Recent(MAX_SERIES)
  readonly #disk: MinutesThread
  /** The first minute that the disk lacks, and the minute of the last try. */
  #unwritten = Infinity
  #tried = Infinity
  #failure: string | undefined

  constructor(context: Pick<Context, 'clock' | 'logger'>, folder: string) {
    this.#context = context
    this.#file = path.join(folder, 'history.sqlite')
    this.#disk = new MinutesThread(this.#file, MAX_BYTES)
  }

  /** `samples` has the most important series first. */
  add(samples: readonly (readonly [key: string, value: number])[]): void {
    const slot = Math.floor(this.#context.clock.now() / SLOT_MS)
    const minute = minuteOf(slot)
    this.#recent.add(slot, samples)
    this.#unwritten = Math.min(this.#unwritten, minute)
    this.#tried = Math.min(this.#tried, minute)
    if (minute - this.#tried >= WRITE_AFTER_MINUTES) void this.#write(minute)
  }

  async read(lines: readonly Line[], spanMs: number): Promise<History> {
    const slots = Math.ceil(Math.min(spanMs, MAX_SPAN_MS) / SLOT_MS)
    const step = slots <= MAX_POINTS ? 1 : Math.ceil(slots / MAX_POINTS / SLOTS_IN_MINUTE) * SLOTS_IN_MINUTE
    const count = Math.ceil(slots / step)
    const nowSlot = Math.floor(this.#context.clock.now() / SLOT_MS)
    // The present slot may not have its sample yet.
    const last = this.#recent.last === nowSlot ? nowSlot : nowSlot - 1
    const from = (Math.floor(last / step) - count + 1) * step
    const inMemory = Math.min(Math.max(from, this.#recent.first), last + 1)
    const fromMinute = minuteOf(from)
    const stored = await this.#read({
      lines,
      from: fromMinute,
      count: from < inMemory ? minuteOf(inMemory - 1) - fromMinute + 1 : 0,
    })
    const values = lines.map(({ keys, combine }, index) => {
      const line = new Float32Array(last + 1 - from).fill(NaN)
      for (const [at, value] of (stored[index] ?? []).entries()) {
        const slot = (fromMinute + at) * SLOTS_IN_MINUTE - from
        line.fill(value, Math.max(0, slot), slot + SLOTS_IN_MINUTE)
      }
      line.set(this.#recent.read(keys, combine, inMemory, last + 1 - inMemory), inMemory - from)
      return Array.from({ length: count }, (_, point) => {
        const mean = meanOf(line, point * step, (point + 1) * step)
        return Number.isNaN(mean) ? null : Number(mean.toPrecision(7))
      })
    })
    return { fromMs: from * SLOT_MS, stepMs: step * SLOT_MS, values }
  }

  async stop(): Promise<void> {
    await within(this.#context.clock, LAST_WRITE_WITHIN_MS, this.#write(minuteOf(this.#recent.last) + 1))
    this.#disk.stop()
  }

  async #read(asked: Asked): Promise<Float32Array[]> {
    if (asked.count === 0 || !existsSync(this.#file)) return []
    return this.#disk.read(asked).catch((error: Error) => {
      this.#complain(error)
      return []
    })
  }

  /** Writes the minutes before `until`. After a failure, the next write has them again. */
  async #write(until: number): Promise<void> {
    const { keys } = this.#recent
    const from = Math.max(this.#unwritten, minuteOf(this.#recent.first))
    const count = until - from
    this.#tried = until
    if (keys.length === 0 || count <= 0) return
    const values = new Float32Array(keys.length * count)
    for (const [index, key] of keys.entries()) {
      const samples = this.#recent.read([key], 'sum', from * SLOTS_IN_MINUTE, count * SLOTS_IN_MINUTE)
      for (let at = 0; at < count; at++)
        values[index * count + at] = meanOf(samples, at * SLOTS_IN_MINUTE, (at + 1) * SLOTS_IN_MINUTE)
    }
    try {
      await this.#disk.write({ keys, from, values })
      this.#unwritten = until
      this.#failure = undefined
    } catch (error) {
      this.#complain(error as Error)
    }
  }

  #complain({ message }: Error): void {
    if (message !== this.#failure)
      this.#context.logger.warn(
        { file: this.#file, reason: message },
        'the history on disk cannot be used; charts may lack what is older than an hour',
      )
    this.#failure = message
  }
}

function minuteOf(slot: number): number {
  return Math.floor(slot / SLOTS_IN_MINUTE)
}
