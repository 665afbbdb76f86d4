/** Runs a user's processor in one task, with its stores, its schedules and its timers. */
import { isDeepStrictEqual } from 'node:util'

import { type Duration, msOf } from '../duration.ts'
import { type Place, StreamsError } from '../errors.ts'
import { shown } from '../serdes.ts'
import { type DuePlan, DueRows } from '../stores/due-rows.ts'
import { type Codec, int64 } from '../stores/fields.ts'
import { checkTime } from '../stores/typed-stores.ts'
import type { Clock, Header, NodeContext, Row, Step, StorePlan, StreamRecord } from '../topology/plan.ts'
import { recordOf } from './flow.ts'
import { checkResult, synchronous, type UserFunction } from './user-functions.ts'

/** A timer of the wall clock fires up to this much late. */
const WALL_TICK_MS = 100

/** The result of `keyValueStore`, `windowStore` or `sessionStore`. */
export interface StoreDefinition<Store> {
  readonly plan: StorePlan
  open(context: NodeContext, timestamp: () => number): Store
}

/** The result of `timerStore`. */
export interface TimerDefinition<K> {
  readonly plan: DuePlan
  readonly clock: Clock
  readonly keys: Codec<K>
}

export type Definition = StoreDefinition<unknown> | TimerDefinition<unknown>

/** Each key has at most one timer, which fires once. */
export interface Timers<K> {
  /** Replaces the key's timer. */
  set(key: K, atMs: number): void
  get(key: K): number | undefined
  cancel(key: K): void
}

/** By default, a record has the timestamp and the headers of the record in hand, or the time of the scheduled call or the timer. */
export interface RecordDetails {
  readonly timestamp?: number
  readonly headers?: readonly Header[]
}

interface TaskContext {
  /** Such as `1_0`: the sub-topology and the partition. */
  readonly taskId: string
  readonly store: <Store>(definition: StoreDefinition<Store>) => Store
  /** Timers survive a crash. Call this once for each definition, when the processor starts. */
  readonly timers: <K>(definition: TimerDefinition<K>, onTimer: (key: K, atMs: number) => void) => Timers<K>
  /** Java's punctuation. Returns the function that cancels it. */
  readonly schedule: (interval: Duration, clock: Clock, call: (nowMs: number) => void) => () => void
  /** Stream time is the latest timestamp that the task has read, or -1. */
  readonly now: (clock: Clock) => number
  /** Where the input record in hand is in Kafka. */
  readonly place: () => Place | undefined
}

export interface ProcessorContext<K, V> extends TaskContext {
  readonly forward: (record: { readonly key: K; readonly value: V } & RecordDetails) => void
}

export interface ValueProcessorContext<V> extends TaskContext {
  /** The record gets the key of the record in hand, or of the timer. */
  readonly forward: (value: V, details?: RecordDetails) => void
}

type Handler<K, V> = (value: V, key: K, record: StreamRecord<K, V>) => void
export type Processor<K, V> = Handler<K, V> | { readonly process: Handler<K, V>; readonly close?: () => void }

export function checkClock(clock: unknown): Clock {
  if (clock === 'stream' || clock === 'wall') return clock
  throw new TypeError(`The clock is ${shown(clock)}. It must be 'stream' or 'wall'.`)
}

function isHeader(header: unknown): boolean {
  const { key, value } = Object(header) as Partial<Header>
  return typeof key === 'string' && (value === null || ArrayBuffer.isView(value))
}

export class ProcessorStep implements Step {
  readonly #context: NodeContext
  readonly #method: 'process' | 'processValues'
  readonly #definitions: readonly Definition[]
  /** Each function fires the due timers of its definition. */
  readonly #timers = new Map<TimerDefinition<unknown>, () => void>()
  readonly #process: UserFunction
  readonly close: () => void
  /** The record, timer or scheduled call in hand. A scheduled call has undefined as its key. */
  #inHand: StreamRecord | undefined
  #isStarting = true

