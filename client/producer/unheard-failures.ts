/**
 * The failures of records that have no callback. Nobody knows which caller wrote such a record. So its failure rejects every `flush`,
 * `room` and `close` that waits for the record, or else the next one.
 */
import type { KafkaError } from '../../common/protocol/errors.ts'

export class UnheardFailures {
  /** The round of the latest record without a callback. */
  writtenRound = 0
  /** The first failure that no call has reported, and the latest round that it may concern. */
  #pending: { readonly error: KafkaError; readonly untilRound: number } | undefined
  readonly #calls = new Set<{ readonly round: number; error: KafkaError | undefined }>()

  get isEmpty(): boolean {
    return this.#pending === undefined
  }

  add(error: KafkaError, round: number): void {
    this.#pending = { error: this.#pending?.error ?? error, untilRound: this.writtenRound }
    for (const call of this.#calls) if (round <= call.round) call.error ??= error
  }

  /** Waits, and then throws if a record up to `round` has failed. */
  async reportAfter(round: number, wait: Promise<void>): Promise<void> {
    const call = { round, error: this.#pending?.error }
    this.#calls.add(call)
    await wait
    this.#calls.delete(call)
    if (call.error === undefined) return
    if (this.#pending !== undefined && this.#pending.untilRound <= round) this.#pending = undefined
    throw call.error
  }
}
