/** A plain model of a queue: which jobs were sent, and what workers were told and have said about them. */
import type { Story } from '../story.ts'

/** A job's value ends with what workers do with it. */
export const KINDS = ['works', 'fails', 'invalid'] as const

export interface Letter {
  readonly value: string
  readonly deliveries: number
}

export class Jobs {
  readonly sent = new Set<string>()
  readonly aborted = new Set<string>()
  /** A worker has tried to accept or reject these. It may not have got an answer. */
  readonly accepted = new Set<string>()
  readonly rejected = new Set<string>()
  readonly #story: Story
  readonly #deliveryLimit: number
  /** When the broker confirmed that a job has ended. */
  readonly #endedMs = new Map<string, number>()

  constructor(story: Story, deliveryLimit: number) {
    this.#story = story
    this.#deliveryLimit = deliveryLimit
  }

  get ended(): number {
    return this.#endedMs.size
  }

  delivered(value: string, deliveries: number, askedMs: number): void {
    if (this.aborted.has(value)) this.#story.violation(`the aborted job ${value} was delivered`)
    if (deliveries > this.#deliveryLimit) this.#story.violation(`${value} was delivered ${deliveries} times`)
    if (askedMs > (this.#endedMs.get(value) ?? Infinity))
      this.#story.violation(`${value} came back after its end was confirmed`)
  }

  confirmed(value: string, nowMs: number): void {
    if (!this.#endedMs.has(value)) this.#endedMs.set(value, nowMs)
  }

  /** The queue is empty. `discarded` is the broker's count. */
  checkEnd(letters: readonly Letter[], discarded: number): void {
    for (const { value, deliveries } of letters)
      if (!this.rejected.has(value) && deliveries !== this.#deliveryLimit)
        this.#story.violation(
          `${value} became a dead letter after ${deliveries} deliveries, and nobody rejected it`,
        )
    const lettered = new Set(letters.map(({ value }) => value))
    const missing = [...this.sent.difference(this.accepted).difference(lettered)]
    if (missing.length > discarded)
      this.#story.violation(
        `${missing.length - discarded} jobs are lost. Neither accepted nor dead letters: ${missing.slice(0, 5).join(', ')}`,
      )
  }
}
