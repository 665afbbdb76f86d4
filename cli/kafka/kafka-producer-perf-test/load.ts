/** Sends the records of a perf test, and measures them. */
import type { DeliveryCallback } from '../../../client/producer/record.ts'
import type { Producer } from '../../../client/producer/producer.ts'
import { Throttle } from '../../throttle.ts'
import type { Payloads } from './payloads.ts'
import { progressLine, type Result, Tally } from './tally.ts'

export interface Load {
  readonly topic: string
  readonly records: number
  readonly warmupRecords: number
  /** Negative for no limit. */
  readonly perSecond: number
  readonly payloads: Payloads
  /** Undefined without transactions. */
  readonly transactionMs: number | undefined
  readonly reportEveryMs: number
  readonly onProgress: (line: string) => void
  readonly onFailure: (error: Error) => void
}

/** `steadyState` leaves out the records of the warm-up. */
export async function runLoad(
  producer: Producer,
  load: Load,
): Promise<{ all: Result; steadyState?: Result }> {
  const { topic, records, warmupRecords, payloads, transactionMs } = load
  if (transactionMs !== undefined) await producer.init()
  const meter = new Meter(load)
  const throttle = new Throttle(load.perSecond)
  let commitAtMs: number | undefined
  for (let index = 0; index < records; index++) {
    const nowMs = Date.now()
    if (transactionMs !== undefined && commitAtMs === undefined) {
      await producer.begin()
      commitAtMs = nowMs + transactionMs
    }
    if (index === warmupRecords && index > 0) meter.beginSteadyState(nowMs)
    const value = payloads(index)
    if (!producer.write({ topic, value, timestamp: nowMs }, meter.callbackFor(nowMs, value.length)))
      await producer.room()
    if (commitAtMs !== undefined && (nowMs >= commitAtMs || index === records - 1)) {
      await producer.commit()
      commitAtMs = undefined
    }
    if (index < records - 1 && throttle.pauseMs(index + 1, nowMs) > 0) await throttle.pause(index + 1)
  }
  await producer.flush()
  return meter.results()
}

class Meter {
  readonly #load: Load
  readonly #all = new Tally(Date.now())
  #steadyState: Tally | undefined
  #window = new Tally(Date.now())
  #announcesSteadyState = false
  /** Records of the same size and millisecond share a callback. */
  #shared:
    | { readonly sentMs: number; readonly bytes: number; readonly callback: DeliveryCallback }
    | undefined

  constructor(load: Load) {
    this.#load = load
  }

  beginSteadyState(nowMs: number): void {
    this.#steadyState = new Tally(nowMs)
    this.#window = new Tally(nowMs)
    this.#announcesSteadyState = true
    this.#shared = undefined
  }

  callbackFor(sentMs: number, bytes: number): DeliveryCallback {
    if (this.#shared?.sentMs === sentMs && this.#shared.bytes === bytes) return this.#shared.callback
    const steadyState = this.#steadyState
    const callback: DeliveryCallback = (error) => {
      if (error !== undefined) return this.#load.onFailure(error)
      const nowMs = Date.now()
      this.#all.add(bytes, nowMs - sentMs)
      steadyState?.add(bytes, nowMs - sentMs)
      if (steadyState === this.#steadyState) this.#addToWindow(bytes, nowMs - sentMs, nowMs)
    }
    this.#shared = { sentMs, bytes, callback }
    return callback
  }

  results(): { all: Result; steadyState?: Result } {
    const nowMs = Date.now()
    return {
      all: this.#all.result(nowMs),
      ...(this.#steadyState && { steadyState: this.#steadyState.result(nowMs) }),
    }
  }

  #addToWindow(bytes: number, latencyMs: number, nowMs: number): void {
    this.#window.add(bytes, latencyMs)
    if (nowMs - this.#window.startMs < this.#load.reportEveryMs) return
    if (this.#announcesSteadyState) this.#load.onProgress('In steady state.')
    this.#announcesSteadyState = false
    this.#load.onProgress(progressLine(this.#window.result(nowMs)))
    this.#window = new Tally(nowMs)
  }
}
