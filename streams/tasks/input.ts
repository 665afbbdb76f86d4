/** One input partition of a task: the records that wait, and the offset to commit. */
import { inspect } from 'node:util'

import { TRUNCATED, truncationOf } from '../../common/change-headers.ts'
import type { SourceNode, StreamRecord } from '../topology/plan.ts'
import type { Failure } from './bad-records.ts'
import type { InputRecord } from './host.ts'
import type { SourceOrder } from '../topology/order.ts'
import { timeText } from '../errors.ts'

/** A partition with more waiting records is paused. */
export const MAX_WAITING_RECORDS = 1000

export class Input {
  readonly topic: string
  readonly partition: number
  readonly source: SourceNode
  readonly isRepartition: boolean
  /** The latest timestamp among the processed records. */
  timeMs = -1
  /** Whether the task has taken a record since its start. */
  hasProcessed = false
  /** The offset behind the last record that it has got. */
  receivedUpTo = 0
  /** The committed offset at the task's start. Earlier records are only recalled. */
  startOffset = 0
  /** Undefined if its records need not wait for their turn. */
  order: SourceOrder | undefined
  /** Throws for a timestamp that must not move the time. */
  checkTime: ((timestamp: number, record: InputRecord) => void) | undefined
  /** Throws unless the user has accepted that the table keeps the rows of this truncation. */
  onTruncation: ((number: string) => void) | undefined
  /** Its first record is a tombstone whose turn depends on a record that has not arrived. */
  awaitsValue = false
  readonly #onFailure: (failure: Failure) => void
  #records: InputRecord[] = []
  #first = 0
  #head: StreamRecord | undefined
  #headMs = -1

  constructor(topic: string, partition: number, source: SourceNode, onFailure: (failure: Failure) => void) {
    this.topic = topic
    this.partition = partition
    this.source = source
    this.isRepartition = source.topics[0]!.isRepartition
    this.#onFailure = onFailure
  }

  get length(): number {
    return this.#records.length - this.#first
  }

  /** The turn of a record in an input topic is the latest timestamp of its partition so far. Infinity if no record waits. */
  get turnMs(): number {
    return this.head() === undefined ? Infinity : this.lowMs
  }

  /** No record that waits has an earlier turn. It decodes nothing. */
  get lowMs(): number {
    return Math.max(this.timeMs, this.#headMs)
  }

  /** The first record that waits. */
  get first(): InputRecord | undefined {
    return this.length === 0 ? undefined : this.#records[this.#first]
  }

  add(record: InputRecord): void {
    this.#records.push(record)
    this.receivedUpTo = record.offset + 1
    if (this.awaitsValue) this.#forgetHead()
  }

  /** Decodes the first record. It passes over a bad record if the user has chosen that. */
  head(): StreamRecord | undefined {
    while (this.#head === undefined && this.length > 0) {
      // A captured table checks its later events itself.
      const { table } = this.source
      const truncation =
        table === 'plain' ? truncationAt(this.first!) : table && truncationOf(this.first!.headers)
      if (truncation) this.onTruncation?.(truncation)
      const onFailure = this.first!.offset < this.startOffset ? () => {} : this.#onFailure
      this.#head = decoded(this.source, this.first!, onFailure, this)
      if (this.#head === undefined) this.shift()
      else this.#headMs = this.#isUntimedDeletion ? this.#deletionMs() : this.#head.timestamp
    }
    return this.#head
  }

  shift(): InputRecord {
    const record = this.#records[this.#first++]!
    this.hasProcessed = true
    this.#forgetHead()
    if (this.#first > 4 * this.length) {
      this.#records = this.#records.slice(this.#first)
      this.#first = 0
    }
    return record
  }

  #forgetHead(): void {
    this.#head = undefined
    this.#headMs = -1
    this.awaitsValue = false
  }

  /** A tombstone has no value for the timestamp function. Kafka's timestamp may order it in a join, but must close no window. */
  get #isUntimedDeletion(): boolean {
    const { source, order } = this
    return (
      this.#head!.value === null && source.timestamp !== undefined && !!order?.isFirst && !order.movesTime
    )
  }

