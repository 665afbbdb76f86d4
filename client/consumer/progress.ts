/**
 * Observes whether a program goes through all records of a poll. The commit at exit needs that (last-records.ts).
 * docs/design/client.md says what can be observed, and at what price.
 */
import { inspect } from 'node:util'

import type { ConsumedRecord } from './partition-reader.ts'
import { receivedSignal } from './signal-watch.ts'

/** A program that reads only topic and partition sorts the record, and does not handle it yet. */
const CONTENT = ['offset', 'timestamp', 'key', 'value', 'headers'] as const

/** It refers to no record, so it keeps no response in memory. */
export class Progress {
  /** Counts unread records, and loops and callbacks that have not ended well. */
  unfinished = 0
  hasRead = false
  /** Whether the records come from the consumer's iterator. */
  isOneByOne = false
  readonly #signal: AbortSignal | undefined

  constructor(signal?: AbortSignal) {
    this.#signal = signal
  }

  /** Set if the program was told to stop. */
  get interruption(): string | undefined {
    const name = receivedSignal()
    if (name !== undefined) return `the process has received ${name}`
    return this.#signal?.aborted ? 'the signal of their poll is aborted' : undefined
  }

  /** Whether a stop explains why the records are not committed. An abort does not if all are read: it may be the poll's timeout. */
  get isExcused(): boolean {
    return receivedSignal() !== undefined || (this.#signal?.aborted === true && this.unfinished > 0)
  }
}

const PROGRESS = Symbol('progress')
/** The prototype of an observed array. An iterator on the array itself would slow down each spread of the process. */
const OBSERVED: object = Object.create(Array.prototype)

/** Changes the array and some of its records in place. */
export function observe(records: ConsumedRecord[], progress: Progress): void {
  // Accessors on all records would cost too much. A loop in either direction ends at one of these, also after a look at the last.
  for (let index = 0; index < records.length; index++) {
    const isInside = index > 0 && index + 2 < records.length
    if (
      !isInside ||
      !isSamePartition(records[index]!, records[index - 1]!) ||
      !isSamePartition(records[index]!, records[index + 2]!)
    )
      observeRecord(records[index]!, progress)
  }
  observeArray(records, progress)
}

function isSamePartition(one: ConsumedRecord, other: ConsumedRecord): boolean {
  return one.partition === other.partition && one.topic === other.topic
}

function observeRecord(record: ConsumedRecord, progress: Progress): void {
  let isRead = false
  progress.unfinished += 1
  for (const name of CONTENT) {
    let content: unknown = record[name]
    Object.defineProperty(record, name, {
      get() {
        if (!isRead) progress.unfinished -= 1
        isRead = progress.hasRead = true
        return content
      },
      set(value: unknown) {
        content = value
      },
    })
  }
  Object.defineProperty(record, inspect.custom, { value: () => ({ ...record }) })
}

function observeArray(records: unknown[], progress: Progress): unknown[] {
  Object.defineProperty(records, PROGRESS, { value: progress })
  return Object.setPrototypeOf(records, OBSERVED)
}

type Call<Result = unknown> = (...args: unknown[]) => Result

function override<Result>(
  names: readonly (keyof unknown[])[],
  around: (progress: Progress, original: Call<Result>, args: unknown[]) => Result,
): void {
  for (const name of names) {
    function value(this: { [PROGRESS]?: Progress }, ...args: unknown[]): Result {
      const [progress, original] = [this[PROGRESS], (Array.prototype[name] as Call<Result>).bind(this)]
      return progress === undefined ? original(...args) : around(progress, original, args)
    }
    Object.defineProperty(OBSERVED, name, { value, writable: true, configurable: true })
  }
}

/** A generator would take several times as long for each record. */
class Loop implements Iterator<unknown> {
  readonly #inner: Iterator<unknown>
  #progress: Progress | undefined

  constructor(inner: Iterator<unknown>, progress: Progress) {
    this.#inner = inner
    this.#progress = progress
    progress.unfinished += 1
  }

  next(): IteratorResult<unknown> {
    const result = this.#inner.next()
    if (result.done) this.#finish()
    return result
  }

  return(value?: unknown): IteratorResult<unknown> {
    // `const [record] = records` also leaves early, but before the work begins.
    if (!this.#progress?.hasRead) this.#finish()
    // Workers may share this iterator. If another one takes it to its end, this one's record is still unfinished.
    this.#progress = undefined
    return { value, done: true }
  }

  #finish(): void {
    if (this.#progress !== undefined) this.#progress.unfinished -= 1
    this.#progress = undefined
  }
}
// This makes it iterable, with the helpers that this Node has.
Object.setPrototypeOf(Loop.prototype, Object.getPrototypeOf(Object.getPrototypeOf([].values())))

override<Iterator<unknown>>(
  [Symbol.iterator, 'values', 'entries'],
  (progress, original) => new Loop(original(), progress),
)

override(['forEach', 'map'], (progress, original, [callback, self]) => {
  const end = (result: unknown): unknown => {
    progress.unfinished -= 1
    return result
  }
  return original((record: unknown, index: number, all: unknown) => {
    progress.unfinished += 1
    const result = (callback as Call).call(self, record, index, all)
    // The program gets the derived promise, so that Node still reports a rejection that nobody handles.
    return isPlainPromise(result) ? result.then(end) : end(result)
  })
})

override<unknown[]>(['filter', 'slice', 'toSorted', 'toReversed'], (progress, original, args) =>
  observeArray(original(...args), progress),
)

function isPlainPromise(value: unknown): value is Promise<unknown> {
  return value instanceof Promise && value.constructor === Promise && Object.keys(value).length === 0
}
