/** Collects what a running task says about itself, for the worker. */
import type { HealthReport, WorkerLink } from './order.ts'

const MAX_FLAGS = 20
const MAX_FLAG_CHARS = 2000

/** The same loss may happen to each record. */
const REPEAT_MS = 60_000

type Link = Pick<WorkerLink, 'log'> & Partial<Pick<WorkerLink, 'reportLoss'>>

export class Health {
  deadLetters = 0
  skippedRecords = 0
  readonly #link: Link
  readonly #lostMs = new Map<string, number>()
  readonly #flags = new Map<string, string>()
  readonly #waits = new Set<{ readonly what: string; readonly sinceMs: number }>()
  #movedMs = 0

  constructor(link: Link) {
    this.#link = link
  }

  readonly flag = (subject: string, text: string | undefined): void => {
    if (text === undefined) return void this.#flags.delete(subject)
    if (text !== this.#flags.get(subject)) void this.#link.log('WARN', text)
    this.#flags.set(subject, text)
  }

  readonly reportLoss = (subject: string, text: string): void => {
    if (performance.now() - (this.#lostMs.get(subject) ?? -Infinity) < REPEAT_MS) return
    this.#lostMs.set(subject, performance.now())
    void this.#link.log('WARN', text)
    void this.#link.reportLoss?.(subject, text.slice(0, MAX_FLAG_CHARS))
  }

  readonly waitsFor = (what: string): Disposable => {
    const wait = { what, sinceMs: performance.now() }
    this.#waits.add(wait)
    return { [Symbol.dispose]: () => void this.#waits.delete(wait) }
  }

  /** The task has made progress within its waits. */
  moved(): void {
    this.#movedMs = performance.now()
  }

  takeReport(): HealthReport {
    const { deadLetters, skippedRecords } = this
    this.deadLetters = this.skippedRecords = 0
    const flags = [...this.#flags.values().take(MAX_FLAGS)].map((text) => text.slice(0, MAX_FLAG_CHARS))
    if (this.#flags.size > MAX_FLAGS) flags.push(`The log has ${this.#flags.size - MAX_FLAGS} more warnings.`)
    const [oldest] = this.#waits
    const wait = oldest && {
      what: oldest.what,
      ms: performance.now() - Math.max(oldest.sinceMs, this.#movedMs),
    }
    return { flags, wait, deadLetters, skippedRecords }
  }
}