  /** A row stays until its tombstone was written. But in an import of old rows, the tombstone must not delay the next row. */
  #deletionMs(): number {
    const { timestamp } = this.first!
    for (const record of this.#records.slice(this.#first, this.#first + MAX_WAITING_RECORDS)) {
      const next = record.value && decoded(this.source, record, () => {})
      if (next && next.value !== null) return Math.min(timestamp, next.timestamp)
    }
    this.awaitsValue = this.length < MAX_WAITING_RECORDS
    return timestamp
  }
}

/** The input whose first record has the earliest timestamp. */
export function earliestOf(inputs: readonly Input[]): Input | undefined {
  let earliest: Input | undefined
  for (const input of inputs)
    if ((input.head()?.timestamp ?? Infinity) < (earliest?.head()!.timestamp ?? Infinity)) earliest = input
  return earliest
}

/** The number of a truncation that has left rows in a table of this topic. A later event tells too, because a topic may lack the tombstone. */
export function truncationAt({ headers, offset }: InputRecord): string | undefined {
  return truncationOf(headers) ?? (offset > 0 ? truncationOf(headers, TRUNCATED) : undefined)
}

/** Returns undefined for a bad record, and for the tombstone that announces a truncation. */
export function decoded(
  source: SourceNode,
  input: InputRecord,
  onFailure: (failure: Failure) => void,
  partition?: Pick<Input, 'timeMs' | 'checkTime'>,
): StreamRecord | undefined {
  if (truncationOf(input.headers) !== undefined) return undefined
  let what = 'The key does not decode'
  try {
    const key = input.key === null ? null : source.key.decode(input.key)
    what = 'The value does not decode'
    const value = input.value === null ? null : source.value.decode(input.value)
    what = 'The record has no valid timestamp'
    const record = { key, value, timestamp: input.timestamp, headers: input.headers }
    if (source.timestamp !== undefined)
      record.timestamp =
        value === null ? Math.max(0, partition?.timeMs ?? input.timestamp) : source.timestamp(record)
    if (!Number.isSafeInteger(record.timestamp) || record.timestamp < 0)
      throw new RangeError(
        `${inspect(record.timestamp)} is not a whole number of milliseconds since the epoch.`,
      )
    if (partition !== undefined && record.timestamp > partition.timeMs)
      partition.checkTime?.(record.timestamp, input)
    return record
  } catch (error) {
    onFailure({ what, error, place: input, content: input })
    return undefined
  }
}

/** Brokers refuse a timestamp that is further ahead, by default. */
const BROKERS_LIMIT_MS = 3_600_000

/**
 * One timestamp from the future would close all windows, or hold up its partition. A time from the value is also compared with the
 * record's own timestamp, so that a replay on a later day refuses the same record.
 */
export function timeCheckOf(
  input: Input,
  usesTime: boolean,
  maxAheadMs: number,
  nowMs: () => number,
): Input['checkTime'] {
  if (input.isRepartition || (!usesTime && input.source.timestamp === undefined)) return undefined
  const limitMs = usesTime ? maxAheadMs : Math.max(maxAheadMs, BROKERS_LIMIT_MS)
  return (timestamp, record) => {
    const writtenMs = usesTime && record.timestamp > 0 ? Math.max(record.timestamp, input.timeMs) : Infinity
    const aheadMs = timestamp - Math.min(writtenMs, nowMs())
    if (aheadMs > limitMs)
      throw new RangeError(
        `${timeText(timestamp)} is ${aheadMs} ms ahead of ${writtenMs < nowMs() ? 'the time at which the record was written' : "this machine's clock"}. If that is right, raise max.timestamp.ahead.ms.`,
      )
  }
}
