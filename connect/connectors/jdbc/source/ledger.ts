/**
 * What a source has read up to its place, as a few spans with a tally each. It is part of the offset, so the two always agree. Only the
 * keys of the latest spans are not stored.
 */
import type { Flat } from '../../../plugin/data.ts'
import type { Place } from './row-order.ts'

export interface Tally {
  readonly count: number
  /** The sum of the checksums of the rows' places, in 32 bits. */
  readonly keySum: number
  /** The sum of the checksums of the rows' content. It is 0 except for a table with mode=incrementing. */
  readonly contentSum: number
  /** Only with mode=incrementing. */
  readonly lowestId?: string | undefined
}

/** The rows after `from`, up to and including `to`. */
export interface Span {
  readonly from: Place
  to: Place
  /** Undefined for the rows behind an offset that came without a ledger, until they are counted. */
  tally: Tally | undefined
  /** The checksum of each row's place. */
  keys?: number[] | undefined
}

export const NO_ROWS: Tally = { count: 0, keySum: 0, contentSum: 0 }
export const NOWHERE: Place = { time: undefined, id: undefined }
/** A span can outgrow its size by rows with one timestamp, or by late rows. */
export const MAX_KEYS = 100_000
export const SPAN_ROWS = 25_000

const RECENT_SPANS = 8
const OLD_SPANS = 24

/** The rows of `first` come before those of `second`. */
export function sumOf(first: Tally, second: Tally): Tally {
  return {
    count: first.count + second.count,
    keySum: (first.keySum + second.keySum) >>> 0,
    contentSum: (first.contentSum + second.contentSum) >>> 0,
    lowestId: first.lowestId ?? second.lowestId,
  }
}

/** Updates and deletes only take rows out of a span. So any other change proves a new row. */
export function hasNewRows(before: Tally, now: Tally): boolean {
  if (now.count >= before.count) return now.count > before.count || now.keySum !== before.keySum
  return BigInt(now.lowestId ?? before.lowestId ?? 0) < BigInt(before.lowestId ?? 0)
}

export class Ledger {
  /** Changes with anything that gives the same rows other keys. */
  readonly signature: string
  /** How many columns count as content. So a migration may add more. */
  readonly width: number
  /** Ids of the table's storage, from the database. */
  storage: readonly string[] = []
  hadLateRows = false
  /** Never empty. The last one takes the rows that are read. */
  readonly spans: Span[]

  /** The rows between the two places count as read. */
  constructor(signature: string, width: number, from: Place, to = from) {
    this.signature = signature
    this.width = width
    this.spans = [...(from === to ? [] : [{ from, to, tally: undefined }]), emptySpan(to)]
  }

  /** Undefined if the offset has none, as from Java's connector or a person. */
  static of({ ledger: text }: Flat): Ledger | undefined {
    const [head = '', start = '', ...entries] = String(text).split(';')
    const [signature, width, hadLateRows, ...storage] = head.split(',')
    if (entries.length === 0) return undefined
    const ledger = new Ledger(signature!, Number(width), placeOf(start))
    ledger.storage = storage
    ledger.hadLateRows = hadLateRows === '1'
    const spans = entries.map((entry, index): Span => {
      const [count, keySum, contentSum, lowestId] = entry.split(',').slice(2)
      const tally = { count: Number(count), keySum: Number(keySum), contentSum: Number(contentSum) }
      return {
        from: placeOf(entries[index - 1] ?? start),
        to: placeOf(entry),
        tally: count ? { ...tally, lowestId: lowestId || undefined } : undefined,
      }
    })
    ledger.spans.splice(0, 1, ...spans)
    return ledger
  }

  get offset(): Flat {
    const { time, id } = this.spans[0]!.from
    const entries = [
      [this.signature, this.width, Number(this.hadLateRows), ...this.storage],
      [time, id],
      ...this.spans.map(({ to, tally: t }) => [
        to.time,
        to.id,
        t?.count,
        t?.keySum,
        t?.contentSum,
        t?.lowestId,
      ]),
    ]
    return { ledger: entries.join(';') }
  }

  get place(): Place {
    return this.spans.at(-1)!.to
  }

  get recent(): Span[] {
    return this.spans.slice(-RECENT_SPANS)
  }

  get old(): Span[] {
    return this.spans.slice(0, -RECENT_SPANS)
  }

  /** Notes rows that lie after the place. `moveTo` must follow before the offset is taken. */
  add(tally: Tally, keys: readonly number[]): void {
    const last = this.spans.at(-1)!
    last.tally = sumOf(last.tally!, tally)
    if (last.tally.count > MAX_KEYS) last.keys = undefined
    for (const key of keys) last.keys?.push(key)
  }

  moveTo(place: Place): void {
    const last = this.spans.at(-1)!
    last.to = place
    if (last.tally!.count >= SPAN_ROWS) this.spans.push(emptySpan(place))
    this.#shorten()
  }

  /** Forgets the rows above the id, so that the polls read on from there. */
  moveBackTo(id: bigint | undefined): void {
    const place = { time: undefined, id: id?.toString() }
    const last = this.spans.findLastIndex(
      ({ from }) => id !== undefined && (from.id === undefined || BigInt(from.id) < id),
    )
    this.spans.length = last + 1
    if (last >= 0) this.spans[last]!.to = place
    this.spans.push(emptySpan(place))
  }

  /** Gives the rows after the place a span of their own. They are the end of the first span, which is not counted yet. */
  split(place: Place, tally: Tally): void {
    const first = this.spans[0]!
    this.spans.splice(1, 0, { from: place, to: first.to, tally })
    first.to = place
    this.#shorten()
  }

  /** Joins the two old neighbours with the fewest rows. */
  #shorten(): void {
    const { old } = this
    for (const span of old) span.keys = undefined
    if (old.length <= OLD_SPANS) return
    const sizes = old.slice(1).map((span, at) => (old[at]!.tally?.count ?? Infinity) + span.tally!.count)
    const at = sizes.indexOf(Math.min(...sizes))
    const [first, second] = [old[at]!, old[at + 1]!]
    this.spans.splice(at, 2, { from: first.from, to: second.to, tally: sumOf(first.tally!, second.tally!) })
  }
}

function emptySpan(place: Place): Span {
  return { from: place, to: place, tally: NO_ROWS, keys: [] }
}

function placeOf(entry: string): Place {
  const [time, id] = entry.split(',')
  return { time: time || undefined, id: id || undefined }
}