  constructor(
    context: NodeContext,
    method: 'process' | 'processValues',
    start: UserFunction,
    definitions: readonly Definition[],
  ) {
    this.#context = context
    this.#method = method
    this.#definitions = definitions
    const started = start(this.#userContext())
    this.#isStarting = false
    const { process, close } = (
      typeof started === 'function' ? { process: started } : Object(started)
    ) as Partial<Record<string, UserFunction>>
    if (typeof process !== 'function')
      throw new StreamsError(
        `The function of ${method}() must return the handler for records: ${method}((context) => (value, key) => { ... }).`,
      )
    this.#process = synchronous(method, process, started)
    this.close = synchronous('close', close ?? (() => {}), started)
    const idle = definitions.find((definition) => 'clock' in definition && !this.#timers.has(definition))
    if (idle !== undefined)
      throw new StreamsError(
        `The timers of ${idle.plan.name} would never fire. Call context.timers() when the processor starts.`,
      )
  }

  /** Due timers fire first, because the record could otherwise replace a timer whose time has passed. */
  process(record: StreamRecord): void {
    try {
      this.#fireTimers()
    } finally {
      this.#handle(record, () => this.#process(record.value, record.key, record))
    }
    this.#fireTimers()
  }

  #fireTimers(): void {
    for (const fire of this.#timers.values()) fire()
  }

  #handle(record: StreamRecord, call: () => void): void {
    const outer = this.#inHand
    this.#inHand = record
    try {
      call()
    } finally {
      this.#inHand = outer
    }
  }

  #userContext(): ProcessorContext<unknown, unknown> | ValueProcessorContext<unknown> {
    const context = this.#context
    return {
      taskId: context.taskId,
      now: (clock) => context.now(checkClock(clock)),
      place: () => context.place(),
      store: (definition) => this.#declared(definition, 'store').open(context, () => this.#timestamp()),
      timers: (definition, onTimer) =>
        this.#openTimers(this.#declared(definition, 'timers'), synchronous('timers', onTimer)),
      schedule: (interval, clock, given) => {
        const [intervalMs, checked, call] = [
          msOf(interval, 'The interval', 1),
          checkClock(clock),
          synchronous('schedule', given),
        ]
        return context.schedule(intervalMs, checked, (nowMs) =>
          this.#handle(recordOf(undefined, null, nowMs, []), () => call(nowMs)),
        )
      },
      forward: (given: unknown, details?: RecordDetails) => {
        if (this.#method === 'processValues') return this.#forward(this.#inHand?.key, given, details)
        const record = Object(given) as Partial<StreamRecord>
        if (record.key === undefined || record.value === undefined)
          throw new TypeError(`forward() needs { key, value }, but got ${shown(given)}.`)
        return this.#forward(record.key, record.value, record)
      },
    }
  }

  #declared<D extends Definition>(definition: D, method: 'store' | 'timers'): D {
    const name = (Object(definition) as Partial<Definition>).plan?.name ?? shown(definition)
    if (!this.#definitions.includes(definition))
      throw new StreamsError(
        `The store ${name} is not among the definitions in the option stores of ${this.#method}().`,
      )
    const right = 'clock' in definition ? 'timers' : 'store'
    if (method !== right) throw new StreamsError(`Open ${name} with context.${right}().`)
    return definition
  }

  /** The timestamp of a change in a store. */
  #timestamp(): number {
    return this.#isStarting
      ? Math.max(0, this.#context.now('stream'))
      : this.#current('change a store').timestamp
  }

  #current(action: string): StreamRecord {
    if (this.#inHand !== undefined) return this.#inHand
    throw new StreamsError(
      `A processor can ${action} only while it handles a record, a timer or a scheduled call. Use mapAsync() to wait for I/O.`,
    )
  }

  #forward(key: unknown, value: unknown, details: RecordDetails = {}): void {
    const current = this.#current('forward')
    const { timestamp = current.timestamp, headers = current.headers } = details
    if (key === undefined)
      throw new StreamsError(
        'A scheduled call of processValues() has no key to forward. Use timers, or process().',
      )
    if (typeof details !== 'object')
      throw new TypeError('forward() of processValues() takes the value first, and no key.')
    if (headers !== current.headers && !(Array.isArray(headers) && headers.every(isHeader)))
      throw new TypeError(
        `The headers are ${shown(headers)}. They must be a list of { key: string, value: Buffer or null }.`,
      )
    this.#context.forward(
      recordOf(key, checkResult(this.#method, value), checkTime(timestamp, 'The timestamp'), headers),
    )
  }

  #openTimers(definition: TimerDefinition<unknown>, onTimer: UserFunction): Timers<unknown> {
    const { plan, clock, keys } = definition
    if (this.#timers.has(definition))
      throw new StreamsError(
        `The timers of ${plan.name} are already open. Call context.timers() only when the processor starts.`,
      )
    const rows = new DueRows(this.#context, plan)
    let firing: Row | undefined
    const fireOne = (row: Row) => {
      const [key, atMs] = [keys.unpack(row.key), plan.timeOf(row)]
      firing = row
      try {
        this.#handle(recordOf(key, null, atMs, []), () => onTimer(key, atMs))
      } finally {
        firing = undefined
      }
    }
    const quiet = clock === 'stream' ? this.#context.clock(undefined) : undefined
    const fire = () => rows.drain(Math.max(this.#context.now(clock), quiet?.nowMs() ?? -1), fireOne)
    quiet?.watch({ dueMs: (isExact) => rows.dueMs(isExact), close: fire })
    this.#timers.set(definition, fire)
    this.#context.schedule(clock === 'wall' ? WALL_TICK_MS : 1, clock, fire)
    return {
      set: (key, atMs) => {
        const row = {
          key: keys.pack(key),
          value: int64(checkTime(atMs, "The timer's time")),
          timestamp: this.#timestamp(),
        }
        if (row.key === firing?.key && row.value <= firing.value)
          throw new RangeError(
            `The timer of ${shown(key)} would fire endlessly. Set it to a time after ${plan.timeOf(firing)}.`,
          )
        if (this.#method === 'processValues' && !isDeepStrictEqual(key, this.#inHand?.key))
          throw new StreamsError(
            'processValues() can set a timer only for the current key. Use process() for other keys.',
          )
        rows.put(row)
      },
      get(key) {
        const row = rows.get(keys.pack(key))
        return row && plan.timeOf(row)
      },
      cancel: (key) => rows.delete(keys.pack(key), this.#timestamp()),
    }
  }
}
