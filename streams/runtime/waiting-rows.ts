/**
 * The live records of a joined table that wait for their turn, by key. A stream's record that would find no row gets such a row ahead of
 * its turn, if the row came first. The row stays in its input, so no other key and no turn is affected.
 */
import { pack, type Packed } from '../packed.ts'
import type { InputRecord } from '../tasks/host.ts'
import { MAX_WAITING_RECORDS } from '../tasks/input.ts'
import type { OffsetMetadata } from '../tasks/offset-metadata.ts'

/** The name of this mark ends with a bit for each offset from the committed one on. Its value is that offset. */
const EARLY = '@early'

interface WaitingRow {
  readonly record: InputRecord
  /** Where each input of the task ended when the row arrived. The index is the input's rank. */
  readonly ends: readonly number[]
  /** The last offset before it that is not listed. That record may have the same key. */
  readonly unlisted: number
}

export class WaitingRows {
  /** Rows with an earlier time are history, and keep their turn. */
  readonly sinceMs = Date.now()
  readonly #rows = new Map<Packed, WaitingRow[]>()
  readonly #keys = new Map<number, Packed>()
  /** The offsets of the rows that are processed, and still wait. */
  readonly #done = new Set<number>()
  #unlisted = -1

  constructor(offset: number, marks: OffsetMetadata['marks']) {
    const [name] = marks.find(([one, value]) => one.startsWith(EARLY) && value === offset) ?? []
    let bits = BigInt(`0x${name?.slice(EARLY.length) ?? 0}`)
    for (let next = offset; bits > 0n; bits >>= 1n, next++) if (bits & 1n) this.#done.add(next)
  }

  /** Whether these marks name rows that are done. */
  static isNeeded(marks: OffsetMetadata['marks']): boolean {
    return marks.some(([name]) => name.startsWith(EARLY))
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0
  }

  add(record: InputRecord, ends: readonly number[]): void {
    if (record.key === null || this.#done.has(record.offset)) return
    if ((this.isEmpty && record.timestamp < this.sinceMs) || this.#keys.size >= MAX_WAITING_RECORDS) {
      this.#unlisted = record.offset
      return
    }
    const key = pack(record.key)
    this.#keys.set(record.offset, key)
    const rows = this.#rows.get(key) ?? []
    // In a repartition topic, the order of the turns is not that of the offsets.
    const before = rows.findLastIndex((one) => (one.record.turnMs ?? -1) <= (record.turnMs ?? -1))
    rows.splice(before + 1, 0, { record, ends, unlisted: this.#unlisted })
    this.#rows.set(key, rows)
  }

  /** The first row for this record of the input `rank`, if it came before the record. `oldest` is the table's first waiting offset. */
  find({ key, offset, timestamp }: InputRecord, rank: number, oldest: number): InputRecord | undefined {
    const row =
      key === null ? undefined : this.#rows.get(pack(key))?.find(({ record }) => record.offset >= oldest)
    if (row === undefined || row.unlisted >= oldest) return undefined
    // A row that was written first may arrive second, as through a repartition topic.
    if (offset < row.ends[rank]! && timestamp <= row.record.timestamp) return undefined
    // The distance bounds the size of the mark.
    return row.record.offset - oldest < MAX_WAITING_RECORDS ? row.record : undefined
  }

  markDone(offset: number): void {
    this.remove(offset)
    this.#done.add(offset)
  }

  /** Returns true if the row is processed already. */
  remove(offset: number): boolean {
    const key = this.#keys.get(offset)
    if (key === undefined) return this.#done.delete(offset)
    const rows = this.#rows.get(key)!
    rows.splice(
      rows.findIndex(({ record }) => record.offset === offset),
      1,
    )
    if (rows.length === 0) this.#rows.delete(key)
    this.#keys.delete(offset)
    return false
  }

  /** The marks to commit with this offset. It forgets earlier rows, because a bad or compacted record never gets its turn. */
  marksAt(offset: number): OffsetMetadata['marks'] {
    for (const one of [...this.#keys.keys(), ...this.#done]) if (one < offset) this.remove(one)
    const bits = [...this.#done].reduce((sum, one) => sum | (1n << BigInt(one - offset)), 0n)
    return bits === 0n ? [] : [[EARLY + bits.toString(16), offset]]
  }
}
