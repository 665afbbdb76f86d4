/** Compares a table with the ledger of its reader, to find the rows that have appeared behind the offset. */
import { randomInt } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'

import type { Row } from '../database/dialect.ts'
import {
  hasNewRows,
  type Ledger,
  MAX_KEYS,
  NO_ROWS,
  type Span,
  SPAN_ROWS,
  sumOf,
  type Tally,
} from './ledger.ts'
import type { Place, RowOrder } from './row-order.ts'

/** Bounds each statement, and what one check costs beyond the recent spans. */
const PIECE_ROWS = 250_000
/** The ledger keeps the storage ids of this many table partitions. If one of them remains, the table was not replaced. */
const STORAGE_IDS = 8

export interface CountedTable {
  readonly from: string
  readonly order: RowOrder
  /** The SQL of a row's checksums. */
  readonly keySql: string
  contentSql(): string
  select(what: string): Promise<(string | null)[][]>
  storage(): Promise<string[]>
}

/** Rows to send. The ledger counts them as sent when the next finding is asked for. */
export interface Finding {
  readonly range: string
  /** Narrows the range, if the rows are known. */
  readonly filter: string
  /** A doubt is a change that may hide late rows, in a table that has had some. */
  readonly cause: 'late rows' | 'doubt' | 'new storage'
}

/** The tally of rows that end with their key and the checksum of their content. */
export function tallyOf(rows: readonly Row[], lowestId: string | undefined): [Tally, keys: number[]] {
  const keys = rows.map((row) => Number(row.at(-2)))
  const keySum = keys.reduce((sum, key) => (sum + key) >>> 0, 0)
  const contentSum = rows.reduce((sum, row) => (sum + Number(row.at(-1))) >>> 0, 0)
  return [{ count: rows.length, keySum, contentSum, lowestId }, keys]
}

export class Recount {
  readonly #table: CountedTable
  readonly #ledger: Ledger
  /** The old span whose turn it is, and the tally of its rows after `to`. */
  #turn: { span: Span; to: Place; tally: Tally } | undefined
  /** The count starts at a random number, so that frequent restarts skip no span. */
  #turns = randomInt(2 ** 30)

  constructor(table: CountedTable, ledger: Ledger) {
    this.#table = table
    this.#ledger = ledger
  }

