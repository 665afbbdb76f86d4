/**
 * Sorts one partition of a repartition topic by the turns of its records. Each writer's records are in order already, so each writer
 * gets a queue. The committed offset is that of the oldest record that waits, and a mark says which later records are done.
 */
import { Spool, type SpoolRoom } from '../state/spool.ts'
import type { InputRecord } from '../tasks/host.ts'
import type { OffsetMetadata } from '../tasks/offset-metadata.ts'
import { type StampedRecord, unstamped } from '../tasks/stamp.ts'

/** Begins the name of that mark. The distances from the committed offset follow, and its value is that offset. */
const DONE = '@done:'
/** What V8 needs beside the bytes of key and value. */
const RECORD_BYTES = 400

export class Sorter {
  length = 0
  /** The earliest record. At equal turns, the writer with the lower partition comes first. */
  first: StampedRecord | undefined
  /** The turn of the last record that was taken. */
  lastMs = -1
  readonly #room: SpoolRoom
  readonly #sorts: boolean
  /** Both lists begin with the records without a stamp, so writer 0 has the index 1. */
  readonly #queues: Spool<StampedRecord>[] = []
  readonly #doneBefore: number[]

  /** Without `sorts`, it only passes over the records that are done. */
  constructor(room: SpoolRoom, sorts: boolean, offset: number, marks: OffsetMetadata['marks']) {
    this.#room = room
    this.#sorts = sorts
    // Java carries a mark on to later offsets, and so did releases before 0.5.
    const [name] = marks.find(([one, value]) => one.startsWith(DONE) && value === offset) ?? []
    this.#doneBefore =
      name
        ?.slice(DONE.length)
        .split(',')
        .map((distance) => offset + parseInt(distance, 36)) ?? []
  }

  /** Whether a task that needs no order must still have a sorter. */
  static isNeeded(marks: OffsetMetadata['marks']): boolean {
    return marks.some(([name]) => name.startsWith(DONE))
  }

  /** Infinity if no record waits. */
  get oldestOffset(): number {
    return Math.min(...this.#queues.map(({ first }) => first?.offset ?? Infinity))
  }

  /** The latest turn among the first records of the writers. */
  get lastFirstMs(): number {
    return Math.max(-1, ...this.#queues.map(({ first }) => first?.turnMs ?? -1))
  }

  isDone({ offset, writer }: StampedRecord): boolean {
    return offset < (this.#doneBefore[writer + 1] ?? 0)
  }

  add(input: InputRecord): void {
    const record = unstamped(input)
    if (this.isDone(record)) return
    const queue = this.#queueOf(record)
    const headerBytes = record.headers.reduce(
      (sum, { value }) => sum + RECORD_BYTES + (value?.length ?? 0),
      0,
    )
    queue.push(record, RECORD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0) + headerBytes)
    this.length += 1
    if (queue.first === record) this.#choose()
  }

  take(): StampedRecord {
    const record = this.first!
    this.#queueOf(record).shift()
    this.#doneBefore[record.writer + 1] = record.offset + 1
    this.lastMs = record.turnMs
    this.length -= 1
    this.#choose()
    return record
  }

  has(writer: number): boolean {
    return this.#queues[writer + 1]?.first !== undefined
  }

  /** `position` is the offset behind the records that it has got. */
  toCommit(position: number): { offset: number; marks: OffsetMetadata['marks'] } {
    const offset = Math.min(position, this.oldestOffset)
    const distances = Array.from(this.#doneBefore, (end: number | undefined) =>
      Math.max(0, (end ?? 0) - offset),
    )
    return {
      offset,
      marks: distances.some(Boolean)
        ? [[DONE + distances.map((one) => one.toString(36)).join(), offset]]
        : [],
    }
  }

  close(): void {
    for (const queue of this.#queues) queue.clear()
  }

  #queueOf({ writer }: StampedRecord): Spool<StampedRecord> {
    const index = this.#sorts ? writer + 1 : 0
    while (this.#queues.length <= index) this.#queues.push(new Spool(this.#room))
    return this.#queues[index]!
  }

  #choose(): void {
    this.first = undefined
    for (const { first } of this.#queues)
      if (first !== undefined && first.turnMs < (this.first?.turnMs ?? Infinity)) this.first = first
  }
}
