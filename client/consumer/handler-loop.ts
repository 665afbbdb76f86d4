/** The loop of `Consumer.run`: it gives one record after another to the application's handler. */
import { AsyncLocalStorage } from 'node:async_hooks'

import type { ConsumedRecord } from './partition-reader.ts'

/** The record counts as handled when the function has returned, or its promise has resolved. */
export type RecordHandler = (record: ConsumedRecord) => unknown

export class HandlerLoop {
  /** The record that the handler has now. */
  inHand: ConsumedRecord | undefined
  /** The error of the handler or of a poll. */
  failure: { readonly error: unknown } | undefined
  /** Never rejects. */
  readonly ended: Promise<void>
  /** Has the number of the handler's call. A record there would keep its whole response alive in each timer and socket. */
  readonly #context = new AsyncLocalStorage<number>()
  #calls = 0

  /** `putBack` gets the record whose handler has thrown. */
  constructor(
    records: AsyncIterable<ConsumedRecord>,
    handler: RecordHandler,
    putBack: (record: ConsumedRecord) => void,
  ) {
    this.ended = this.#run(records, handler, putBack)
  }

  /** Whether the running code belongs to the handler, which must not wait for its own end. */
  get isCaller(): boolean {
    return this.inHand !== undefined && this.#context.getStore() === this.#calls
  }

  async #run(
    records: AsyncIterable<ConsumedRecord>,
    handler: RecordHandler,
    putBack: (record: ConsumedRecord) => void,
  ): Promise<void> {
    try {
      for await (const record of records) {
        this.inHand = record
        const result = this.#context.run((this.#calls += 1), handler, record)
        if (result !== undefined) await (result as Promise<unknown>)
        this.inHand = undefined
      }
    } catch (error) {
      this.failure = { error }
      if (this.inHand !== undefined) putBack(this.inHand)
      this.inHand = undefined
    }
    this.#context.disable()
  }
}
