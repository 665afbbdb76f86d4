/**
 * Checks the answers to the clients of one partition for contradictions:
 *
 *   - An offset never has two values, nor two leader epochs.
 *   - An acknowledged record is at its acknowledged offset, also at the end.
 *   - The records of the idempotent producer are there once each and in its order.
 *   - Two brokers never acknowledge records in one leader epoch.
 *   - The log end offset never goes back. The log start offset never goes back while its broker lives.
 *   - No consumer reads a record of an earlier topic with the same name.
 *   - A compacted topic keeps the latest record of each key. Deleted keys stay deleted.
 *
 * Clients report all answers here. The producer's values are `<name>-<number>`.
 */
import { isTombstone, keyOf, numberOf } from './keyed-records.ts'
import type { Story } from './story.ts'

/** How records may disappear: never, from the front of the log, or when a later record has their key. */
export type Fate = 'kept' | 'trimmed' | 'compacted'

export interface Seen {
  readonly value: string
  readonly leaderEpoch: number
}

/** All records of the partition at the end. */
export interface PartitionContent {
  readonly startOffset: number
  readonly records: ReadonlyMap<number, Seen>
}

export class History {
  readonly name: string
  readonly #story: Story
  readonly #fate: Fate
  /** Keyed by offset: the records that consumers have read. */
  readonly #read = new Map<number, Seen>()
  /** Keyed by offset: the acknowledged records, each with the broker that acknowledged it. */
  readonly #acknowledged = new Map<number, { readonly value: string; readonly brokerId: number }>()
  /** Offsets of records that were acknowledged after more than one attempt. */
  readonly #resent = new Set<number>()
  /** Records that the producer gave up without an acknowledgement. They may have been written. */
  readonly #givenUp: string[] = []
  /** The last answer to the consumer. */
  #answer = { from: '', highWatermark: 0, startOffset: 0 }
  #highWatermark = 0
  #latest = 0
  #highestStart = 0
  /** How often all machines have lost power. */
  losses = 0

  constructor(name: string, story: Story, fate: Fate = 'kept') {
    this.name = name
    this.#story = story
    this.#fate = fate
  }

  get acknowledgedCount(): number {
    return this.#acknowledged.size
  }

  /** The highest high watermark that any consumer got. Every in-sync replica has all records below it. */
  get highWatermark(): number {
    return this.#highWatermark
  }

  /** Whether records may be missing between others. */
  get hasGaps(): boolean {
    return this.#fate === 'compacted'
  }

  /** Records below this offset may be gone. They may also differ between replicas. */
  get highestStart(): number {
    return this.#highestStart
  }

  /** All machines have lost power, and no disk holds records from `end` on. */
  lostFrom(end: number): void {
    for (const told of [this.#read, this.#acknowledged]) {
      for (const offset of told.keys()) if (offset >= end) told.delete(offset)
    }
    this.#highWatermark = Math.min(this.#highWatermark, end)
    this.#latest = Math.min(this.#latest, end)
    this.losses += 1
  }

  /** The operator asks for the deletion of all records before `offset`. */
  mayBeginAt(offset: number): void {
    this.#highestStart = Math.max(this.#highestStart, offset)
  }

  #violation(what: string): void {
    this.#story.violation(`${this.name}: ${what}`)
  }

  /** The broker `brokerId` has acknowledged `values` from `baseOffset` on. */
  acknowledged(values: readonly string[], baseOffset: number, brokerId: number, wasResent: boolean): void {
    for (const [index, value] of values.entries()) {
      const offset = baseOffset + index
      const before = this.#acknowledged.get(offset)?.value ?? this.#read.get(offset)?.value
      if (before !== undefined && before !== value) {
        this.#violation(`offset ${offset} acknowledged as ${value}, it was ${before}`)
      }
      this.#acknowledged.set(offset, { value, brokerId })
      if (wasResent) this.#resent.add(offset)
    }
  }

  gaveUp(values: readonly string[]): void {
    this.#givenUp.push(...values)
  }

