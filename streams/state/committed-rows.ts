/** The rows of a store as of its last commit in Kafka. It keeps the rows that the open transaction has replaced, and reads all others from the store. */
import { StoreUnavailableError } from '../errors.ts'
import type { Packed } from '../packed.ts'
import type { QueriedRows, Row } from '../topology/plan.ts'
import type { Table } from './state-file.ts'

/** The store with all its updates. */
interface Latest {
  readonly table: Table
  /** Also finds a row that has expired since the commit. */
  get(key: Packed): Row | undefined
  /** Writes all updates to the table. */
  save(): void
}

/** A commit is due when all stores together keep more. */
export const COMMIT_AT_BYTES = 16 * 1024 * 1024
/** No commit can interrupt a call that rewrites a large store. Its queries fail until the commit, so that memory stays bounded. */
const MAX_BYTES = 4 * COMMIT_AT_BYTES
/** What V8 needs beside the bytes of key and value. */
const ROW_BYTES = 120
const PAGE_ROWS = 256

export class CommittedRows implements QueriedRows {
  /** 0 while the store has no uncommitted update. */
  keptBytes = 0
  readonly #latest: Latest
  /** Undefined for a key that had no row. */
  #replaced = new Map<Packed, Row | undefined>()
  /** Updated keys whose committed row is still in the table. Most are committed before anybody needs that row. */
  #unread = new Set<Packed>()
  /** A scan of the table misses these keys. */
  #deleted = new Set<Packed>()
  #expiredBeforeMs = -Infinity

  constructor(latest: Latest) {
    this.#latest = latest
  }

  /** Takes the row that an update is about to replace. Only the first one of a key counts. */
  keep(key: Packed, row: Row | undefined | 'in the table'): void {
    if (this.keptBytes > MAX_BYTES || this.#replaced.has(key) || this.#unread.has(key)) return
    this.keptBytes += ROW_BYTES + key.length
    if (row === 'in the table') this.#unread.add(key)
    else this.#add(key, row)
  }

  noteDelete(key: Packed): void {
    if (this.keptBytes <= MAX_BYTES) this.#deleted.add(key)
  }

  /** Call it before updates reach the table. */
  readFromTable(): void {
    if (this.#unread.size === 0) return
    for (const key of this.#unread)
      if (this.keptBytes <= MAX_BYTES) this.#add(key, this.#latest.table.get(key))
    this.#unread = new Set()
  }

  /** All updates so far are committed, and so is this expiry. */
  reset(expiredBeforeMs: number): void {
    this.#expiredBeforeMs = expiredBeforeMs
    if (this.keptBytes === 0) return
    this.keptBytes = 0
    ;[this.#replaced, this.#unread, this.#deleted] = [new Map(), new Set(), new Set()]
  }

  get(key: Packed): Row | undefined {
    this.#needAll()
    return this.#committed(key, this.#unread.has(key) ? this.#latest.table.get(key) : this.#latest.get(key))
  }

  /** Each page is of one commit. */
  *range(from: Packed = '', to?: Packed): Generator<Row> {
    for (;;) {
      this.#latest.save()
      this.#needAll()
      const page = this.#latest.table.byKey(from, to, PAGE_ROWS)
      const end = page.length < PAGE_ROWS ? to : page.at(-1)!.key
      const rows = new Map<Packed, Row | undefined>(page.map((row) => [row.key, row]))
      for (const key of this.#deleted) if (key >= from && key <= (end ?? key)) rows.set(key, undefined)
      yield* [...rows.keys()].sort().flatMap((key) => this.#committed(key, rows.get(key)) ?? [])
      if (page.length < PAGE_ROWS) return
      from = `${end}\0`
    }
  }

  #add(key: Packed, row: Row | undefined): void {
    this.#replaced.set(key, row)
    this.keptBytes += row?.value.length ?? 0
  }

  #committed(key: Packed, otherwise: Row | undefined): Row | undefined {
    const row = this.#replaced.has(key) ? this.#replaced.get(key) : otherwise
    return row && this.#latest.table.isAlive(row, this.#expiredBeforeMs) ? row : undefined
  }

  #needAll(): void {
    if (this.keptBytes > MAX_BYTES)
      throw new StoreUnavailableError(
        `${this.#latest.table.what} is committing a large change. Try again soon.`,
      )
  }
}