  /** Checks the recent spans, and one piece of the old ones. */
  async *some(): AsyncGenerator<Finding> {
    const ledger = this.#ledger
    const [first] = ledger.spans as [Span]
    if (first.tally === undefined) {
      const size = ledger.recent.includes(first) ? SPAN_ROWS : PIECE_ROWS
      const [from, tally] = await this.#lastPiece(first.from, first.to, size)
      if (from === first.from) first.tally = tally
      else ledger.split(from, tally)
    }
    for (const span of ledger.recent) if (span.tally) yield* this.#settle(span, await this.#count(span))
    const old = ledger.old.filter(({ tally }) => tally)
    if (old.length === 0) return
    if (!this.#turn || !old.includes(this.#turn.span)) {
      const span = old[(this.#turns += 1) % old.length]!
      this.#turn = { span, to: span.to, tally: NO_ROWS }
    }
    const { span, to, tally } = this.#turn
    const [from, piece] = await this.#lastPiece(span.from, to)
    this.#turn = from === span.from ? undefined : { span, to: from, tally: sumOf(piece, tally) }
    if (!this.#turn) yield* this.#settle(span, sumOf(piece, tally))
  }

  /** Whether the table was truncated, replaced or rewritten since the ledger was right. */
  isReplacedBy(storage: readonly string[]): boolean {
    const former = this.#ledger.storage
    return former.length > 0 && storage.length > 0 && !former.some((id) => storage.includes(id))
  }

  /** In a new storage, a known id may belong to a new row. Only the same content shows that a span has just moved there. */
  async *follow(storage: readonly string[]): AsyncGenerator<Finding> {
    if (this.isReplacedBy(storage)) {
      this.#turn = undefined
      for (const span of this.#ledger.spans) {
        const now = await this.#count(span)
        if (now.count === span.tally?.count && now.contentSum === span.tally.contentSum) continue
        if (now.count > 0) yield { range: this.#rangeOf(span), filter: '', cause: 'new storage' }
        span.tally = now
        span.keys = undefined
      }
    }
    if (storage.length > 0) this.#ledger.storage = storage.slice(-STORAGE_IDS)
  }

  /** Each tally is taken before its rows are sent. So a row that appears between the two comes twice, and is not lost. */
  async *#settle(span: Span, counted: Tally): AsyncGenerator<Finding> {
    const { from, keySql } = this.#table
    const [ledger, before, range] = [this.#ledger, span.tally!, this.#rangeOf(span)]
    const hasRoom = ledger.recent.includes(span) && counted.count <= MAX_KEYS
    if (isSame(before, counted) && (span.keys || !hasRoom)) return
    const [now, keys] = hasRoom
      ? tallyOf(
          await this.#table.select(`${keySql}, ${this.#table.contentSql()} FROM ${from} ${range}`),
          counted.lowestId,
        )
      : [counted]
    // The next poll deals with that, and needs the former tally.
    if (this.isReplacedBy(await this.#table.storage())) return
    if (keys && span.keys) {
      const late = surplusOf(keys, span.keys)
      if (late.length > 0) yield this.#late(range, `AND ${keySql} IN (${late.join()})`)
    } else if (hasNewRows(before, now)) yield this.#late(range, '')
    else if (hasRoom && ledger.hadLateRows && now.count > 0 && now.count < before.count)
      yield { range, filter: '', cause: 'doubt' }
    span.tally = now
    span.keys = keys
  }

  #late(range: string, filter: string): Finding {
    this.#ledger.hadLateRows = true
    return { range, filter, cause: 'late rows' }
  }

  async #count(span: Span): Promise<Tally> {
    let [to, tally] = [span.to, NO_ROWS]
    if (isDeepStrictEqual(span.from, to)) return tally
    do {
      const [from, piece] = await this.#lastPiece(span.from, to)
      ;[to, tally] = [from, sumOf(piece, tally)]
    } while (to !== span.from)
    return tally
  }

  /** Counts the last rows between the places. Returns the place before them, which is `from` itself if they are all. */
  async #lastPiece(from: Place, to: Place, size = PIECE_ROWS): Promise<[Place, Tally]> {
    const { order, keySql } = this.#table
    const rows = `FROM ${this.#table.from}`
    // Rows with one timestamp stay together, however many they are.
    const [edge] = await this.#table.select(
      `${order.placeSql} ${rows} ${order.range(from, to)} AND ${order.before(to)} ${order.reverseOrderBy} LIMIT 1 OFFSET ${size}`,
    )
    const start = edge ? { time: edge[0] ?? undefined, id: edge[1] ?? undefined } : from
    const [[count, keySum, contentSum, lowestId] = []] = await this.#table.select(
      `COUNT(*), SUM(${keySql}), SUM(${this.#table.contentSql()}), ${order.isById ? `MIN(${order.idSql})` : 'NULL'} ${rows} ${order.range(start, to)}`,
    )
    const cut = (sum: string | null | undefined): number => Number(BigInt.asUintN(32, BigInt(sum ?? 0)))
    return [
      start,
      {
        count: Number(count),
        keySum: cut(keySum),
        contentSum: cut(contentSum),
        lowestId: lowestId ?? undefined,
      },
    ]
  }

  #rangeOf({ from, to }: Span): string {
    return this.#table.order.range(from, to)
  }
}

function isSame(a: Tally, b: Tally): boolean {
  return a.count === b.count && a.keySum === b.keySum && a.contentSum === b.contentSum
}

/** The keys that are more frequent than before. With mode=timestamp, rows share a key. */
function surplusOf(keys: readonly number[], before: readonly number[]): number[] {
  const surplus = new Map<number, number>()
  for (const key of keys) surplus.set(key, (surplus.get(key) ?? 0) + 1)
  for (const key of before) surplus.set(key, (surplus.get(key) ?? 0) - 1)
  return [...surplus].filter(([, count]) => count > 0).map(([key]) => key)
}