  read(offset: number, { value, leaderEpoch }: Seen): void {
    const before = this.#read.get(offset)
    const acknowledged = this.#acknowledged.get(offset)?.value
    if (!value.startsWith(`${this.name}-`))
      this.#violation(`${value} was never written to it, at offset ${offset}`)
    if (before !== undefined && (before.value !== value || before.leaderEpoch !== leaderEpoch)) {
      this.#violation(
        `offset ${offset} read as ${value} of epoch ${leaderEpoch}, before as ${before.value} of epoch ${before.leaderEpoch}`,
      )
    }
    if (acknowledged !== undefined && acknowledged !== value) {
      this.#violation(`offset ${offset} read as ${value}, acknowledged as ${acknowledged}`)
    }
    this.#read.set(offset, { value, leaderEpoch })
  }

  /**
   * An answer to the consumer. `from` names one life of one broker in one leader epoch. Only answers with the same
   * `from` must not go back. A new leader may begin with a lower high watermark. A restarted broker may serve reads
   * before it knows how far the other brokers are.
   */
  answered(
    from: string,
    { highWatermark, startOffset }: { highWatermark: number; startOffset: number },
  ): void {
    const last = this.#answer
    if (last.from === from && highWatermark < last.highWatermark) {
      this.#violation(`the high watermark fell from ${last.highWatermark} to ${highWatermark}, says ${from}`)
    }
    if (last.from === from && startOffset < last.startOffset) {
      this.#violation(`its start fell from ${last.startOffset} to ${startOffset}, says ${from}`)
    }
    if (startOffset > 0 && this.#fate !== 'trimmed') {
      this.#violation(`it begins at offset ${startOffset}, and nobody deleted records`)
    }
    this.#answer = { from, highWatermark, startOffset }
    this.mayBeginAt(startOffset)
    this.#highWatermark = Math.max(this.#highWatermark, highWatermark)
  }

  /** An answer to ListOffsets. The log end offset never goes back, also after a change of leader (KIP-207). */
  sawLatest(offset: number): void {
    const least = Math.max(this.#latest, this.#highWatermark)
    if (offset < least) this.#violation(`its end is told as ${offset}, it was ${least}`)
    this.#latest = Math.max(this.#latest, offset)
  }

  /** Each call has the content of another replica, or of the backup. Their starts may differ. */
  checkEnd({ startOffset, records }: PartitionContent): void {
    this.#answer.from = ''
    this.answered('its leader at the end', { highWatermark: this.#highWatermark, startOffset })
    for (const [offset, seen] of records) this.read(offset, seen)
    if (this.#fate === 'compacted') this.#checkKeys(records)
    else this.#checkPresence(startOffset, records)
    this.#checkOrder([...records.values()].map(({ value }) => value))
    this.#checkLeaders(records)
  }

  #checkPresence(startOffset: number, records: ReadonlyMap<number, Seen>): void {
    for (const [offset, { value }] of this.#acknowledged) {
      const found = records.get(offset)?.value
      if (offset >= startOffset && found !== value) {
        this.#violation(`LOST: ${value}, acknowledged at offset ${offset}, where there is ${found}`)
      }
    }
    for (const [offset, { value }] of this.#read) {
      if (offset >= startOffset && records.get(offset)?.value !== value) {
        this.#violation(`${value} at offset ${offset} was read by a consumer and is gone`)
      }
    }
  }

  /** The last record written with a key counts, whether it was acknowledged or only read. */
  #checkKeys(records: ReadonlyMap<number, Seen>): void {
    const written = latestByKey([...this.#acknowledged, ...this.#read, ...records])
    const present = latestByKey(records)
    for (const [key, { offset, value }] of written) {
      const found = present.get(key)
      if (found?.offset === offset || (found === undefined && this.#mayBeDeleted(value))) continue
      const instead = found === undefined ? 'nothing' : `${found.value} of offset ${found.offset}`
      const what = isTombstone(value) ? 'was deleted by' : 'is'
      this.#violation(`${key} ${what} ${value} at offset ${offset}, and there is ${instead}`)
    }
  }

  /** Compaction may remove a tombstone that was written without an acknowledgement before any consumer reads it. */
  #mayBeDeleted(value: string): boolean {
    const deletes = (later: string): boolean =>
      isTombstone(later) && keyOf(later) === keyOf(value) && numberOf(later) > numberOf(value)
    return isTombstone(value) || this.#givenUp.some(deletes)
  }

  #checkOrder(values: readonly string[]): void {
    const numbers = values.map(numberOf)
    const wrong = numbers.findIndex((number, index) => index > 0 && number <= numbers[index - 1]!)
    if (wrong > 0) this.#violation(`${values[wrong]} follows ${values[wrong - 1]}: out of order or twice`)
  }

  #checkLeaders(records: ReadonlyMap<number, Seen>): void {
    const leaders = new Map<number, number>()
    for (const [offset, { brokerId }] of this.#acknowledged) {
      const epoch = records.get(offset)?.leaderEpoch
      // If a record was sent again, a later leader may acknowledge it than the one whose epoch the record has.
      if (epoch === undefined || this.#resent.has(offset)) continue
      const other = leaders.get(epoch) ?? brokerId
      if (other !== brokerId) {
        this.#violation(`brokers ${other} and ${brokerId} both acknowledged in epoch ${epoch}`)
      }
      leaders.set(epoch, brokerId)
    }
  }
}

function latestByKey(
  records: Iterable<readonly [offset: number, record: { readonly value: string }]>,
): Map<string, { readonly offset: number; readonly value: string }> {
  const latest = new Map<string, { offset: number; value: string }>()
  for (const [offset, { value }] of records) {
    const key = keyOf(value)
    if ((latest.get(key)?.offset ?? -1) <= offset) latest.set(key, { offset, value })
  }
  return latest
}
