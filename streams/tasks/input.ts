/** One input partition of a task: the records that wait, and the offset to commit. */
import { inspect } from 'node:util'

import type { SourceNode, StreamRecord } from '../topology/plan.ts'
import type { Failure } from './bad-records.ts'
import type { InputRecord } from './host.ts'

export class Input {
  readonly topic: string
  readonly partition: number
  readonly source: SourceNode
  /** The latest timestamp among the processed records. */
  timeMs = -1
  /** The offset behind the last record that it has got. */
  receivedUpTo = 0
  /** When it last got records while it was empty. The runtime sets this, and counts max.task.idle.ms from it. */
  filledAtMs = -Infinity
  readonly #onFailure: (failure: Failure) => void
  #records: InputRecord[] = []
  #first = 0
  #head: StreamRecord | undefined

  constructor(topic: string, partition: number, source: SourceNode, onFailure: (failure: Failure) => void) {
    this.topic = topic
    this.partition = partition
    this.source = source
    this.#onFailure = onFailure
  }

  get length(): number {
    return this.#records.length - this.#first
  }

  /** The first record that waits. */
  get first(): InputRecord | undefined {
    return this.length === 0 ? undefined : this.#records[this.#first]
  }

  add(record: InputRecord): void {
    this.#records.push(record)
    this.receivedUpTo = record.offset + 1
  }

  /** Decodes the first record. It passes over a bad record if the user has chosen that. */
  head(): StreamRecord | undefined {
    while (this.#head === undefined && this.length > 0) {
      this.#head = decoded(this.source, this.first!, this.#onFailure)
      if (this.#head === undefined) this.shift()
    }
    return this.#head
  }

  shift(): InputRecord {
    const record = this.#records[this.#first++]!
    this.#head = undefined
    if (this.#first > 4 * this.length) {
      this.#records = this.#records.slice(this.#first)
      this.#first = 0
    }
    return record
  }
}

/** The input whose first record has the earliest timestamp. */
export function earliestOf(inputs: readonly Input[]): Input | undefined {
  let earliest: Input | undefined
  for (const input of inputs)
    if ((input.head()?.timestamp ?? Infinity) < (earliest?.head()!.timestamp ?? Infinity)) earliest = input
  return earliest
}

export function decoded(
  source: SourceNode,
  input: InputRecord,
  onFailure: (failure: Failure) => void,
): StreamRecord | undefined {
  let what = 'The key does not decode'
  try {
    const key = input.key === null ? null : source.key.decode(input.key)
    what = 'The value does not decode'
    const value = input.value === null ? null : source.value.decode(input.value)
    what = 'The record has no valid timestamp'
    const record = { key, value, timestamp: input.timestamp, headers: input.headers }
    if (source.timestamp !== undefined) record.timestamp = source.timestamp(record)
    if (Number.isSafeInteger(record.timestamp) && record.timestamp >= 0) return record
    throw new RangeError(`${inspect(record.timestamp)} is no whole number of milliseconds since the epoch.`)
  } catch (error) {
    onFailure({ what, error, place: input, content: input })
    return undefined
  }
}
